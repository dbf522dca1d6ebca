using System.CommandLine;
using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary><c>picodata backup prune|pin|unpin</c>.</summary>
internal static class RetentionCommands
{
    public static Command Prune()
    {
        var root = new Argument<string>("DIR") { Description = "The backup_dir: a directory, or s3://BUCKET/PREFIX" };
        Option<int> keep = Count(
            "--keep", "Number of newest backups to keep; every point in time since the oldest of them can still be restored");
        Option<int> days = Count("--keep-days", "Keep all that is needed to restore any point in time of the last N days");
        Option<int> weeks = Count("--keep-weeks", "Keep the first backup of each of the last N calendar weeks");
        Option<int> months = Count("--keep-months", "Keep the first backup of each of the last N calendar months");
        var archive = new Option<string[]>("--archive")
        {
            HelpName = "DIR",
            Description = "The archive_dir; repeat it if instances have separate archives",
        };
        var command = new Command(
            "prune",
            "Delete old backups of one cluster, and the archived logs that only they need; first verifies the oldest backup that is kept")
        {
            Arguments = { root },
            Options = { keep, days, weeks, months, archive, ClusterOption.One },
        };
        AuditOption.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            var rule = new RetentionRule(parsed.GetValue(keep), parsed.GetValue(days), parsed.GetValue(weeks), parsed.GetValue(months));
            if (rule.KeepsAll)
            {
                throw new ConfigException("specify what to keep: --keep, --keep-days, --keep-weeks or --keep-months");
            }

            string shelf = BackupPath.Full(parsed.GetValue(root)!);
            string[] archives = [.. (parsed.GetValue(archive) ?? []).Select(BackupPath.Full)];
            (string, string)[] about = [("directory", shelf), .. Pruning.Describe(rule), ("archive", string.Join(", ", archives))];
            return AuditOption.RunAsync(parsed, "backup_prune", about, () =>
            {
                using var stop = new StopSignal(cancel);
                Prune(BucketOptions.Files(parsed, stop.Token), shelf, rule, archives, parsed.GetValue(ClusterOption.One), stop.Token);
                return Task.FromResult(0);
            });
        });
        return command;
    }

    public static Command Pin(bool isPinned)
    {
        var directory = new Argument<string>("BACKUP") { Description = "Directory of the backup, or its address s3://BUCKET/PREFIX/NAME" };
        Command command = isPinned
            ? new("pin", "Keep a backup, and those that it depends on, until it is unpinned")
            : new("unpin", "Allow a pinned backup to be pruned or deleted");
        command.Arguments.Add(directory);
        AuditOption.AddTo(command);
        command.SetAction((parsed, _) =>
        {
            string backup = BackupPath.Full(parsed.GetValue(directory)!);
            return AuditOption.RunAsync(parsed, $"backup_{command.Name}", [("backup", backup)], () =>
            {
                BackupPin.Set(BucketOptions.Files(parsed), backup, isPinned);
                Console.Out.WriteLine($"{backup} is {(isPinned ? "pinned" : "no longer pinned")}");
                return Task.FromResult(0);
            });
        });
        return command;
    }

    private static Option<int> Count(string name, string description)
    {
        var option = new Option<int>(name) { HelpName = "N", Description = description };
        option.Validators.Add(result =>
        {
            if (result.GetValue(option) < 1)
            {
                result.AddError($"{name} must be at least 1: prune never deletes the last backup; use `picodata backup delete` for that");
            }
        });
        return option;
    }

    private static void Prune(
        IFileSystem files, string shelf, RetentionRule rule, string[] archives, string? said, CancellationToken cancel)
    {
        if (!files.DirectoryExists(shelf))
        {
            throw new BackupException(BackupSource.WhyNothing(files, shelf));
        }

        var clusters = ShelfClusters.Read(files, shelf, archives);
        if (clusters.All.Count == 0)
        {
            return;
        }

        BackedCluster own = clusters.Choose(new ClusterWish(said));
        new ArchiveRetention(files, path => Console.Out.WriteLine($"removed {path}"), cancel) { Now = DateTimeOffset.UtcNow }
            .Run(shelf, rule, archives, own.Uuid);
        foreach (BackedCluster former in clusters.LineOf(own).Skip(1).Where(former => former.Backups.Count > 0))
        {
            Console.Out.WriteLine(
                $"kept {former.Backups.Count} of cluster {former.Uuid:D}, from which this cluster was created: "
                + $"prune them with --cluster {former.Uuid:D}, or delete them");
        }
    }
}
