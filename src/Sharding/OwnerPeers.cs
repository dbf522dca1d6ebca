using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>How an owner's primary reaches the home and the other owners.</summary>
/// <param name="Replicaset">The owner.</param>
/// <param name="Network">The way to other instances.</param>
/// <param name="HomeAddress">iproto address of the home's primary; null when it has none.</param>
/// <param name="FailoverTime">As <see cref="CoordinatorEnvironment.FailoverTime"/> of the home.</param>
public sealed record OwnerPeers(string Replicaset, IPeerNetwork Network, Func<string?> HomeAddress, TimeSpan FailoverTime)
{
    /// <summary>Gives the name of the home replicaset.</summary>
    public required Func<string?> Home { get; init; }

    /// <summary>Gives the iproto address of a replicaset's primary; null when it has none.</summary>
    public required Func<string, string?> AddressOf { get; init; }

    /// <summary>Completes when the copy has all global rows that were acknowledged before the call. 08006 when nobody can tell.</summary>
    public required Func<CancellationToken, ValueTask> WaitCurrent { get; init; }

    /// <summary>Tells what the catalog says of a replicaset.</summary>
    public Func<string, ReplicasetFate> FateOf { get; init; } = _ => ReplicasetFate.Member;

    /// <summary>False while a member runs 0.2.0 or older, which knows no leases, places in notes or questions to the home.</summary>
    public Func<bool> AreAllUpgraded { get; init; } = () => true;

    /// <summary>True while the disk is known to take no writes. Work in the background then tries none.</summary>
    public Func<bool> IsDiskFull { get; init; } = () => false;

    /// <summary>Of the owner, when this primary began.</summary>
    public required long Term { get; init; }
}
