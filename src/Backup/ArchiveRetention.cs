using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Removes old backups of a cluster, and of its archive what none of the others needs.
///
/// Y1 The newest backups stay, at least one, with all that they are built on, and all of the log from the oldest of them on: every moment since then can be
///    restored afterwards as before. Older ones stay without their log if they are pinned, or if the <see cref="RetentionRule"/> says so.
///    A backup with commits that a failover has lost leads to no later moment, so the newest backup before it that does also stays.
/// Y2 Nothing is removed before that oldest one was verified.
/// Y3 The newest run of an archive keeps its last log: somebody may be writing it. In a bucket those are two runs, whose parts stay, too.
/// Y4 Interrupted deletions are completed for all clusters. Nothing else of another cluster is touched, whatever its name: neither of one that shares the directories, nor of the one that this one goes on from. And a backup stays as long as another cluster goes on from it that has none of its own.
/// </summary>
public sealed class ArchiveRetention(IFileSystem files, Action<string> removed, CancellationToken cancel)
{
    /// <summary>Ages count from here at most.</summary>
    public DateTimeOffset Now { get; init; } = DateTimeOffset.MaxValue;

    /// <param name="shelf">Directory of the backups.</param>
    /// <param name="cluster">Whose; null: there must be one cluster only, else <see cref="BackupException"/> names them.</param>
    public void Run(string shelf, RetentionRule rule, IReadOnlyList<string> archives, Guid? cluster = null)
    {
        BackupShelf.FinishDeletions(files, shelf, removed);
        IReadOnlyList<ShelvedBackup> shelved = BackupShelf.List(files, shelf);
        if (!shelved.Any(backup => backup.Manifest is not null && (cluster is null || backup.Manifest.ClusterUuid == cluster)))
            return;
        var clusters = ShelfClusters.Read(files, shelf, shelved, archives);
        BackedCluster own = clusters.Choose(new ClusterWish($"{cluster ?? clusters.Choose(ClusterWish.Any).Uuid:D}"));
        ShelvedBackup[] backups = [.. own.Backups.OrderByDescending(backup => backup.Manifest!.Lsn).ThenByDescending(backup => backup.Name, StringComparer.Ordinal)];
        Func<BackupManifest, bool> isContinued = ContinuedBy(archives, own.Uuid);
        (BackupManifest oldest, HashSet<string> kept, bool isFilled) = rule.Choose(
            backups.Select(backup => backup.Manifest! with { Name = backup.Name }), BackupPin.In(files, shelf), Now, isContinued,
            KnownDamage.Unusable(files, shelf, shelved).Keys);
        BackupCheck check = BackupCheck.Run(files, Path.Combine(shelf, oldest.Name), static (_, _) => { }, cancel);
        if (check.Damage.Count > 0)
            throw new BackupException($"{oldest.Name}, the oldest backup to keep, is damaged: nothing older was removed\n  {string.Join("\n  ", check.Damage)}");
        HashSet<string> needed =
        [
            .. backups.Where(backup => kept.Contains(backup.Name)).Concat(BeginningsOfOthers(clusters, own, archives)).SelectMany(backup => BackupChain.Read(files, Path.Combine(shelf, backup.Name)).Links).Select(link => Path.GetFileName(link.Directory)),
        ];
        foreach (ShelvedBackup old in backups.Where(old => !needed.Contains(old.Name)))
        {
            BackupShelf.Delete(files, Path.Combine(shelf, old.Name));
            removed(Path.Combine(shelf, old.Name));
        }
        // Its LSNs were given again, to commits that a later backup may need. Or the missing backups are at a former primary.
        if (!isContinued(oldest) || !isFilled)
            return;
        foreach (string archive in archives.Select(archive => ArchiveRun.DirectoryOf(archive, own.Uuid)).Where(files.DirectoryExists))
            RemoveLogs(archive, ArchiveIndex.Read(files, archives, own.Uuid), oldest.Lsn);
        BackupManifest[] later = [.. backups.Select(backup => backup.Manifest!).Where(backup => backup.Lsn > oldest.Lsn)];
        foreach (string root in archives.Select(archive => ArchiveRun.RootOfParts(archive, own.Uuid)).Where(files.DirectoryExists))
            RemoveLogsOfParts(root, archives, oldest, later);
    }

