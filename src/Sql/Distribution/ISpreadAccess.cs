using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// How a session reaches the rows of spread tables. The home's <see cref="IShards"/> offers it, and so does an owner for a direct
/// statement (docs/internals/direct.md). <c>local</c> is the transaction's part at this replicaset.
/// </summary>
public interface ISpreadAccess
{
    /// <summary>
    /// True when some rows of the table may be elsewhere, even if all are here again. It is cheap. False stays false while any lock on
    /// the table is held.
    /// </summary>
    bool IsSpread(uint spaceId);

    /// <summary>
    /// True when a statement of READ COMMITTED may read and write the rows of a bucket as those of a table that is not spread.
    /// Call this with the table's lock, and with the view that the statement will read.
    /// </summary>
    /// <param name="bucket">It may be <see cref="SpreadTable.AllBuckets"/>.</param>
    bool IsHere(Transaction local, SpreadTable table, int bucket, bool writes);

    /// <summary>True when the newest map has a bucket here. That stays so while the caller holds the table's Write lock.</summary>
    /// <param name="bucket">It may be <see cref="SpreadTable.AllBuckets"/>.</param>
    bool IsHereNow(Transaction local, SpreadTable table, int bucket);

    /// <summary>Begins the part of a transaction that concerns other replicasets. Nothing is sent yet.</summary>
    /// <param name="local">The session begins and ends its statements. The result commits it or rolls it back.</param>
    /// <param name="isolation">As that of <paramref name="local"/>.</param>
    IShardedTransaction Begin(Transaction local, IsolationLevel isolation);
}
