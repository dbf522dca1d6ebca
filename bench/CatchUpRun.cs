using System.Diagnostics;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// A replica was away while rows were written; it comes back and catches up while eight writers go on. Their 99th percentile then against the one before it left, and the
/// primary's memory.
/// </summary>
internal sealed class CatchUpRun(string root, int missed)
{
    private const int Writers = 8, Piece = 20_000;

    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(10);

    public void Run() => RunAsync().GetAwaiter().GetResult();

    private async Task RunAsync()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(Path.Combine(root, "catchup"), 2, ClusterProcesses.Apart(3), "--memtx-memory", "4G", "--log-level", "warn");
        await cluster.UntilWholeAsync(2);
        ReignSeen reign = (await cluster.ReignAsync())!;
        InstanceProcess primary = cluster[reign.Primary];
        string replica = reign.InSync.First(name => name != reign.Primary);
        await primary.ScalarAsync("CREATE TABLE missed (id BIGINT PRIMARY KEY, filler TEXT)");
        await using AckedWriters writers = await AckedWriters.StartAsync(() => [primary], Writers);
        await Task.Delay(Measured / 5);
        Latencies before = await Latencies.MeasureAsync(writers, () => Task.Delay(Measured));
        cluster.Kill(replica);
        for (int id = 0; id < missed; id += Piece)
        {
            await primary.ScalarAsync($"INSERT INTO missed SELECT {id} + n, 'a row of some length, as rows are: ' || n::TEXT FROM generate_series(1, {Piece}) AS g(n)");
        }

        Latencies alone = await Latencies.MeasureAsync(writers, () => Task.Delay(Measured));
        long resident = Shell.ResidentBytes(primary.ProcessId), peak = 0;
        var watch = Stopwatch.StartNew();
        cluster[replica].Launch();
        Latencies during = await Latencies.MeasureAsync(writers, async () =>
        {
            while (await cluster.ReignAsync() is not { InSync.Count: 2 })
            {
                peak = Math.Max(peak, Shell.ResidentBytes(primary.ProcessId));
                await Task.Delay(100);
            }
        });
        Console.WriteLine($"   {missed:N0} rows missed, in sync again after {watch.Elapsed.TotalSeconds:F1} s; the primary's memory {resident >> 20} MiB before, at most {peak >> 20} MiB meanwhile");
        Console.WriteLine($"   eight writers: {before} with the replica in sync; {alone} without it; {during} while it catches up: p99 {Ratios.Of("p99 while a replica catches up", during.P99 / before.P99)} of before");
    }
}
