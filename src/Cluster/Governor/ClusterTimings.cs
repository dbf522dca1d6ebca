namespace Picodata.Cluster;

/// <summary>Spans of time that failure detection and the governor go by.</summary>
public sealed record ClusterTimings
{
    public static readonly ClusterTimings Default = new();

    /// <summary>
    /// For a cluster in which a message and its answer may be on the way for so long: every span has room for the round trips that pass within it. Opening a
    /// stream takes five, a heartbeat with its lease up to three. The same in the whole cluster (<see cref="ClusterModel.RoundTrip"/>): a new leader waits for leases that its predecessor gave.
    /// </summary>
    public static ClusterTimings For(TimeSpan roundTrip) => new()
    {
        RoundTrip = roundTrip,
        LeaseDuration = Default.LeaseDuration + (roundTrip * 8),
        LeaseMargin = Default.LeaseMargin + roundTrip,
        FailoverLimit = Default.FailoverLimit + (roundTrip * 8),
        ClosedLimit = Default.ClosedLimit + (roundTrip * 8),
        ReconnectGrace = Default.ReconnectGrace + (roundTrip * 8),
        RoundLimit = Default.RoundLimit + (roundTrip * 3),
        FenceLimit = Default.FenceLimit + (roundTrip * 8),
        FenceGrace = Default.FenceGrace + (roundTrip * 2),
        HandOverLimit = Default.HandOverLimit + (roundTrip * 8),
        StrandedLimit = Default.StrandedLimit + (roundTrip * 8),
    };

    /// <summary>What the other spans have room for.</summary>
    public TimeSpan RoundTrip { get; private init; }

    /// <summary>An instance tells the leader of itself this often.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// An instance that is no primary tells of itself this often: from a hundred instances on more rarely, because one leader hears them all, up to a quarter of the time after which it would count as
    /// silent. What changes with it (its role, its reign) is told at once.
    /// </summary>
    public TimeSpan IntervalOfReplicas(int instances) =>
        TimeSpan.FromTicks(Math.Clamp(HeartbeatInterval.Ticks * instances / 100, HeartbeatInterval.Ticks, CalmInterval.Ticks));

    /// <summary>The heartbeat interval of an instance that is no primary, while its report and the catalog stay the same.</summary>
    public TimeSpan CalmInterval => TimeSpan.FromTicks(Math.Max(HeartbeatInterval.Ticks, FailoverLimit.Ticks / 4));

    /// <summary>
    /// A lease ends this long after the beginning of the leader's round to a majority. Shorter: failover is quicker, and a primary that was kept from
    /// running for a moment holds answers back more often (nothing else happens to it). It has to be several times as long as a round to a majority of the voters.
    /// </summary>
    public TimeSpan LeaseDuration { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Added to what the leader waits for: two clocks may run at different rates while a lease lasts (a tenth is far more than clocks do).</summary>
    public TimeSpan LeaseMargin { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>A primary whose stream is open but that is silent for this long is replaced.</summary>
    public TimeSpan FailoverLimit { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A primary whose stream is closed, and of which nothing was heard for this long, is replaced: it had the time to open another. Half of a lease: its successor is ready when the
    /// lease is over. It holds for a primary, too, that was the leader until a majority missed it.
    /// </summary>
    public TimeSpan ClosedLimit { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>A new leader gives primaries that it has not heard of yet this long to find it.</summary>
    public TimeSpan ReconnectGrace { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>Limit of one round to a majority. Well below the time after which a primary counts as silent: its next heartbeat is read when this one is answered.</summary>
    public TimeSpan RoundLimit { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>A round that began this recently still gives leases. So the leader's rounds do not grow with the primaries.</summary>
    public TimeSpan RoundReuse => HeartbeatInterval / 2;

    /// <summary>An instance that nothing was heard of for this long becomes Offline (<c>governor_auto_offline_timeout</c>).</summary>
    public TimeSpan AutoOffline { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Limit of one call that asks a member for its position.</summary>
    public TimeSpan FenceLimit { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>When one member has answered an election, the others that are thought alive get this much longer.</summary>
    public TimeSpan FenceGrace { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a primary may take to hand over (what it accepted must reach the in-sync set).</summary>
    public TimeSpan HandOverLimit { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>A member that promised an election its obedience, and hears nothing of a result for this long, gets a new election.</summary>
    public TimeSpan StrandedLimit { get; init; } = TimeSpan.FromMilliseconds(700);

    /// <summary>A primary whose disk takes no writes for this long is relieved by an in-sync member that can write.</summary>
    public TimeSpan UnwritableLimit { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>A step that failed is tried again after this.</summary>
    public TimeSpan StepRetry { get; init; } = TimeSpan.FromMilliseconds(250);
}
