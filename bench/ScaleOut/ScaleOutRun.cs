using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// Measures what a transaction costs the busiest process on two and four replicasets, against one. That process would limit a cluster
/// of separate machines. Each replicaset has eight clients, so that commits share their syncs alike.
///
/// Processes that share a machine make each other's work dearer. So the peer of a cluster is as many unrelated instances, which run the
/// same workload together. The two take turns, and each figure is the median of the turns' ratios.
/// </summary>
/// <param name="only">The name of the one workload to run; null for all.</param>
internal sealed class ScaleOutRun(string root, int seconds, string? only)
{
    private const int Turns = 5;

    private static readonly Workload[] Workloads =
    [
        TpccTransactions.Mix, TenantWorkloads.Transaction, TenantWorkloads.Repeatable, PlacedTenants.Transaction, TenantWorkloads.Batch,
        TenantWorkloads.Procedure, TenantWorkloads.WithHomeTable, TenantWorkloads.Partitioned, TenantWorkloads.Read,
        TenantWorkloads.Transfer,
    ];

    private readonly List<LoadedCluster> singles = [];
    private readonly ModelRun model = new(root);

    /// <summary>What the running instances use at rest.</summary>
    private ClusterUsage? idle;

    public static IEnumerable<string> Names => Workloads.Select(workload => workload.Name);

    public void Run()
    {
        CompilerThread.KeepAlive();
        MeasureAsync().GetAwaiter().GetResult();
        if (only is null)
        {
            model.Run();
        }
    }

    private async Task MeasureAsync()
    {
        try
        {
            foreach (int replicasets in (int[])[2, 4])
            {
                while (singles.Count < replicasets)
                {
                    singles.Add(await LoadedCluster.StartAsync(Path.Combine(root, $"single{singles.Count}"), 1));
                }

                await using LoadedCluster cluster = await LoadedCluster.StartAsync(Path.Combine(root, $"of{replicasets}"), replicasets);
                idle = null;
                foreach (Workload workload in Workloads.Where(workload => only is null || workload.Name == only))
                {
                    await CompareAsync(workload, cluster);
                    await cluster.CheckAsync(workload);
                }
            }
        }
        finally
        {
            await Task.WhenAll(singles.Select(single => single.DisposeAsync().AsTask()));
        }
    }

    private async Task CompareAsync(Workload workload, LoadedCluster cluster)
    {
        List<SteadyLoad> loads = [];
        try
        {
            SteadyLoad peer = await AddAsync(singles, singles.SelectMany(single => single.Connect(isRouted: true)));
            SteadyLoad routed = await AddAsync([cluster], cluster.Connect(isRouted: true));
            SteadyLoad spread = await AddAsync([cluster], cluster.Connect(isRouted: false));
            ModelLoads? forModel = only is null && workload.InModel is not null && singles.Count == 2
                ? new ModelLoads(
                    await AddAsync(singles[..1], singles[0].Connect(isRouted: true)), peer, await WithinAsync(1, 1),
                    await WithinAsync(1, 0), await WithinAsync(0, 0), await WithinAsync(0, 1))
                : null;
            string atHome = await TakeTurnsAsync(loads, cluster, [routed, spread]);
            Report(workload, routed, peer, isRouted: true);
            Report(workload, spread, peer, isRouted: false);
            Console.Write(atHome.Length == 0 ? "" : $"      at the home: {atHome}\n");
            if (forModel is not null)
            {
                model.NoteCosts(workload.InModel!.Value, forModel);
            }
        }
        finally
        {
            await Task.WhenAll(loads.Select(load => load.DisposeAsync().AsTask()));
        }

        Task<SteadyLoad> WithinAsync(int owner, int instance) => AddAsync([cluster], cluster.ConnectWithin(owner, instance));

        async Task<SteadyLoad> AddAsync(List<LoadedCluster> used, IEnumerable<Task<Terminal>> clients)
        {
            loads.Add(new SteadyLoad(workload, [.. used.SelectMany(one => one.Instances)], await Task.WhenAll(clients)));
            await loads[^1].WarmUpAsync();
            return loads[^1];
        }
    }

    /// <summary>Returns the shares of the reported loads' transactions that have needed the home, by their reasons.</summary>
    private async Task<string> TakeTurnsAsync(List<SteadyLoad> loads, LoadedCluster cluster, SteadyLoad[] reported)
    {
        InstanceProcess[] running = [.. singles.Append(cluster).SelectMany(one => one.Instances)];
        idle ??= await ClusterUsage.MeasureAsync(running, () => Task.Delay(TimeSpan.FromSeconds(5)));
        Dictionary<string, double> atHome = [];
        foreach (SteadyLoad load in Enumerable.Repeat(loads, Turns).SelectMany(turn => turn))
        {
            Task TurnAsync() => load.MeasureAsync(seconds, idle);
            await (reported.Contains(load) ? cluster.AtHome.CountAsync(atHome, TurnAsync) : TurnAsync());
        }

        return HomeTransactions.Describe(atHome, reported.Sum(load => load.Transactions));
    }

    private void Report(Workload workload, SteadyLoad load, SteadyLoad peer, bool isRouted)
    {
        double[] ratios = load.Against(peer, Enumerable.Max);
        IEnumerable<double> times = singles.Select((_, instance) => Ratios.Median(load.Rounds.Select(one => one.Microseconds[instance])));
        string name = $"{workload.Name} on {singles.Count}, clients {(isRouted ? "at owners" : "at random")}";
        double messages = Ratios.Note($"{name}, messages", Ratios.Median(load.Rounds.Select(round => round.Messages)));
        Console.WriteLine(
            $"   {name,-40} busiest process {Ratios.Of($"{name}, busiest process", Ratios.Median(ratios))} "
                + $"({ratios.Min():F2} to {ratios.Max():F2}; {string.Join(" + ", times.Select(time => $"{time:F0}"))} µs), "
                + $"{messages:F1} messages against {peer.Rounds[0].Messages:F1}; "
                + $"{load.Transactions:N0} transactions, {load.Conflicts} conflicts");
        if (workload.InModel is { } work)
        {
            model.NoteFigure(work, singles.Count, isRouted, Ratios.Median(ratios));
        }
    }
}
