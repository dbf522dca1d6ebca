using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>How an owner's primary reaches the home for its permit, and the deciders of its parts.</summary>
/// <param name="Replicaset">The owner.</param>
/// <param name="Network">The way to other instances.</param>
/// <param name="HomeAddress">iproto address of the home's primary; null when it has none.</param>
/// <param name="PermitTime">As <see cref="CoordinatorEnvironment.PermitTime"/> of the home.</param>
public sealed record PermitOptions(string Replicaset, IPeerNetwork Network, Func<string?> HomeAddress, TimeSpan PermitTime)
{
    /// <summary>Gives the iproto address of a replicaset's primary; null when it has none.</summary>
    public required Func<string, string?> AddressOf { get; init; }

    /// <summary>Tells what the catalog says of a replicaset.</summary>
    public Func<string, ReplicasetFate> FateOf { get; init; } = _ => ReplicasetFate.Member;

    /// <summary>False while a member runs a version before 0.3.0, which knows neither a note's places nor questions to the home.</summary>
    public Func<bool> AreAllUpgraded { get; init; } = () => true;

    /// <summary>Of the owner, when this primary began.</summary>
    public required long Term { get; init; }
}
