using System.Collections.Concurrent;
using Npgsql;
using Picodata.Peers;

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

    /// <summary>Errors that a client may see when instances die or rows move: each says that trying again is right, or that the outcome is unknown.</summary>
    private static readonly string[] Retryable = ["connection", "timeout", "25006", "57P01", "57P03", "40003", "40001", "40P01", "08006", "08001", "08007"];

    /// <summary>One statement, so one moment.</summary>
    private static readonly string Check =
        $"""
        SELECT sum(a.balance), count(*), sum(CASE WHEN a.balance = {FirstBalance} + COALESCE(l.change, 0) THEN 0 ELSE 1 END)
        FROM account AS a LEFT JOIN (
            SELECT id, sum(amount) AS change FROM (SELECT target AS id, amount FROM ledger UNION ALL SELECT source, -amount FROM ledger) AS moves GROUP BY id) AS l ON l.id = a.id
        """;

    private readonly ConcurrentDictionary<long, bool> acknowledged = new();
    private readonly ConcurrentDictionary<string, int> failures = new();
    private readonly CancellationTokenSource over = new();
    private readonly Func<InstanceProcess[]> instances;
    private readonly int accounts;
    private Task[] clients = [];
    private long lastTransfer;
    private long looks;
    private volatile string? wrong;

    private BankClients(Func<InstanceProcess[]> instances, int accounts)
    {
        this.instances = instances;
        this.accounts = accounts;
    }

    /// <summary>Transfers whose COMMIT was answered.</summary>
    public int Acknowledged => acknowledged.Count;

    /// <summary>Their numbers in the ledger.</summary>
    public IReadOnlyCollection<long> Transfers => [.. acknowledged.Keys];

    /// <summary>Makes the tables and begins: writers, and one who counts all the time.</summary>
    /// <param name="instances">Those that clients may connect to now.</param>
    public static async Task<BankClients> StartAsync(Func<InstanceProcess[]> instances, int writers, int accounts)
    {
        InstanceProcess first = instances()[0];
        await first.ScalarAsync("CREATE TABLE account (id BIGINT PRIMARY KEY, balance BIGINT NOT NULL)");
        await first.ScalarAsync("CREATE TABLE ledger (id BIGINT PRIMARY KEY, source BIGINT NOT NULL, target BIGINT NOT NULL, amount BIGINT NOT NULL)");
        await first.ScalarAsync($"INSERT INTO account SELECT id, {FirstBalance} FROM generate_series(1, {accounts}) AS g(id)");
        var bank = new BankClients(instances, accounts);
        bank.clients = [.. Enumerable.Range(0, writers).Select(number => Task.Run(() => bank.RepeatAsync(number, bank.TransferAsync))), Task.Run(() => bank.RepeatAsync(writers, bank.LookAsync))];
        return bank;
    }

    /// <summary>Waits until so many transfers more were acknowledged, and somebody has counted behind that.</summary>
    public async Task GoOnAsync(int transfers)
    {
        int enough = Acknowledged + transfers;
        await UntilAsync(() => Acknowledged >= enough);
        long counted = Interlocked.Read(ref looks);
        await UntilAsync(() => Interlocked.Read(ref looks) > counted + 1);
    }

    private async Task UntilAsync(Func<bool> isDone)
    {
        await Poll.UntilAsync(
            () =>
            {
                if (isDone())
                {
                    return true;
                }

                ThrowIfWrong();
                return false;
            },
            "the bank goes on",
            seconds: 60,
            pauseMs: 10,
            detail: () => $"it stands still after {Acknowledged} transfers, counted {looks} times: {AckedWriters.Describe(failures)}");
    }

    /// <summary>Ends the clients; gives what was done, for the test's output. Throws when anything was wrong at any time.</summary>
    /// <param name="through">Whom to ask for the last account.</param>
    public async Task<string> CloseAsync(InstanceProcess through)
    {
        await over.CancelAsync();
        await Task.WhenAll(clients);
        ThrowIfWrong();
        await using NpgsqlConnection connection = await through.OpenAsync();
        await LookOnceAsync(connection);
        ThrowIfWrong();
        IReadOnlySet<long> present = await LedgerAsync(connection);
        long[] lost = [.. acknowledged.Keys.Where(id => !present.Contains(id))];
        string[] strange = [.. failures.Keys.Where(kind => !Retryable.Any(state => kind.StartsWith(state, StringComparison.Ordinal)))];
        return lost.Length > 0 ? throw new InvalidOperationException($"{lost.Length} of {Acknowledged} acknowledged transfers are lost: {string.Join(", ", lost.Take(10))}")
            : strange.Length > 0 ? throw new InvalidOperationException($"clients saw {string.Join("; ", strange)}")
            : $"{Acknowledged} transfers, counted {looks} times, none lost; clients saw {AckedWriters.Describe(failures)}";
    }

    public async ValueTask DisposeAsync()
    {
        await over.CancelAsync();
        await Task.WhenAll(clients);
        over.Dispose();
    }

    /// <summary>Throws when what an instance has is no state that the bank ever was in, or lacks one of these transfers.</summary>
    public async Task CheckAsync(InstanceProcess copy, IReadOnlyCollection<long> transfers)
    {
        await using NpgsqlConnection connection = await copy.OpenAsync();
        await LookOnceAsync(connection);
        ThrowIfWrong();
        IReadOnlySet<long> present = await LedgerAsync(connection);
        if (transfers.Count(id => !present.Contains(id)) is > 0 and var missing)
        {
            throw new InvalidOperationException($"{missing} of {transfers.Count} transfers are missing");
        }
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

    private void ThrowIfWrong()
    {
        if (wrong is { } found)
        {
            throw new InvalidOperationException(found);
        }
    }

    private async Task RepeatAsync(int number, Func<NpgsqlConnection, Random, Task> step)
    {
        var chance = new Random(number);
        while (!over.IsCancellationRequested && wrong is null)
        {
            try
            {
                InstanceProcess[] all = instances();
                await using var connection = new NpgsqlConnection(all[chance.Next(all.Length)].ConnectionString + ";Timeout=5;Command Timeout=20");
                await connection.OpenAsync(over.Token);
                while (!over.IsCancellationRequested && wrong is null)
                {
                    await step(connection, chance);
                }
            }
            catch (OperationCanceledException) when (over.IsCancellationRequested)
            {
                // the end
            }
            catch (Exception broken) when (broken is NpgsqlException or TimeoutException or OperationCanceledException or ObjectDisposedException or InvalidOperationException or IOException)
            {
                string kind = broken switch
                {
                    PostgresException refused => $"{refused.SqlState} {refused.MessageText}",
                    TimeoutException or { InnerException: TimeoutException } => "timeout",
                    _ => "connection",
                };
                failures.AddOrUpdate(kind, 1, static (_, times) => times + 1);
                await Task.Delay(5);
            }
        }
    }

    private async Task TransferAsync(NpgsqlConnection connection, Random chance)
    {
        long id = Interlocked.Increment(ref lastTransfer);
        int source = chance.Next(1, accounts + 1), target = (source + chance.Next(accounts - 1)) % accounts + 1, amount = chance.Next(1, 10);
        if (id % 3 == 0)
        {
            // An owner coordinates this form, unless a row is at the home.
            await ExecuteAsync(connection, $"""
                WITH moved AS (
                    UPDATE account SET balance = balance + CASE id WHEN {source} THEN -{amount} ELSE {amount} END
                    WHERE id IN ({source}, {target}))
                INSERT INTO ledger VALUES ({id}, {source}, {target}, {amount})
                """);
        }
        else
        {
            await using NpgsqlTransaction transaction = await connection.BeginTransactionAsync();
            await ExecuteAsync(connection, $"UPDATE account SET balance = balance - {amount} WHERE id = {source}");
            await ExecuteAsync(connection, $"UPDATE account SET balance = balance + {amount} WHERE id = {target}");
            await ExecuteAsync(connection, $"INSERT INTO ledger VALUES ({id}, {source}, {target}, {amount})");
            await transaction.CommitAsync();
        }

        acknowledged[id] = true;
    }

    private async Task LookAsync(NpgsqlConnection connection, Random chance)
    {
        await LookOnceAsync(connection);
        Interlocked.Increment(ref looks);
        await Task.Delay(20);
    }

    private async Task LookOnceAsync(NpgsqlConnection connection)
    {
        await using var command = new NpgsqlCommand(Check, connection);
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
        await reader.ReadAsync();
        (long sum, long count, long different) = (Convert.ToInt64(reader.GetValue(0)), reader.GetInt64(1), Convert.ToInt64(reader.GetValue(2)));
        if (sum != (long)accounts * FirstBalance || count != accounts || different != 0)
        {
            wrong = $"{count} of {accounts} accounts hold {sum} instead of {(long)accounts * FirstBalance}, {different} of them something else than the ledger says, behind {Acknowledged} transfers";
        }
    }

    private static async Task ExecuteAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        if (await command.ExecuteNonQueryAsync() != 1)
        {
            throw new InvalidOperationException($"not one row: {sql}");
        }
    }
}
