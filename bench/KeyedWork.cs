using System.Diagnostics;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>100,000 transactions by the key from eight clients that are shared out over some instances.</summary>
/// <param name="PerSecond">Transactions.</param>
/// <param name="Seconds">Processor time of each instance that was watched.</param>
internal sealed record KeyedWork(double PerSecond, double[] Seconds)
{
    public const string Read = "SELECT abalance FROM pgbench_accounts WHERE aid = :aid", Write = "UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = :aid";

    public const string Block = $"BEGIN;\n{Write};\n{Read};\nCOMMIT";

    /// <summary>Two rows, mostly of two replicasets. There are 100,000 at least.</summary>
    public const string Transfer = $"\\set other 1 + :aid * 7919 % 100000\nBEGIN;\n{Write};\nUPDATE pgbench_accounts SET abalance = abalance - 1 WHERE aid = :other;\nCOMMIT";

    private const int Statements = 100_000, Clients = 8;

    /// <summary>They run so long before. On two busy cores the runtime takes ten seconds to translate the code, and until then a statement costs three times as much.</summary>
    private const int WarmSeconds = 15;

    /// <param name="script">A file that may be written.</param>
    public static KeyedWork Measure(string script, string sql, int accounts, InstanceProcess[] entries, InstanceProcess[] watched)
    {
        File.WriteAllText(script, $"\\set aid random(1, {accounts})\n{sql};\n");
        Run(script, entries, $"--time={WarmSeconds}");
        TimeSpan[] before = [.. watched.Select(IdleRun.ProcessorTime)];
        var watch = Stopwatch.StartNew();
        Run(script, entries, $"--transactions={Statements / Clients}");
        return new KeyedWork(Statements / watch.Elapsed.TotalSeconds, [.. watched.Select((instance, i) => (IdleRun.ProcessorTime(instance) - before[i]).TotalSeconds)]);
    }

    public string Against(KeyedWork one, string name) =>
        $"{this}; of one: a second {Ratios.Of($"{name}, a second", PerSecond / one.PerSecond)}, busiest process {Ratios.Of($"{name}, busiest process", Seconds.Max() / one.Seconds.Max())}, "
        + $"all processes {Ratios.Of($"{name}, all processes", Seconds.Sum() / one.Seconds.Sum())}";

    public override string ToString() => $"{PerSecond:N0} a second, processor {string.Join(" + ", Seconds.Select(seconds => $"{seconds:F2}"))} s";

    private static void Run(string script, InstanceProcess[] entries, string length) => Task.WaitAll(entries.Select(entry => Task.Factory.StartNew(
        () =>
        {
            using var peer = new InstancePeer(entry);
            peer.PgBench("-n", "-M", "prepared", "-c", $"{Clients / entries.Length}", length, "-f", script);
        },
        TaskCreationOptions.LongRunning)));
}
