using Picodata.Sql;

namespace Picodata.Sharding;

/// <summary>Reads the bucket map of another cluster, for its standby.</summary>
public static class BucketOwnership
{
    /// <summary>Returns a test for the rows of a table that a map gives to a replicaset. One thread may use it.</summary>
    public static Func<ReadOnlySpan<byte>, bool> RowsOf(SpreadTable table, byte[] mapRow, string replicaset)
    {
        ShardMap map = ShardMap.Read(mapRow, home: "");
        var hash = new BucketHash();
        return row => map.OwnerOf(hash.BucketOf(row, table.KeyFields, map.BucketCount)) == replicaset;
    }
}
