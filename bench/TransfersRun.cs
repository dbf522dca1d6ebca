using System.Collections.Concurrent;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// Three replicasets of two instances each, which are killed in turn and started again. At each instance one client makes transfers between replicasets, one reads the sum,
/// and one for each replicaset reads and writes a row there that no transfer touches. A wrong sum ends the run with an error.
/// </summary>
/// <param name="kills">Rounded down to whole rounds over all instances; one round at least.</param>
internal sealed class TransfersRun(string root, int seconds, int kills)
{
    private const int Replicasets = 3, Copies = 2, GoalMilliseconds = 50;

    /// <summary>The load is light, so that a pause is not a wait for a core.</summary>
    private static readonly TimeSpan RestOfVisits = TimeSpan.FromMilliseconds(50), Rest = TimeSpan.FromMilliseconds(100);

    /// <summary>Longer than a permit holds: what waits for that is still a pause of the kill.</summary>
    private static readonly TimeSpan DownTime = TimeSpan.FromSeconds(3);

    private readonly List<SteadyClient> transfers = [], sums = [];
    private readonly List<(string Replicaset, SteadyClient Client)> visitors = [];
    private readonly ConcurrentDictionary<string, int> failures = new();
    private readonly List<Pauses> pauses = [];
    private Task[] running = [];
    private volatile string? away;

    private IEnumerable<SteadyClient> Clients => transfers.Concat(sums).Concat(visitors.Select(visitor => visitor.Client));

    public void Run() => RunAsync().GetAwaiter().GetResult();

    private static double Longest(IEnumerable<SteadyClient> clients) => clients.Max(client => client.Longest.TotalMilliseconds);

    private async Task RunAsync()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(Path.Combine(root, "transfers"), Copies, ClusterProcesses.Apart(Replicasets * Copies));
        SpreadAccounts accounts = await SpreadAccounts.CreateAsync(cluster, Replicasets);
        await UntilWholeAsync(cluster);
        AddClients(cluster, accounts);
        using var stop = new CancellationTokenSource();
        running = [.. Clients.Select(client => Task.Run(() => client.RunAsync(() => away, failures, stop.Token)))];
        try
        {
            // the first period is for the runtime to translate the code
            await WatchAsync(cluster, TimeSpan.FromSeconds(seconds));
            await WatchAsync(cluster, TimeSpan.FromSeconds(seconds));
            Console.WriteLine($"   transfers on {Replicasets} replicasets of {Copies}; longest pauses without a kill: keyed statements {Longest(visitors.Select(visitor => visitor.Client)):F0} ms, all {Longest(Clients):F0} ms");
            for (int round = 0; round < Math.Max(1, kills / cluster.Names.Count); round++)
            {
                foreach (string replicaset in accounts.Replicasets.OrderDescending(StringComparer.Ordinal))
                {
                    await KillAsync(cluster, replicaset, isPrimary: false);
                    await KillAsync(cluster, replicaset, isPrimary: true);
                }
            }
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(running);
        }

