using Picodata.Core;

namespace Picodata.Backup;

/// <summary>A piece of a cluster's past.</summary>
/// <param name="Backup">The backup from which every moment of it can be restored; null when none of them can.</param>
/// <param name="Note">Why not, and what to do.</param>
public sealed record RecoveryStretch(long FromLsn, long ToLsn, DateTimeOffset? From, DateTimeOffset? To, string? Backup, string Note);

/// <summary>Which moments can be restored from a directory of backups and from archives, without reading them: names, manifests and headers are believed.</summary>
public static class RecoveryWindow
{
    /// <summary>In the order of the log, without holes between the pieces.</summary>
    /// <param name="keys">Open the logs of encrypted incremental backups, which count for nothing else.</param>
    public static IReadOnlyList<RecoveryStretch> Of(IFileSystem files, string shelf, IReadOnlyList<string> archives, Guid cluster, BackupKeys? keys = null)
    {
        IReadOnlyList<ShelvedBackup> shelved = BackupShelf.List(files, shelf);
        return Of(files, shelf, shelved, archives, cluster, keys, _ => [.. shelved.Where(backup => backup.Manifest?.ClusterUuid == cluster)]);
    }

    /// <summary>The same of a cluster whose line is known: backups of those that it goes on from count, where its own log holds their place.</summary>
    public static IReadOnlyList<RecoveryStretch> Of(IFileSystem files, string shelf, IReadOnlyList<string> archives, ShelfClusters clusters, BackedCluster cluster, BackupKeys? keys = null) =>
        Of(files, shelf, BackupShelf.List(files, shelf), archives, cluster.Uuid, keys, archive => clusters.LeadingTo(cluster, archive));

    private static List<RecoveryStretch> Of(
        IFileSystem files, string shelf, IReadOnlyList<ShelvedBackup> shelved, IReadOnlyList<string> archives, Guid cluster, BackupKeys? keys, Func<ArchiveIndex, IReadOnlyList<ShelvedBackup>> leading)
    {
        var source = new UnsealedFiles(files, keys ?? BackupKeys.None);
        string[] runs = [.. BackupShelf.Runs(shelved, shelf, cluster)];
        ArchiveIndex archive = ArchiveIndex.Read(source, archives, cluster, runs: runs);
        var segments = new WindowSegments(archive, replicaset => ArchiveIndex.ReadPart(
            source, archives, InheritedParts.ClusterOf(source, archives, archive, replicaset, archive.NotedMarks()), replicaset, runs));
        ShelvedBackup[] backups =
        [
            .. leading(archive).IntersectBy(KnownDamage.Restorable(files, shelf, shelved).Select(one => one.Name), one => one.Name)
                .OrderBy(backup => backup.Manifest!.Lsn),
        ];
        var stretches = new List<RecoveryStretch>();
        for (int i = 0; i < backups.Length; i++)
            Join(stretches, segments.After(backups[i].Name, backups[i].Manifest!, backups.ElementAtOrDefault(i + 1)?.Manifest));
        long reached = segments.HomeEnd, last = archive.End;
        if (last > reached)
        {
            string note = stretches.Count > 0 ? "GAP: the archive lacks the beginning of this range; make a BACKUP" : "archived, but there is no backup to start from; make a BACKUP";
            stretches.Add(new RecoveryStretch(reached + 1, last, stretches.LastOrDefault()?.To, archive.Logs.Max(log => log.Time), null, note));
        }
        return stretches;
    }

    /// <summary>Appends the stretches that begin with the next backup.</summary>
    private static void Join(List<RecoveryStretch> stretches, List<RecoveryStretch> next)
    {
        RecoveryStretch first = next[0];
        if (stretches is [.., { Backup: not null } reachable] && reachable.ToLsn >= first.FromLsn)
        {
            stretches.RemoveAt(stretches.Count - 1);
            next[0] = reachable with { ToLsn = first.ToLsn, To = first.To };
        }
        else if (stretches is [.., { Backup: null } gap])
        {
            stretches[^1] = gap with { ToLsn = Math.Max(gap.FromLsn, first.FromLsn - 1), To = first.From };
        }
        else if (stretches is [.., var before] && first.FromLsn > before.ToLsn + 1)
        {
            stretches.Add(new RecoveryStretch(before.ToLsn + 1, first.FromLsn - 1, before.To, first.From, null, "GAP: the archive lacks part of this range"));
        }
        stretches.AddRange(next);
    }
}
