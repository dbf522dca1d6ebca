using Microsoft.Extensions.Logging;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The streams of another replicaset's primary to the home.</summary>
internal sealed class RemoteHome : IHomeLink
{
    private readonly LeaseClient leases;
    private readonly SequenceLine sequences;

    public RemoteHome(OwnerReign reign, OwnerPeers peers, Guid cluster, ILogger log)
    {
        var lease = new HeldLease(reign, peers.FailoverTime);
        (Lease, leases) = (lease, new LeaseClient(reign, lease, peers, cluster, log));
        sequences = new SequenceLine(peers, reign.Time, log);
    }

    public PlaceLease Lease { get; }

    public Task<SequenceRange?> DrawAsync(int count, SequenceRange left) => sequences.AskAsync(count, left);

    public async ValueTask DisposeAsync()
    {
        await leases.DisposeAsync().ConfigureAwait(false);
        await sequences.DisposeAsync().ConfigureAwait(false);
    }
}
