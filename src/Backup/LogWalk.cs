using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Reads the home's log from a backup to a target, and finds the consistent point of the cluster there. Used once.</summary>
/// <param name="start">The backup's cut.</param>
internal sealed class LogWalk(
    IFileSystem files, PointInTime start, RecoveryTarget target, Action<string, long, long> progress, CancellationToken cancel)
{
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    private readonly MarkTrail marks = new(start.Manifest, target);

    /// <summary>The time of the first transaction after the target.</summary>
    private DateTimeOffset? excluded;

    /// <summary>True if the log goes on after the target.</summary>
    public bool IsReached => excluded is not null;

    /// <summary>The marks that <see cref="Read"/> has met.</summary>
    public IEnumerable<ClusterMark> Marks => marks.Within.Concat(marks.Beyond);

    /// <summary>Returns the last position of the home's log that belongs to the target.</summary>
    public PointInTime Read()
    {
        (LogPlace place, DateTimeOffset time, long end) = (start.Place, start.Time, start.Archive.End);
        using var cursor = new ArchiveCursor(files, start.Archive, place);
        while (!marks.IsComplete && cursor.MoveNext(out LogTransaction transaction))
        {
            cancel.ThrowIfCancellationRequested();
            excluded ??= target.Excludes(cursor.Place.Lsn, cursor.Time!.Value) ? cursor.Time : null;
            if (IsReached && !marks.IsSharded)
            {
                break;
            }

            // the row of a mark comes after the position that it names, so marks are read beyond the target
            marks.Take(transaction, place, time);
            (place, time) = IsReached ? (place, time) : (cursor.Place, cursor.Time!.Value);
            progress("reading the archive", (place.Lsn - start.Place.Lsn) * 100 / Math.Max(1, end - start.Place.Lsn), 100);
        }

        return start with { Place = place, Time = time, LeftOut = [.. start.LeftOut, .. FindMisdated(place, time)] };
    }

    /// <summary>Returns the point of the whole cluster.</summary>
    /// <param name="home">What <see cref="Read"/> has returned.</param>
    /// <param name="openPart">Returns the archive of a replicaset other than the home.</param>
    /// <param name="needsAllReplicasets">A mark that leaves out a replicaset is not chosen.</param>
    public PointInTime Choose(PointInTime home, Func<Guid, ArchiveIndex> openPart, bool needsAllReplicasets)
    {
        if (!marks.IsSharded)
        {
            return home;
        }

        DateTimeOffset until = target == RecoveryTarget.Newest ? DateTimeOffset.MaxValue
            : target.Time ?? (target.IsExclusive && excluded is { } first ? first.AddTicks(-1) : home.Time);
        using var logs = new PartLogs(files, start.Manifest, openPart, cancel);
        var choice = new MarkChoice(files, home, marks, logs, cancel)
        {
            Target = target,
            Until = until,
            NeedsAllReplicasets = needsAllReplicasets,
        };
        return choice.Choose();
    }

    /// <summary>A commit that a wrong clock has dated ahead ends the walk, although commits from before the target follow it.</summary>
    private IEnumerable<string> FindMisdated(LogPlace reached, DateTimeOffset reachedTime)
    {
        if (target.Time is not { } wanted || start.Archive.Newest() is not { } newest
            || !(excluded - start.Archive.EndOf(newest).Time > ClockTolerance))
        {
            yield break;
        }

        using var cursor = new ArchiveCursor(files, start.Archive, reached);
        long? last = null;
        while (cursor.MoveNext(out _))
        {
            cancel.ThrowIfCancellationRequested();
            last = cursor.Time >= reachedTime && cursor.Time <= wanted ? cursor.Place.Lsn : last;
        }

        if (last is not null)
        {
            yield return $"the commits after LSN {reached.Lsn}: the first is dated {RecoveryTarget.Format(excluded!.Value)}, but those "
                + $"up to LSN {last} include some from before the target, so a clock was wrong. "
                + "Choose a point with `backup log` and --to-lsn";
        }
    }
}
