using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>
/// Says which points in time one backup leads to, up to the next backup. It goes by headers and by <see cref="MarkNotes"/>.
/// </summary>
/// <param name="openPart">Returns the archive of a replicaset other than the home.</param>
internal sealed class WindowSegments(ArchiveIndex home, Func<Guid, ArchiveIndex> openPart)
{
    /// <summary>The archives of a running cluster may be so far apart without anything being wrong.</summary>
    private static readonly TimeSpan Skew = TimeSpan.FromSeconds(2);

    private readonly IReadOnlyList<ClusterMark> marks = home.NotedMarks();
    private readonly Dictionary<Guid, Reach> reaches = [];

    /// <summary>The LSN up to which the home's log follows the last backup that was asked for.</summary>
    public long HomeEnd { get; private set; }

    /// <summary>The first stretch is reachable, and begins with the backup. The last one may end with the next backup.</summary>
    public List<RecoveryStretch> After(string name, BackupManifest backup, BackupManifest? next)
    {
        Reach end = ReachOf(Guid.Empty, backup.Place);
        HomeEnd = end.To;
        List<RecoveryStretch> stretches = [new(backup.Lsn, backup.Lsn, backup.Moment, backup.Moment, name, "")];
        bool isSharded = backup.OtherReplicasets.Count > 0;
        IEnumerable<ClusterMark> points = marks.Where(mark => mark.Home.Lsn > backup.Lsn && !(mark.Home.Lsn >= next?.Lsn));
        foreach (ClusterMark point in (next is null ? points : points.Append(next.Cut)).Where(point => point.Home.Lsn <= end.To))
        {
            bool isMerged = backup.IsMerged || (next is { IsMerged: true } && point.Home.Lsn == next.Lsn);
            Extend(stretches, name, point.Home.Lsn, point.Time, isMerged ? Merged : Obstacle(backup, point));
            isSharded = point.IsSharded();
        }

        if (stretches[^1].ToLsn < end.To && !(end.To >= next?.Lsn) && (!isSharded || backup.IsMerged))
        {
            Extend(stretches, name, end.To, end.Time ?? backup.Moment, backup.IsMerged ? Merged : null);
        }
        else if (next is null && stretches[^1] is { Backup: null } tail && tail.To - tail.From < Skew)
        {
            stretches.Remove(tail);
        }

        return stretches;
    }

    private static string Merged => "GAP: the cluster was sharded, and ran a version that archived only the home's log; make a BACKUP";

    private static void Extend(List<RecoveryStretch> stretches, string backup, long lsn, DateTimeOffset time, string? obstacle)
    {
        RecoveryStretch last = stretches[^1];
        if (last.Note == (obstacle ?? ""))
        {
            stretches[^1] = last with { ToLsn = lsn, To = time };
        }
        else
        {
            stretches.Add(obstacle is null
                ? new RecoveryStretch(lsn, lsn, time, time, backup, "")
                : new RecoveryStretch(last.ToLsn + 1, lsn, last.To, time, null, obstacle));
        }
    }

    private string? Obstacle(BackupManifest backup, ClusterMark mark) =>
        mark.Absent.Count > 0 ? $"GAP: replicaset {string.Join(", ", mark.Absent)} could not be reached; --incomplete restores the others"
        : mark.Parts.Select(part => Obstacle(backup.PartOf(part.Uuid)?.Place ?? default, part)).FirstOrDefault(one => one is not null);

    private string? Obstacle(LogPlace start, MarkedPart part) => ReachOf(part.Uuid, start) switch
    {
        var reach when !reach.Archive.Keeps(start) || !reach.Archive.Keeps(part.Place) => $"GAP: {MarkChoice.GivenUp(part.Replicaset)}",
        var reach when reach.To < part.Place.Lsn =>
            $"GAP: the archive of replicaset {part.Replicaset} was not found, or lacks part of this range",
        _ => null,
    };

    /// <param name="replicaset">Empty for the home.</param>
    private Reach ReachOf(Guid replicaset, LogPlace start)
    {
        Reach? known = reaches.GetValueOrDefault(replicaset);
        if (known is not null && known.From <= start.Lsn && start.Lsn <= known.To)
        {
            return known;
        }

        ArchiveIndex archive = known?.Archive ?? (replicaset == Guid.Empty ? home : openPart(replicaset));
        (LogPlace end, DateTimeOffset? time) = archive.Follow(start);
        return reaches[replicaset] = new Reach(archive, start.Lsn, end.Lsn, time);
    }

    /// <summary>A stretch of a log without a gap.</summary>
    private sealed record Reach(ArchiveIndex Archive, long From, long To, DateTimeOffset? Time);
}
