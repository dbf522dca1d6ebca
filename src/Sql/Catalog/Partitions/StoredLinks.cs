using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>Reads a table's way up its tree of partitions from the stored rows, for callers that have no catalog.</summary>
public static class StoredLinks
{
    /// <summary>The space whose lock a table's readers hold, by the newest rows: the root of its tree, or else the table itself.</summary>
    public static uint RootOf(Transaction transaction, uint spaceId) =>
        Upwards(spaceId, key => transaction.TryGetLatest(SystemSpaces.Schema, key, out ReadOnlySpan<byte> row) ? LinkIn(row) : null)
            .LastOrDefault()?.ParentSpace ?? spaceId;

    /// <summary>A text that changes with the bounds of a partition and of its ancestors. It is empty for other tables.</summary>
    public static string BoundsOf(DatabaseImage image, uint spaceId)
    {
        return string.Join(' ', Upwards(spaceId, Find).Select(link => $"{link.ParentSpace}:{Convert.ToHexString(link.Bound)}"));

        PartitionLink? Find(byte[] key)
        {
            using IndexCursor rows = image.OpenCursor(SystemSpaces.Schema, KeyRange.Prefix(key));
            return rows.MoveNext() ? LinkIn(rows.Current) : null;
        }
    }

    private static IEnumerable<PartitionLink> Upwards(uint spaceId, Func<byte[], PartitionLink?> find)
    {
        for (; find(SystemSpaces.SchemaKey(TableExtras.Key(spaceId))) is { } link; spaceId = link.ParentSpace)
        {
            yield return link;
        }
    }

    private static PartitionLink? LinkIn(ReadOnlySpan<byte> row)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        reader.Skip();
        return TableExtras.Read(ref reader).PartitionLink;
    }
}
