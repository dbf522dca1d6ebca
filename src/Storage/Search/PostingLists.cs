namespace Picodata.Storage;

/// <summary>
/// The stored form of a posting list, which holds rising row numbers. Each number is stored as its distance from the previous one, in
/// groups of seven bits with the lowest group first. The high bit of a byte says that another group follows.
/// </summary>
internal static class PostingLists
{
    public static void Add(ByteStrings lists, ReadOnlySpan<int> rows)
    {
        int previous = 0;
        foreach (int row in rows)
        {
            int gap = row - previous;
            for (; gap > 0x7f; gap >>= 7)
            {
                lists.Append((byte)(gap | 0x80));
            }

            lists.Append((byte)gap);
            previous = row;
        }

        lists.EndItem();
    }

    /// <summary>Appends the row numbers of a stored list.</summary>
    public static void Read(ReadOnlySpan<byte> stored, List<int> rows)
    {
        rows.EnsureCapacity(rows.Count + stored.Length);
        int row = 0, shift = 0;
        foreach (byte next in stored)
        {
            row += (next & 0x7f) << shift;
            shift = next > 0x7f ? shift + 7 : 0;
            if (shift == 0)
            {
                rows.Add(row);
            }
        }
    }
}
