using System.Globalization;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>
/// Chooses the point of a sharded cluster that a restore reaches: the last mark up to the target that all archives reach. Used once.
///
/// F5 Every commit before the target that the point lacks is reported. Within <see cref="Spacing"/> of a given target it is a remark,
///    because marks lie that far apart. Any other is in <see cref="PointInTime.LeftOut"/>.
/// F6 Between two marks the target itself is reached if no replicaset commits after it, or if only one commits at all.
/// F7 Marks that only record a replicaset's absence are not the newest point. Stopping replicasets one after another writes such marks.
/// </summary>
/// <param name="home">The position in the home's log that the target means.</param>
internal sealed class MarkChoice(IFileSystem files, PointInTime home, MarkTrail trail, PartLogs logs, CancellationToken cancel)
{
    /// <summary>A working cluster takes four marks in this time.</summary>
    private static readonly TimeSpan Spacing = TimeSpan.FromSeconds(1);

    private readonly List<string> leftOut = [], remarks = [];

    public required RecoveryTarget Target { get; init; }

    /// <summary>The time that the target means for the other replicasets.</summary>
    public required DateTimeOffset Until { get; init; }

    /// <summary>A mark that leaves out a replicaset is not chosen.</summary>
    public bool NeedsAllReplicasets { get; init; }

    private bool IsNewest => Target == RecoveryTarget.Newest;

    /// <summary>The reason why a position of a replicaset leads nowhere.</summary>
    public static string GivenUp(string replicaset) =>
        $"replicaset {replicaset} has continued from an earlier state, after a recovery or an asynchronous failover";

    public PointInTime Choose()
    {
        (ClusterMark mark, ClusterMark complete) = LastReached();
        mark = IsNewest && mark.Absent.Count > 0 && leftOut.Count == 0 && HasAllChanges(complete, mark) ? complete : mark;
        ClusterMark? next = leftOut.Count == 0 && trail.Beyond is [{ Absent.Count: 0 } first, ..] && Lacking(first) is null ? first : null;
        bool takesNext = Target.IsRestorePoint && mark.Home.Lsn < Target.Position && next?.Time - Until < Spacing;
        PointInTime point = takesNext ? PointAt(next!) : Approach(mark, next);
        return point with { Remarks = [.. home.Remarks, .. logs.Damage, .. remarks], LeftOut = [.. home.LeftOut, .. leftOut] };
    }

    /// <summary>The last mark that the archives reach, and the last such mark that leaves out no replicaset.</summary>
    private (ClusterMark Reached, ClusterMark Complete) LastReached()
    {
        ClusterMark reached = trail.Within[0], complete = reached;
        string? lack = null;
        var lastMarked = new Dictionary<string, MarkedPart>();
        foreach (ClusterMark mark in trail.Within.Skip(1).Where(mark => !NeedsAllReplicasets || mark.Absent.Count == 0))
        {
            foreach (MarkedPart marked in mark.Parts)
            {
                lastMarked[marked.Replicaset] = marked;
            }

            // The archive of an absent replicaset has to reach the last position that a mark gave it.
            MarkedPart? cutShort = mark.Absent.Select(name => lastMarked.GetValueOrDefault(name)).OfType<MarkedPart>()
                .FirstOrDefault(absent => !logs.Reaches(absent) && logs.Reached(absent.Uuid).Lsn < absent.Place.Lsn);
            if ((cutShort ?? Lacking(mark)) is not { } part)
            {
                (reached, complete, lack) = (mark, mark.Absent.Count == 0 ? mark : complete, null);
            }
            else if (logs.Reached(part.Uuid).Lsn <= part.Place.Lsn)
            {
                // otherwise the mark was cut just before the backup, and logged after it
                lack = DescribeLack(part, reached, mark);
            }
        }

        leftOut.AddRange(lack is null ? [] : [lack]);
        return (reached, complete);
    }

    /// <summary>F7. True if a mark names every replicaset of a later one, and no archive has a change after it.</summary>
    private bool HasAllChanges(ClusterMark mark, ClusterMark later) =>
        !later.Absent.Concat(later.Parts.Select(part => part.Replicaset)).Except(mark.Parts.Select(part => part.Replicaset)).Any()
        && LogStretch.Read(files, home.Archive, mark.Home, long.MaxValue, Target.Excludes, cancel).Wanted == 0
        && mark.Parts.All(part => After(part, next: null).Wanted == 0);

    private MarkedPart? Lacking(ClusterMark mark) => mark.Parts.FirstOrDefault(part => !logs.Reaches(part));

