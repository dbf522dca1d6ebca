namespace Picodata.Sharding;

/// <summary>
/// The lease and the claims under which a primary runs direct statements (docs/internals/leases.md). Any thread may read it.
/// Nobody waits for a statement when the lease is lost. Each checks at its end that its <see cref="LeasePeriod"/> still lasts.
/// </summary>
/// <param name="failoverTime">As <see cref="CoordinatorEnvironment.FailoverTime"/>.</param>
internal abstract class PlaceLease(TimeProvider time, TimeSpan failoverTime)
{
    private volatile LeaseView now = new(null, 0, []);

    public LeaseView Now => now;

    public TimeSpan FailoverTime => failoverTime;

    protected HeldClaims Claims { get; } = new(time);

    /// <summary>How long the lease of a view lasts without a renewal.</summary>
    public abstract TimeSpan Left(LeaseView view);

    /// <summary>True when a <see cref="LeasePeriod.Lease"/> has held without a gap until now.</summary>
    public bool Holds(object? lease) => now is var view && view.Period?.Lease == lease && Left(view) > TimeSpan.Zero;

    /// <summary>True when the lease has held and no claim has ended since a period began.</summary>
    public bool Lasts(LeasePeriod period) =>
#if PLANTED_BUGS
        PlantedBugs.IgnoresEndedClaims ? Holds(period.Lease) :
#endif
        now is var view && view.Period == period && Left(view) > TimeSpan.Zero;

    protected void Show(LeaseView next)
    {
        (LeaseView last, now) = (now, next with { AnnouncedRows = Claims.AnnouncedRows, Buckets = Claims.Buckets });
        last.Outdated.SetResult();
    }
}
