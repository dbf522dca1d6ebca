using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// The home's primary copies each backup to the further repositories, adds parity, and prunes those repositories.
/// A repository that fails does not stop the others, and catches up later.
/// </summary>
internal sealed class CopiesCheck(InstanceContext here, Membership member, SqlInRole sql, Pruning pruning) : IScrubCheck
{
    private readonly IReadOnlyList<BackupRepository> repositories = here.Config.Repositories;

    /// <summary>The repositories that have got a backup since they were last pruned.</summary>
    private readonly HashSet<string> grown = [];

    public string Subject => ScrubResult.Copies;

    public bool Applies => sql.Writes && (repositories.Count > 0 || HasParity);

    private bool HasParity => sql.Parameter("backup_parity")?.AsBool == true;

    public async Task<DateTimeOffset?> RunAsync(DateTimeOffset recentEnough, CancellationToken cancel)
    {
        DateTimeOffset began = here.Time.GetUtcNow();
        var failures = new List<string>();
        foreach (BackupRepository? repository in repositories.Prepend(null))
        {
            string target = repository?.BackupDir ?? here.Config.BackupDirs[0];
            RetentionRule rule = repository?.Retention ?? new(0);
            try
            {
                await Task.Factory
                    .StartNew(() => Copy(target, rule, cancel), cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                    .WaitAsync(cancel);
                if (!rule.KeepsAll && grown.Contains(target))
                {
                    await pruning.RunAsync(target, repository!.ArchiveDir, rule, cancel);
                    grown.Remove(target);
                }

                if (repository is not null && here.Config.ArchiveDir is not null)
                {
                    await Task.Run(() => RequireLogs(repository), cancel).WaitAsync(cancel);
                }
            }
            catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
            {
                failures.Add($"{target}: {failed.Message}");
            }
        }

        if (failures.Count > 0)
        {
            throw new IOException(string.Join("; ", failures));
        }

        here.Scrubs.FoundWhole(Subject, began);
        return began;
    }

    /// <summary>Leaves out the backups that the target's rule would remove at once.</summary>
    private void Copy(string target, RetentionRule rule, CancellationToken cancel)
    {
        IFileSystem files = here.ReachableAt(sql.Parameter("backup_rate")?.AsInt ?? 0, cancel);
        var copy = new BackupCopy(files, [here.Config.BackupDirs[0]], target, _ => grown.Add(target), cancel) { AddsParity = HasParity };
        ShelvedBackup[] sources = [.. copy.Backups()];
        BackupManifest[] own = [.. Own(sources)];
        if (own.Length == 0)
        {
            return;
        }

        // The target's prune judges its copies by its own records.
        IReadOnlyList<ShelvedBackup> copies = BackupShelf.List(files, target);
        HashSet<string> damaged =
        [
            .. KnownDamage.Unusable(files, here.Config.BackupDirs[0], sources).Keys.Except(Own(copies).Select(one => one.Name)),
            .. KnownDamage.Unusable(files, target, copies).Keys,
        ];
        HashSet<string> kept = rule.Choose(
            own.UnionBy(Own(copies), one => one.Name), BackupPin.In(files, target), here.Time.GetUtcNow(), damaged: damaged).Kept;
        string[] damage =
        [
            .. from backup in own
               where kept.Contains(backup.Name) && !copy.IsDone(backup.Name)
               let found = copy.Run(backup.Name)
               where found is not null
               select $"{backup.Name}: {found}",
        ];
        if (damage.Length > 0)
        {
            throw new IOException(string.Join("; ", damage));
        }
    }

    /// <summary>Each primary sends its log to the repositories of its own configuration, which may lack this one.</summary>
    private void RequireLogs(BackupRepository repository)
    {
        (IFileSystem files, Guid cluster) = (here.Reachable, member.Identity.ClusterUuid);
        bool HasLog(string archive, Guid part) =>
            files.DirectoryExists(ArchiveRun.DirectoryOf(ArchiveRun.RootOfParts(archive, cluster), part));

        // A replicaset that archives to disks of its own cannot be checked from here.
        string[] lacking =
        [
            .. from part in Own(BackupShelf.List(files, repository.BackupDir)).MaxBy(backup => backup.Lsn)?.Parts ?? []
               where HasLog(here.Config.ArchiveDir!, part.Uuid) && !HasLog(repository.ArchiveDir, part.Uuid)
               select part.Replicaset,
        ];
        if (lacking.Length > 0)
        {
            throw new IOException($"it has no log of {string.Join(", ", lacking)}: give all instances the same backup_repositories");
        }
    }

    private IEnumerable<BackupManifest> Own(IEnumerable<ShelvedBackup> backups) => backups
        .Where(backup => backup.Manifest?.ClusterUuid == member.Identity.ClusterUuid).Select(backup => backup.Manifest!);
}
