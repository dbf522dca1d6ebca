using Picodata.Backup;
using Spectre.Console;

namespace Picodata.Server;

/// <summary>The acts with backups (P3, P4): one moment under load, damage that is found, the second before a mistake.</summary>
internal sealed partial class Demo
{
    private static readonly TimeSpan ArchiveTimeLimit = TimeSpan.FromSeconds(30);

    private readonly RealFileSystem files = new();

    private string Archive => Path.Combine(root, "archive");

    /// <summary>Gives the backup, and the transfers that must be in it.</summary>
    private async Task<(string Path, IReadOnlyCollection<long> Transfers)> BackUpAsync(DemoInstance instance, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task running = load.RunAsync(instance, stop.Token);
        try
        {
            await stage.WatchAsync("writing", phase / 4, load, running, cancel);
            IReadOnlyCollection<long> before = load.AcknowledgedNow();
            using PgClient client = await instance.ConnectAsync(cancel);
            return (Path.Combine(instance.Directory, "backup", (await stage.StepAsync("BACKUP under write load", () => client.ScalarAsync("BACKUP", cancel)))!), before);
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }
    }

    /// <summary>One bit in a copy of the backup is turned round.</summary>
    private void FindDamage(string backup, CancellationToken cancel)
    {
        string copy = Directory.CreateDirectory(Path.Combine(root, "damaged", Path.GetFileName(backup))).FullName;
        foreach (string file in Directory.GetFiles(backup))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }

        string snapshot = Directory.GetFiles(copy, "*.snap")[0];
        using (FileStream bytes = File.Open(snapshot, FileMode.Open))
        {
            bytes.Position = bytes.Length / 2;
            int turned = bytes.ReadByte() ^ 1;
            bytes.Position--;
            bytes.WriteByte((byte)turned);
        }

        BackupCheck whole = BackupCheck.Run(files, backup, (_, _) => { }, cancel), damaged = BackupCheck.Run(files, copy, (_, _) => { }, cancel);
        console.MarkupLine("  verify the backup, and a copy in which [red]one bit[/] is wrong");
        stage.Judge(
            "P4: a backup is verified, and damage is found", load.Acknowledged, [.. whole.Damage, .. damaged.Damage.Count == 0 ? ["a wrong bit was not found"] : Array.Empty<string>()],
            $"the backup is intact; the damaged copy reports: {damaged.Damage.FirstOrDefault()?.Split(" (")[0]}");
    }

    /// <summary>Somebody forgets a WHERE; everything is as it was a second before.</summary>
    private async Task TakeBackMistakeAsync(DemoInstance instance, CancellationToken cancel)
    {
        DateTimeOffset moment = DateTimeOffset.UtcNow;
        await Task.Delay(TimeSpan.FromSeconds(1), cancel);
        using (PgClient client = await instance.ConnectAsync(cancel))
        {
            await client.QueryAsync("UPDATE account SET balance = 0; DELETE FROM ledger", cancel);
            console.MarkupLine("  [red]UPDATE account SET balance = 0; DELETE FROM ledger[/]");
            await stage.StepAsync("wait until the log is archived up to that point", () => UntilArchivedAsync(client, cancel));
        }

        string directory = Path.Combine(root, "second-before");
        var wish = new RestoreWish(Path.Combine(instance.Directory, "backup"), [Archive], RecoveryTarget.AtTime(moment), BackupKeys.None);
        await stage.StepAsync("restore to just before the mistake, from the backup and the archive", () => new DirectoryRestore(files, wish, directory, (_, _, _) => { }, cancel).RunAsync(replaces: false));
        using DemoInstance restored = await stage.StepAsync("start an instance there", () => DemoInstance.StartAsync(directory, cancel));
        IReadOnlyList<string> problems = await TransferLoad.CheckAsync(restored, load.AcknowledgedNow(), cancel);
        stage.Judge("P4: the state just before a mistake is restored", load.Acknowledged, problems, $"all {load.Acknowledged:N0} acknowledged transfers are there again, and the books balance");
    }

    private static async Task<bool> UntilArchivedAsync(PgClient client, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(ArchiveTimeLimit);
        while (await client.ScalarAsync("SELECT count(*) FROM _pico_recovery_window WHERE state = 'pending'", limit.Token) != "0")
        {
            await Task.Delay(50, limit.Token);
        }

        return true;
    }
}