    private string DescribeLack(MarkedPart part, ClusterMark reached, ClusterMark wanted)
    {
        string reason = logs.ArchiveOf(part.Uuid) is { Logs.Count: 0, Damage: [var first, ..] }
            ? $"the archive of replicaset {part.Replicaset} cannot be used: {first}"
            : logs.ArchiveOf(part.Uuid).Logs.Count == 0
            ? $"there is no archive of replicaset {part.Replicaset}. If its members have their own archive_dir, add --archive for each"
            : !logs.ArchiveOf(part.Uuid).Keeps(part.Place) ? GivenUp(part.Replicaset)
            : $"the archive of replicaset {part.Replicaset} ends or has a gap at LSN {logs.Reached(part.Uuid).Lsn}, before "
                + $"{part.Place.Lsn}";
        return $"everything committed between {RecoveryTarget.Format(reached.Time)} and {RecoveryTarget.Format(wanted.Time)}: {reason}";
    }

    /// <summary>Looks at what was committed between a mark and the target.</summary>
    private PointInTime Approach(ClusterMark mark, ClusterMark? next)
    {
        PointInTime point = PointAt(mark);
        if (leftOut.Count > 0)
        {
            return point;
        }

        LogStretch own = LogStretch.Read(files, home.Archive, mark.Home, next?.Home.Lsn ?? long.MaxValue, Target.Excludes, cancel);
        LogStretch[] others = [.. mark.Parts.Select(part => After(part, next))];
        LogStretch[] all = [own, .. others];
        ReportSharedLsn(mark, next, others);
        if (next is null)
        {
            RequireEnds(mark, others);
        }
        else if (all.Any(log => log.Wanted > 0) && Exactly(point, mark, next, own, others) is { } exact)
        {
            return exact;
        }

        Report(mark, next, all);
        return point;
    }

    private LogStretch After(MarkedPart part, ClusterMark? next)
    {
        long end = next?.Parts.FirstOrDefault(later => later.Uuid == part.Uuid)?.Place.Lsn ?? long.MaxValue;
        return LogStretch.Read(files, logs.ArchiveOf(part.Uuid), part.Place, end, (_, time) => time > Until, cancel);
    }

    /// <summary>F6.</summary>
    private PointInTime? Exactly(PointInTime point, ClusterMark mark, ClusterMark next, LogStretch own, LogStretch[] others)
    {
        int[] busy = [.. Enumerable.Range(0, others.Length).Where(i => others[i].Wanted + others[i].Later > 0)];
        if (busy.Length == 0 && !own.MovesBuckets && mark.Parts.Zip(others).All(pair => IsKnownToTarget(pair.First, pair.Second, next)))
        {
            return point with { Place = home.Place, Time = home.Time };
        }

        if (Target.Time is not { } time)
        {
            return null;
        }

        IEnumerable<LogStretch> newcomers = next.Parts.ExceptBy(mark.Parts.Select(part => part.Uuid), part => part.Uuid)
            .Select(part => After(part with { Place = logs.StartOf(part.Uuid) }, next));
        if (own.Later == 0 && others.Concat(newcomers).All(log => log.Later == 0))
        {
            return PointAt(next) with { Time = time };
        }

        return busy is [var only] && own.Wanted + own.Later == 0
            ? point with
            {
                Time = time,
                Parts = [.. point.Parts!.Select((part, i) => i == only ? part with { Place = others[i].LastWanted } : part)],
            }
            : null;
    }

    /// <summary>The next mark does not name a replicaset that was drained. Its archive has to show by itself that it is complete.</summary>
    private bool IsKnownToTarget(MarkedPart part, LogStretch log, ClusterMark next) =>
        next.Parts.Any(later => later.Uuid == part.Uuid) || log.PassesTarget || Until <= logs.ArchiveOf(part.Uuid).CompleteUntil;

    /// <summary>No later mark is reached, so each archive has to show by itself that it has all commits up to the target.</summary>
    private void RequireEnds(ClusterMark mark, LogStretch[] others)
    {
        foreach ((MarkedPart part, LogStretch log) in mark.Parts.Zip(others).Where(pair => !pair.Second.PassesTarget))
        {
            ArchiveIndex archive = logs.ArchiveOf(part.Uuid);
            string? reason = Math.Max(archive.End, archive.NotedEnd) > log.End.Lsn || archive.DamageBehind(log.End).Any()
                ? "its archive is damaged or has a gap there"
                : archive.ArchivedEnd is null && home.Archive.ArchivedEnd is not null
                ? "its archive was not found. If its members have their own archive_dir, add --archive for each"
                : Target.Time > mark.Time && !(Target.Time <= archive.CompleteUntil)
                ? $"its archive does not reach {Target}"
                : null;
            if (reason is not null)
            {
                leftOut.Add($"everything that replicaset {part.Replicaset} committed after LSN {log.End.Lsn}: {reason}");
            }
        }
    }

