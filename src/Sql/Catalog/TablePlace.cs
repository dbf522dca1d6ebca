namespace Picodata.Sql;

/// <summary>Where the rows of a sharded table belong.</summary>
/// <param name="Tier">The one that the table was made in, or the default tier in a cluster that has no such tier.</param>
/// <param name="IsInDefaultTier">False for a table that was made in another tier, which a script must name.</param>
/// <param name="BucketCount">Of that tier.</param>
/// <param name="Replicaset">Has all rows of a placed table, whatever its tier (docs/internals/placement.md). Null for other tables.</param>
public sealed record TablePlace(string Tier, bool IsInDefaultTier, int BucketCount, string? Replicaset)
{
    public static readonly TablePlace Default = new("default", IsInDefaultTier: true, BucketCount: 3000, Replicaset: null);
}
