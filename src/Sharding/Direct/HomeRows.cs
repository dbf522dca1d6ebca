using Microsoft.Extensions.Logging;
using Picodata.Sql;

namespace Picodata.Sharding;

/// <summary>
/// Offers the home's own rows to direct statements, and to the branches of those that other primaries coordinate. It opens at its first
/// use, so a cluster of one replicaset runs none of its timers. Dispose of it before the coordinator. Thread-safe.
/// </summary>
public sealed class HomeRows(Coordinator coordinator, Guid cluster, OwnerPeers peers, ILogger log) : IAsyncDisposable
{
    private readonly Lock gate = new();
    private volatile BranchService? service;
    private bool isDisposed;

    /// <inheritdoc cref="BranchService.Fragments"/>
    public Func<IFragments?> Fragments { get; init; } = () => null;

    public BranchCounters Counters { get; init; } = new();

    /// <summary>Null while the home gives no leases.</summary>
    public BranchService? Service => service ?? Open();

    public ValueTask DisposeAsync()
    {
        lock (gate)
        {
            (BranchService? open, service, isDisposed) = (service, null, true);
            return open?.DisposeAsync() ?? default;
        }
    }

    private BranchService? Open()
    {
        lock (gate)
        {
            return service ??= isDisposed || peers.FailoverTime == TimeSpan.Zero || !coordinator.Leases.TryGrantOwn()
                ? null
                : new BranchService(coordinator, cluster, peers, log) { Fragments = Fragments, Counters = Counters };
        }
    }
}
