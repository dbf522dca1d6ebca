using System.Collections.Concurrent;
using System.Data;
using Npgsql;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>
/// Clients that move money between the accounts of a table, whichever instances hold them, while others count it. A transfer changes two rows and adds one to the ledger; an error or a lost connection leaves that one
/// transfer unknown. In every state that anybody reads:
/// 1. balances sum up to what they began with;
/// 2. each balance is what the ledger makes of it;
/// 3. acknowledged transfers are in the ledger.
/// </summary>
internal sealed class BankClients : IAsyncDisposable
{
    private const int FirstBalance = 100;

    /// <summary>The longest list of keys that is direct while the home has buckets.</summary>
    private const int KeysInStatement = 16;

    /// <summary>One statement, so one moment.</summary>
    private static readonly string Check =
        $"""
        SELECT sum(a.balance), count(*), sum(CASE WHEN a.balance = {FirstBalance} + COALESCE(l.change, 0) THEN 0 ELSE 1 END)
        FROM account AS a LEFT JOIN (
            SELECT id, sum(amount) AS change FROM (SELECT target AS id, amount FROM ledger UNION ALL SELECT source, -amount FROM ledger) AS moves GROUP BY id) AS l ON l.id = a.id
        """;

    private readonly ConcurrentDictionary<long, bool> acknowledged = new();
    private readonly RetryingClients clients;
    private readonly int accounts;
    private long lastTransfer;
    private long looks;
    private int sums;

    private BankClients(Func<InstanceProcess[]> instances, int accounts) => (clients, this.accounts) = (new(instances), accounts);

    /// <summary>Transfers whose COMMIT was answered.</summary>
    public int Acknowledged => acknowledged.Count;

    /// <summary>Their numbers in the ledger.</summary>
    public IReadOnlyCollection<long> Transfers => [.. acknowledged.Keys];

    /// <summary>How often a REPEATABLE READ block has summed up all accounts.</summary>
    public int Sums => Volatile.Read(ref sums);

