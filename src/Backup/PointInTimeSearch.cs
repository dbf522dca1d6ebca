using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Finds the backup and the transactions that lead to a moment. Changes nothing.
///
/// F1 What is found was read from the first to the last byte that the restore will need.
/// F2 A moment that cannot be reached is refused with the nearest ones on both sides.
/// F3 The newest moment is the last one of the cluster's line (<see cref="ShelfClusters"/>). Whatever tells that there was more, and is damaged, missing or out of reach, is in <see cref="PointInTime.LeftOut"/>.
/// F4 A time belongs to the cluster of the line that was there then, an LSN to the newest one that has come so far.
/// </summary>
/// <param name="path">A backup, or a directory of backups: then the newest fitting one that is whole is taken.</param>
/// <param name="archives">Directories of archives; the log's pieces may be spread over them, and over incremental backups.</param>
public sealed class PointInTimeSearch(IFileSystem files, string path, IReadOnlyList<string> archives, Action<string, long, long> progress, CancellationToken cancel)
{
    private readonly string path = Path.TrimEndingDirectorySeparator(path);
    private readonly List<string> remarks = [];
    private readonly bool isShelf = !files.FileExists(Path.Combine(path, BackupManifest.FileName));
    private IReadOnlyList<ShelvedBackup> shelved = [];
    private bool needsAllReplicasets;

    /// <summary>What is asked of the backup that it begins with, and opens it.</summary>
    public BackupKeys Keys { get; init; } = BackupKeys.None;

    /// <summary>False: the backup is taken for whole as long as its manifests are (against F1). For plans.</summary>
    public bool Verifies { get; init; } = true;

    /// <summary>Whose moment it is, where several clusters have backups in the directory.</summary>
    public ClusterWish Whose { get; init; } = ClusterWish.Any;

    /// <summary>Where a moment cannot be reached, the nearest one before it will do (against F2): <see cref="PointInTime.LeftOut"/> tells.</summary>
    public bool AcceptsLess { get; init; }

    /// <summary>Tells which times have not come yet.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    private string Shelf => isShelf ? path : BackupPath.Parent(path);

    private ShelfLogs Logs => field ??= new ShelfLogs(files, Shelf, archives, Keys, remarks, cancel);

    private MissingCommits Missing => new(files, isShelf ? shelved : [], archives);

    private UnreachableTarget Unreachable => new(files, archives, remarks);

    /// <summary>Throws <see cref="BackupException"/> when the moment cannot be reached.</summary>
    /// <param name="wish">Null: that of the backup, or of the newest one.</param>
    public PointInTime Find(RecoveryTarget? wish)
    {
        if (wish?.Time > Time.GetUtcNow())
        {
            throw new BackupException($"{wish} is in the future: the current time is {RecoveryTarget.Format(Time.GetUtcNow())}");
        }

        BackupManifest? given = isShelf ? null : ReadManifest();
        shelved = BackupShelf.List(files, Shelf, passesOver: true);
        if (given is not null)
        {
            return FindBehind(given, wish);
        }

        if (!shelved.Any(backup => backup.Manifest is not null))
        {
            throw new BackupException(shelved.Count == 0 ? BackupSource.WhyNone(files, path)! : $"no backup in {path} is intact:{string.Concat(shelved.Select(backup => $"\n  {backup.Name}: {backup.Problem}"))}");
        }

        var clusters = ShelfClusters.Read(files, path, shelved, archives);
        BackedCluster[] line = [.. clusters.LineOf(clusters.Choose(Whose))];
        Lazy<ArchiveIndex>[] logs = [.. line.Select(cluster => new Lazy<ArchiveIndex>(() => Archive(cluster.Uuid)))];
        PointInTime found = Find(clusters, line, logs, MemberOf(line, logs, wish), wish);
        return wish != RecoveryTarget.Newest ? found : found with { Remarks = [.. found.Remarks, .. Later(clusters, line[0].Uuid, found), .. Forgone(line, found)] };
    }

