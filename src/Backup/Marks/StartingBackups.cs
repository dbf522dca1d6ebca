using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Decides which backups a restore to a target may begin with.</summary>
/// <param name="home">The home's log.</param>
/// <param name="openPart">Returns the archive of a replicaset other than the home.</param>
internal sealed class StartingBackups(IFileSystem files, ArchiveIndex home, RecoveryTarget target, Func<Guid, ArchiveIndex> openPart)
{
    /// <summary>The backups that are not later than the target, the best first.</summary>
    /// <param name="all">Newest first.</param>
    public IEnumerable<(string Directory, BackupManifest Manifest)> Among(IEnumerable<(string Directory, BackupManifest Manifest)> all)
    {
        // A backup that a wrong clock has dated back may have rows from after a time that is asked for.
        (string Directory, BackupManifest Manifest)[] early = [.. all.Where(backup => target.MayBeginWith(backup.Manifest))
            .OrderBy(backup => backup.Manifest.IsPartial)
            .ThenByDescending(backup => target.Time is null ? default : backup.Manifest.Moment)];
        return early is [var newest, var older, ..] && MayHoldExcluded(newest.Manifest)
            && home.Follow(older.Manifest.Place).Place.Lsn >= newest.Manifest.Lsn
                ? [older, newest, .. early[2..]]
                : early;
    }

    /// <summary>Why the logs do not continue a backup; null when they do, or when the target is the backup's own moment.</summary>
    public string? ObstacleOf(BackupManifest backup) =>
        !home.Keeps(backup.Place) ? $"it holds rows of term {backup.Term} that no later primary kept"
        : target.Position == backup.Lsn || target.Time == backup.Moment ? null
        : backup.Parts.FirstOrDefault(part => !openPart(part.Uuid).Keeps(part.Place)) is { } dropped
            ? $"{MarkChoice.GivenUp(dropped.Replicaset)}. Only this backup's own point in time can be restored from it, without --archive"
            : null;

    /// <summary>
    /// A transaction without rows at the home is named by the first mark after it. If that is also the first mark after a backup's
    /// cut, the transaction may lie before the cut.
    /// </summary>
    private bool MayHoldExcluded(BackupManifest backup)
    {
        if (!target.IsExclusive || backup.Parts.Count == 0)
        {
            return false;
        }

        using var cursor = new ArchiveCursor(files, home, backup.Place);
        while (cursor.MoveNext(out LogTransaction transaction))
        {
            foreach (ref readonly LogRow row in transaction.Rows)
            {
                if (ClusterMark.Read(row.Body.SpaceId, transaction.Block.Bytes(row.Body.Tuple)) is { } mark && mark.Home.Lsn > backup.Lsn)
                {
                    return mark.Home.Lsn == target.Position + 1;
                }
            }
        }

        // What no mark covers is named by the LSN after the end of the log.
        return cursor.Place.Lsn == target.Position;
    }
}
