using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// Brings the segments of a search index to the state of one view, a step at a time. It reads either all rows or the rows that have
/// changed. Used by one thread at a time.
/// </summary>
internal sealed unsafe class SegmentUpdate : IDisposable
{
    /// <summary>A merge holds its result in managed memory too, and a search one number for each row of a segment.</summary>
    private const int LargestSegment = 32 << 20, MostRowsOfSegment = 2 << 20;

    private readonly Engine engine;
    private readonly ReadView view;
    private readonly RowTree table;
    private readonly ByteStrings? changed;
    private readonly MsgPackWriter key = new(64);
    private int[]? order;
    private int next;
    private TreeCursor cursor;

    /// <param name="view">It belongs to this object from now on.</param>
    /// <param name="changed">The keys that have changed since <paramref name="former"/> were made; null to read all rows.</param>
    public SegmentUpdate(Engine engine, ReadView view, RowTree table, ByteStrings? changed, IEnumerable<PostingSegment> former)
    {
        (this.engine, this.view, this.table, this.changed) = (engine, view, table, changed);
        Segments = [.. former.Select(segment => segment.Hold())];
        cursor.SeekFirst(view.RootOf(table), table.Key, default, orEqual: true);
    }

    /// <summary>The view's position in the index's <see cref="KeyLog"/>.</summary>
    public required long Position { get; init; }

    /// <summary>Read this under the engine's lock.</summary>
    public long OldestOpenEpoch
    {
        get
        {
            ReadView oldest = view;
            while (oldest.Older is { } older)
            {
                oldest = older;
            }

            return oldest.Epoch;
        }
    }

    /// <summary>Oldest first. They are held until this object is disposed of.</summary>
    public List<PostingSegment> Segments { get; }

    private bool IsComplete => changed is null ? cursor.Current == 0 : next == order!.Length;

    /// <summary>Adds one segment. Returns true when no rows are left. After an exception the object can only be disposed of.</summary>
    public bool Step(ITermSource source)
    {
        order ??= changed is null ? [] : DistinctInOrder(changed);
        var builder = new SegmentBuilder();
        for (int read = 0; !IsComplete && !builder.IsFull && read < 1 << 16; read++)
        {
            RunningStatement.ThrowIfCancelled();
            if (changed is null)
            {
                AddNextRow(source, builder);
            }
            else
            {
                AddChangedRow(changed[order[next++]], source, builder);
            }
        }

        if (builder.RowCount > 0)
        {
            Segments.Add(builder.Finish(engine));
            MergeNewest();
        }

        return IsComplete;
    }

    public void Dispose()
    {
        Segments.ForEach(segment => segment.Release());
        Segments.Clear();
        view.Dispose();
    }

    private void AddNextRow(ITermSource source, SegmentBuilder builder)
    {
        source.AddTerms(RowArena.Span(cursor.Current), builder);
        if (builder.RowHasTerms)
        {
            builder.EndRow(table.Key.KeyRow(cursor.Current, key));
        }

        cursor.Next();
    }

    private void AddChangedRow(ReadOnlySpan<byte> keyRow, ITermSource source, SegmentBuilder builder)
    {
        fixed (byte* bytes = keyRow)
        {
            if (RowTree.Find(view.RootOf(table), table.Key, table.Key.ProbeRow(bytes, table.Key.Count)) is not 0 and var row)
            {
                source.AddTerms(RowArena.Span(row), builder);
            }
        }

        builder.EndRow(keyRow);
    }

    private int[] DistinctInOrder(ByteStrings keys)
    {
        int[] sorted = [.. Enumerable.Range(0, keys.Count)];
        Array.Sort(sorted, Compare);
        return [.. sorted.Where((entry, i) => i == 0 || Compare(sorted[i - 1], entry) != 0)];

        int Compare(int left, int right)
        {
            fixed (byte* first = keys[left], second = keys[right])
            {
                return table.Key.CompareRows(first, second, table.Key.Count);
            }
        }
    }

    /// <summary>Keeps each segment more than twice as large as the next, so that a row is merged a logarithmic number of times.</summary>
    private void MergeNewest()
    {
        while (Segments is [.., var older, var newer] && older.RowCount <= 2 * newer.RowCount
            && older.Size + newer.Size <= LargestSegment && older.RowCount + newer.RowCount <= MostRowsOfSegment)
        {
            RunningStatement.ThrowIfCancelled();
            Segments[^2] = new SegmentMerge(older, newer).Run(engine, table.Key, isOldest: Segments.Count == 2);
            Segments.RemoveAt(Segments.Count - 1);
            older.Release();
            newer.Release();
        }
    }
}
