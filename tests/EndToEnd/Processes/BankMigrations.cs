using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd;

/// <summary>
/// Changes the tables of <see cref="BankClients"/> while they work, and checks each change. An owner that wrote by an old definition
/// would leave a row without the new column, or outside the new index. Each statement can be repeated after an error.
/// </summary>
internal sealed class BankMigrations : IAsyncDisposable
{
    private readonly RetryingClients clients;
    private readonly Func<NpgsqlConnection, Task>[] steps;
    private int done;

    /// <param name="instances">Those that clients may connect to now.</param>
    public BankMigrations(Func<InstanceProcess[]> instances)
    {
        steps =
        [
            connection => RunAsync(connection, $"ALTER TABLE ledger ADD COLUMN IF NOT EXISTS stamp int NOT NULL DEFAULT {Cycle}"),
            connection => ExpectNoneAsync(connection, $"SELECT count(*) FROM ledger WHERE stamp IS DISTINCT FROM {Cycle}"),
            connection => RunAsync(connection, "CREATE INDEX IF NOT EXISTS by_balance ON account (balance)"),
            connection => ExpectNoneAsync(connection, $"SELECT {string.Join(" + ", Enumerable.Range(95, 10).Select(MissedByIndex))}"),
            connection => RunAsync(
                connection, "ALTER TABLE ledger DROP CONSTRAINT IF EXISTS positive, ADD CONSTRAINT positive CHECK (amount > 0)"),
            ExpectViolationAsync,
            connection => RunAsync(connection, "ALTER TABLE ledger DROP CONSTRAINT IF EXISTS positive, DROP COLUMN IF EXISTS stamp"),
            connection => RunAsync(connection, "DROP INDEX IF EXISTS by_balance"),
        ];
        clients = new RetryingClients(instances);
        clients.Add(StepAsync);
    }

    private int Cycle => Volatile.Read(ref done) / steps.Length;

    /// <summary>Finishes a cycle of changes, and stops. Returns what was done, for the test's output.</summary>
    public async Task<string> CloseAsync()
    {
        int running = Cycle;
        await clients.UntilAsync(() => Cycle > running, "the cycle of schema changes ends");
        await clients.StopAsync();
        return $"{Cycle} cycles of five schema changes; their client saw {clients.Failures}";
    }

    public ValueTask DisposeAsync() => clients.DisposeAsync();

    /// <summary>Compares a search in the index with a scan.</summary>
    private static string MissedByIndex(int balance) =>
        $"abs((SELECT count(*) FROM account WHERE balance = {balance}) - (SELECT count(*) FROM account WHERE balance + 0 = {balance}))";

    private static async Task ExpectNoneAsync(NpgsqlConnection connection, string count)
    {
        object? found = await RunAsync(connection, count);
        Assert.True(found is 0L, $"{found} instead of 0: {count}");
    }

    private async Task ExpectViolationAsync(NpgsqlConnection connection)
    {
        try
        {
            await RunAsync(connection, $"INSERT INTO ledger VALUES ({-1 - Cycle}, 1, 2, 0)");
        }
        catch (PostgresException refusal) when (refusal.SqlState == PostgresErrorCodes.CheckViolation)
        {
            return;
        }

        Assert.Fail("a row was inserted against a committed constraint");
    }

    /// <summary>The pause lets transfers run under each definition.</summary>
    private async Task StepAsync(NpgsqlConnection connection, Random chance)
    {
        await steps[done % steps.Length](connection);
        Interlocked.Increment(ref done);
        await Task.Delay(chance.Next(1000));
    }
}
