using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>Reads a table's way up its tree of partitions from the stored rows, for callers that have no catalog.</summary>
public static class StoredLinks
{
    /// <summary>The space whose lock a table's readers hold, by the newest rows: the root of its tree, or else the table itself.</summary>
    public static uint RootOf(Transaction transaction, uint spaceId)
    {
        while (transaction.TryGetLatest(SystemSpaces.Schema, SystemSpaces.SchemaKey(TableExtras.Key(spaceId)), out ReadOnlySpan<byte> row)
            && LinkIn(row) is { } link)
        {
            spaceId = link.ParentSpace;
        }

        return spaceId;
    }

    private static PartitionLink? LinkIn(ReadOnlySpan<byte> row)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        reader.Skip();
        return TableExtras.Read(ref reader).PartitionLink;
    }
}
