using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>A moment that can be restored: a backup that is whole, and an archive whose transactions behind it were read up to the moment.</summary>
/// <param name="Backup">Directory of the backup.</param>
/// <param name="Archive">Of the cluster whose moment it is. The backup may be of one that this one goes on from.</param>
/// <param name="Place">The last transaction that belongs to the moment.</param>
/// <param name="Time">When that was made; for none behind the backup, the backup's moment.</param>
/// <param name="Remarks">What is damaged or missing, and was done without, one finding a line.</param>
public sealed record PointInTime(string Backup, BackupManifest Manifest, ArchiveIndex Archive, LogPlace Place, DateTimeOffset Time, IReadOnlyList<string> Remarks)
{
    /// <summary>Whose moment it is.</summary>
    public Guid Cluster => Archive.Cluster;

    /// <summary>The positions of the other replicasets. Null: those of the backup's cut, or the home has all rows.</summary>
    public IReadOnlyList<PartPoint>? Parts { get; init; }

    /// <summary>True when the backup has these very rows, so that no log is needed.</summary>
    public bool IsCutOfBackup => Place == Manifest.Place && Cluster == Manifest.ClusterUuid && (Parts ?? []).All(part => part.Place == Manifest.PartOf(part.Uuid)?.Place);

    /// <summary>Rows of all logs between the backup and this point.</summary>
    public long LogRows => Place.Lsn - Manifest.Lsn + (Parts ?? []).Sum(part => part.Place.Lsn - (Manifest.PartOf(part.Uuid)?.Lsn ?? 0));

    /// <summary>What was asked for and is not in it, or may be missing, one finding a line. Nothing: this is all.</summary>
    public IReadOnlyList<string> LeftOut { get; init; } = [];

    /// <summary>For those who want all or nothing: throws <see cref="BackupException"/> when anything is left out.</summary>
    /// <param name="hint">What to do to get what there is.</param>
    public PointInTime RequireAll(string hint) => LeftOut.Count == 0 ? this : throw new BackupException(
        $"the restore would be incomplete, so nothing was changed. It would reach {RecoveryTarget.Format(Time)}, LSN {Place.Lsn}, and leave out:{string.Concat(LeftOut.Concat(Remarks).Distinct().Select(finding => $"\n  {finding}"))}\n{hint}");
}

/// <summary>The position of a replicaset other than the home at a point in time.</summary>
/// <param name="Archive">Leads there from the replicaset's part of the backup; null if the part is at that position.</param>
public sealed record PartPoint(string Replicaset, Guid Uuid, ArchiveIndex? Archive, LogPlace Place)
{
    /// <summary>The replicaset could not be reached at the mark, so the position is an estimate.</summary>
    public bool IsUnmarked { get; init; }

    internal static PartPoint AtCut(BackedPart part) => new(part.Replicaset, part.Uuid, null, part.Place);
}
