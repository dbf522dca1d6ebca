using Picodata.Cluster;
using Picodata.PgWire;

namespace Picodata.Server;

/// <summary>The primaries that have the buckets of one tier, by one state of the catalog. Immutable.</summary>
internal sealed class TierOwners
{
    private readonly (DirectOwner? Owner, bool IsMoving)[] buckets;
    private readonly DirectOwner? coordinator, home;

    /// <param name="nearest">That of this instance's replicaset.</param>
    public TierOwners(TierRow tier, IEnumerable<BucketRow> rows, Dictionary<string, DirectOwner> primaries, DirectOwner? nearest)
    {
        buckets = new (DirectOwner?, bool)[tier.BucketCount];
        HashSet<DirectOwner?> named = [];
        foreach (BucketRow row in rows)
        {
            DirectOwner? current = primaries.GetValueOrDefault(row.CurrentReplicaset);
            buckets.AsSpan((int)row.Start - 1, (int)row.Count).Fill((current, row.TargetReplicaset is not null));
            named.UnionWith([current, primaries.GetValueOrDefault(row.Owner)]);
        }

        IsSpread = named.Any(holder => holder is { IsHome: false });

        // Each instance chooses by chance, so that they do not all turn to the same one.
        coordinator = named.Contains(null) ? null : named.Contains(nearest) ? nearest : named.Shuffle().FirstOrDefault();
        home = coordinator is null ? null : named.FirstOrDefault(holder => holder!.IsHome);
    }

    /// <summary>True when a primary outside the home has buckets, or is getting some.</summary>
    public bool IsSpread { get; }

    /// <inheritdoc cref="IDirectPlaces.CoordinatorOf"/>
    public DirectOwner? CoordinatorOf(bool prefersHome) => (prefersHome ? home : null) ?? coordinator;

    /// <summary>A bucket moves table by table. So while it does, only a table's own map tells where its rows are.</summary>
    public (DirectOwner? Owner, bool IsMoving) Of(int bucket) => bucket <= buckets.Length ? buckets[bucket - 1] : default;
}
