using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Npgsql;
using Picodata.EndToEnd.Watching;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Many clients together cannot take the process to its limits on open files and memory.</summary>
[Trait("speed", "slow")]
[Trait("turn", "2")]
public sealed class ProcessLimitTests : IDisposable
{
    private readonly TempDirectory directory = new();
    private readonly List<IDisposable> crowd = [];

    public void Dispose()
    {
        crowd.ForEach(one => one.Dispose());
        directory.Dispose();
    }

    [Fact]
    [Trait("peer", "prlimit")]
    public async Task Silent_connections_leave_files_for_the_log_and_checkpoints()
    {
        int http = Ports.Next();
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), Scraped.Listen($"127.0.0.1:{http}"));
        await using NpgsqlConnection session = await instance.OpenAsync();
        Assert.Equal(0, (await Peer.RunAsync(Peer.Require("prlimit"), ["--pid", $"{instance.ProcessId}", "--nofile=800:"])).ExitCode);
        foreach (int port in (int[])[instance.PgPort, http, instance.IprotoPort])
        {
            await ConnectAsync(port, 600);
            await Poll.UntilAsync(() => instance.LogLines().Any(line => line.Contains($":{port} are refused")), $"{port} refuses");
        }

        using RawClient refused = await RawClient.ConnectAsync(instance, CancellationToken.None);
        Assert.Contains("C53300", await FirstErrorAsync(refused));
        foreach (string sql in (string[])["CREATE TABLE t (a int)", "CHECKPOINT", "INSERT INTO t VALUES (1)", "BACKUP"])
        {
            await new NpgsqlCommand(sql, session).ExecuteNonQueryAsync();
        }

        crowd.ForEach(one => one.Dispose());
        Assert.Equal(1, await Poll.RetryAsync(() => instance.ScalarAsync("TABLE t"), error => error is NpgsqlException, 30, pauseMs: 50));
    }

    /// <summary>Each statement is small by itself, and waits for a lock while it holds its memory.</summary>
    [Theory]
    [InlineData(340, "SELECT r(400)")] // Frames depend on the JIT's tier: from 487 to over 990 of these calls fit a stack.
    [InlineData(600, "SELECT length(concat(repeat('x', 450000) || random(), repeat('y', 450000) || random(), r(0)))")]
    public async Task The_stacks_and_values_of_many_sessions_stay_under_the_memory_limit(int sessions, string sql)
    {
        const int limit = 512;
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--memory-limit", $"{limit}M");
        string begins = string.Concat(Enumerable.Repeat("BEGIN ", 25)), ends = string.Concat(Enumerable.Repeat(" END;", 25));
        await instance.ScalarAsync(
            $"CREATE FUNCTION r(n int) RETURNS int LANGUAGE plpgsql AS $$ {begins}"
            + $"IF n = 0 THEN PERFORM pg_advisory_xact_lock_shared(1); RETURN 0; END IF; RETURN 1 + r(n - 1);{ends} $$");
        await instance.ScalarAsync($"CREATE USER bob PASSWORD '{InstanceProcess.AdminPassword}' USING md5");
        await using NpgsqlConnection holder = await instance.OpenAsync();
        await new NpgsqlCommand("SELECT pg_advisory_lock(1)", holder).ExecuteNonQueryAsync();

        List<NpgsqlConnection> all = [];
        while (all.Count < sessions)
        {
            all.Add(new NpgsqlConnection($"{instance.ConnectionString};Username=bob;Command Timeout=0"));
            await all[^1].OpenAsync();
        }

        Task<string>[] calls = [.. all.Select(CallAsync)];
        await Poll.UntilAsync(
            async () => calls.Count(call => call.IsCompleted) + await CountWaitersAsync(instance) == sessions,
            "each call waits or has failed", seconds: 120, pauseMs: 200);
        await holder.CloseAsync();

        Assert.Equal(["53200"], (await Task.WhenAll(calls)).Except(["done"]));
        await instance.ScalarAsync(sql);
        Assert.InRange(instance.PeakMebibytes, 1, limit);

        async Task<string> CallAsync(NpgsqlConnection opened)
        {
            await using NpgsqlConnection session = opened;
            try
            {
                await new NpgsqlCommand(sql, session).ExecuteScalarAsync();
                return "done";
            }
            catch (PostgresException refused)
            {
                return refused.SqlState;
            }
        }
    }

    [Theory]
    [InlineData("a line of COPY")]
    [InlineData("a parameter")]
    [InlineData("the row of a suspended portal")]
    public async Task Sessions_that_wait_for_their_clients_are_refused_before_the_heap_is_full(string held)
    {
        const int limit = 512, size = 900_000;
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--memory-limit", $"{limit}M");
        await instance.ScalarAsync($"CREATE USER bob PASSWORD '{InstanceProcess.AdminPassword}' USING md5");
        await instance.ScalarAsync($"CREATE TABLE t (s text); INSERT INTO t VALUES (repeat('x', {size})); GRANT ALL ON t TO bob");
        byte[] large = Bytes(new string('x', size)), length = BitConverter.GetBytes(IPAddress.HostToNetworkOrder(size));
        (char Type, byte[] Body)[] messages = held switch
        {
            "a line of COPY" => [('Q', Bytes("COPY t FROM STDIN\0")), .. large.Chunk(30_000).Select(piece => ('d', piece))],
            "a parameter" => [Parse("SELECT $1::text"), ('B', [0, 0, 0, 0, 0, 1, .. length, .. large, 0, 0]), ('H', [])],
            _ => [Parse("SELECT length(s) FROM t, generate_series(1, 3)"), ('B', new byte[8]), ('E', [0, 0, 0, 0, 1]), ('H', [])],
        };

        List<Task<string>> errors = [];
        while (!errors.Exists(error => error.IsCompleted))
        {
            RawClient client = await RawClient.ConnectAsync(instance, CancellationToken.None);
            crowd.Add(client);
            await client.LogInAsync("bob", InstanceProcess.AdminPassword, CancellationToken.None);
            errors.Add(FirstErrorAsync(client));
            foreach ((char type, byte[] body) in messages)
            {
                await client.SendAsync(type, body, CancellationToken.None);
            }
        }

        Assert.Matches("C53200.*would take", await errors.First(error => error.IsCompleted));
        Assert.InRange(instance.PeakMebibytes, 1, limit);

        static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

        static (char, byte[]) Parse(string sql) => ('P', Bytes($"\0{sql}\0\0\0"));
    }

    [Theory]
    [Trait("speed", "long")]
    [InlineData("SELECT length(s) FROM t FOR SHARE")]
    [InlineData("INSERT INTO t SELECT g + 10000 * pg_backend_pid() FROM generate_series(1, 7000) g")]
    public async Task An_owner_refuses_open_transactions_before_its_heap_is_full(string sql)
    {
        const int limit = 512;
        NodePlan[] plans = [.. ClusterProcesses.Apart(2)];
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(
            directory.Sub("c"), 1, [plans[0], plans[1] with { Arguments = ["--memory-limit", $"{limit}M"] }]);
        await cluster["i1"].ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await cluster["i1"].ScalarAsync(
            "CREATE TABLE t (id bigint PRIMARY KEY, s text); INSERT INTO t SELECT generate_series(1, 8), repeat('x', 200000)");
        await using NpgsqlConnection first = await cluster["i1"].OpenAsync();
        await cluster.UntilAsync("the table is spread", () => ClusterProcesses.HasMovedAsync(first, "t"));

        PostgresException refused = await Assert.ThrowsAsync<PostgresException>(async () =>
        {
            while (true)
            {
                NpgsqlConnection session = await cluster["i1"].OpenAsync();
                crowd.Add(session);
                await new NpgsqlCommand($"BEGIN; {sql}", session).ExecuteNonQueryAsync();
            }
        });
        Assert.Contains("would take the process beyond its limit", refused.MessageText);
        Assert.InRange(cluster["i2"].PeakMebibytes, 1, limit);
    }

    private static async Task<string> FirstErrorAsync(RawClient client) =>
        await client.ReadAsync(CancellationToken.None) is ('E', var body) ? Encoding.UTF8.GetString(body) : await FirstErrorAsync(client);

    /// <summary>Other sessions than the admin console's may be refused while the heap is full.</summary>
    private static async Task<int> CountWaitersAsync(InstanceProcess instance)
    {
        (_, string output, _) = await Peer.RunAsync(
            InstanceProcess.Program, ["admin", instance.AdminSocket], input: "SELECT 'n=' || count(*) FROM pg_locks WHERE NOT granted;");
        return int.Parse(Regex.Match(output, @"n=(\d+)").Groups[1].Value);
    }

    private async Task ConnectAsync(int port, int count)
    {
        for (int i = 0; i < count; i++)
        {
            var client = new TcpClient();
            crowd.Add(client);
            await client.ConnectAsync("127.0.0.1", port);
        }
    }
}
