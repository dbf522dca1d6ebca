using System.Runtime.CompilerServices;
using Npgsql;
using Picodata.Bench;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>The TPC-C of the benchmark, with one client for each warehouse, while instances fail.</summary>
internal sealed class TpccClients : IAsyncDisposable
{
    private static readonly int[] Warehouses = [1, 2, 3, 4];

    private readonly RetryingClients clients;
    private readonly ConditionalWeakTable<NpgsqlConnection, Bench.Terminal> terminals = [];
    private long transactions;

    private TpccClients(Func<InstanceProcess[]> instances) => clients = new(instances, "Max Auto Prepare=100;Auto Prepare Min Usages=2");

    /// <summary>Makes the tables, and starts the clients.</summary>
    /// <param name="instances">Those that clients may connect to now.</param>
    public static async Task<TpccClients> StartAsync(Func<InstanceProcess[]> instances)
    {
        foreach (string script in Warehouses.Select(TpccTables.Rows).Prepend(TpccTables.Definitions))
        {
            await instances()[0].ScalarAsync(script);
        }

        var tpcc = new TpccClients(instances);
        Array.ForEach(Warehouses, warehouse => tpcc.clients.Add((connection, chance) => tpcc.RunAsync(connection, warehouse, chance)));
        return tpcc;
    }

    /// <summary>Throws unless an instance shows a state that meets TPC-C's conditions of consistency.</summary>
    public static async Task CheckAsync(InstanceProcess instance)
    {
        foreach (string condition in TpccTables.Conditions)
        {
            object? violations = await instance.ScalarAsync(condition);
            Assert.True(violations is 0L, $"{violations} rows violate: {condition}");
        }
    }

    /// <summary>Waits until so many more transactions have ended.</summary>
    public Task GoOnAsync(int count)
    {
        long enough = Interlocked.Read(ref transactions) + count;
        return clients.UntilAsync(() => Interlocked.Read(ref transactions) >= enough, $"{enough} transactions of TPC-C have ended");
    }

    /// <summary>Stops the clients, and checks the conditions. Returns what was done, for the test's output.</summary>
    public async Task<string> CloseAsync(InstanceProcess through)
    {
        await clients.StopAsync();
        await CheckAsync(through);
        return $"{transactions} transactions of TPC-C; their clients saw {clients.Failures}";
    }

    public ValueTask DisposeAsync() => clients.DisposeAsync();

    /// <summary>The pause keeps the backups small, because the test restores many of them.</summary>
    private async Task RunAsync(NpgsqlConnection connection, int warehouse, Random chance)
    {
        await terminals.GetValue(connection, _ => new([connection], warehouse, [.. Warehouses.Except([warehouse])]) { Random = chance })
            .RunAsync(TpccTransactions.Mix);
        Interlocked.Increment(ref transactions);
        await Task.Delay(chance.Next(200));
    }
}
