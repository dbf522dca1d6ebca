using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Who coordinates, and how it reaches others.</summary>
public sealed record OwnersOptions
{
    /// <summary>UUID of the cluster.</summary>
    public required Guid Cluster { get; init; }

    /// <summary>This instance.</summary>
    public required string Name { get; init; }

    /// <summary>The home's reign in which it coordinates; may grow while it does.</summary>
    public required Func<long> Term { get; init; }

    /// <summary>Another one for each coordinator, whoever he is.</summary>
    public required Guid Process { get; init; }

    /// <summary>iproto address of a replicaset's primary; null when it has none.</summary>
    public required Func<string, string?> AddressOf { get; init; }

    /// <summary><see cref="Database.DefinitionsLsn"/> of the home (S6).</summary>
    public required Func<long> Definitions { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>An owner coordinates, not the home.</summary>
    internal bool IsOfOwner { get; init; }
}

/// <summary>The coordinator's side of <see cref="BranchWire"/>, for one reign of a primary. Disposing ends all streams. Thread-safe.</summary>
public sealed class Owners(IPeerNetwork network, OwnersOptions options, ILogger log) : IOwners, IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, OwnerLinks> owners = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource life = new();
    private (IDecisions Decisions, Func<bool> IsUpgraded)? handshakes;

    public void Ask(IDecisions decisions, Func<bool> isUpgraded) => handshakes = (decisions, isUpgraded);

    public async ValueTask<IBranch> BeginAsync(string replicaset, IsolationLevel isolation, CancellationToken cancel)
    {
        OwnerLinks owner = Of(replicaset);
        BranchLink link = owner.TakeIdle() ?? await AtAsync(replicaset, owner.TakeAsync, cancel).ConfigureAwait(false);
        return new RemoteBranch(link, isolation, options, owner.Return);
    }

    public async ValueTask FenceAsync(string replicaset, CancellationToken cancel) => await AtAsync(replicaset, Of(replicaset).FenceAsync, cancel).ConfigureAwait(false);

    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string replicaset, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
        network.CallAsync(options.AddressOf(replicaset) ?? throw new PeerException(PeerFailure.Unreachable, "it has no primary"), PartWire.Procedure, arguments, cancel);

    public async ValueTask DisposeAsync()
    {
        await life.CancelAsync().ConfigureAwait(false);
        foreach (OwnerLinks owner in owners.Values)
            owner.Close();
    }

    private OwnerLinks Of(string replicaset) => owners.GetOrAdd(
        replicaset, name => handshakes is var (decisions, isUpgraded) ? new OwnerLinks(name, network, options, decisions, isUpgraded, log) : throw new InvalidOperationException("nobody to ask about decisions"));

    private async ValueTask<T> AtAsync<T>(string replicaset, Func<CancellationToken, ValueTask<T>> call, CancellationToken cancel)
    {
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancel, life.Token);
        try
        {
            return await call(all.Token).ConfigureAwait(false);
        }
        catch (Exception away) when (away is PeerException or IOException or InvalidDataException or TimeoutException || (away is OperationCanceledException && !cancel.IsCancellationRequested))
        {
            throw Owner.Away(replicaset, away);
        }
    }
}
