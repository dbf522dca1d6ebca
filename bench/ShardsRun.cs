using System.Diagnostics;
using System.Globalization;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// The same tables on one, two and four replicasets of one instance each: reads and writes by key, through the home's primary and through another instance, a scan and a join that aggregate, and writers while half of the buckets move.
/// All processes share this machine's cores, so more replicasets cannot be faster here: the figures show what spreading costs.
/// </summary>
internal sealed class ShardsRun(string root, int seconds, int scale)
{
    private const string Aggregate = "SELECT count(*), sum(abalance), min(aid), max(bid) FROM pgbench_accounts";

    private const string Join = "SELECT sum(b.bbalance), count(*), sum(a.abalance) FROM pgbench_accounts a JOIN pgbench_branches b ON b.bid = a.bid JOIN pgbench_accounts same ON same.aid = a.aid";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    public void Run() => RunAsync().GetAwaiter().GetResult();

    private async Task RunAsync()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(Path.Combine(root, "shards"), 1, ClusterProcesses.Apart(4), "--memtx-memory", "4G", "--log-level", "warn");
        using var home = new InstancePeer(cluster["i1"]);
        using var other = new InstancePeer(cluster["i2"]);
        home.PgBench("-i", "-q", "-s", scale.ToString(CultureInfo.InvariantCulture));
        Figures one = await MeasureAsync(cluster, home, other);
        Console.WriteLine($"   1 replicaset   {one}");
        foreach (string replicaset in new[] { "default_3", "default_4" })
        {
            await cluster["i1"].ScalarAsync($"UPDATE _pico_replicaset SET weight = 0 WHERE name = '{replicaset}'");
        }

        await using (AckedWriters writers = await AckedWriters.StartAsync(() => [cluster["i1"]], 8))
        {
            Latencies before = await Latencies.MeasureAsync(writers, () => Task.Delay(TimeSpan.FromSeconds(seconds)));
            var watch = Stopwatch.StartNew();
            await cluster["i1"].ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
            Latencies during = await Latencies.MeasureAsync(writers, () => UntilSharedAsync(cluster, 2));
            Console.WriteLine($"   half of the buckets of {scale * 100_000:N0} rows moved in {watch.Elapsed.TotalSeconds:F1} s under eight writers: {before} before, {during} meanwhile: p99 {Ratios.Of("p99 while buckets move", during.P99 / before.P99)}");
        }

        Console.WriteLine($"   2 replicasets  {(await MeasureAsync(cluster, home, other)).Against(one, 2)}");
        foreach (string replicaset in new[] { "default_3", "default_4" })
        {
            await cluster["i1"].ScalarAsync($"UPDATE _pico_replicaset SET weight = 1 WHERE name = '{replicaset}'");
        }

        await UntilSharedAsync(cluster, 4);
        Console.WriteLine($"   4 replicasets  {(await MeasureAsync(cluster, home, other)).Against(one, 4)}");
    }

    private static Task UntilSharedAsync(ClusterProcesses cluster, int replicasets) => cluster.UntilAsync(
        $"{replicasets} replicasets have buckets",
        async () => await cluster.AskAsync("SELECT count(*) FROM _pico_bucket WHERE state <> 'active' OR target_replicaset_name IS NOT NULL") is 0L
            && await cluster.AskAsync("SELECT count(DISTINCT current_replicaset_name) FROM _pico_bucket") is { } there && Convert.ToInt32(there, CultureInfo.InvariantCulture) == replicasets,
        Patience);

    private async Task<Figures> MeasureAsync(ClusterProcesses cluster, SqlPeer home, SqlPeer other)
    {
        double reads = PgBenchRuns.Tps(home, 8, seconds, "prepared", ["-S"]), writes = PgBenchRuns.Tps(home, 8, seconds, "prepared", ["-N"]), passed = PgBenchRuns.Tps(other, 8, seconds, "prepared", ["-S"]);
        return new Figures(reads, writes, passed, await MedianAsync(cluster, Aggregate), await MedianAsync(cluster, Join));
    }

    /// <summary>Milliseconds of a statement.</summary>
    private static async Task<double> MedianAsync(ClusterProcesses cluster, string sql)
    {
        var times = new List<double>();
        for (int i = 0; i < 5; i++)
        {
            var watch = Stopwatch.StartNew();
            await cluster["i1"].ScalarAsync(sql);
            times.Add(watch.Elapsed.TotalMilliseconds);
        }

        return times.Order().ElementAt(2);
    }

    /// <summary>Transactions a second of reads and writes at the home's primary, of reads through another instance; milliseconds of the scan and of the join.</summary>
    private sealed record Figures(double Reads, double Writes, double Passed, double Scan, double Join)
    {
        public string Against(Figures one, int replicasets)
        {
            string Of(string name, double ratio) => $"{name} {Ratios.Of($"{replicasets} replicasets, {name}", ratio)}";
            return $"{this}; of one: {Of("reads", Reads / one.Reads)}, {Of("writes", Writes / one.Writes)}, {Of("through another", Passed / one.Passed)}, "
                + $"{Of("time of the scan", Scan / one.Scan)}, {Of("time of the join", Join / one.Join)}";
        }

        public override string ToString() => $"-S {Reads:N0} tps, -N {Writes:N0} tps, -S through another instance {Passed:N0} tps, scan {Scan:F0} ms, join {Join:F0} ms";
    }
}