    /// <summary>Tells the backups whose commits the logs of all replicasets have kept.</summary>
    private Func<BackupManifest, bool> ContinuedBy(IReadOnlyList<string> archives, Guid cluster)
    {
        ArchiveIndex home = ArchiveIndex.Read(files, archives, cluster);
        var parts = new Dictionary<Guid, ArchiveIndex>();
        return backup => home.Keeps(backup.Place) && backup.Parts.All(part =>
            (parts.GetValueOrDefault(part.Uuid) ?? (parts[part.Uuid] = ArchiveIndex.ReadPart(files, archives, cluster, part.Uuid))).Keeps(part.Place));
    }

    /// <summary>A replicaset without a part in the oldest backup keeps its whole log if it joined later, and nothing if it had left by then.</summary>
    private void RemoveLogsOfParts(string root, IReadOnlyList<string> archives, BackupManifest oldest, BackupManifest[] later)
    {
        foreach (FileEntry entry in files.List(root))
        {
            if (!entry.IsDirectory || !Guid.TryParseExact(entry.Name, "D", out Guid replicaset))
                continue;
            ArchiveIndex index = ArchiveIndex.ReadPart(files, archives, oldest.ClusterUuid, replicaset);

            // A backup without any parts tells nothing of a replicaset, unless it lists the instances and none of them has written its logs.
            bool isAbsent = oldest.Parts.Count > 0
                || (oldest.Instances.Count > 0 && !index.Logs.Any(log => oldest.Instances.Any(instance => instance.Uuid == log.Instance)));
            // The oldest backup's time may be that of a wrong clock.
            bool hasLeft = isAbsent && !oldest.IsPartial && later.All(backup => backup.PartOf(replicaset) is null)
                && index.Newest() is { } newest && index.EndOf(newest).Time < later.Append(oldest).Min(backup => backup.Moment);
            if ((oldest.PartOf(replicaset)?.Lsn ?? (hasLeft ? index.End : null)) is { } neededAfter)
                RemoveLogs(Path.Combine(root, entry.Name), index, neededAfter);
        }
    }

    /// <summary>Y4: the newest backup that leads to the moments of each cluster that goes on from this one and has no backup yet.</summary>
    private IEnumerable<ShelvedBackup> BeginningsOfOthers(ShelfClusters clusters, BackedCluster own, IReadOnlyList<string> archives)
    {
        foreach (BackedCluster other in clusters.After(own.Uuid).Where(other => other.Backups.Count == 0))
        {
            ArchiveIndex log = ArchiveIndex.Read(files, archives, other.Uuid);
            if (own.Backups.LastOrDefault(backup => log.Holds(backup.Manifest!.Place)) is { } beginning)
                yield return beginning;
        }
    }

    private void RemoveLogs(string archive, ArchiveIndex index, long neededAfter)
    {
        string[] runs = [.. files.List(archive).Where(entry => entry.IsDirectory).Select(entry => Path.Combine(archive, entry.Name))];
        string[] written = runs[^Math.Min(runs.Length, BackupPath.IsInBucket(archive) ? 2 : 1)..];
        foreach (string run in runs)
        {
            // oldest first: an interruption leaves no hole
            foreach (ArchivedLog log in index.Logs.Where(log => BackupPath.Parent(log.Path) == run && index.LastOf(log) <= neededAfter && (!log.IsLastOfRun || !written.Contains(run))))
            {
                cancel.ThrowIfCancellationRequested();
                files.Delete(log.Path);
                files.SyncDirectory(run);
                removed(log.Path);
            }
            if (!written.Contains(run))
                RemoveUnfinished(run, neededAfter);
        }
    }

    /// <summary>What a writer did not get to name, or to send whole; and the run, when it has no logs.</summary>
    private void RemoveUnfinished(string run, long neededAfter)
    {
        ILookup<bool, string> left = files.List(run).Select(entry => entry.Name)
            .ToLookup(name => name.EndsWith(LogFileName.InProgress, StringComparison.Ordinal) || name.EndsWith(BucketUpload.Note, StringComparison.Ordinal));
        foreach (string unfinished in left[true])
            files.Delete(Path.Combine(run, unfinished));
        if (left[false].Any(name => name is not (ArchiveRun.IdleName or MarkNotes.FileName)))
            return;
        // In a bucket, the notes are in another run than the logs that they describe.
        if (MarkNotes.Read(files, run).Any(mark => mark.Home.Lsn > neededAfter))
            return;
        foreach (string idle in left[false])
            files.Delete(Path.Combine(run, idle));
        files.DeleteDirectory(run);
    }
}
