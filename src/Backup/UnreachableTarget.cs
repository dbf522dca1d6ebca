using Picodata.Core;

namespace Picodata.Backup;

/// <summary>Words the refusal of a point in time that cannot be reached (F2 of <see cref="PointInTimeSearch"/>).</summary>
/// <param name="remarks">What the search has found wrong so far.</param>
internal sealed class UnreachableTarget(IFileSystem files, IReadOnlyList<string> archives, IReadOnlyList<string> remarks)
{
    public BackupException Error(RecoveryTarget target, PointInTime? before, IReadOnlyList<(string, BackupManifest)> backups)
    {
        string advice = archives.Count == 0
            ? ". Without --archive a point in time between backups can be reached only through incremental backups"
            : "";
        IEnumerable<string> findings =
        [
            .. archives.Where(root => !files.DirectoryExists(root)).Select(root => $"the archive {root}: there is no such directory"),
            .. remarks,
        ];
        return new BackupException($"{target} cannot be reached, and nothing was changed. "
            + $"{Nearest(before, target, backups)}{advice}{string.Concat(findings.Select(finding => $"\n  {finding}"))}");
    }

    /// <summary>Names the end of the log before the target, and the first backup after the target.</summary>
    private static string Nearest(
        PointInTime? before, RecoveryTarget target, IReadOnlyList<(string Directory, BackupManifest Manifest)> backups)
    {
        (string Directory, BackupManifest Manifest) after = backups.LastOrDefault(backup => !target.MayBeginWith(backup.Manifest));
        string earlier = before is null
            ? "No backup is older"
            : $"The nearest point in time before it is {RecoveryTarget.Format(before.Time)}, LSN {before.Place.Lsn}";
        string later = after.Directory is null
            ? "later commits are in no archive; omit the target to restore the newest available point in time"
            : $"the nearest after it is {RecoveryTarget.Format(after.Manifest.Moment)}, LSN {after.Manifest.Lsn}: backup "
                + $"{after.Manifest.Name}";
        return $"{earlier}; {later}";
    }
}
