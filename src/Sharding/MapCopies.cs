using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Reads bucket maps from an instance's own copy of the global rows, which may be out of date. Thread-safe.</summary>
public sealed class MapCopies
{
    private readonly ShardMaps maps = new(PartNote.Home);

    /// <summary>The replicaset that has a bucket of a table. Null when the copy has no map for it.</summary>
    public string? OwnerOf(Database copy, SpreadTable table, int bucket) =>
        maps.FindNow(copy, table.SpaceId) is { } map && bucket <= map.BucketCount ? map.OwnerOf(bucket) : null;
}
