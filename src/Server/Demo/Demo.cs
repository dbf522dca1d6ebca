using System.Diagnostics;
using Spectre.Console;

namespace Picodata.Server;

/// <summary>
/// The tour of the promises: (P1) load, kill -9, restart, nothing missing; (P2) a copy of the running directory starts and
/// holds everything that was acknowledged before the copying began; (P3, P4) a backup made under load verifies, damage to it is found, the second before a mistake comes back, and a
/// cluster of another shape begins with it; (P1) that one loses a failure domain, and nothing with it; (P4) a sharded cluster is restored to a point in time.
/// </summary>
internal sealed partial class Demo(string root, TimeSpan phase, int writers, IAnsiConsole console)
{
    private readonly TransferLoad load = new(writers);
    private readonly DemoStage stage = new(console);

    /// <summary>True when every promise held.</summary>
    public async Task<bool> RunAsync(CancellationToken cancel)
    {
        Directory.CreateDirectory(root);
        string directory = Path.Combine(root, "i1");
        console.MarkupLineInterpolated($"One instance in [blue]{directory}[/], {writers} writers that move money between 1000 accounts.");
        await KillAsync(directory, cancel);
        (string Path, IReadOnlyCollection<long> Transfers) backup;
        using (DemoInstance damaged = await RestartAsync(directory, cancel))
        using (DemoInstance restarted = await new RepairAct(stage, load).RunAsync(damaged, ["--archive-dir", Archive], cancel))
        {
            await CopyAsync(restarted, cancel);
            backup = await BackUpAsync(restarted, cancel);
            FindDamage(backup.Path, cancel);
            await TakeBackMistakeAsync(restarted, cancel);
        }

        await LoseZoneAsync(backup.Path, backup.Transfers, cancel);
        await new ShardedAct(stage, root, phase, writers).RunAsync(cancel);
        stage.PrintVerdicts();
        return stage.AreAllKept;
    }

    private async Task KillAsync(string directory, CancellationToken cancel)
    {
        using DemoInstance instance = await stage.StepAsync("start an instance", () => DemoInstance.StartAsync(directory, cancel));
        await TransferLoad.PrepareAsync(instance, cancel);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task running = load.RunAsync(instance, stop.Token);
        await stage.WatchAsync("writing", phase, load, running, cancel);
        instance.Kill();
        await running;
        console.MarkupLineInterpolated($"  [red]kill -9[/] after {load.Acknowledged:N0} acknowledged transfers");
    }

    private async Task<DemoInstance> RestartAsync(string directory, CancellationToken cancel)
    {
        var watch = Stopwatch.StartNew();
        DemoInstance instance = await stage.StepAsync("restart it", () => DemoInstance.StartAsync(directory, cancel));
        IReadOnlyList<string> problems = await TransferLoad.CheckAsync(instance, load.AcknowledgedNow(), cancel);
        stage.Judge(
            "P1: what was acknowledged survives kill -9",
            load.Acknowledged,
            problems,
            $"all {load.Acknowledged:N0} acknowledged transfers are there, none is partly applied, ready again after {watch.Elapsed.TotalSeconds:F1} s");
        return instance;
    }

    private async Task CopyAsync(DemoInstance instance, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task running = load.RunAsync(instance, stop.Token);
        string copy = Path.Combine(root, "copy");
        IReadOnlyCollection<long> before;
        try
        {
            await stage.WatchAsync("writing", phase / 2, load, running, cancel);
            before = load.AcknowledgedNow();
            await stage.StepAsync("copy the directory under write load (no preparation is needed; rsync -r does the same)", () => CopyDirectoryAsync(instance.Directory, copy, cancel));
            await stage.WatchAsync("writes continue", phase / 4, load, running, cancel);
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }

        using DemoInstance fromCopy = await stage.StepAsync("start an instance from the copy", () => DemoInstance.StartAsync(copy, cancel));
        IReadOnlyList<string> problems = await TransferLoad.CheckAsync(fromCopy, before, cancel);
        stage.Judge("P2: a copy of the running directory is a backup", before.Count, problems, $"all {before.Count:N0} transfers acknowledged before the copy began are in it, and the books balance");
        IReadOnlyList<string> original = await TransferLoad.CheckAsync(instance, load.AcknowledgedNow(), cancel);
        stage.Judge("P1: the original ran on undisturbed", load.Acknowledged - before.Count, original, $"{load.Acknowledged:N0} acknowledged transfers, all there");
    }

    /// <summary>Copies file by file in the order of the listing, as any tool would.</summary>
    private static async Task<bool> CopyDirectoryAsync(string from, string to, CancellationToken cancel)
    {
        Directory.CreateDirectory(to);
        foreach (string file in Directory.GetFiles(from).Order(StringComparer.Ordinal))
        {
            if (Path.GetExtension(file) == ".sock")
            {
                continue;
            }

            await using var source = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            await using FileStream target = File.Create(Path.Combine(to, Path.GetFileName(file)));
            await source.CopyToAsync(target, cancel);
        }

        return true;
    }
}
