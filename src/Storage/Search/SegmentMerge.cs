using System.Runtime.InteropServices;

namespace Picodata.Storage;

/// <summary>Joins two segments that follow each other in age. Where both have a row, the newer one's terms count.</summary>
internal sealed unsafe class SegmentMerge(PostingSegment older, PostingSegment newer)
{
    private const int Dropped = -1;

    /// <summary>For each row of a segment, its number in the result.</summary>
    private readonly int[] ofOlder = new int[older.RowCount], ofNewer = new int[newer.RowCount];
    private readonly List<int> first = [], second = [], both = [];

    /// <param name="isOldest">True when no segment is older, so that rows without terms have nothing to replace.</param>
    public PostingSegment Run(Engine engine, KeyDef key, bool isOldest)
    {
        ByteStrings keys = MergeKeys(key, isOldest), terms = new(), lists = new();
        for (int i = 0, j = 0; i < older.Terms.Count || j < newer.Terms.Count;)
        {
            int order = i == older.Terms.Count ? 1 : j == newer.Terms.Count ? -1 : older.Terms[i].SequenceCompareTo(newer.Terms[j]);
            ReadOnlySpan<byte> term = order <= 0 ? older.Terms[i] : newer.Terms[j];
            ReadOnlySpan<int> rows = Interleave(
                order <= 0 ? Renumber(older.Postings[i++], ofOlder, first) : [],
                order >= 0 ? Renumber(newer.Postings[j++], ofNewer, second) : []);
            if (!rows.IsEmpty)
            {
                terms.Add(term);
                PostingLists.Add(lists, rows);
            }
        }

        return new PostingSegment(engine, keys, terms, lists);
    }

    private static ReadOnlySpan<int> Renumber(ReadOnlySpan<byte> stored, int[] numbers, List<int> buffer)
    {
        buffer.Clear();
        PostingLists.Read(stored, buffer);
        Span<int> rows = CollectionsMarshal.AsSpan(buffer);
        int count = 0;
        foreach (int row in rows)
        {
            if (numbers[row] != Dropped)
            {
                rows[count++] = numbers[row];
            }
        }

        return rows[..count];
    }

    private ByteStrings MergeKeys(KeyDef key, bool isOldest)
    {
        var keys = new ByteStrings();
        for (int i = 0, j = 0; i < ofOlder.Length || j < ofNewer.Length;)
        {
            int order = i == ofOlder.Length ? 1 : j == ofNewer.Length ? -1 : key.CompareRows(older.KeyOf(i), newer.KeyOf(j), key.Count);
            if (order <= 0)
            {
                ofOlder[i] = order < 0 ? Keep(older.EntryOf(i)) : Dropped;
                i++;
            }

            if (order >= 0)
            {
                ofNewer[j] = Keep(newer.EntryOf(j));
                j++;
            }
        }

        return keys;

        int Keep(ReadOnlySpan<byte> entry)
        {
            if (isOldest && entry[0] == PostingSegment.WithoutTerms)
            {
                return Dropped;
            }

            keys.Add(entry);
            return keys.Count - 1;
        }
    }

    private ReadOnlySpan<int> Interleave(ReadOnlySpan<int> left, ReadOnlySpan<int> right)
    {
        if (left.IsEmpty || right.IsEmpty)
        {
            return left.IsEmpty ? right : left;
        }

        both.Clear();
        int i = 0, j = 0;
        while (i < left.Length && j < right.Length)
        {
            both.Add(left[i] < right[j] ? left[i++] : right[j++]);
        }

        both.AddRange(left[i..]);
        both.AddRange(right[j..]);
        return CollectionsMarshal.AsSpan(both);
    }
}
