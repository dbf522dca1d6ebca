using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// Measures what a transaction costs the busiest process on two and four replicasets, against one. That process would limit a cluster
/// of separate machines. Each replicaset has one instance and the rows of eight clients, so that commits share their syncs alike.
/// </summary>
internal sealed class ScaleOutRun(string root, int seconds)
{
    private const int ClientsPerReplicaset = 8, WarmSeconds = 1;

    /// <summary>A client has then run each kind of transaction three times, so its driver has prepared their statements.</summary>
    private const int WarmTransactions = 20;

    private static readonly Workload[] Workloads =
    [
        TpccTransactions.Mix, TenantWorkloads.Transaction, PlacedTenants.Transaction, TenantWorkloads.Batch, TenantWorkloads.Read,
        TenantWorkloads.Transfer,
    ];

    /// <summary>Microseconds for each transaction on one replicaset.</summary>
    private readonly Dictionary<Workload, double> baseline = [];

    private HomeTransactions atHome = new();

    public async Task RunAsync()
    {
        foreach (int replicasets in new[] { 1, 2, 4 })
        {
            atHome = new HomeTransactions();
            NodePlan[] plans = [.. ClusterProcesses.Apart(replicasets).Select(atHome.Watch)];
            await using ClusterProcesses cluster =
                await ClusterProcesses.StartAsync(Path.Combine(root, $"of{replicasets}"), 1, plans, "--log-level", "warn");
            InstanceProcess[] instances = [.. cluster.Running];
            int[][] keys = await LoadAsync(cluster, instances);
            foreach (Workload workload in Workloads)
            {
                await MeasureAsync(workload, instances, keys, isRouted: true);
                if (replicasets > 1)
                {
                    await MeasureAsync(workload, instances, keys, isRouted: false);
                }

                await CheckAsync(workload, instances[0]);
            }
        }
    }

    /// <summary>Returns the distribution keys whose rows each instance holds.</summary>
    private static async Task<int[][]> LoadAsync(ClusterProcesses cluster, InstanceProcess[] instances)
    {
        InstanceProcess home = instances[0];
        await home.ScalarAsync($"{TpccTables.Definitions}; {TenantWorkloads.Definitions}; CREATE TABLE candidate (id int PRIMARY KEY)");
        await home.ScalarAsync("INSERT INTO candidate SELECT generate_series(1, 200)");
        await home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await ShardsRun.UntilSharedAsync(cluster, instances.Length);
        int[][] keys = await Task.WhenAll(instances.Select(async instance => ((int[])(await home.ScalarAsync($"""
            SELECT array_agg(c.id ORDER BY c.id) FROM candidate c
            JOIN _pico_bucket b ON c.bucket_id BETWEEN b.bucket_id_start AND b.bucket_id_end
            JOIN _pico_instance i ON i.replicaset_name = b.current_replicaset_name
            JOIN _pico_peer_address a ON a.raft_id = i.raft_id WHERE a.address = '{instance.IprotoAddress}'
            """))!)[..ClientsPerReplicaset]));
        foreach ((int key, int owner) in keys.SelectMany((own, owner) => own.Select(key => (key, owner))))
        {
            await home.ScalarAsync($"{TpccTables.Rows(key)}; {TenantWorkloads.Rows(key)}");
            await home.ScalarAsync(PlacedTenants.Schema(key, $"default_{owner + 1}"));
        }

        await cluster.UntilAsync("the placed tables have arrived", async () => await home.ScalarAsync(PlacedMoveRun.Pending) is 0L);
        await home.ScalarAsync("ANALYZE");
        return keys;
    }

    private static async Task CheckAsync(Workload workload, InstanceProcess instance)
    {
        foreach (string condition in workload.Conditions)
        {
            if (await instance.ScalarAsync(condition) is not 0L and var violations)
            {
                throw new InvalidOperationException($"after {workload.Name}, {violations} rows violate a condition: {condition}");
            }
        }
    }

    private static async Task RepeatAsync(Workload workload, Terminal[] clients, int seconds)
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(seconds));
        await Task.WhenAll(clients.Select(client => Task.Run(() => client.RepeatAsync(workload, stop.Token))));
    }

    /// <param name="isRouted">Clients connect to the owner of their rows. Otherwise each owner's clients use all instances equally.</param>
    private async Task MeasureAsync(Workload workload, InstanceProcess[] instances, int[][] keys, bool isRouted)
    {
        Terminal[] clients = await Task.WhenAll(keys.SelectMany((own, owner) => own.Select((key, number) =>
            Terminal.ConnectAsync(instances[isRouted ? owner : number % instances.Length], key, keys.SelectMany(all => all)))));
        try
        {
            while (clients.Any(client => client.Begun < WarmTransactions))
            {
                await RepeatAsync(workload, clients, WarmSeconds);
            }

            Dictionary<string, double> before = await atHome.CountAsync();
            ClusterUsage busy = await ClusterUsage.MeasureAsync(instances, () => RepeatAsync(workload, clients, seconds));
            string reasons = HomeTransactions.Describe(before, await atHome.CountAsync(), clients.Sum(client => client.Transactions));
            ClusterUsage idle = await ClusterUsage.MeasureAsync(instances, () => Task.Delay(TimeSpan.FromSeconds(2)));
            string name = $"{workload.Name} on {instances.Length}, clients {(isRouted ? "at owners" : "at random")}";
            Report(name, workload, clients, busy.Beyond(idle));
            Console.Write(reasons.Length == 0 ? "" : $"      at the home: {reasons}\n");
        }
        finally
        {
            await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        }
    }

    private void Report(string name, Workload workload, Terminal[] clients, ClusterUsage usage)
    {
        double count = clients.Sum(client => client.Transactions);
        double[] microseconds = [.. usage.Processor.Select(used => 1e6 * used / count)];
        baseline.TryAdd(workload, microseconds.Max());
        string busiest = Ratios.Of($"{name}, busiest process", microseconds.Max() / baseline[workload]);
        double messages = Ratios.Note($"{name}, messages", (usage.Segments - clients.Sum(client => client.RoundTrips)) / count);
        Console.WriteLine(
            $"   {name,-32} busiest process {busiest} ({string.Join(" + ", microseconds.Select(one => $"{one:F0}"))} µs), "
                + $"{messages:F1} messages; {count:N0} transactions, {clients.Sum(client => client.Conflicts)} conflicts");
    }
}