    /// <summary>Makes the tables and begins: writers, and one who counts all the time.</summary>
    /// <param name="instances">Those that clients may connect to now.</param>
    /// <param name="isPartitioned">Gives the ledger the partitions ledger_0 and ledger_1.</param>
    public static async Task<BankClients> StartAsync(
        Func<InstanceProcess[]> instances, int writers, int accounts, bool isPartitioned = false)
    {
        InstanceProcess first = instances()[0];
        await first.ScalarAsync("CREATE TABLE account (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
        await first.ScalarAsync(
            "CREATE TABLE ledger (id BIGINT PRIMARY KEY, source BIGINT NOT NULL, target BIGINT NOT NULL, amount BIGINT NOT NULL)"
            + (isPartitioned ? " PARTITION BY HASH (id)" : ""));
        for (int i = 0; i < 2 && isPartitioned; i++)
        {
            await first.ScalarAsync($"CREATE TABLE ledger_{i} PARTITION OF ledger FOR VALUES WITH (MODULUS 2, REMAINDER {i})");
        }

        await first.ScalarAsync($"INSERT INTO account SELECT id, {FirstBalance} FROM generate_series(1, {accounts}) AS g(id)");
        var bank = new BankClients(instances, accounts);
        for (int writer = 0; writer < writers; writer++)
        {
            bank.clients.Add(bank.TransferAsync);
        }

        bank.clients.Add(bank.LookAsync);
        return bank;
    }

    /// <summary>Waits until so many transfers more were acknowledged, and somebody has counted behind that.</summary>
    public async Task GoOnAsync(int transfers)
    {
        int enough = Acknowledged + transfers;
        await clients.UntilAsync(() => Acknowledged >= enough, $"{enough} transfers are acknowledged");
        long counted = Interlocked.Read(ref looks);
        await clients.UntilAsync(() => Interlocked.Read(ref looks) > counted + 1, "the money is counted again");
    }

    /// <summary>Ends the clients; gives what was done, for the test's output. Throws when anything was wrong at any time.</summary>
    /// <param name="through">Whom to ask for the last account.</param>
    /// <param name="alsoExpected">More SQLSTATEs that clients may have seen.</param>
    public async Task<string> CloseAsync(InstanceProcess through, params string[] alsoExpected)
    {
        await clients.StopAsync(alsoExpected);
        await CheckAsync(through, Transfers);
        Assert.Equal(BankTransfer.Forms, Transfers.DistinctBy(id => id % BankTransfer.Forms).Count());
        return $"{Acknowledged} transfers, counted {looks} times, none lost; clients saw {clients.Failures}";
    }

    public ValueTask DisposeAsync() => clients.DisposeAsync();

    /// <summary>Throws when what an instance has is no state that the bank ever was in, or lacks one of these transfers.</summary>
    public async Task CheckAsync(InstanceProcess copy, IReadOnlyCollection<long> transfers)
    {
        await using NpgsqlConnection connection = await copy.OpenAsync();
        await LookOnceAsync(connection);
        IReadOnlySet<long> present = await LedgerAsync(connection);
        long[] lost = [.. transfers.Where(id => !present.Contains(id))];
        Assert.True(lost.Length == 0, $"{lost.Length} of {transfers.Count} transfers are lost: {string.Join(", ", lost.Take(10))}");
    }

    private static async Task<IReadOnlySet<long>> LedgerAsync(NpgsqlConnection connection)
    {
        var present = new HashSet<long>();
        await using var command = new NpgsqlCommand("SELECT id FROM ledger", connection);
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
        while (await reader.ReadAsync())
        {
            present.Add(reader.GetInt64(0));
        }

        return present;
    }

    private async Task TransferAsync(NpgsqlConnection connection, Random chance)
    {
        long id = Interlocked.Increment(ref lastTransfer);
        int source = chance.Next(1, accounts + 1), target = (source + chance.Next(accounts - 1)) % accounts + 1, amount = chance.Next(1, 10);
        await new BankTransfer(connection, id, source, target, amount).RunAsync();
        acknowledged[id] = true;
    }

    private async Task LookAsync(NpgsqlConnection connection, Random chance)
    {
        await LookOnceAsync(connection);
        Interlocked.Increment(ref looks);
        await Task.Delay(20);
        if (chance.Next(4) == 0)
        {
            await SumByKeysAsync(connection);
        }
    }

    /// <summary>Many statements, which only the snapshot of their block makes one moment.</summary>
    private async Task SumByKeysAsync(NpgsqlConnection connection)
    {
        await using NpgsqlTransaction transaction = await connection.BeginTransactionAsync(IsolationLevel.RepeatableRead);
        long sum = 0;
        foreach (int[] keys in Enumerable.Range(1, accounts).Chunk(KeysInStatement))
        {
            string query = $"SELECT coalesce(sum(balance), 0) FROM account WHERE id IN ({string.Join(", ", keys)})";
            await using var command = new NpgsqlCommand(query, connection);
            sum += Convert.ToInt64(await command.ExecuteScalarAsync());
        }

        Assert.Equal((long)accounts * FirstBalance, sum);
        Interlocked.Increment(ref sums);
        await transaction.CommitAsync();
    }

    private async Task LookOnceAsync(NpgsqlConnection connection)
    {
        await using var command = new NpgsqlCommand(Check, connection);
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
        await reader.ReadAsync();
        (long sum, long count, long different) = (Convert.ToInt64(reader.GetValue(0)), reader.GetInt64(1), Convert.ToInt64(reader.GetValue(2)));
        Assert.True(
            sum == (long)accounts * FirstBalance && count == accounts && different == 0,
            $"{count} of {accounts} accounts hold {sum} instead of {accounts * FirstBalance}; {different} differ from the ledger");
    }
}
