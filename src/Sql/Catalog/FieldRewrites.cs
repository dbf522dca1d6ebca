using System.Collections.Immutable;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// The stored counts of how often DDL has computed each field of a table in place. Such DDL may leave the table's format as it was,
/// so only these counts tell that a backup's rows have outdated values.
/// </summary>
public static class FieldRewrites
{
    internal const string Key = "rewrites";

    /// <summary>The counts of a table in an image, by ordinal.</summary>
    public static ImmutableSortedDictionary<int, long> In(DatabaseImage image, uint spaceId) => TableExtras.In(image, spaceId).Rewrites;

    public static ImmutableSortedDictionary<int, long> Read(ref MsgPackReader reader)
    {
        ImmutableSortedDictionary<int, long> counts = TableExtras.None.Rewrites;
        for (int left = reader.ReadMapHead(); left > 0; left--)
        {
            counts = counts.Add((int)reader.ReadInt64(), reader.ReadInt64());
        }

        return counts;
    }

    public static void Write(MsgPackWriter writer, ImmutableSortedDictionary<int, long> counts)
    {
        writer.WriteMapHead(counts.Count);
        foreach ((int ordinal, long count) in counts)
        {
            writer.WriteInt64(ordinal);
            writer.WriteInt64(count);
        }
    }
}
