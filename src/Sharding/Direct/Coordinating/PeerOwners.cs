using Microsoft.Extensions.Logging;

namespace Picodata.Sharding;

/// <summary>The streams, cuts, maps and lock holders of all direct statements that a primary coordinates. Thread-safe.</summary>
internal sealed class PeerOwners : IAsyncDisposable
{
    private readonly CancellationTokenSource life = new();
    private readonly OwnerPeers peers;
    private readonly Owners streams;
    private readonly KnownOwners known;

    public PeerOwners(OwnerReign reign, OwnerPeers peers, Guid cluster, ILogger log)
    {
        this.peers = peers;
        Environment = new CoordinatorEnvironment { Time = reign.Time, FateOf = peers.FateOf };
        (Cuts, Snapshots) = (new CutBorrower(reign.Wire, TimeSpan.FromSeconds(1)), new CutBorrower(reign.Wire, SnapshotLife));
        Gate = new UpgradeGate(() => true, reign.Time);

        // The leases of both ends order these branches against the home's changes. So they need no term, fence or definitions.
        var options = new OwnersOptions
        {
            Cluster = cluster,
            Name = peers.Replicaset,
            Term = () => 0,
            Process = Guid.Empty,
            AddressOf = peers.AddressOf,
            Definitions = () => 0,
            Time = reign.Time,
            IsOfOwner = true,
        };
        streams = new Owners(peers.Network, options, log);
        streams.Ask(reign.Decisions, isUpgraded: () => true);
        known = new KnownOwners(streams, Environment, life.Token);
        Sizes = new OwnerSamples(
            reign.Database, reign.Time, Replicaset, spaceId => Maps.FindNow(reign.Database, spaceId),
            name => peers.AreAllUpgraded() ? Owner(name) : null, life.Token);
    }

    public OwnerSamples Sizes { get; }

    public CoordinatorEnvironment Environment { get; }

    /// <summary>For single statements.</summary>
    public CutBorrower Cuts { get; }

    /// <summary>For blocks. Their cuts need all owners, so a silent one would fail the statements that share a request with them.</summary>
    public CutBorrower Snapshots { get; }

    /// <summary>How long the home keeps a block's cut for a borrower that may have failed.</summary>
    public TimeSpan SnapshotLife => peers.FailoverTime * 10;

    /// <summary>It is always gone: there are no leases before all members are upgraded.</summary>
    public UpgradeGate Gate { get; }

    /// <summary>A table without a map belongs to <see cref="PartNote.Home"/>.</summary>
    public ShardMaps Maps { get; } = new(PartNote.Home);

    public LockHolders Locks { get; } = new(new LockUpgrade(() => true)) { IsOfOwner = true };

    /// <summary>How long the end of a statement waits for other parts. A block must reach the home well within a lease.</summary>
    public TimeSpan Patience => peers.FailoverTime / 4;

    /// <summary>This one.</summary>
    public string Replicaset => peers.Replicaset;

    public bool IsHome(string replicaset) => replicaset == peers.Home();

    public Owner Owner(string name) => known.Get(name);

    public async ValueTask DisposeAsync()
    {
        await life.CancelAsync().ConfigureAwait(false);
        await streams.DisposeAsync().ConfigureAwait(false);
    }
}
