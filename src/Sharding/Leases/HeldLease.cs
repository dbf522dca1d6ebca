using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The lease of a primary outside the home (docs/internals/leases.md). One thread at a time changes it.
/// A new claim takes effect at once. A claim's end, and a new lease, take effect when the copy of global rows is current.
/// </summary>
internal sealed class HeldLease(OwnerReign reign, TimeSpan failoverTime) : PlaceLease(reign.Time, failoverTime)
{
    public bool IsHeld => Left(Now) > TimeSpan.Zero;

    /// <inheritdoc cref="HeldClaims.Waiting"/>
    public IEnumerable<(long Id, Task Wait)> Waiting => Claims.Waiting;

    public override TimeSpan Left(LeaseView view) =>
        view.Period is null ? TimeSpan.Zero : LeaseWire.LifeOf(FailoverTime) - reign.Time.GetElapsedTime(view.AskedAt);

    /// <summary>Takes the new claims of a state, and renews a lease that holds. Returns the number of the state.</summary>
    public long Add(LeaseState state)
    {
        Dictionary<(ClaimKind, uint), long> standing = Claims.Add(state.Claims) ? Claims.Standing() : Now.Standing;
        Claims.LockTables(reign.Database);
        lock (reign.Commits.Turn)
        {
            Show(new LeaseView(Now.Period, IsHeld ? Math.Max(Now.AskedAt, state.Granted ?? 0) : Now.AskedAt, standing));
        }

        return Claims.States;
    }

    /// <summary>Takes the rest of a state. The copy of global rows has been current after the state's version came first.</summary>
    /// <param name="number">What <see cref="Add"/> has returned for it.</param>
    public void Complete(LeaseState state, long number)
    {
        List<Transaction> ended = Claims.EndBefore(number);
        Claims.LockTables(reign.Database);
        Dictionary<(ClaimKind, uint), long> standing = Claims.Standing();

        // The locks go last. A statement that gets one of them then finds that its period is over.
        lock (reign.Commits.Turn)
        {
            LeasePeriod? before = IsHeld ? Now.Period : null;
#if PLANTED_BUGS
            before = PlantedBugs.IgnoresGapOfLease ? Now.Period : before;
#endif
            LeasePeriod? period = before?.Version == state.Period ? before
                : before is not null || state.Granted is not null ? new LeasePeriod(before?.Lease ?? new object(), state.Period)
                : null;
            Show(new LeaseView(period, Math.Max(before is null ? 0 : Now.AskedAt, state.Granted ?? 0), standing));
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

        Claims.EndBefore(long.MaxValue).ForEach(holder => holder.Dispose());
    }
}
