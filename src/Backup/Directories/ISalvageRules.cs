using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>Returns the bucket of a stored row, counted from 1.</summary>
public delegate int RowBucket(ReadOnlySpan<byte> row);

/// <summary>Where the rows of a spread table are at one moment.</summary>
/// <param name="Owners">The replicaset of each bucket, in their order.</param>
public sealed record TableBuckets(IReadOnlyList<string> Owners, RowBucket BucketOf);

/// <summary>What a <see cref="Salvage"/> has to know of SQL and of sharding.</summary>
public interface ISalvageRules
{
    /// <summary>Tells why the rows that a table has in one image do not fit its definition in a newer one; null if they do.</summary>
    string? ObstacleOf(DatabaseImage stored, DatabaseImage newest, uint spaceId);

    /// <summary>The field of a table's row id if its primary index has further parts, and so accepts a repeated one.</summary>
    int? RowIdFieldOf(SpaceDef table);

    /// <summary>Gives a test of a table's bounds by the catalog in some rows. It is null for a table in no tree of partitions.</summary>
    Func<uint, Func<ReadOnlySpan<byte>, bool>?> BoundsIn(ReplayedRows rows);

    /// <summary>The tables that have a bucket map in a replicaset's catalog, by their ids. The other tables are at the home.</summary>
    IReadOnlyDictionary<uint, TableBuckets> BucketsOf(ReplayedRows rows);
}