        Print();
    }

    private void AddClients(ClusterProcesses cluster, SpreadAccounts accounts)
    {
        foreach ((int number, string instance) in cluster.Names.Index())
        {
            var chance = new Random(number);
            transfers.Add(new SteadyClient(cluster, instance, Rest, connection => accounts.TransferAsync(connection, chance)));
            sums.Add(new SteadyClient(cluster, instance, Rest, SpreadAccounts.CheckSumAsync));
            visitors.AddRange(accounts.Replicasets.Select(replicaset => (replicaset, new SteadyClient(cluster, instance, RestOfVisits, connection => accounts.VisitAsync(connection, replicaset, number)))));
        }
    }

    private async Task KillAsync(ClusterProcesses cluster, string replicaset, bool isPrimary)
    {
        string victim = (string)(await cluster.AskAsync(
            $"SELECT i.name FROM _pico_instance i JOIN _pico_reign r USING (replicaset_name) WHERE replicaset_name = '{replicaset}' AND (i.name = r.primary_name) = {isPrimary}"))!;
        string kind = $"{(replicaset == ClusterProcesses.DataReplicaset ? "the home's" : "an owner's")} {(isPrimary ? "primary" : "replica")}"
            + (victim == await cluster.LeaderAsync() ? " that is the Raft leader" : "");
        SteadyClient[] elsewhere = [.. visitors.Where(visitor => visitor.Replicaset != replicaset && visitor.Client.Instance != victim).Select(visitor => visitor.Client)];
        away = victim;
        cluster.Kill(victim);
        await WatchAsync(cluster, DownTime);
        double failover = visitors.Where(visitor => visitor.Replicaset == replicaset).Min(visitor => visitor.Client.Resumed!.Value.TotalMilliseconds);
        (double ofElsewhere, double ofOthers) = (Longest(elsewhere), Longest(Clients.Except(elsewhere)));

        Mark();
        await cluster.StartAgainAsync(victim);
        await UntilWholeAsync(cluster);
        double atStart = Longest(elsewhere);
        away = null;
        pauses.Add(new Pauses(kind, failover, ofElsewhere, ofOthers, atStart));

        // clients go back, and the new process translates its code
        await WatchAsync(cluster, DownTime);
    }

    /// <summary>Measures from now until each client has made a new step, and for a time behind that.</summary>
    private async Task WatchAsync(ClusterProcesses cluster, TimeSpan time)
    {
        Mark();
        await cluster.UntilAsync("all clients go on", async () =>
        {
            await (Array.Find(running, client => client.IsFaulted) ?? Task.CompletedTask);
            return Clients.All(client => client.Resumed is not null);
        });
        await Task.Delay(time);
    }

    private void Mark()
    {
        foreach (SteadyClient client in Clients)
        {
            client.Mark();
        }
    }

    private static async Task UntilWholeAsync(ClusterProcesses cluster)
    {
        await cluster.UntilWholeAsync(Copies);
        await cluster.UntilAsync("all replicas are in sync", async () => await cluster.AskAsync("SELECT count(*) FROM _pico_reign WHERE in_sync::text LIKE '%,%'") is (long)Replicasets);
    }

    private void Print()
    {
        Console.WriteLine($"      the sum was right in every look: {string.Join(", ", sums.Select(client => $"{client.StepsThere:N0} at {client.Instance}"))}");
        Console.WriteLine($"      {transfers.Sum(client => client.StepsThere):N0} transfers; clients saw {AckedWriters.Describe(failures)}");
        foreach (IGrouping<string, Pauses> kind in pauses.GroupBy(one => one.Kind).OrderBy(kind => kind.Key, StringComparer.Ordinal))
        {
            double elsewhere = Ratios.Note($"{kind.Key} killed, ms on another replicaset", kind.Max(one => one.Elsewhere));
            Pauses worst = kind.MaxBy(one => one.Others - one.Failover)!;
            Console.WriteLine($"      {kind.Key} killed {kind.Count()} times, longest pauses");
            Console.WriteLine($"         on another replicaset {elsewhere:F0} ms (goal: under {GoalMilliseconds}, {(elsewhere < GoalMilliseconds ? "met" : "missed")}), {kind.Max(one => one.AtStart):F0} ms while it starts again");
            Console.WriteLine($"         of all others {Ratios.Note($"{kind.Key} killed, ms of all others", kind.Max(one => one.Others)):F0} ms; "
                + $"against the failover of the same kill at most {worst.Others:F0} to {worst.Failover:F0} ms (goal: no longer, {(worst.Others <= worst.Failover ? "met" : "missed")})");
        }
    }

    /// <summary>Milliseconds around one kill.</summary>
    /// <param name="Failover">Until the killed instance's replicaset has acknowledged a new write of any client.</param>
    /// <param name="Elsewhere">Keyed statements on the other replicasets, from clients at the other instances.</param>
    /// <param name="Others">All other clients: transfers, sums, the killed instance's replicaset and its own clients.</param>
    /// <param name="AtStart">As <paramref name="Elsewhere"/>, until the instance is in sync again.</param>
    private sealed record Pauses(string Kind, double Failover, double Elsewhere, double Others, double AtStart);
}
