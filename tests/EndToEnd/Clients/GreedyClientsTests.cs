using System.Data;
using System.Diagnostics;
using System.Net.Sockets;
using Npgsql;
using Picodata.EndToEnd.Watching;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Clients without privileges cannot end an instance that has 1 GiB, and each of their statements can be cancelled.</summary>
public sealed class GreedyClientsTests : IDisposable
{
    private const string Password = "Passw0rdX";
    private const int Clients = 3, LimitMebibytes = 1024;

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    /// <summary>Other tests share the machine, so a cancel may take longer.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public Task Greedy_statements_end_and_the_instance_lives() => RunAsync(TimeSpan.FromSeconds(20), seed: 1, TimeSpan.FromSeconds(30));

    [Fact]
    [Trait("speed", "long")]
    public async Task Ten_thousand_idle_sessions_fit()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--memory-limit", $"{LimitMebibytes}M");
        await instance.ScalarAsync($"CREATE USER bob PASSWORD '{Password}' USING md5");
        await instance.ScalarAsync("ALTER SYSTEM SET max_connections = 10000");
        List<RawClient> clients = [];
        try
        {
            while (clients.Count < 10_000)
            {
                clients.Add(await RawClient.ConnectAsync(instance, CancellationToken.None));
                await clients[^1].LogInAsync("bob", Password, CancellationToken.None);
                await clients[^1].QueryAsync("SELECT version(), repeat('x', 30000)", CancellationToken.None);
            }

            Assert.Equal(10_000L, await instance.ScalarAsync("SELECT count(*) FROM pg_stat_activity WHERE usename = 'bob'"));
            RequireUnderLimit(instance, "10,000 sessions");
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task All_clients_of_max_connections_can_connect_before_the_first_logs_in()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--memory-limit", "2304M");
        await instance.ScalarAsync($"CREATE USER bob PASSWORD '{Password}' USING md5");
        List<RawClient> clients = [];
        try
        {
            while (clients.Count < 990)
            {
                clients.Add(await RawClient.ConnectAsync(instance, CancellationToken.None));
            }

            // The server has accepted all of them when the last one is logged in.
            foreach (RawClient client in Enumerable.Reverse(clients))
            {
                await client.LogInAsync("bob", Password, CancellationToken.None);
            }

            Assert.Equal(990L, await instance.ScalarAsync("SELECT count(*) FROM pg_stat_activity WHERE usename = 'bob'"));
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_crowd_at_the_http_port_loses_its_oldest_connections()
    {
        int port = Ports.Next();
        using InstanceProcess instance = await InstanceProcess.StartAsync(
            directory.Sub("i1"), [.. Scraped.Listen($"127.0.0.1:{port}"), "--memory-limit", $"{LimitMebibytes}M"]);
        List<TcpClient> crowd = [];
        try
        {
            while (crowd.Count < 600)
            {
                crowd.Add(new TcpClient());
                await crowd[^1].ConnectAsync("127.0.0.1", port);
            }

            await Poll.UntilAsync(() => crowd.Count(one => one.Client.Poll(0, SelectMode.SelectRead)) == 100, "100 are closed", 20);
            Assert.NotEmpty((await Scraped.FromAsync($"127.0.0.1:{port}")).Types);
        }
        finally
        {
            crowd.ForEach(one => one.Dispose());
        }
    }

    /// <summary>By default Npgsql closes the connection two seconds after a cancel. Here the test's patience decides.</summary>
    private static async Task<NpgsqlConnection> OpenAsync(InstanceProcess instance, int user)
    {
        var session = new NpgsqlConnection($"{instance.ConnectionString};Username=user{user};Password={Password};Cancellation Timeout=0");
        await session.OpenAsync();
        return session;
    }

    private static void RequireUnderLimit(InstanceProcess instance, string what)
    {
        long peak = instance.PeakMebibytes;
        Console.WriteLine($"{what}: {peak} MiB at most");
        Assert.InRange(peak, 1, LimitMebibytes);
    }

    /// <summary>
    /// Returns the time from the first cancel to the statement's end. As in PostgreSQL, a cancel that overtakes its statement has no
    /// effect. Npgsql sends only one, so further ones go through SQL.
    /// </summary>
    private static async Task<TimeSpan> CancelAsync(InstanceProcess instance, int process, NpgsqlCommand command, Task running)
    {
        if (running.IsCompleted)
        {
            return TimeSpan.Zero;
        }

        var cancelled = Stopwatch.StartNew();
        Task<TimeSpan> ended = running.ContinueWith(_ => cancelled.Elapsed, TaskContinuationOptions.ExecuteSynchronously);
        command.Cancel();
        while (await Task.WhenAny(ended, Task.Delay(250)) != ended)
        {
            if (cancelled.Elapsed > TimeSpan.FromMinutes(1))
            {
                // Npgsql cannot close a connection whose statement runs.
                instance.Kill();
                Assert.Fail($"never ends: {command.CommandText[..Math.Min(command.CommandText.Length, 150)]}");
            }

            Task again = instance.ScalarAsync($"SELECT pg_cancel_backend({process})");
            await again.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await ended;
    }

    /// <summary>Returns the statements that ended with an internal error, or too long after their cancel.</summary>
    private static async Task<(int Count, List<string> Wrong)> ActAsync(
        InstanceProcess instance, NpgsqlConnection session, Random random, TimeSpan length, TimeSpan patience)
    {
        (int count, List<string> wrong, TimeSpan longest) = (0, [], patience / 4);
        for (var run = Stopwatch.StartNew(); run.Elapsed < length; count++)
        {
            string sql = GreedyStatements.Next(random), shown = $"{sql[..Math.Min(sql.Length, 150)]} ({sql.Length} characters)";
            await new NpgsqlCommand("BEGIN", session).ExecuteNonQueryAsync();
            await using var command = new NpgsqlCommand(sql, session) { CommandTimeout = 0, AllResultTypesAreUnknown = true };
            int process = session.ProcessID; // after 53200, Npgsql closes the connection before the task ends
            Task running = command.ExecuteNonQueryAsync();
            await Task.WhenAny(running, Task.Delay(random.Next(50, 3000)));
            TimeSpan taken = await CancelAsync(instance, process, command, running);
            if (taken > longest)
            {
                longest = taken;
                Console.WriteLine($"{run.Elapsed:hh\\:mm\\:ss} the slowest cancel so far took {taken.TotalSeconds:F2} s: {shown}");
            }

            if (taken > patience)
            {
                wrong.Add($"ended {taken} after its cancel: {shown}");
            }

            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (running.Exception?.GetBaseException() is { } failure and not PostgresException { SqlState: not "XX000" })
            {
                wrong.Add($"{failure.Message}: {shown}");
                Console.WriteLine(wrong[^1]);
            }

            if (session.State == ConnectionState.Open)
            {
                await new NpgsqlCommand("ROLLBACK", session).ExecuteNonQueryAsync();
                continue;
            }

            // Npgsql itself closes a connection after an error of class 53.
            Assert.True(
                running.Exception?.GetBaseException() is PostgresException { SqlState: "53200", Severity: "ERROR" },
                $"the connection was lost: {shown}\n{running.Exception}");
            await session.OpenAsync();
        }

        return (count, wrong);
    }

    private async Task RunAsync(TimeSpan length, int seed, TimeSpan patience)
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--memory-limit", $"{LimitMebibytes}M");

        // One user at a time: transactions that change users and create objects in opposite orders can deadlock.
        for (int number = 0; number < Clients; number++)
        {
            string user = $"user{number}";
            await instance.ScalarAsync($"CREATE USER {user} PASSWORD '{Password}'; CREATE SCHEMA {user} AUTHORIZATION {user}");
            await using NpgsqlConnection setup = await OpenAsync(instance, number);
            await new NpgsqlCommand(GreedyStatements.Setup, setup).ExecuteNonQueryAsync();
        }

        (int Count, List<string> Wrong)[] results = await Task.WhenAll(Enumerable.Range(0, Clients).Select(async number =>
        {
            await using NpgsqlConnection session = await OpenAsync(instance, number);
            return await ActAsync(instance, session, new Random((seed * 1000) + number), length, patience);
        }));

        Assert.False(instance.HasExited, instance.LogTail());
        RequireUnderLimit(instance, $"{results.Sum(result => result.Count)} statements");
        string[] wrong = [.. results.SelectMany(result => result.Wrong)];
        Assert.True(wrong.Length == 0, string.Join('\n', wrong));
    }

    [Collection(nameof(IdleMachine))]
    public sealed class Alone
    {
        [Fact]
        [Trait("speed", "long")]
        [Trait("slice", "never")]
        public async Task So_it_is_for_an_hour()
        {
            using var tests = new GreedyClientsTests();
            await tests.RunAsync(Soak.Minutes(60), seed: 2, TimeSpan.FromSeconds(1));
        }
    }
}
