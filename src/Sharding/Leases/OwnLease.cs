namespace Picodata.Sharding;

/// <summary>
/// The lease of the home's own direct statements (docs/internals/leases.md#the-homes-own-lease). It never runs out, and it has each claim
/// from its opening to its end. The <see cref="LeaseBook"/> changes it under its lock.
/// </summary>
internal sealed class OwnLease(TimeProvider time, TimeSpan failoverTime) : PlaceLease(time, failoverTime)
{
    private long lastEnding;

    public override TimeSpan Left(LeaseView view) => view.Period is null ? TimeSpan.Zero : LeaseWire.LifeOf(FailoverTime);

    /// <summary>
    /// Takes the book's present state. An announcement ends the period when it opens, because no prepared part shows here that a
    /// bucket's rows are going. So does a claim of buckets, because no claim's lock keeps a writer with an older ticket waiting.
    /// </summary>
    public void Follow(LeaseState state)
    {
        Claims.Add(state.Claims);
        Claims.EndBefore(Claims.States);
        long ending = state.Claims.LastOrDefault(claim => claim.Kind is ClaimKind.Change or ClaimKind.Buckets).Id;
        bool goesOn = Now.Period?.Version == state.Period && ending <= lastEnding;
#if PLANTED_BUGS
        goesOn |= PlantedBugs.HomeReadsPastMove && Now.Period?.Version == state.Period;
#endif
        lastEnding = Math.Max(lastEnding, ending);
        Show(new LeaseView(goesOn ? Now.Period : new LeasePeriod(this, state.Period), 0, Claims.Standing()));
    }

    /// <summary>Ends the lease with the reign.</summary>
    public void Drop() => Show(new LeaseView(null, 0, []));
}
