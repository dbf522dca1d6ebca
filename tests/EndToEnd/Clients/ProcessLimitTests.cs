using System.Net.Sockets;
using System.Text;
using Npgsql;
using Picodata.EndToEnd.Watching;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Many clients together cannot take the process to its limits on open files and memory.</summary>
[Trait("speed", "slow")]
public sealed class ProcessLimitTests : IDisposable
{
    private readonly TempDirectory directory = new();
    private readonly List<TcpClient> crowd = [];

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
        Assert.Contains("C53300", Encoding.UTF8.GetString((await refused.ReadAsync(CancellationToken.None)).Body));
        foreach (string sql in (string[])["CREATE TABLE t (a int)", "CHECKPOINT", "INSERT INTO t VALUES (1)", "BACKUP"])
        {
            await new NpgsqlCommand(sql, session).ExecuteNonQueryAsync();
        }

        crowd.ForEach(one => one.Dispose());
        Assert.Equal(1, await Poll.RetryAsync(() => instance.ScalarAsync("TABLE t"), error => error is NpgsqlException, 30, pauseMs: 50));
    }

    [Fact]
    public async Task Deep_stacks_of_many_sessions_stay_under_the_memory_limit()
    {
        const int sessions = 150, limit = 384;
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--memory-limit", $"{limit}M");
        string begins = string.Concat(Enumerable.Repeat("BEGIN ", 25)), ends = string.Concat(Enumerable.Repeat(" END;", 25));
        await instance.ScalarAsync(
            $"CREATE FUNCTION r(n int) RETURNS int LANGUAGE plpgsql AS $$ {begins}"
            + $"IF n = 0 THEN PERFORM pg_advisory_xact_lock_shared(1); RETURN 0; END IF; RETURN 1 + r(n - 1);{ends} $$");
        await instance.ScalarAsync($"CREATE USER bob PASSWORD '{InstanceProcess.AdminPassword}' USING md5");
        await using NpgsqlConnection holder = await instance.OpenAsync();
        await new NpgsqlCommand("SELECT pg_advisory_lock(1)", holder).ExecuteNonQueryAsync();
        await using var waiters = new NpgsqlCommand("SELECT count(*) FROM pg_locks WHERE NOT granted", holder);

        Task<string>[] calls = [.. Enumerable.Range(0, sessions).Select(_ => CallAsync())];
        await Poll.UntilAsync(
            async () => calls.Count(call => call.IsCompleted) + (long)(await waiters.ExecuteScalarAsync())! == sessions,
            "each call waits or has failed", seconds: 120);
        await holder.CloseAsync();

        Assert.Equal(["53200", "900"], (await Task.WhenAll(calls)).Distinct().Order());
        Assert.InRange(instance.PeakMebibytes, 1, limit);

        async Task<string> CallAsync()
        {
            await using var session = new NpgsqlConnection($"{instance.ConnectionString};Username=bob;Timeout=120;Command Timeout=0");
            await session.OpenAsync();
            try
            {
                return $"{await new NpgsqlCommand("SELECT r(900)", session).ExecuteScalarAsync()}";
            }
            catch (PostgresException refused)
            {
                return refused.SqlState;
            }
        }
    }

    private async Task ConnectAsync(int port, int count)
    {
        for (int i = 0; i < count; i++)
        {
            crowd.Add(new TcpClient());
            await crowd[^1].ConnectAsync("127.0.0.1", port);
        }
    }
}
