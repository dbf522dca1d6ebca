using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Finds out whether one transaction of the home leaves buckets at other replicasets. A table that it creates and drops does not count:
/// no row of it outlasts the transaction, so no mark follows.
/// </summary>
internal struct SpreadingMaps(string home)
{
    private HashSet<string?>? keys;

    public readonly bool AreLeft => keys is { Count: > 0 };

    /// <param name="home">If it is empty, a map that names the home counts too.</param>
    public static bool AreLeftBy(in LogTransaction transaction, string home)
    {
        var maps = new SpreadingMaps(home);
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            bool isDelete = row.Header.Type == RequestType.Delete;
            maps.Take(row.Body.SpaceId, transaction.Block.Bytes(isDelete ? row.Body.Key : row.Body.Tuple), isDelete);
        }

        return maps.AreLeft;
    }

    /// <param name="bytes">The next row that the transaction writes, or the key of one that it deletes.</param>
    public void Take(uint spaceId, ReadOnlySpan<byte> bytes, bool isDelete)
    {
        if (isDelete ? AreLeft && spaceId == SystemSpaces.Schema : SchemaKeys.SpreadsBeyond(home, spaceId, bytes))
        {
            string? key = new RowChange(spaceId, bytes.ToArray()).SchemaKey;
            keys ??= [];
            _ = isDelete ? keys.Remove(key) : keys.Add(key);
        }
    }
}