    /// <summary>F5.</summary>
    private void Report(ClusterMark mark, ClusterMark? next, LogStretch[] all)
    {
        if (Target.IsRough || all.Min(log => log.FirstTime) is not { } first)
        {
            return;
        }

        string count = all.Sum(log => log.Wanted).ToString(CultureInfo.InvariantCulture);
        string what = $"{count} commits of replicasets after the mark of {RecoveryTarget.Format(mark.Time)}";
        string later = next is null ? "" : $"; the next mark is at {RecoveryTarget.Format(next.Time)}, LSN {next.Home.Lsn}";

        // A slow clock at another replicaset can date a commit earlier than the mark that it follows.
        if (!IsNewest && Until - (first > mark.Time ? first : mark.Time) <= Spacing)
        {
            remarks.Add(
                $"{what} and before {Target}: a sharded cluster is restored to a mark (a consistent point of all replicasets){later}");
        }
        else
        {
            leftOut.Add($"{what}: no mark {(IsNewest ? "follows them" : $"before {Target} includes them")}, so they may be incomplete "
                + $"transactions{later}");
        }
    }

    /// <summary>F5. <c>backup log</c> gives one LSN to all transactions between two marks that have no rows at the home.</summary>
    private void ReportSharedLsn(ClusterMark mark, ClusterMark? next, LogStretch[] others)
    {
        long count = others.Sum(log => log.Wanted + log.Later);
        if (Target.IsExclusive && next?.Home.Lsn == Target.Position + 1 && count > 1)
        {
            remarks.Add($"{count} commits of replicasets after {RecoveryTarget.Format(mark.Time)} have LSN {next!.Home.Lsn}, and all are "
                + "left out. To keep the earlier ones, use --to-time with a time from `picodata backup log`");
        }
    }

    private PointInTime PointAt(ClusterMark mark) => home with
    {
        Place = mark.Home,
        Time = mark.Time,
        Parts =
        [
            .. mark.Parts.Select(part => new PartPoint(part.Replicaset, part.Uuid, logs.ArchiveOf(part.Uuid), part.Place)),
            .. mark.Absent.Select(name => Estimate(name, mark)).OfType<PartPoint>(),
        ],
    };

    /// <summary>
    /// The position of a replicaset that a mark leaves out. It is exact if the replicaset changed nothing while it was away.
    /// </summary>
    private PartPoint? Estimate(string replicaset, ClusterMark mark)
    {
        MarkedPart? Named(ClusterMark other) => other.Parts.FirstOrDefault(part => part.Replicaset == replicaset);
        ClusterMark? complete =
            trail.Within.TakeWhile(other => !ReferenceEquals(other, mark)).LastOrDefault(other => Named(other) is not null);
        MarkedPart? back =
            trail.Within.Concat(trail.Beyond).Where(other => other.Home.Lsn > mark.Home.Lsn).Select(Named).OfType<MarkedPart>()
            .FirstOrDefault();
        if (complete is not null && back is not null && Named(complete)!.Uuid != back.Uuid)
        {
            // Two replicasets have had the name. The marks between their times do not mention it.
            bool isLater = trail.Within.Any(other =>
                other.Home.Lsn > complete.Home.Lsn && other.Home.Lsn < mark.Home.Lsn && !other.Absent.Contains(replicaset));
            (complete, back) = isLater ? ((ClusterMark?)null, back) : (complete, (MarkedPart?)null);
        }

        if ((complete is null ? back : Named(complete)) is not { } known)
        {
            leftOut.Add($"all rows of replicaset {replicaset}: it could not be reached, and no mark names its archive");
            return null;
        }

        ArchiveIndex archive = logs.ArchiveOf(known.Uuid);
        long end = back?.Place.Lsn ?? long.MaxValue;
        LogStretch log = LogStretch.Read(files, archive, logs.StartOf(known.Uuid), end, (_, time) => time > mark.Time, cancel);
        if (complete is not null && log.End == back?.Place
            && LogStretch.Read(files, archive, known.Place, end, (_, _) => false, cancel).Wanted == 0)
        {
            return new PartPoint(replicaset, known.Uuid, archive, known.Place);
        }

        leftOut.Add(
            $"the newest commits of replicaset {replicaset}, which could not be reached at {RecoveryTarget.Format(mark.Time)}: "
            + $"its rows are restored as of LSN {log.LastWanted.Lsn}, "
            + "and transactions that it shared with others around then may be partly restored"
            + (complete is null ? "" : $". The last mark with that replicaset is at {RecoveryTarget.Format(complete.Time)}"));
        return new PartPoint(replicaset, known.Uuid, archive, log.LastWanted) { IsUnmarked = true };
    }
}