    internal bool HasArchives => archives.Count > 0;

    /// <summary>The newest point that leaves out no replicaset, whatever lies after it.</summary>
    internal PointInTime FindNewestWithAllReplicasets()
    {
        needsAllReplicasets = true;
        return Find(RecoveryTarget.Newest);
    }

    /// <inheritdoc cref="ShelfLogs.OfPart"/>
    internal ArchiveIndex ArchiveOfPart(Guid cluster, Guid replicaset) => Logs.OfPart(shelved, cluster, replicaset);

    private ArchiveIndex Archive(Guid cluster) => Logs.OfHome(shelved, cluster);

    /// <summary>Others that go on from a cluster, and have newer moments.</summary>
    private static IEnumerable<string> Later(ShelfClusters clusters, Guid cluster, PointInTime found) =>
        clusters.After(cluster).Where(other => other.Newest > found.Time).Select(other => $"another cluster continues this one, and has later points in time (--cluster {other.Uuid:D}): {other}");

    /// <summary>A young cluster may come from a restore that has gone back too far, and that is now being repeated.</summary>
    private IEnumerable<string> Forgone(BackedCluster[] line, PointInTime found) =>
        Whose.Said is null && line is [{ Backups.Count: <= 1, Continues: [{ Lsn: { } start } from, ..] } young, var former, ..]
        && young.Uuid == found.Cluster && former.Uuid == from.ClusterUuid && former.Archived?.Lsn > start
            ? [$"this cluster was restored from LSN {start} of another, whose archive goes further (--cluster {former.Uuid:D}): {former}"]
            : [];

    /// <summary>The backup is given, and leads to moments of its own cluster alone.</summary>
    private PointInTime FindBehind(BackupManifest manifest, RecoveryTarget? wish)
    {
        PointInTime found = Find([(path, manifest)], Archive(manifest.ClusterUuid), wish) ?? throw Unreachable.Error(wish!, null, [(path, manifest)]);
        if (wish != RecoveryTarget.Newest)
        {
            return found;
        }

        string[] later = [.. Later(ShelfClusters.Read(files, Shelf, shelved, archives), manifest.ClusterUuid, found)];
        return Whose.Said is not null || Whose.Own == manifest.ClusterUuid ? found with { Remarks = [.. found.Remarks, .. later] } : found with { LeftOut = [.. found.LeftOut, .. later] };
    }

    /// <summary>F4. Index of the cluster in its line.</summary>
    private static int MemberOf(BackedCluster[] line, Lazy<ArchiveIndex>[] logs, RecoveryTarget? wish)
    {
        int found = wish?.Time is { } time ? Array.FindIndex(line, cluster => cluster.Began is not { } began || began <= time)
            : wish?.Name is { } name ? MakerOf(line, logs, name)
            : wish?.Position is { } lsn ? Array.FindIndex(line, cluster => cluster.Continues.Count == 0 || cluster.Continues[0].Lsn is not { } last || lsn > last)
            : 0;
        return found >= 0 ? found : line.Length - 1;
    }

    /// <summary>F4. Index of the cluster that has made the newest restore point of a name. Later ones may have inherited it.</summary>
    private static int MakerOf(BackedCluster[] line, Lazy<ArchiveIndex>[] logs, string name)
    {
        int member = Math.Max(0, Array.FindIndex(logs, archive => archive.Value.Logs.Any(log => log.Point == name)));
        long? start = logs[member].Value.RestorePoint(name)?.StartLsn;
        while (member + 1 < line.Length && line[member].Continues is [{ Lsn: { } last }, ..] && start < last
            && logs[member + 1].Value.RestorePoint(name)?.StartLsn == start)
        {
            member++;
        }

        return member;
    }

