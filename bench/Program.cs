using System.Diagnostics;
using System.Globalization;
using Npgsql;
using Picodata.Bench;

// Benchmarks side by side in one run, printed as ratios: this class of machine is too noisy for absolute figures.
// usage: dev.cs bench [SECTION...] [--runs N] [--seconds N] [--rows N] [--kills N] [--missed N] [--scale N]
//                    [--part scale|speed|placed|transfers] [--workload NAME] [--against PROGRAM]
CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;
CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
var chosen = args.TakeWhile(argument => !argument.StartsWith("--", StringComparison.Ordinal)).ToHashSet();
int seconds = Number("--seconds", 8);
int rows = Number("--rows", 5_000_000);
int kills = Number("--kills", 20);
int scale = Number("--scale", 3);
int missed = Number("--missed", 2_000_000);
int runs = Number("--runs", 1);
string? against = args.SkipWhile(argument => argument != "--against").ElementAtOrDefault(1);
string? part = args.SkipWhile(argument => argument != "--part").ElementAtOrDefault(1);
string? workload = args.SkipWhile(argument => argument != "--workload").ElementAtOrDefault(1);
(string Name, Action<string> Run)[] sections =
[
    ("pgbench", root => new PgBenchRuns(root, seconds, against).Run()),
    ("analysis", root => new AnalysisRun(root).Run()),
    ("tpch", root => new TpchRun(root).Run()),
    ("everyday", root => new EverydayRun(root, Number("--rows", 1_000_000)).Run()),
    ("standby", root => new StandbyRun(root, seconds).Run()),
    ("catchup", root => new CatchUpRun(root, missed).Run()),
    ("shards", RunShards),
    ("durable", root => new DurableUpdates(root, seconds).Run()),
    ("cache", root => new CacheRun(root, Number("--rows", 100_000)).RunAsync().GetAwaiter().GetResult()),
    ("cost", root => new StatementCosts(root).Run()),
    ("copy", root => new CopyRun(root).Run()),
    ("keys", root => new KeysRun(root, seconds, Number("--rows", 1_000_000)).Run()),
    ("latency", root => new CheckpointLatency(root, seconds).Run()),
    ("mixed", root => new MixedRun(root, seconds, rows).Run()),
    ("scrub", root => new MixedRun(root, seconds, Number("--rows", 1_000_000)).RunScrubbingAsync().GetAwaiter().GetResult()),
    ("memory", root => new MemoryRun(root, Number("--rows", 3_000_000)).RunAsync().GetAwaiter().GetResult()),
    ("restart", root => new RestartRun(root, rows).Run()),
    ("start", root => new StartRun(root).Run()),
    ("idle", root => new IdleRun(root, seconds).Run()),
    ("backup", root => new BackupRun(root, rows, seconds).Run()),
    ("archive", root => new ArchiveExposure(root, seconds).Run()),
    ("promote", root => new StandbyClusterRun(root, seconds).RunAsync().GetAwaiter().GetResult()),
    ("marks", root => new ShardedBackupRun(root, seconds, Number("--rows", 500_000), against).Run()),
    ("growth", root => new GrowthRun(root).Run()),
    ("failover", root => new FailoverRun(root, kills).Run()),
];
if (chosen.Except(sections.Select(section => section.Name)).FirstOrDefault() is { } unknown)
{
    Console.Error.WriteLine($"there is no benchmark {unknown}; there are: {string.Join(' ', sections.Select(section => section.Name))}");
    return 1;
}

if (part is not (null or "scale" or "speed" or "placed" or "transfers"))
{
    Console.Error.WriteLine($"shards has no part {part}; it has: scale speed placed transfers");
    return 1;
}

if (workload is not null && !ScaleOutRun.Names.Contains(workload))
{
    Console.Error.WriteLine($"shards has no workload {workload}; it has: {string.Join(", ", ScaleOutRun.Names)}");
    return 1;
}

Shell.Run(Path.Combine(Shell.FindRoot(), "picodata"), "--version");
foreach ((string name, Action<string> run) in sections.Where(section => chosen.Count == 0 || chosen.Contains(section.Name)))
{
    for (int i = 1; i <= runs; i++)
    {
        Console.WriteLine(runs == 1 ? $"== {name}" : $"== {name}, run {i} of {runs}");
        RunAlone(run);
    }

    Ratios.Summarize();
}

return 0;

int Number(string name, int otherwise)
{
    int at = Array.IndexOf(args, name);
    return at < 0 ? otherwise : int.Parse(args[at + 1], CultureInfo.InvariantCulture);
}

void RunShards(string root)
{
    if (part is null or "scale")
    {
        new ScaleOutRun(root, Number("--seconds", 2), workload).Run();
    }

    if (part is null or "speed")
    {
        new ShardsRun(root, seconds, scale).Run();
    }

    if (part is null or "placed")
    {
        new PlacedMoveRun(root, seconds, scale * 100_000).RunAsync().GetAwaiter().GetResult();
    }

    if (part is null or "transfers")
    {
        new TransfersRun(root, seconds, kills).Run();
    }
}

// In a directory of its own: a PostgreSQL that another section has left would wait for that section's standby.
static void RunAlone(Action<string> run)
{
    string root = Directory.CreateTempSubdirectory("pico-bench-").FullName;
    var watch = Stopwatch.StartNew();
    try
    {
        run(root);
    }
    finally
    {
        Directory.Delete(root, recursive: true);
    }

    Console.WriteLine($"   ({watch.Elapsed.TotalSeconds:F0} s)");
}
