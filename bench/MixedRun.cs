using System.Globalization;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>
/// What short statements wait while one session does long work. They come at a fixed rate, and each counts from the moment when it was due: a pause hurts all that were due in it.
/// </summary>
internal sealed class MixedRun(string root, int seconds, int rows)
{
    private const int Rate = 500, Million = 1_000_000;

    /// <summary>A shorter run has too few statements for a p99.</summary>
    private const int LeastSeconds = 8;

    /// <summary>Each kind has clients of its own: a write waits for all that the log has before it, and a read need not.</summary>
    private static readonly (string Kind, string Sql)[] Shorts =
    [
        ("reads", "SELECT abalance FROM pgbench_accounts WHERE aid = :aid"),
        ("writes", "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :aid + 50000"),
    ];

    public void Run()
    {
        using SqlPeer ours = new PicodataPeer(root);
        ours.Start();
        ours.PgBench("-i", "-q", "-s", "1");
        CopyRun.Load(ours, "big", rows, withIndex: false);
        ours.Query("ALTER SYSTEM SET sql_statement_memory_max = 2147483648");
        Measure(ours, null);
        double[][] without = Measure(ours, null);
        Print("nothing", without, null);
        (string, Action)[] works =
        [
            ($"a scan of {rows:N0} rows", () => ours.Query("SELECT count(*), max(k) FROM big WHERE pad LIKE '%x'")),
            ("CHECKPOINT", () => ours.Query("CHECKPOINT")),
            ("COPY of 100,000 rows", () => CopyRun.Load(ours, "copied", Million / 10, withIndex: false)),
            ("a commit of a million rows", () => ours.Query($"UPDATE big SET k = k + 1 WHERE id < {Million}")),
            ($"an index build on {rows:N0} rows", () => BuildIndex(ours)),
        ];
        foreach ((string name, Action work) in works)
        {
            Print(name, Measure(ours, work), without);
        }
    }

    /// <summary>Both members of a replicaset read their files and compare their rows, with a second between the rounds.</summary>
    public async Task RunScrubbingAsync()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(
            Path.Combine(root, "scrub"), 2, ClusterProcesses.Apart(3), "--memtx-memory", "4G", "--log-level", "warn");
        await cluster.UntilWholeAsync(2);
        using var ours = new InstancePeer(cluster[await cluster.PrimaryAsync()]);
        ours.PgBench("-i", "-q", "-s", Math.Max(1, rows / 100_000).ToString(CultureInfo.InvariantCulture));
        await cluster.UntilWholeAsync(2);
        Measure(ours, null);

        // The phases alternate, because the first minute after the load is slower than the rest.
        for (int round = 0; round < 7; round++)
        {
            ours.Query("ALTER SYSTEM SET scrub_interval = 1");
            double[][] beside = Measure(ours, null);
            ours.Query("ALTER SYSTEM SET scrub_interval = 0");
            Shell.Run(InstanceProcess.Program, "scrub", "--peer", cluster["i1"].IprotoAddress); // returns when no check runs
            double[][] without = Measure(ours, null);
            Print("nothing", without, null);
            Print("scrubbing", beside, without);
        }
    }

    private static void BuildIndex(SqlPeer peer)
    {
        peer.Query("CREATE INDEX CONCURRENTLY big_k ON big (k)");
        peer.Query("DROP INDEX big_k");
    }

    private static void Print(string work, double[][] times, double[][]? without)
    {
        for (int kind = 0; kind < Shorts.Length; kind++)
        {
            string name = $"{Shorts[kind].Kind} beside {work}";
            string more = without is null ? "" : $": p99 {Ratios.Note($"{name}, p99 ms more", P99(times[kind]) - P99(without[kind])):F1} ms more";
            Console.WriteLine($"   {name,-48}{CheckpointLatency.Describe(times[kind])}{more}");
        }

        static double P99(double[] sorted) => CheckpointLatency.Percentile(sorted, 0.99);
    }

    /// <summary>For each kind the milliseconds of its statements in order, while the work is done again and again.</summary>
    private double[][] Measure(SqlPeer peer, Action? work)
    {
        // A measurement that ends during the work's first run misses its commit, so it is repeated with twice the time.
        for (int length = Math.Max(seconds, LeastSeconds); ; length *= 2)
        {
            Task<double[][]> shorts = Task.WhenAll(Shorts.Select(kind => Task.Run(() => Ask(peer, kind.Sql, length))));
            int runs = 0;
            for (; work is not null && !shorts.IsCompleted; runs++)
            {
                work();
            }

            double[][] times = shorts.GetAwaiter().GetResult();
            if (runs != 1)
            {
                return times;
            }
        }
    }

    private double[] Ask(SqlPeer peer, string sql, int length)
    {
        string folder = Directory.CreateDirectory(Path.Combine(root, Path.GetRandomFileName())).FullName, script = Path.Combine(folder, "script");
        File.WriteAllText(script, $"\\set aid random(1, 50000)\n{sql};\n");
        peer.PgBench("-n", "-c", "4", "-M", "prepared", "-R", $"{Rate}", "-T", $"{length}", "-f", script, "-l", $"--log-prefix={folder}/log");
        return [.. Directory.GetFiles(folder, "log*").SelectMany(File.ReadLines).Select(line => double.Parse(line.Split(' ')[2], CultureInfo.InvariantCulture) / 1000).Order()];
    }
}
