using System.Globalization;

namespace Picodata.Bench;

/// <summary>
/// What short statements wait while one session does long work. They come at a fixed rate, and each counts from the moment when it was due: a pause hurts all that were due in it.
/// </summary>
internal sealed class MixedRun(string root, int seconds, int rows)
{
    private const int Rate = 1000, Million = 1_000_000;

    private const string Script = """
        \set aid random(1, 100000)
        SELECT abalance FROM pgbench_accounts WHERE aid = :aid;
        UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :aid;
        """;

    public void Run()
    {
        using SqlPeer ours = new PicodataPeer(root);
        ours.Start();
        ours.PgBench("-i", "-q", "-s", "1");
        CopyRun.Load(ours, "big", rows, withIndex: false);
        ours.Query("ALTER SYSTEM SET sql_statement_memory_max = 2147483648");
        File.WriteAllText(Path.Combine(root, "short.sql"), Script);
        Measure(ours, null);
        double[] without = Measure(ours, null);
        Console.WriteLine($"   {"nothing",-26}{CheckpointLatency.Describe(without)}");
        (string, Action)[] works =
        [
            ($"a scan of {rows:N0} rows", () => ours.Query("SELECT count(*), max(k) FROM big WHERE pad LIKE '%x'")),
            ("CHECKPOINT", () => ours.Query("CHECKPOINT")),
            ("COPY of 100,000 rows", () => CopyRun.Load(ours, "copied", Million / 10, withIndex: false)),
            ("a commit of a million rows", () => ours.Query($"UPDATE big SET k = k + 1 WHERE id < {Million}")),
        ];
        foreach ((string name, Action work) in works)
        {
            double[] beside = Measure(ours, work);
            double more = Ratios.Note($"p99 beside {name}, ms more", CheckpointLatency.Percentile(beside, 0.99) - CheckpointLatency.Percentile(without, 0.99));
            Console.WriteLine($"   {name,-26}{CheckpointLatency.Describe(beside)}: p99 {more:F1} ms more");
        }
    }

    /// <summary>Milliseconds of the short transactions in order, while the work is done again and again.</summary>
    private double[] Measure(SqlPeer peer, Action? work)
    {
        string logs = Directory.CreateDirectory(Path.Combine(root, Path.GetRandomFileName())).FullName;
        Task shorts = Task.Run(() => peer.PgBench(
            "-n", "-c", "8", "-M", "prepared", "-R", $"{Rate}", "-T", $"{seconds}", "-f", Path.Combine(root, "short.sql"), "-l", $"--log-prefix={logs}/short"));
        while (work is not null && !shorts.IsCompleted)
        {
            work();
        }

        shorts.GetAwaiter().GetResult();
        return [.. Directory.GetFiles(logs).SelectMany(File.ReadLines).Select(line => double.Parse(line.Split(' ')[2], CultureInfo.InvariantCulture) / 1000).Order()];
    }
}
