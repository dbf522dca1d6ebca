using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>What the cluster's catalog says of the replicasets that tables are placed at (docs/internals/placement.md).</summary>
public interface IPlacements
{
    /// <summary>Why a replicaset cannot take placed tables; null when it can.</summary>
    DbException? WhyNotAt(string replicaset);

    /// <summary>False when the replicaset's primary is known to be away.</summary>
    bool IsOnline(string replicaset) => true;

    /// <summary>False when <see cref="ClaimAtAsync"/> must be called before the replicaset gets rows of a placed table.</summary>
    bool IsClaimedAt(string replicaset);

    /// <summary>Records that the replicaset holds rows. It cannot leave while it has any, or a table is placed at it.</summary>
    ValueTask ClaimAtAsync(string replicaset, CancellationToken cancel);
}

/// <summary>For a coordinator without a catalog. Any replicaset takes tables, and none can leave.</summary>
internal sealed class FixedReplicasets : IPlacements
{
    public DbException? WhyNotAt(string replicaset) => null;

    public bool IsClaimedAt(string replicaset) => true;

    public ValueTask ClaimAtAsync(string replicaset, CancellationToken cancel) => ValueTask.CompletedTask;
}
