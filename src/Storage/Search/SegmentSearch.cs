using System.Runtime.InteropServices;
using Picodata.Core;

namespace Picodata.Storage;

/// <summary>Finds the rows of one segment that a query may select. The result can have more rows than that, but lacks none.</summary>
internal readonly struct SegmentSearch(PostingSegment segment)
{
    /// <summary>Reading this many bytes of postings takes about as long as checking one row.</summary>
    private const int BytesOfCheck = 256;

    /// <summary>Returns row numbers in rising order.</summary>
    public List<int> Find(TermQuery query)
    {
        StackGuard.Check();
        RunningStatement.ThrowIfCancelled();
        return query switch
        {
            TermSpan span => Find(span),
            TermCount count when count.Least == count.Parts.Length => Intersect(count.Parts),
            _ => Count((TermCount)query),
        };
    }

    private List<int> Find(TermSpan span)
    {
        (int first, int end) = TermsOf(span);
        List<int> rows = [];
        if (end - first == 1)
        {
            PostingLists.Read(segment.Postings[first], rows);
            return rows;
        }

        var tally = new RowTally(segment.RowCount);
        for (int term = first; term < end; term++)
        {
            RunningStatement.ThrowIfCancelled(term - first + 1);
            rows.Clear();
            PostingLists.Read(segment.Postings[term], rows);
            tally.Add(rows);
        }

        return tally.RowsWith(1);
    }

    private List<int> Count(TermCount count)
    {
        var tally = new RowTally(segment.RowCount);
        foreach (TermQuery part in count.Parts)
        {
            tally.Add(Find(part));
        }

        return tally.RowsWith(count.Least);
    }

    /// <summary>Begins with the rarest part, and stops where checking the remaining rows costs less than reading the next part.</summary>
    private List<int> Intersect(TermQuery[] parts)
    {
        TermQuery[] sorted = [.. parts];
        long[] costs = Array.ConvertAll(parts, CostOf);
        Array.Sort(costs, sorted);
        List<int> rows = Find(sorted[0]);
        for (int i = 1; i < sorted.Length && rows.Count > 0 && costs[i] <= (long)rows.Count * BytesOfCheck; i++)
        {
            KeepShared(rows, CollectionsMarshal.AsSpan(Find(sorted[i])));
        }

        return rows;
    }

    private static void KeepShared(List<int> rows, ReadOnlySpan<int> others)
    {
        int count = 0, at = 0;
        for (int i = 0; i < rows.Count; i++)
        {
            while (at < others.Length && others[at] < rows[i])
            {
                at++;
            }

            if (at < others.Length && others[at] == rows[i])
            {
                rows[count++] = rows[i];
            }
        }

        CollectionsMarshal.SetCount(rows, count);
    }

    /// <summary>The bytes of postings that a query reads at least.</summary>
    private long CostOf(TermQuery query)
    {
        StackGuard.Check();
        if (query is TermCount count)
        {
            return count.Least == count.Parts.Length ? count.Parts.Min(CostOf) : count.Parts.Sum(CostOf);
        }

        (int first, int end) = TermsOf((TermSpan)query);
        return Math.Max(0, segment.Postings.StartOf(end) - segment.Postings.StartOf(first));
    }

    private (int First, int End) TermsOf(TermSpan span) =>
        (segment.Terms.CountBelow(span.First, orEqual: false), segment.Terms.CountBelow(span.Last, orEqual: true));
}

/// <summary>Counts in how many lists each row occurs. It sorts a few rows, and keeps a counter for each row when they are many.</summary>
internal sealed class RowTally(int rowCount)
{
    private readonly List<int> few = [];
    private int[]? counts;

    public void Add(List<int> rows)
    {
        few.AddRange(rows);
        if (counts is not null || few.Count > rowCount / 32)
        {
            counts ??= new int[rowCount];
            foreach (int row in CollectionsMarshal.AsSpan(few))
            {
                counts[row]++;
            }

            few.Clear();
        }
    }

    /// <summary>The rows that occur at least this often, in rising order.</summary>
    public List<int> RowsWith(int least)
    {
        List<int> rows = [];
        for (int row = 0; row < counts?.Length; row++)
        {
            if (counts[row] >= least)
            {
                rows.Add(row);
            }
        }

        few.Sort();
        for (int i = 0; i + least <= few.Count; i++)
        {
            if (few[i + least - 1] == few[i] && (i == 0 || few[i - 1] != few[i]))
            {
                rows.Add(few[i]);
            }
        }

        return rows;
    }
}