    private PointInTime Find(ShelfClusters clusters, BackedCluster[] line, Lazy<ArchiveIndex>[] logs, int member, RecoveryTarget? wish)
    {
        (BackedCluster cluster, ArchiveIndex archive) = (line[member], logs[member].Value);
        (string, BackupManifest)[] backups = [.. clusters.LeadingTo(cluster, archive).Select(backup => (Path.Combine(path, backup.Name), backup.Manifest!))];
        if (Find(backups, archive, wish) is { } found)
        {
            return found;
        }

        RecoveryTarget target = wish ?? RecoveryTarget.Newest;
        string problem = $"cluster {cluster.Uuid:D}{(cluster.Began is { } began ? $", which was created at {RecoveryTarget.Format(began)}," : "")} has no backup to restore from; its history reaches {RecoveryTarget.Format(cluster.Newest)}";
        if (member == line.Length - 1 || !(target == RecoveryTarget.Newest || AcceptsLess))
        {
            throw backups.Length == 0 ? new BackupException($"{target} cannot be reached, and nothing was changed: {problem}") : Unreachable.Error(target, null, backups);
        }
        // what it began with is the last that is left of it
        RecoveryTarget start = cluster.Continues[0].Lsn is { } last ? RecoveryTarget.AtLsn(last) : RecoveryTarget.Newest;
        var before = new PointInTimeSearch(files, path, archives, progress, cancel) { Keys = Keys, Verifies = Verifies, Whose = new ClusterWish($"{line[member + 1].Uuid:D}"), AcceptsLess = true, Time = Time };
        PointInTime left = before.Find(start);
        return left with { LeftOut = [problem, .. left.LeftOut] };
    }

    /// <summary>Null when no backup begins early enough. Throws when none of those that do is whole, or the moment lies in a gap.</summary>
    /// <param name="backups">Newest first.</param>
    private PointInTime? Find(IReadOnlyList<(string Directory, BackupManifest Manifest)> backups, ArchiveIndex archive, RecoveryTarget? wish)
    {
        if (backups.Count == 0)
        {
            return null;
        }

        RecoveryTarget target = wish ?? RecoveryTarget.AtLsn(backups[0].Manifest.Lsn);
        RecoveryTarget exact = target.Name is { } name ? Named(archive, name) : target;
        var passed = new List<BackupManifest>();
        var starts = new StartingBackups(new UnsealedFiles(files, Keys), archive, exact, uuid => ArchiveOfPart(archive.Cluster, uuid));
        foreach ((string directory, BackupManifest manifest) in starts.Among(backups))
        {
            if (starts.ObstacleOf(manifest) is { } obstacle)
            {
                remarks.Add($"{directory}: {obstacle}");
                continue;
            }
            if (!Verifies && BackupChain.Read(files, directory, Keys) is { Problem: null } chain)
            {
                return Follow(new PointInTime(directory, chain.Links[^1].Manifest, archive, manifest.Place, manifest.Moment, remarks), wish, exact, backups, passed);
            }

            BackupCheck check = BackupCheck.Run(files, directory, (done, total) => progress("verifying", done, total), cancel, replays: false, Keys);
            if (check.Unread is not null)
            {
                throw new BackupException($"{check.Unread}; nothing was changed");
            }

            if (check.Damage.Count == 0)
            {
                return Follow(new PointInTime(directory, check.Manifest!, archive, manifest.Place, manifest.Moment, remarks), wish, exact, backups, passed);
            }

            remarks.AddRange(check.Damage.Select(finding => $"{directory}: {finding}"));
            passed.Add(manifest);
        }
        return remarks.Count == 0 ? null : throw new BackupException($"no backup that leads to {target} is intact, and nothing was changed:\n  {string.Join("\n  ", remarks)}");
    }

    private BackupManifest ReadManifest()
    {
        try
        {
            return BackupManifest.Read(files, path);
        }
        catch (InvalidDataException damaged)
        {
            throw new BackupException($"{path} cannot be restored, and nothing was changed: {damaged.Message}");
        }
    }

