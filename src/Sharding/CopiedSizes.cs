using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Estimates spread tables outside the home, from the instance's own rows and its copy of the maps. It asks no other replicaset,
/// because that would cost a cluster the square of its size. Thread-safe.
/// </summary>
public sealed class CopiedSizes(Database database, string replicaset) : ISpreadSizes
{
    private readonly MapCopies maps = new();

    public long? EstimateRows(uint spaceId) => maps.Find(database, spaceId) is { } map && !map.IsAt(replicaset, SpreadTable.AllBuckets)
        ? map.RowsBeside(replicaset, database.Statistics(spaceId).Rows) ?? OwnerSamples.UnknownRows
        : null;

    public IReadOnlyList<byte[]>? SampleOf(uint spaceId) => null;
}
