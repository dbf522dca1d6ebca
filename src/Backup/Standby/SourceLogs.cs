using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>The archived logs of a standby's source, and the consistent points in them. Used by one thread at a time.</summary>
/// <param name="files">Opens sealed logs.</param>
internal sealed class SourceLogs(IFileSystem files, IReadOnlyList<string> archives, StandbyPosition start, CancellationToken cancel)
    : IDisposable
{
    /// <summary>Where each transaction ends at a consistent point, a step takes transactions until it has this many rows.</summary>
    private const int RowsInStep = 4096;

    /// <summary>The clocks of the source's machines are assumed to differ by less.</summary>
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(10);

    /// <summary>An archive that lags the home's archive by more than this is reported as an obstacle.</summary>
    private static readonly TimeSpan ArchiveLag = TimeSpan.FromSeconds(30);

    private readonly Dictionary<Guid, FollowedLog> parts = [];
    private string? absence;

    public FollowedLog Home { get; } =
        new(files, start.Home, ArchiveIndex.Read(files, archives, start.Cluster, from: start.Place.Lsn), start.Place, cancel);

    /// <summary>The replicaset whose archive did not reach the mark that the last search has found; otherwise null.</summary>
    public string? Unreached { get; private set; }

    /// <summary>Why the last search could not go on. Null if it came to its limit, or to the end of the archive.</summary>
    public string? Obstacle() =>
        archives.Count == 0 ? "`instance.standby.archive` is not set on the home's primary"
        : parts.Values.Prepend(Home).Select(log => log.Obstacle()).OfType<string>().FirstOrDefault() is { } found
            ? string.Join("; ", archives.Where(root => !files.DirectoryExists(root)).Select(root => $"{root} is missing").Prepend(found))
        : absence;

    /// <summary>The logs that hold rows at a position.</summary>
    public IEnumerable<FollowedLog> At(StandbyPosition position) =>
        position.Parts.Where(part => part.HoldsRows).Select(part => Open(part.Replicaset, part.Uuid, position)).Prepend(Home);

    /// <summary>The log of a replicaset that <see cref="NextPoint"/> has named.</summary>
    public FollowedLog Of(MarkedPart part) => parts[part.Uuid];

    /// <summary>The next consistent point that all archives reach; null if there is none within the limit.</summary>
    /// <param name="excludes">Says by the home's LSN and the time that a point is beyond the limit.</param>
    public ClusterMark? NextPoint(StandbyPosition position, Func<long, DateTimeOffset, bool> excludes)
    {
        (absence, Unreached) = (null, null);
        bool isSharded = position.Parts.Any(part => part.HoldsRows) || Home.Ahead().FirstOrDefault()?.SpreadsBeyond(position.Home) == true;
        if (!isSharded)
        {
            return NextAtHome(position, excludes);
        }

        // A replicaset that was lost never archives its last marks. Later ones do without it, or have it in another term.
        (MarkedPart Part, DateTimeOffset Time)? behind = null;
        foreach (ClusterMark mark in NextMarks(position, excludes))
        {
            if (behind is var (last, since) && mark.Parts.Any(part => part.Uuid == last.Uuid && part.Place.Term == last.Place.Term))
            {
                absence ??= mark.Time - since < ArchiveLag ? null
                    : $"the archive of replicaset {last.Replicaset} ends before the mark of {RecoveryTarget.Format(since)}";
                continue;
            }

            if (mark.Parts.FirstOrDefault(part => !Open(part.Replicaset, part.Uuid, position).Reaches(part.Place)) is not { } lacking)
            {
                (absence, Unreached) = (null, null);
                return mark;
            }

            (behind, Unreached) = ((lacking, mark.Time), lacking.Replicaset);
            if (Of(lacking).Obstacle() is not null)
            {
                break;
            }
        }

        return null;
    }

    /// <summary>The home's LSN for a restore point. On a sharded source, that is the mark which was taken for it.</summary>
    /// <param name="spacing">A mark that comes later than this was not.</param>
    public long? LsnOfRestorePoint(string name, TimeSpan spacing)
    {
        ArchiveIndex whole = ArchiveIndex.Read(files, archives, start.Cluster);
        if (whole.RestorePoint(name) is not { } log)
        {
            return null;
        }

        using var after = new FollowedLog(files, start.Home, whole, new LogPlace(log.Term, log.TermStart, log.StartLsn), cancel);
        return after.Ahead().TakeWhile(next => next.Time - log.Time < spacing).Select(next => next.Mark?.Home.Lsn)
            .FirstOrDefault(lsn => lsn > log.StartLsn, log.StartLsn + 1);
    }

    /// <summary>Finds what was archived since the last call.</summary>
    public void Renew()
    {
        foreach (FollowedLog log in parts.Values.Prepend(Home))
        {
            log.Renew();
        }
    }

    /// <summary>Stops following a replicaset that holds no rows any more.</summary>
    public void Close(SourcePart part)
    {
        parts.Remove(part.Uuid, out FollowedLog? log);
        log?.Dispose();
    }

    public void Dispose()
    {
        foreach (FollowedLog log in parts.Values.Prepend(Home))
        {
            log.Dispose();
        }
    }

    /// <summary>A mark can be cut before the standby's backup, and logged after it.</summary>
    private static bool IsAfter(ClusterMark mark, StandbyPosition position)
    {
        long LsnOf(MarkedPart part) => position.Parts.FirstOrDefault(known => known.Uuid == part.Uuid)?.Place.Lsn ?? 0;
        long[] gains = [mark.Home.Lsn - position.Place.Lsn, .. mark.Parts.Select(part => part.Place.Lsn - LsnOf(part))];
        return gains.Min() >= 0 && gains.Max() > 0;
    }

    private ClusterMark? NextAtHome(StandbyPosition position, Func<long, DateTimeOffset, bool> excludes) => Home.Ahead()
        .TakeWhile(next =>
            next.FirstLsn <= position.Place.Lsn + RowsInStep && !excludes(next.Place.Lsn, next.Time) && !next.SpreadsBeyond(position.Home))
        .LastOrDefault() is { } last ? new ClusterMark(last.Time, last.Place, [], []) : null;

    /// <summary>The marks within the limit that leave out no replicaset.</summary>
    private IEnumerable<ClusterMark> NextMarks(StandbyPosition position, Func<long, DateTimeOffset, bool> excludes)
    {
        foreach (ClusterMark mark in Home.Ahead().Select(next => next.Mark).OfType<ClusterMark>().Where(mark => IsAfter(mark, position))
            .TakeWhile(mark => !excludes(mark.Home.Lsn, mark.Time)))
        {
            if (mark.Absent is [var absent, ..])
            {
                absence ??= $"the source could not reach its replicaset {absent} since {RecoveryTarget.Format(mark.Time)}, "
                    + "so no later point in time is consistent";
                continue;
            }

            absence = null;
            yield return mark;
        }
    }

    private FollowedLog Open(string name, Guid uuid, StandbyPosition position)
    {
        if (parts.TryGetValue(uuid, out FollowedLog? open))
        {
            return open;
        }

        SourcePart? known = position.Parts.FirstOrDefault(part => part.Uuid == uuid);
        LogPlace place = known?.Place ?? default;
        ArchiveIndex archive = ArchiveIndex.ReadPart(files, archives, position.Cluster, uuid, from: place.Lsn);

        // A replicaset without rows can be read from any earlier position. Its old logs may have been pruned.
        if (known?.HoldsRows != true && archive.Logs.LastOrDefault(IsEarlier) is { } recent)
        {
            place = new LogPlace(recent.Term, recent.TermStart, recent.StartLsn);
        }

        return parts[uuid] = new FollowedLog(files, name, archive, place, cancel);

        bool IsEarlier(ArchivedLog log) =>
            log.StartLsn > place.Lsn && log.Time < position.Time - ClockSkew && archive.LastOf(log) > log.StartLsn;
    }
}
