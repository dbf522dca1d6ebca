using System.Diagnostics;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// Moves a placed table from one replicaset to another under eight writers, and measures how long they wait.
/// The table moves bucket by bucket first. With a second unique key it then moves in one transaction.
/// </summary>
internal sealed class PlacedMoveRun(string root, int seconds, int rows)
{
    public const string Pending = "SELECT count(*) FROM _pico_placement WHERE pending_tables > 0";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    public async Task RunAsync()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(
            Path.Combine(root, "placed"), 1, ClusterProcesses.Apart(3), "--memtx-memory", "4G", "--log-level", "warn");
        InstanceProcess home = cluster["i1"];
        await home.ScalarAsync("ALTER DATABASE picodata SET REPLICASET default_2");
        await home.ScalarAsync($"CREATE TABLE {AckedWriters.Table} (id bigint PRIMARY KEY, writer int, code text)");
        await home.ScalarAsync($"INSERT INTO {AckedWriters.Table} SELECT -g, 0, md5(g::text) FROM generate_series(1, {rows}) g");
        await using AckedWriters writers = await AckedWriters.StartAsync(() => [cluster["i2"]], 8, patience: 120);
        writers.Rest = TimeSpan.FromMilliseconds(10);
        await MeasureAsync(cluster, writers, "by buckets", "default_3");
        await home.ScalarAsync($"CREATE UNIQUE INDEX ON {AckedWriters.Table} (code)");
        await MeasureAsync(cluster, writers, "whole", "default_2");
        await writers.StopAsync();
        Console.WriteLine($"   failures: {AckedWriters.Describe(writers.Failures)}");
    }

    private async Task MeasureAsync(ClusterProcesses cluster, AckedWriters writers, string way, string target)
    {
        InstanceProcess home = cluster["i1"];
        Latencies before = await Latencies.MeasureAsync(writers, () => Task.Delay(TimeSpan.FromSeconds(seconds)));
        TimeSpan took = default;
        Latencies during = await Latencies.MeasureAsync(writers, async () =>
        {
            var watch = Stopwatch.StartNew();
            await home.ScalarAsync($"ALTER DATABASE picodata SET REPLICASET {target}");
            await cluster.UntilAsync("the table has moved", async () => await home.ScalarAsync(Pending) is 0L, Patience);
            took = watch.Elapsed;

            // The writers that have waited must be counted.
            await writers.FirstAfterAsync(Stopwatch.GetTimestamp(), Patience);
        });
        Console.WriteLine(
            $"   {rows:N0} rows moved {way} in {took.TotalSeconds:F1} s: {before} before, {during} meanwhile: "
                + $"longest wait {Ratios.Of($"longest wait while a table moves {way}", during.Longest / before.Longest)}");
    }
}
