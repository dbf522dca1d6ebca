namespace Picodata.Storage;

/// <summary>Tells how much of its table an index holds.</summary>
public static class IndexCoverage
{
    /// <summary>The share of this replicaset's committed rows that are in an index; 1 when that is unknown.</summary>
    public static double CoverageOf(this Transaction transaction, IndexDef index) =>
        transaction.Engine.Catalog.Find(index.SpaceId) is { Primary.Count: > 0 and var rows } space
        && space.Index(index.Id)?.Tree is { } tree
            ? (double)tree.Count / rows
            : 1;
}
