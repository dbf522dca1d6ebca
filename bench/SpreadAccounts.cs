using Npgsql;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>A table of accounts on all replicasets, and what clients do with it. The first accounts of each replicaset take no part in transfers.</summary>
internal sealed class SpreadAccounts
{
    private const int Accounts = 3000, FirstBalance = 100, Untouched = 100;

    private readonly Dictionary<string, long[]> keys = [];

    private SpreadAccounts()
    {
    }

    public IReadOnlyCollection<string> Replicasets => keys.Keys;

    public static async Task<SpreadAccounts> CreateAsync(ClusterProcesses cluster, int replicasets)
    {
        InstanceProcess any = cluster.Running.First();
        await any.ScalarAsync("CREATE TABLE account (id bigint PRIMARY KEY, balance bigint NOT NULL, visits bigint NOT NULL DEFAULT 0)");
        await any.ScalarAsync($"INSERT INTO account (id, balance) SELECT generate_series(1, {Accounts}), {FirstBalance}");
        await any.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await ShardsRun.UntilSharedAsync(cluster, replicasets);
        var accounts = new SpreadAccounts();
        foreach (string replicaset in (string[])(await any.ScalarAsync("SELECT array_agg(DISTINCT current_replicaset_name) FROM _pico_bucket"))!)
        {
            accounts.keys[replicaset] = (long[])(await any.ScalarAsync(
                $"SELECT array_agg(id ORDER BY id) FROM account a JOIN _pico_bucket b ON a.bucket_id BETWEEN b.bucket_id_start AND b.bucket_id_end WHERE b.current_replicaset_name = '{replicaset}'"))!;
        }

        return accounts;
    }

    /// <summary>Throws <see cref="InvalidOperationException"/> when it is not what the accounts began with.</summary>
    public static async Task CheckSumAsync(NpgsqlConnection connection)
    {
        await using var command = new NpgsqlCommand("SELECT sum(balance)::bigint FROM account", connection);
        object? sum = await command.ExecuteScalarAsync();
        if (!Equals(sum, (long)Accounts * FirstBalance))
        {
            throw new InvalidOperationException($"the sum of the accounts was {sum} instead of {Accounts * FirstBalance} at port {connection.Port}");
        }
    }

    /// <summary>Between accounts of two replicasets. All clients lock in the order of the keys, so there are no deadlocks.</summary>
    public async Task TransferAsync(NpgsqlConnection connection, Random chance)
    {
        long[][] places = [.. keys.Values];
        chance.Shuffle(places);
        long[] two = [.. places.Take(2).Select(place => place[chance.Next(Untouched, place.Length)]).Order()];
        int amount = chance.Next(1, 10);
        await RunAsync(connection, "BEGIN");
        await RunAsync(connection, $"UPDATE account SET balance = balance - {amount} WHERE id = {two[0]}");
        await RunAsync(connection, $"UPDATE account SET balance = balance + {amount} WHERE id = {two[1]}");
        await RunAsync(connection, "COMMIT");
    }

    /// <summary>Reads and writes an account that no transfer touches, by two statements without a block.</summary>
    /// <param name="client">Each number has an account of its own.</param>
    public async Task VisitAsync(NpgsqlConnection connection, string replicaset, int client)
    {
        await RunAsync(connection, $"SELECT visits FROM account WHERE id = {keys[replicaset][client]}");
        await RunAsync(connection, $"UPDATE account SET visits = visits + 1 WHERE id = {keys[replicaset][client]}");
    }

    private static async Task RunAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        if (await command.ExecuteNonQueryAsync() == 0)
        {
            throw new InvalidOperationException($"no row was found by {sql}");
        }
    }
}
