using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// Measures what a transaction costs the busiest process on two and four replicasets, against one. That process would limit a cluster
/// of separate machines. Each replicaset has eight clients, so that commits share their syncs alike.
///
/// Processes that share a machine make each other's work dearer. So the peer of a cluster is as many unrelated instances, which run the
/// same workload together just before it.
/// </summary>
internal sealed class ScaleOutRun(string root, int seconds)
{
    private const int WarmSeconds = 1;

    /// <summary>A client has then run each kind of transaction three times, so its driver has prepared their statements.</summary>
    private const int WarmTransactions = 20;

    private static readonly Workload[] Workloads =
    [
        TpccTransactions.Mix, TenantWorkloads.Transaction, PlacedTenants.Transaction, TenantWorkloads.Batch, TenantWorkloads.Procedure,
        TenantWorkloads.Read, TenantWorkloads.Transfer,
    ];

    private readonly List<LoadedCluster> singles = [];

    /// <summary>Microseconds for each transaction of one instance that has the machine to itself.</summary>
    private readonly Dictionary<Workload, double> alone = [];

    /// <summary>What the running instances use at rest. The unrelated ones come first.</summary>
    private ClusterUsage? idle;

    public async Task RunAsync()
    {
        try
        {
            foreach (int replicasets in new[] { 1, 2, 4 })
            {
                while (singles.Count < replicasets)
                {
                    singles.Add(await LoadedCluster.StartAsync(Path.Combine(root, $"single{singles.Count}"), 1));
                }

                await using LoadedCluster? cluster =
                    replicasets > 1 ? await LoadedCluster.StartAsync(Path.Combine(root, $"of{replicasets}"), replicasets) : null;
                idle = null;
                foreach (Workload workload in Workloads)
                {
                    double peer = await MeasureSinglesAsync(workload, cluster);
                    await (cluster is null ? Task.CompletedTask : CompareAsync(workload, cluster, peer));
                }
            }
        }
        finally
        {
            await Task.WhenAll(singles.Select(single => single.DisposeAsync().AsTask()));
        }
    }

    private static async Task RepeatAsync(Workload workload, Terminal[] clients, int seconds)
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(seconds));
        await Task.WhenAll(clients.Select(client => Task.Run(() => client.RepeatAsync(workload, stop.Token))));
    }

    /// <summary>Returns the microseconds that a transaction costs its instance.</summary>
    private async Task<double> MeasureSinglesAsync(Workload workload, LoadedCluster? cluster)
    {
        Costs costs = await MeasureAsync(workload, singles.SelectMany(single => single.Connect(isRouted: true)), cluster);
        double each = costs.Microseconds[..singles.Count].Sum();
        alone.TryAdd(workload, each);
        string name = $"{workload.Name} on {singles.Count} unrelated";
        Console.WriteLine(
            $"   {name,-40} against one alone {Ratios.Of($"{name}, against one alone", each / alone[workload])} ({each:F0} µs), "
                + $"{costs.Messages:F1} messages; {costs.Transactions:N0} transactions");
        return each;
    }

    private async Task CompareAsync(Workload workload, LoadedCluster cluster, double peer)
    {
        foreach (bool isRouted in new[] { true, false })
        {
            Costs costs = await MeasureAsync(workload, cluster.Connect(isRouted), cluster);
            double[] own = costs.Microseconds[singles.Count..];
            string name = $"{workload.Name} on {own.Length}, clients {(isRouted ? "at owners" : "at random")}";
            Console.WriteLine(
                $"   {name,-40} busiest process {Ratios.Of($"{name}, busiest process", own.Max() / peer)} "
                    + $"({string.Join(" + ", own.Select(one => $"{one:F0}"))} µs), {Ratios.Note($"{name}, messages", costs.Messages):F1} "
                    + $"messages; {costs.Transactions:N0} transactions, {costs.Conflicts} conflicts");
            Console.Write(costs.AtHome.Length == 0 ? "" : $"      at the home: {costs.AtHome}\n");
        }

        await cluster.CheckAsync(workload);
    }

    private async Task<Costs> MeasureAsync(Workload workload, IEnumerable<Task<Terminal>> connecting, LoadedCluster? cluster)
    {
        InstanceProcess[] instances = [.. singles.SelectMany(single => single.Instances), .. cluster?.Instances ?? []];
        HomeTransactions atHome = cluster?.AtHome ?? new HomeTransactions();
        Terminal[] clients = await Task.WhenAll(connecting);
        try
        {
            while (clients.Any(client => client.Begun < WarmTransactions))
            {
                await RepeatAsync(workload, clients, WarmSeconds);
            }

            idle ??= await ClusterUsage.MeasureAsync(instances, () => Task.Delay(TimeSpan.FromSeconds(5)));
            Dictionary<string, double> before = await atHome.CountAsync();
            ClusterUsage usage = (await ClusterUsage.MeasureAsync(instances, () => RepeatAsync(workload, clients, seconds))).Beyond(idle);
            double count = clients.Sum(client => client.Transactions);
            double messages = (usage.Segments - clients.Sum(client => client.RoundTrips)) / count;
            return new Costs(
                [.. usage.Processor.Select(used => 1e6 * used / count)], messages, count, clients.Sum(client => client.Conflicts),
                HomeTransactions.Describe(before, await atHome.CountAsync(), count));
        }
        finally
        {
            await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        }
    }

    /// <param name="Microseconds">For each transaction, at each instance.</param>
    /// <param name="AtHome">The shares of the transactions that have needed the home, by their reasons.</param>
    private sealed record Costs(double[] Microseconds, double Messages, double Transactions, long Conflicts, string AtHome);
}
