using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>A point in time at which an operator wants a standby to stop. The rules are those of a restore.</summary>
public sealed class StandbyTarget
{
    /// <summary>A working sharded cluster takes four marks in this time.</summary>
    private static readonly TimeSpan Spacing = TimeSpan.FromSeconds(1);

    private readonly StandbyReplay replay;

    private StandbyTarget(StandbyReplay replay, RecoveryTarget limit) => (this.replay, Limit) = (replay, limit);

    /// <summary>For <see cref="StandbyReplay.Advance"/>.</summary>
    public RecoveryTarget Limit { get; }

    /// <summary>
    /// Throws <see cref="BackupException"/> if the standby has passed the target, or the archive does not reach it. So a mistyped target
    /// does not cost a delayed standby its delay.
    /// </summary>
    public static StandbyTarget Find(StandbyReplay replay, RecoveryTarget wanted, DateTimeOffset now)
    {
        StandbyPosition position = replay.Position;
        RecoveryTarget limit = wanted.Name is not { } name ? wanted : RecoveryTarget.AtLsn(
            replay.Logs.LsnOfRestorePoint(name, Spacing) ?? throw new BackupException($"the archive has no {wanted}"));
        if (limit.Excludes(position.Place.Lsn, position.Time))
        {
            throw new BackupException($"the standby is at {position}, after {wanted}; only `picodata restore` reaches an earlier point");
        }

        if (limit == RecoveryTarget.Newest || limit.Position == position.Place.Lsn)
        {
            return new StandbyTarget(replay, limit);
        }

        replay.Renew();
        ArchiveIndex archive = replay.Logs.Home.Archive;
        (LogPlace end, DateTimeOffset? time) = archive.Follow(position.Place);
        time ??= position.Time;
        bool isReached = limit.Time is { } until
            ? until <= time || (until <= now && end.Lsn >= archive.End && until <= archive.CompleteUntil)
            : limit.Excludes(end.Lsn, time.Value) || limit.IsReachedAt(end.Lsn);
        return isReached ? new StandbyTarget(replay, limit) : throw new BackupException(
            $"the archive {(end.Lsn < archive.End ? "has a gap" : "ends")} at {RecoveryTarget.Format(time.Value)}, LSN {end.Lsn}, "
            + $"before {wanted}; give an earlier point in time");
    }

    /// <summary>When the standby cannot advance any further: describes the commits up to the target that it lacks, or null.</summary>
    public string? LeftOut()
    {
        if (replay.Position.Place.Lsn == Limit.Position)
        {
            return null;
        }

        FollowedLog home = replay.Logs.Home;
        DateTimeOffset? until = Limit == RecoveryTarget.Newest ? null
            : Limit.Time ?? home.Ahead().FirstOrDefault(next => next.Place.Lsn >= Limit.Position)?.Time;
        FollowedLog[] logs = [.. replay.Logs.At(replay.Position)];
        DateTimeOffset? first = logs.Min(log => log.Ahead().FirstOrDefault(next => next.IsChange)?.Time);

        // A slow clock at another replicaset can date a commit earlier than the position that it follows.
        first = first < replay.Position.Time ? replay.Position.Time : first;
        bool isExact = logs.Length == 1 && home.Ahead().Take(1).Any(next => Limit.Excludes(next.Place.Lsn, next.Time));
        string? reason = isExact ? null
            : replay.Obstacle() is { } obstacle ? obstacle
            : first is not null && !(until - first <= Spacing) ? "no mark that all archives reach includes them, so they may be incomplete"
            : until is null && logs.Any(log => log.Archive.NotedEnd > log.Archive.End) ? "the newest logs are missing from the archive"
            : replay.Logs.Unreached is { } behind ? $"the archive of replicaset {behind} ends before the next mark"
            : null;
        return reason is null ? null : $"the commits after {replay.Position}: {reason}";
    }
}
