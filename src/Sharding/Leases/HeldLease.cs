using System.Collections.Immutable;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The lease as its holder has it (docs/internals/leases.md). One thread at a time changes it, and any thread may read it.
///
/// 1. A new claim takes effect at once. A claim's end, and a new lease, take effect when the copy of global rows is current.
/// 2. Nobody waits for a statement when the lease is lost. Each checks at its end that its <see cref="LeasePeriod"/> still lasts.
/// </summary>
/// <param name="failoverTime">As <see cref="CoordinatorEnvironment.FailoverTime"/>.</param>
internal sealed class HeldLease(OwnerReign reign, TimeSpan failoverTime)
{
    private readonly HeldClaims claims = new(reign.Database, reign.Time);
    private volatile LeaseView now = new(null, 0, []);

    public LeaseView Now => now;

    public TimeSpan FailoverTime => failoverTime;

    public bool IsHeld => Left(now) > TimeSpan.Zero;

    /// <inheritdoc cref="HeldClaims.Waiting"/>
    public IEnumerable<(long Id, Task Wait)> Waiting => claims.Waiting;

    /// <summary>How long the lease of a view lasts without a renewal.</summary>
    public TimeSpan Left(LeaseView view) =>
        view.Period is null ? TimeSpan.Zero : LeaseWire.LifeOf(failoverTime) - reign.Time.GetElapsedTime(view.AskedAt);

    /// <summary>True when a <see cref="LeasePeriod.Lease"/> has held without a gap until now.</summary>
    public bool Holds(object? lease) => now is var view && view.Period?.Lease == lease && Left(view) > TimeSpan.Zero;

    /// <summary>True when the lease has held and no claim has ended since a period began.</summary>
    public bool Lasts(LeasePeriod period) =>
#if PLANTED_BUGS
        PlantedBugs.IgnoresEndedClaims ? Holds(period.Lease) :
#endif
        now is var view && view.Period == period && Left(view) > TimeSpan.Zero;

    /// <summary>Takes the new claims of a state, and renews a lease that holds. Returns the number of the state.</summary>
    public long Add(LeaseState state)
    {
        Dictionary<(ClaimKind, uint), long> standing = claims.Add(state.Claims) ? claims.Standing() : now.Standing;
        lock (reign.Commits.Turn)
        {
            Show(new LeaseView(now.Period, IsHeld ? Math.Max(now.AskedAt, state.Granted ?? 0) : now.AskedAt, standing));
        }

        return claims.States;
    }

    /// <summary>Takes the rest of a state. The copy of global rows has been current after the state's version came first.</summary>
    /// <param name="number">What <see cref="Add"/> has returned for it.</param>
    public void Complete(LeaseState state, long number)
    {
        List<Transaction> ended = claims.EndBefore(number);
        Dictionary<(ClaimKind, uint), long> standing = claims.Standing();

        // The locks go last. A statement that gets one of them then finds that its period is over.
        lock (reign.Commits.Turn)
        {
            LeasePeriod? before = IsHeld ? now.Period : null;
#if PLANTED_BUGS
            before = PlantedBugs.IgnoresGapOfLease ? now.Period : before;
#endif
            LeasePeriod? period = before?.Version == state.Period ? before
                : before is not null || state.Granted is not null ? new LeasePeriod(before?.Lease ?? new object(), state.Period)
                : null;
            Show(new LeaseView(period, Math.Max(before is null ? 0 : now.AskedAt, state.Granted ?? 0), standing));
        }

        ended.ForEach(holder => holder.Dispose());
    }

    /// <summary>Gives the lease up. From here on no statement that runs is committed or shown.</summary>
    public void Drop()
    {
        lock (reign.Commits.Turn)
        {
            Show(new LeaseView(null, 0, []));
        }

        claims.EndBefore(long.MaxValue).ForEach(holder => holder.Dispose());
    }

    private void Show(LeaseView next)
    {
        (LeaseView last, now) = (now, next with { AnnouncedRows = claims.AnnouncedRows, Buckets = claims.Buckets });
        last.Outdated.SetResult();
    }
}

/// <summary>A time in which one lease holds without a gap, and no change of definitions or maps and no strong lock ends.</summary>
/// <param name="lease">The same object for all periods of one lease.</param>
/// <param name="version">As <see cref="LeaseState.Period"/>.</param>
internal sealed class LeasePeriod(object lease, long version)
{
    public object Lease => lease;

    public long Version => version;
}

/// <summary>The lease and the claims at one moment. Immutable.</summary>
/// <param name="Period">Null before the first grant.</param>
/// <param name="AskedAt">A timestamp of before the last ASK that was granted.</param>
/// <param name="Standing">As <see cref="HeldClaims.Standing"/> gives them.</param>
internal sealed record LeaseView(LeasePeriod? Period, long AskedAt, Dictionary<(ClaimKind Kind, uint SpaceId), long> Standing)
{
    /// <summary>Completes when there is a newer view.</summary>
    public TaskCompletionSource Outdated { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <inheritdoc cref="HeldClaims.AnnouncedRows"/>
    public ImmutableDictionary<uint, long> AnnouncedRows { get; init; } = ImmutableDictionary<uint, long>.Empty;

    /// <inheritdoc cref="HeldClaims.Buckets"/>
    public Claim[] Buckets { get; init; } = [];

    /// <summary>True when the home has to note the new rows of a bucket, because it is going to move.</summary>
    public bool IsClaimed(uint spaceId, int bucket)
    {
        foreach (Claim claim in Buckets)
        {
            if (claim.Covers(spaceId, bucket))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The timestamp of an announcement that concerns a table, or all tables for 0. Null when none stands.</summary>
    public long? AnnouncementOf(uint spaceId) =>
        Standing.TryGetValue((ClaimKind.Change, 0), out long since) || Standing.TryGetValue((ClaimKind.Change, spaceId), out since)
            || Standing.TryGetValue((ClaimKind.Rows, spaceId), out since)
            ? since
            : null;

    /// <summary>True when no claim keeps a new statement from a table.</summary>
    public bool Allows(uint spaceId, bool writes) => Standing.Count == 0
        || !(AnnouncementOf(spaceId) is not null || Standing.ContainsKey((ClaimKind.Whole, spaceId))
            || (writes && Standing.ContainsKey((ClaimKind.Writes, spaceId))));
}
