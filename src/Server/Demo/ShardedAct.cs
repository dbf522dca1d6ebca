using System.Diagnostics;
using Picodata.Backup;
using Spectre.Console;

namespace Picodata.Server;

/// <summary>The demo's last act: two replicasets share the accounts, and both are lost after a mistake. A restore undoes it.</summary>
internal sealed class ShardedAct(DemoStage stage, string root, TimeSpan phase, int writers)
{
    private const string Mistake = "UPDATE account SET balance = 0; DELETE FROM ledger";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly TransferLoad load = new(writers);

    private string Backups => Path.Combine(root, "sharded-backups");

    private string Archive => Path.Combine(root, "sharded-archive");

    public async Task RunAsync(CancellationToken cancel)
    {
        stage.Console.MarkupLine("Two replicasets share the accounts. Each archives its own log, and most transfers write to both.");
        int tested = await WriteAndLoseAsync(cancel);
        var wish = new RestoreWish(Backups, [Archive], RecoveryTarget.At("before the mistake"), BackupKeys.None);
        string directory = Path.Combine(root, "sharded-restored");
        await stage.StepAsync(
            "restore the point before the mistake, from the backup and both archives",
            () => new DirectoryRestore(new RealFileSystem(), wish, directory, (_, _, _) => { }, cancel).RunAsync(replaces: false));
        using DemoInstance restored = await stage.StepAsync("start an instance there", () => DemoInstance.StartAsync(directory, cancel));
        stage.Judge(
            "P4: a sharded cluster comes back to a point in time", tested,
            await TransferLoad.CheckAsync(restored, load.AcknowledgedNow(), cancel),
            $"all {load.Acknowledged:N0} transfers acknowledged after the backup are there, and the books balance");
    }

    private static async Task<bool> UntilAsync(string what, Func<Task<bool>> isDone, CancellationToken cancel)
    {
        for (var watch = Stopwatch.StartNew(); !await isDone(); await Task.Delay(100, cancel))
        {
            if (watch.Elapsed > Patience)
            {
                throw new IOException($"timed out after {Patience.TotalSeconds:F0} s waiting until {what}");
            }
        }

        return true;
    }

    private static async Task<bool> IsSharedAsync(PgClient client, CancellationToken cancel) =>
        await client.ScalarAsync(
            "SELECT count(*) FROM _pico_bucket WHERE state <> 'active' OR target_replicaset_name IS NOT NULL", cancel) == "0"
        && (await client.QueryAsync("EXPLAIN ANALYZE SELECT count(*) FROM account", cancel))[0].Rows
            .Any(line => line[0]!.StartsWith("  default_2: ", StringComparison.Ordinal));

    /// <summary>Returns the number of transfers that only the archives have.</summary>
    private async Task<int> WriteAndLoseAsync(CancellationToken cancel)
    {
        using DemoInstance home = await stage.StepAsync("start s1", () => StartAsync("s1", [], cancel));
        using DemoInstance other = await stage.StepAsync("start s2", () => StartAsync("s2", ["--peer", home.IprotoAddress], cancel));
        await TransferLoad.PrepareAsync(home, cancel);
        using PgClient client = await home.ConnectAsync(cancel);
        await client.QueryAsync("ALTER SYSTEM SET rebalancer_enabled = true", cancel);
        await stage.StepAsync(
            "move half of the buckets", () => UntilAsync("the buckets move", () => IsSharedAsync(client, cancel), cancel));
        await stage.StepAsync("BACKUP: each replicaset writes its part", () => client.ScalarAsync("BACKUP", cancel));

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task running = load.RunAsync(home, stop.Token);
        int tested;
        try
        {
            tested = await stage.WatchAsync("writing", phase / 2, load, running, cancel);
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }

        await client.ScalarAsync("SELECT pico_create_restore_point('before the mistake')", cancel);
        await client.QueryAsync(Mistake, cancel);
        stage.Console.MarkupLineInterpolated($"  [red]{Mistake}[/]");
        await stage.StepAsync(
            "wait until both logs are archived",
            () => UntilAsync("the logs are archived", async () => await LiveArchive.CatchUpAsync(client, cancel) is not null, cancel));
        stage.Console.MarkupLine("  [red]kill -9[/] of both");
        return tested;
    }

    private Task<DemoInstance> StartAsync(string name, string[] options, CancellationToken cancel) =>
        DemoInstance.StartAsync(Path.Combine(root, name), cancel, ["--backup-dir", Backups, "--archive-dir", Archive, .. options]);
}
