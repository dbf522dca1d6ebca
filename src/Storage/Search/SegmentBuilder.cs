using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Picodata.Storage;

/// <summary>Makes one segment from rows that arrive in the order of their primary keys.</summary>
internal sealed class SegmentBuilder : ITermSink
{
    /// <summary>These limit the managed memory of a build, and how long one index keeps the others waiting.</summary>
    private const int MostRows = 1 << 15, MostPostings = 1 << 19, MostKeyBytes = 1 << 22;

    private readonly ByteStrings keys = new(), terms = new();

    /// <summary>For each term, the last row that has it.</summary>
    private readonly List<int> lastRows = [];
    private readonly List<(int Term, int Row)> postings = [];

    /// <summary>A hash table of the terms' numbers plus one, with linear probing.</summary>
    private int[] slots = new int[64];

    public int RowCount => keys.Count;

    public bool IsFull => keys.Count >= MostRows || postings.Count >= MostPostings || keys.Size >= MostKeyBytes;

    /// <summary>True when a term was added since the last <see cref="EndRow"/>.</summary>
    public bool RowHasTerms => postings.Count > 0 && postings[^1].Row == keys.Count;

    public void Add(ReadOnlySpan<byte> term)
    {
        term = TermQuery.Cut(term);
        ref int slot = ref SlotOf(term);
        if (slot == 0)
        {
            terms.Add(term);
            lastRows.Add(-1);
            slot = terms.Count;
        }

        int number = slot - 1;
        if (lastRows[number] != keys.Count)
        {
            lastRows[number] = keys.Count;
            postings.Add((number, keys.Count));
        }

        if (terms.Count * 2 > slots.Length)
        {
            slots = new int[slots.Length * 4];
            for (int i = 0; i < terms.Count; i++)
            {
                SlotOf(terms[i]) = i + 1;
            }
        }
    }

    /// <summary>Gives the terms since the last call to a row. A row without terms replaces its entries in older segments.</summary>
    public void EndRow(ReadOnlySpan<byte> key)
    {
        keys.Append(RowHasTerms ? PostingSegment.WithTerms : PostingSegment.WithoutTerms);
        keys.Add(key);
    }

    public PostingSegment Finish(Engine engine)
    {
        // A counting sort by term keeps each term's rows in order.
        int[] starts = new int[terms.Count + 2], rows = new int[postings.Count];
        foreach ((int term, _) in CollectionsMarshal.AsSpan(postings))
        {
            starts[term + 2]++;
        }

        for (int i = 2; i < starts.Length; i++)
        {
            starts[i] += starts[i - 1];
        }

        foreach ((int term, int row) in CollectionsMarshal.AsSpan(postings))
        {
            rows[starts[term + 1]++] = row;
        }

        ByteStrings sorted = new(), lists = new();
        foreach (int term in TermsInOrder())
        {
            sorted.Add(terms[term]);
            PostingLists.Add(lists, rows.AsSpan(starts[term]..starts[term + 1]));
        }

        return new PostingSegment(engine, keys, sorted, lists);
    }

    private ref int SlotOf(ReadOnlySpan<byte> term)
    {
        HashCode hash = default;
        hash.AddBytes(term);
        int at = hash.ToHashCode() & (slots.Length - 1);
        while (slots[at] != 0 && !terms[slots[at] - 1].SequenceEqual(term))
        {
            at = (at + 1) & (slots.Length - 1);
        }

        return ref slots[at];
    }

    /// <summary>Sorts by the first eight bytes as numbers, and compares whole terms only where these are equal.</summary>
    private int[] TermsInOrder()
    {
        int[] order = [.. Enumerable.Range(0, terms.Count)];
        ulong[] prefixes = Array.ConvertAll(order, term => PrefixOf(terms[term]));
        Array.Sort(prefixes, order);
        Comparison<int> byBytes = (left, right) => terms[left].SequenceCompareTo(terms[right]);
        for (int start = 0, end = 0; start < order.Length; start = end)
        {
            while (end < order.Length && prefixes[end] == prefixes[start])
            {
                end++;
            }

            order.AsSpan(start..end).Sort(byBytes);
        }

        return order;
    }

    private static ulong PrefixOf(ReadOnlySpan<byte> term)
    {
        Span<byte> first = stackalloc byte[sizeof(ulong)];
        first.Clear();
        term[..Math.Min(term.Length, first.Length)].CopyTo(first);
        return BinaryPrimitives.ReadUInt64BigEndian(first);
    }
}