    private static RecoveryTarget Named(ArchiveIndex archive, string name)
    {
        ArchivedLog? point = archive.RestorePoint(name);
        string[] known = [.. archive.Logs.Where(log => log.Point is not null).OrderByDescending(log => log.StartLsn).Select(log => $"\"{log.Point}\" ({RecoveryTarget.Format(log.Time)})").Distinct().Take(10)];
        return point is not null
            ? RecoveryTarget.AtLsn(point.StartLsn + 1) with { IsRestorePoint = true }
            : throw new BackupException($"the archive has no restore point \"{name}\"; {(known.Length == 0 ? "it has no restore points" : $"the newest are {string.Join(", ", known)}")}");
    }

    /// <summary>Reads the log from a backup to the moment.</summary>
    /// <param name="wish">As somebody has said it; null: the newest backup's own moment.</param>
    /// <param name="target">The same, exactly.</param>
    private PointInTime Follow(PointInTime found, RecoveryTarget? wish, RecoveryTarget target, IReadOnlyList<(string, BackupManifest)> backups, List<BackupManifest> passed)
    {
        (BackupManifest manifest, ArchiveIndex archive) = (found.Manifest, found.Archive);
        if (manifest.IsPartial)
        {
            string[] later = wish is null ? [] : [$"everything committed after the partial backup {manifest.Name}"];
            return found with { LeftOut = [$"all rows of replicaset {string.Join(", ", manifest.MissingReplicasets)}: backup {manifest.Name} is partial", .. later] };
        }

        if (wish is null && passed.Count == 0 && (manifest.Term is null || manifest.OtherReplicasets.Count > 0))
        {
            return found with { LeftOut = [.. Missing.After(found, false, passed)] };
        }

        if (manifest.Term is null)
        {
            throw new BackupException($"{found.Backup} was made by a version that did not archive: only its own point in time, {RecoveryTarget.Format(manifest.Moment)}, can be restored, without --archive");
        }

        if (manifest.IsMerged)
        {
            return OwnMomentOnly(found, target);
        }

        var walk = new LogWalk(new UnsealedFiles(files, Keys), found, target, progress, cancel);
        PointInTime home = walk.Read();
        remarks.AddRange(archive.Damage);
        found = walk.Choose(
            home, replicaset => ArchiveOfPart(InheritedParts.ClusterOf(files, archives, archive, replicaset, walk.Marks), replicaset),
            needsAllReplicasets);
        if (wish is null || wish == RecoveryTarget.Newest)
        {
            return found with { LeftOut = [.. found.LeftOut, .. Missing.After(home, wish is not null, passed)] };
        }

        long end = archive.End, reached = home.Place.Lsn;
        if (!walk.IsReached && end > reached)
        {
            remarks.Add($"GAP: the archive reaches LSN {end}, but lacks the rows after LSN {reached}: restoring past the gap needs a backup made after it");
        }

        if (walk.IsReached || target.IsReachedAt(reached) || (end <= reached && (target.Time <= home.Time || target.Time <= archive.CompleteUntil)))
        {
            return found;
        }

        return AcceptsLess ? found with { LeftOut = [.. found.LeftOut, $"everything committed between LSN {reached} and {target}"] } : throw Unreachable.Error(target, found, backups);
    }

    /// <summary>For a backup of a sharded cluster whose replicasets wrote no parts.</summary>
    private PointInTime OwnMomentOnly(PointInTime found, RecoveryTarget target)
    {
        BackupManifest manifest = found.Manifest;
        if (target.Position == manifest.Lsn || target.Time == manifest.Moment)
        {
            return found;
        }

        string reason = $"everything committed after backup {manifest.Name}: the cluster was sharded, and an instance ran a version before 0.3.0, which archives only the home's log. "
            + "Restore that backup without --archive and without a point in time";
        return AcceptsLess ? found with { LeftOut = [reason] } : throw new BackupException($"{target} cannot be reached, and nothing was changed. A restore would leave out {reason}");
    }
}
