using System.Data;
using System.Diagnostics;
using Npgsql;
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
    [Trait("slice", "never")]
    public Task So_it_is_for_an_hour() => RunAsync(Soak.Minutes(60), seed: 2, TimeSpan.FromSeconds(1));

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
                await clients[^1].QueryAsync("SELECT version()", CancellationToken.None);
            }

            Assert.Equal(10_000L, await instance.ScalarAsync("SELECT count(*) FROM pg_stat_activity WHERE usename = 'bob'"));
            RequireUnderLimit(instance, "10,000 sessions");
        }
        finally
        {
            clients.ForEach(client => client.Dispose());
        }
    }

    private static void RequireUnderLimit(InstanceProcess instance, string what)
    {
        string line =
            File.ReadLines($"/proc/{instance.ProcessId}/status").Single(one => one.StartsWith("VmHWM:", StringComparison.Ordinal));
        long peak = long.Parse(line[6..^2]) >> 10;
        Console.WriteLine($"{what}: {peak} MiB at most");
        Assert.InRange(peak, 1, LimitMebibytes);
    }

    /// <summary>Returns the statements that ended with an internal error, or too long after their cancel.</summary>
    private static async Task<(int Count, List<string> Wrong)> ActAsync(
        NpgsqlConnection session, Random random, TimeSpan length, TimeSpan patience)
    {
        (int count, List<string> wrong) = (0, []);
        for (var run = Stopwatch.StartNew(); run.Elapsed < length; count++)
        {
            string sql = GreedyStatements.Next(random), shown = $"{sql[..Math.Min(sql.Length, 150)]} ({sql.Length} characters)";
            await new NpgsqlCommand("BEGIN", session).ExecuteNonQueryAsync();
            await using var command = new NpgsqlCommand(sql, session) { CommandTimeout = 0, AllResultTypesAreUnknown = true };
            Task running = command.ExecuteNonQueryAsync();
            await Task.WhenAny(running, Task.Delay(random.Next(50, 3000)));
            for (var cancelled = Stopwatch.StartNew(); !running.IsCompleted; await Task.WhenAny(running, Task.Delay(patience)))
            {
                wrong.AddRange(cancelled.Elapsed > patience * 0.9 ? [$"not ended {cancelled.Elapsed} after its cancel: {shown}"] : []);
                Assert.True(cancelled.Elapsed < TimeSpan.FromMinutes(1), $"never ends: {shown}");
                command.Cancel();
            }

            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (running.Exception?.GetBaseException() is { } failure and not PostgresException { SqlState: not "XX000" })
            {
                wrong.Add($"{failure.Message}: {shown}");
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
        (int Count, List<string> Wrong)[] results = await Task.WhenAll(Enumerable.Range(0, Clients).Select(async number =>
        {
            string user = $"user{number}";
            await instance.ScalarAsync($"CREATE USER {user} PASSWORD '{Password}'; CREATE SCHEMA {user} AUTHORIZATION {user}");

            // By default Npgsql closes the connection two seconds after a cancel. Here the patience decides.
            await using var session =
                new NpgsqlConnection($"{instance.ConnectionString};Username={user};Password={Password};Cancellation Timeout=0");
            await session.OpenAsync();
            await new NpgsqlCommand(GreedyStatements.Setup, session).ExecuteNonQueryAsync();
            return await ActAsync(session, new Random((seed * 1000) + number), length, patience);
        }));

        Assert.False(instance.HasExited, instance.LogTail());
        RequireUnderLimit(instance, $"{results.Sum(result => result.Count)} statements");
        string[] wrong = [.. results.SelectMany(result => result.Wrong)];
        Assert.True(wrong.Length == 0, string.Join('\n', wrong));
    }
}
