using System.Globalization;

namespace Picodata.Bench;

/// <summary>p99.9 of commit latency under TPC-B-like load, without a checkpoint and while checkpoints run one after another.</summary>
internal sealed class CheckpointLatency(string root, int seconds)
{
    public void Run()
    {
        using SqlPeer ours = new PicodataPeer(root);
        ours.Start();
        ours.PgBench("-i", "-q", "-s", "10");
        Measure(ours, root, seconds, null);
        double[] without = Measure(ours, root, seconds, null);
        double[] during = Measure(ours, root, seconds, "CHECKPOINT");
        Console.WriteLine($"   without: {Describe(without)}");
        Console.WriteLine($"   during:  {Describe(during)}");
        Console.WriteLine($"   p99.9 while checkpoints run: {Ratios.Of("p99.9 while checkpoints run", Percentile(during, 0.999) / Percentile(without, 0.999))} of without");
    }

    /// <summary>Milliseconds of every transaction, in order, while a statement is run again and again; fails when any transaction does.</summary>
    /// <param name="repeated">Null: none.</param>
    public static double[] Measure(SqlPeer peer, string root, int seconds, string? repeated)
    {
        using var stop = new CancellationTokenSource();
        int times = 0;
        Task repeating = repeated is not null
            ? Task.Run(() =>
            {
                while (!stop.IsCancellationRequested)
                {
                    peer.Query(repeated);
                    times++;
                }
            })
            : Task.CompletedTask;
        string prefix = Path.Combine(root, "latency");
        peer.PgBench("-n", "-c", "4", "-j", "1", "-M", "prepared", "-T", seconds.ToString(CultureInfo.InvariantCulture), "-l", "--log-prefix=" + prefix);
        stop.Cancel();
        repeating.Wait();
        double[] latencies = Directory.GetFiles(root, "latency*")
            .SelectMany(File.ReadLines)
            .Select(line => double.Parse(line.Split(' ')[2], CultureInfo.InvariantCulture) / 1000)
            .Order()
            .ToArray();
        foreach (string file in Directory.GetFiles(root, "latency*"))
        {
            File.Delete(file);
        }

        if (repeated is not null)
        {
            Console.WriteLine($"   {times} times {repeated} in {seconds} s");
        }

        return latencies;
    }

    public static string Describe(double[] sorted) => $"p50 {Percentile(sorted, 0.5):F2} ms, p99 {Percentile(sorted, 0.99):F2}, p99.9 {Percentile(sorted, 0.999):F2}, worst {sorted[^1]:F1}";

    public static double Percentile(double[] sorted, double share) => sorted[Math.Min(sorted.Length - 1, (int)(sorted.Length * share))];
}
