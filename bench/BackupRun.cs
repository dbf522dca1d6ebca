using System.Diagnostics;

namespace Picodata.Bench;

/// <summary>
/// BACKUP of a large table: what others wait for meanwhile, and how long it, its check, its restore, and an incremental one after one row in a hundred has changed take: against a raw copy of the same rows, and against pgBackRest
/// with PostgreSQL.
/// </summary>
internal sealed class BackupRun(string root, int rows, int seconds)
{
    private const string Change = "UPDATE big SET k = k + 1 WHERE id % 100 = 0";

    /// <summary>Seconds of each step, and bytes of the backups.</summary>
    private sealed record Figures(double Full, double Verify, double Restore, double Incremental, long Bytes, long IncrementalBytes)
    {
        public override string ToString() =>
            $"full {Full:F1} s ({Bytes >> 20} MiB), verify {Verify:F1} s, restore {Restore:F1} s, incremental {Incremental:F1} s ({IncrementalBytes >> 20} MiB): {Incremental / Full:F2}x of full";
    }

    public void Run()
    {
        Figures ours = MeasureOurs();
        if (!BackRestPeer.IsInstalled)
        {
            Console.WriteLine("   pgBackRest is not installed: apt-get install postgresql-15 pgbackrest");
            return;
        }

        Figures theirs = MeasureTheirs();
        Console.WriteLine($"   of pgBackRest's time: full {Ratios.Of("full, of pgBackRest's time", ours.Full / theirs.Full)}, verify {Ratios.Of("verify, of pgBackRest's time", ours.Verify / theirs.Verify)}, restore {Ratios.Of("restore, of pgBackRest's time", ours.Restore / theirs.Restore)}, incremental {Ratios.Of("incremental, of pgBackRest's time", ours.Incremental / theirs.Incremental)}");
    }

    private Figures MeasureOurs()
    {
        using var ours = new PicodataPeer(root);
        ours.Start();
        CopyRun.Load(ours, "big", rows, withIndex: false, isVaried: true);
        ours.PgBench("-i", "-q", "-s", "1");
        CheckpointLatency.Measure(ours, root, seconds, null);
        CompareLatencies(ours);
        ours.Query("CHECKPOINT");
        string snapshot = new DirectoryInfo(ours.DataDirectory).EnumerateFiles("*.snap").MaxBy(file => file.LastWriteTimeUtc)!.FullName, copy = Path.Combine(root, "raw");
        TimeSpan raw = Time(() => Shell.Run("dd", $"if={snapshot}", $"of={copy}", "bs=1M", "conv=fsync"));
        File.Delete(copy);

        string program = Path.Combine(Shell.FindRoot(), "picodata"), shelf = Path.Combine(root, "shelf"), full = "", incremental = "";
        TimeSpan fullTime = Time(() => full = Path.Combine(shelf, (string)ours.Query($"BACKUP TO '{shelf}'")!));
        ours.Query(Change);
        TimeSpan incrementalTime = Time(() => incremental = Path.Combine(shelf, (string)ours.Query($"BACKUP TO '{shelf}' INCREMENTAL")!));
        ours.Stop();
        TimeSpan verify = Time(() => Shell.Run(program, "backup", "verify", full)), restore = Time(() => Shell.Run(program, "restore", "--path", full, "--instance-dir", Path.Combine(root, "restored")));
        var figures = new Figures(fullTime.TotalSeconds, verify.TotalSeconds, restore.TotalSeconds, incrementalTime.TotalSeconds, BytesIn(full), BytesIn(incremental));
        Console.WriteLine($"   {rows:N0} rows: {figures}; a raw copy of their snapshot {raw.TotalSeconds:F1} s: full {Ratios.Of("full, of a raw copy's time", figures.Full / raw.TotalSeconds)} of that");
        Directory.Delete(shelf, recursive: true);
        Directory.Delete(Path.Combine(root, "restored"), recursive: true);
        Directory.Delete(ours.DataDirectory, recursive: true);
        return figures;
    }

    /// <summary>In turn, so that what else the machine does concerns both.</summary>
    private void CompareLatencies(PicodataPeer ours)
    {
        var without = new List<double>();
        var during = new List<double>();
        string shelf = Path.Combine(root, "shelf");
        for (int turn = 0; turn < 3; turn++)
        {
            without.AddRange(CheckpointLatency.Measure(ours, root, seconds, null));
            during.AddRange(CheckpointLatency.Measure(ours, root, seconds, $"BACKUP TO '{shelf}'"));
            Directory.Delete(shelf, recursive: true);
        }

        double[] before = [.. without.Order()], meanwhile = [.. during.Order()];
        Console.WriteLine($"   commits without BACKUP: {CheckpointLatency.Describe(before)}");
        Console.WriteLine($"   commits during BACKUP:  {CheckpointLatency.Describe(meanwhile)}, none refused");
        Console.WriteLine($"   added: p99.9 {CheckpointLatency.Percentile(meanwhile, 0.999) - CheckpointLatency.Percentile(before, 0.999):F1} ms (goal 20), worst {meanwhile[^1] - before[^1]:F1} ms (goal 100)");
    }

    private Figures MeasureTheirs()
    {
        using var theirs = new BackRestPeer(root);
        theirs.Start();
        CopyRun.Load(theirs, "big", rows, withIndex: false, isVaried: true);
        theirs.Query("CHECKPOINT");
        theirs.BeginStanza();
        TimeSpan full = theirs.BackRest("backup", "--type=full");
        long bytes = BytesIn(theirs.Repository);
        theirs.Query(Change);
        TimeSpan incremental = theirs.BackRest("backup", "--type=incr");
        long more = BytesIn(theirs.Repository) - bytes;
        TimeSpan verify = theirs.BackRest("verify"), restore = theirs.Restore();
        theirs.Stop();
        var figures = new Figures(full.TotalSeconds, verify.TotalSeconds, restore.TotalSeconds, incremental.TotalSeconds, bytes, more);
        Console.WriteLine($"   pgBackRest:  {figures}");
        return figures;
    }

    private static TimeSpan Time(Action action)
    {
        var watch = Stopwatch.StartNew();
        action();
        return watch.Elapsed;
    }

    private static long BytesIn(string directory) => new DirectoryInfo(directory).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
}
