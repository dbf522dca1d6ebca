namespace Picodata.EndToEnd.Cluster;

/// <summary>What the instance is that a client connects to.</summary>
public enum InstanceKind
{
    HomePrimary,
    HomeReplica,
    OwnerPrimary,
    OwnerReplica,
    WithoutRows,

    /// <summary>As <see cref="OwnerPrimary"/>, and the first database is placed at that owner.</summary>
    PlacedPrimary,

    /// <summary>As <see cref="OwnerPrimary"/>. A second owner has the other half of the buckets, and the home has none.</summary>
    OneOfTwoOwners,
}
