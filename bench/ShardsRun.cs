using System.Diagnostics;
using System.Globalization;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// The same tables on one, two and four replicasets of one instance each: single reads, writes and blocks by key from clients at all instances that have rows, transactions of several statements,
/// a scan and a join that aggregate, and writers while half of the buckets move. At last the home gives all its rows away.
/// All processes share this machine's cores, so more replicasets cannot be faster here: processor times show how the work is shared.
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
        home.PgBench("-i", "-q", "-s", scale.ToString(CultureInfo.InvariantCulture));
        Figures one = await MeasureAsync(cluster, home, 1);
        Console.WriteLine($"   1 replicaset\n      reads  {one.Reads}\n      writes {one.Writes}\n      blocks {one.KeyedBlocks}\n      {one}");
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

        Console.WriteLine($"   2 replicasets{(await MeasureAsync(cluster, home, 2)).Against(one, 2)}");
        foreach (string replicaset in new[] { "default_3", "default_4" })
        {
            await cluster["i1"].ScalarAsync($"UPDATE _pico_replicaset SET weight = 1 WHERE name = '{replicaset}'");
        }

        await UntilSharedAsync(cluster, 4);
        Console.WriteLine($"   4 replicasets{(await MeasureAsync(cluster, home, 4)).Against(one, 4)}");
        await cluster["i1"].ScalarAsync("UPDATE _pico_replicaset SET weight = 0 WHERE name = 'default_1'");
        await UntilSharedAsync(cluster, 3);
        await MeasureHomeAsync(cluster);
    }

    /// <summary>What the home does for statements on the rows of others: its processor time in a second of them, and in a second of rest.</summary>
    private async Task MeasureHomeAsync(ClusterProcesses cluster)
    {
        Console.WriteLine("   no rows at the home, clients at another instance");
        foreach ((string name, string sql) in new[] { ("reads ", KeyedWork.Read), ("writes", KeyedWork.Write), ("blocks", KeyedWork.Block), ("transfers", KeyedWork.Transfer) })
        {
            KeyedWork work = Keyed(sql, [cluster["i2"]], [.. cluster.Running]);
            double share = Ratios.Note($"{name} without rows at the home, % of a core there", work.Seconds[0] * work.PerSecond / 1000);
            Console.WriteLine($"      {name} {work}: the home takes {share:F1} % of a core");
        }

        TimeSpan before = IdleRun.ProcessorTime(cluster["i1"]);
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        Console.WriteLine($"      at rest it takes {Ratios.Note("the home at rest, % of a core", 100 * (IdleRun.ProcessorTime(cluster["i1"]) - before).TotalSeconds / seconds):F1} %");
    }

    public static Task UntilSharedAsync(ClusterProcesses cluster, int replicasets) => cluster.UntilAsync(
        $"{replicasets} replicasets have buckets",
        async () => await cluster.AskAsync("SELECT count(*) FROM _pico_bucket WHERE state <> 'active' OR target_replicaset_name IS NOT NULL") is 0L
            && await cluster.AskAsync("SELECT count(DISTINCT current_replicaset_name) FROM _pico_bucket") is { } there && Convert.ToInt32(there, CultureInfo.InvariantCulture) == replicasets,
        Patience);

    private async Task<Figures> MeasureAsync(ClusterProcesses cluster, SqlPeer home, int replicasets)
    {
        InstanceProcess[] used = [.. cluster.Running.Take(replicasets)];
        return new Figures(
            Keyed(KeyedWork.Read, used, used), Keyed(KeyedWork.Write, used, used), Keyed(KeyedWork.Block, used, used),
            PgBenchRuns.Tps(home, 8, seconds, "prepared", ["-N"]), await MedianAsync(cluster, Aggregate), await MedianAsync(cluster, Join));
    }

    private KeyedWork Keyed(string sql, InstanceProcess[] entries, InstanceProcess[] watched) => KeyedWork.Measure(Path.Combine(root, "script"), sql, scale * 100_000, entries, watched);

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

    /// <param name="Blocks">Transactions a second of pgbench -N at the home's primary.</param>
    /// <param name="Scan">Milliseconds, as those of the join.</param>
    private sealed record Figures(KeyedWork Reads, KeyedWork Writes, KeyedWork KeyedBlocks, double Blocks, double Scan, double Join)
    {
        public string Against(Figures one, int replicasets)
        {
            string Of(string name, double ratio) => $"{name} {Ratios.Of($"{replicasets} replicasets, {name}", ratio)}";
            return $"\n      reads  {Reads.Against(one.Reads, $"{replicasets} replicasets, reads")}\n      writes {Writes.Against(one.Writes, $"{replicasets} replicasets, writes")}"
                + $"\n      blocks {KeyedBlocks.Against(one.KeyedBlocks, $"{replicasets} replicasets, blocks")}"
                + $"\n      {this}; of one: {Of("-N", Blocks / one.Blocks)}, {Of("time of the scan", Scan / one.Scan)}, {Of("time of the join", Join / one.Join)}";
        }

        public override string ToString() => $"-N {Blocks:N0} tps, scan {Scan:F0} ms, join {Join:F0} ms";
    }
}
