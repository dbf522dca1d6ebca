using Npgsql;
using Picodata.ClusterUnit.Scale;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// One client. It prepares its statements, and waits for each answer as an application does. With several connections it uses the next
/// one for each transaction, as a pool would.
/// </summary>
internal sealed class Terminal(NpgsqlConnection[] connections, int key, int[] otherKeys) : IAsyncDisposable
{
    private long begun;

    /// <summary>The client's warehouse or tenant.</summary>
    public int Key => key;

    public Random Random { get; init; } = new(key);

    public long RoundTrips { get; private set; }

    /// <summary>Transactions that have ended as the workload intended.</summary>
    public long Transactions { get; private set; }

    /// <summary>The transactions that it has begun on each of its connections.</summary>
    public long Begun => begun / connections.Length;

    /// <summary>Transactions that were lost to a deadlock or a serialization failure.</summary>
    public long Conflicts { get; private set; }

    private NpgsqlConnection Connection => connections[(key + begun) % connections.Length];

    public static async Task<Terminal> ConnectAsync(InstanceProcess[] instances, int key, IEnumerable<int> allKeys)
    {
        NpgsqlConnection[] connections = Array.ConvertAll(
            instances, instance => new NpgsqlConnection($"{instance.ConnectionString};Max Auto Prepare=100;Auto Prepare Min Usages=2"));
        await Task.WhenAll(connections.Select(connection => connection.OpenAsync()));
        return new Terminal(connections, key, [.. allKeys.Where(other => other != key)]);
    }

    /// <summary>Another client's key with the given probability; otherwise the own one.</summary>
    public int RemoteKey(int percent) => Random.Next(100) < percent ? otherKeys[Random.Next(otherKeys.Length)] : key;

    public async Task RepeatAsync(Workload workload, EvenPace pace, CancellationToken stop)
    {
        (RoundTrips, Transactions, Conflicts) = (0, 0, 0);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await RunAsync(workload);
                await pace.NoteAsync(++Transactions).WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (PostgresException conflict) when (conflict.SqlState is "40001" or "40P01")
            {
                await QueryAsync("ROLLBACK");
                Conflicts++;
            }
        }
    }

    /// <summary>Runs one transaction.</summary>
    public Task RunAsync(Workload workload)
    {
        begun++;
        return workload.Run(this);
    }

    /// <summary>Returns the first column of each row.</summary>
    public async Task<List<object>> QueryAsync(string sql, params object[] parameters)
    {
        await using var command = new NpgsqlCommand(sql, Connection);
        command.Parameters.AddRange(Array.ConvertAll(parameters, value => new NpgsqlParameter { Value = value }));
        RoundTrips++;
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
        List<object> values = [];
        while (await reader.ReadAsync())
        {
            values.Add(reader.GetValue(0));
        }

        return values;
    }

    /// <summary>Sends statements with the same parameters in one round trip. They are one transaction.</summary>
    public async Task BatchAsync(string[] statements, params object[] parameters)
    {
        await using var batch = new NpgsqlBatch(Connection);
        foreach (string sql in statements)
        {
            var command = new NpgsqlBatchCommand(sql);
            command.Parameters.AddRange(Array.ConvertAll(parameters, value => new NpgsqlParameter { Value = value }));
            batch.BatchCommands.Add(command);
        }

        RoundTrips++;
        await batch.ExecuteNonQueryAsync();
    }

    /// <summary>Returns the first column of the only row. Throws for any other number of rows.</summary>
    public async Task<int> NumberAsync(string sql, params object[] parameters) => await QueryAsync(sql, parameters) is [var only]
        ? Convert.ToInt32(only)
        : throw new InvalidDataException($"expected one row for ({string.Join(", ", parameters)}) from: {sql}");

    public async ValueTask DisposeAsync() => await Task.WhenAll(connections.Select(connection => connection.DisposeAsync().AsTask()));
}
