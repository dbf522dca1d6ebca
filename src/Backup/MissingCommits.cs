using Picodata.Core;

namespace Picodata.Backup;

/// <summary>Lists the evidence that more was committed than a point in time reaches (F3 of <see cref="PointInTimeSearch"/>).</summary>
/// <param name="shelved">The backups of the directory that is searched; empty when one backup was given.</param>
internal sealed class MissingCommits(IFileSystem files, IReadOnlyList<ShelvedBackup> shelved, IReadOnlyList<string> archives)
{
    /// <param name="passed">The backups that were passed over as damaged.</param>
    public IEnumerable<string> After(PointInTime found, bool wantsArchive, List<BackupManifest> passed) =>
        InBackups(found, wantsArchive, passed).Concat(wantsArchive ? InArchive(found) : []);

    private IEnumerable<string> InBackups(PointInTime found, bool wantsArchive, List<BackupManifest> passed)
    {
        long reached = found.Place.Lsn;
        foreach (BackupManifest damaged in passed.Where(damaged => damaged.Lsn > reached))
        {
            yield return $"the contents of backup {damaged.Name}, up to LSN {damaged.Lsn}: the backup is damaged";
        }

        foreach (ShelvedBackup partial in shelved.Where(backup => backup.Manifest is { IsPartial: true } later
            && later.ClusterUuid == found.Cluster && later.Lsn > reached && later.Moment > found.Time && !wantsArchive))
        {
            yield return $"the contents of the partial backup {partial.Name}: to restore it, specify it with --path";
        }

        foreach (ShelvedBackup unreadable in shelved.Where(
            backup => backup is { Manifest: null, IsUnfinished: false } && IsNewer(backup.Name, found, wantsArchive)))
        {
            yield return $"the contents of {unreadable.Name}, if it belongs to this cluster: {unreadable.Problem}";
        }
    }

    private IEnumerable<string> InArchive(PointInTime found)
    {
        (ArchiveIndex archive, long reached) = (found.Archive, found.Place.Lsn);
        if (archive.End > reached)
        {
            yield return $"everything committed after LSN {reached} and up to LSN {archive.End}, {archive.End - reached} rows of the "
                + "log: damaged, or missing in the archive; restoring past the gap needs a backup made after it";
        }
        else if (archive.DamageBehind(found.Place).Any())
        {
            yield return $"everything committed after LSN {reached}: damaged in the archive";
        }

        if (archive.NotedEnd > Math.Max(reached, archive.End))
        {
            yield return $"everything committed after LSN {reached} and up to LSN {archive.NotedEnd}: it was archived, but is now "
                + "missing from the archive";
        }

        foreach (string missing in archives.Where(root => !files.DirectoryExists(root)))
        {
            yield return $"everything in the archive {missing}: there is no such directory";
        }

        if (archive.ArchivedEnd is not { } end)
        {
            yield return $"everything committed after LSN {reached}: {string.Join(" and ", archives)} "
                + $"{(archives.Count == 1 ? "has" : "have")} no log of cluster {found.Cluster:D}. "
                + "Is it the right directory, and is it mounted?";
        }
        else if (end + 1 < found.Manifest.Lsn)
        {
            yield return $"everything committed after LSN {reached}: the archive ends at LSN {end}, before the backup was made";
        }
    }

    /// <summary>Names may run some seconds ahead of the clock.</summary>
    private static bool IsNewer(string name, PointInTime found, bool isArchived) =>
        isArchived ? BackupName.TimeOf(name) > found.Time + TimeSpan.FromMinutes(1) : string.CompareOrdinal(name, found.Manifest.Name) > 0;
}
