namespace Picodata.Storage;

/// <summary>The candidates of one search, as primary keys. It holds the index's segments until it is disposed of.</summary>
public sealed unsafe class TermMatch : IDisposable
{
    private static readonly TermQuery OfEverySearch = TermQuery.Exact([]);

    private readonly List<(PostingSegment Segment, List<int> Rows)> parts;
    private readonly ByteStrings changed;

    /// <param name="changed">The keys whose rows may differ between the segments and the view.</param>
    internal TermMatch(PostingSegment[] segments, ByteStrings changed)
    {
        parts = [.. segments.Select(segment => (segment.Hold(), new List<int>()))];
        (this.changed, Count) = (changed, changed.Count);
    }

    internal delegate void KeyAction(byte* keyRow);

    /// <summary>The number of keys. Some may be repeated, or have no row.</summary>
    internal long Count { get; private set; }

    public void Dispose()
    {
        parts.ForEach(part => part.Segment.Release());
        parts.Clear();
    }

    /// <summary>Runs the query. If it gives more keys than a limit or throws, the object is disposed of.</summary>
    internal bool Find(TermQuery query, long most)
    {
        bool fits = false;
        try
        {
            for (int i = 0; i < parts.Count && Count <= most; i++)
            {
                var search = new SegmentSearch(parts[i].Segment);
                parts[i].Rows.AddRange(search.Find(query));
                parts[i].Rows.AddRange(search.Find(OfEverySearch));
                Count += parts[i].Rows.Count;
            }

            return fits = Count <= most;
        }
        finally
        {
            if (!fits)
            {
                Dispose();
            }
        }
    }

    internal void ForEach(KeyAction action)
    {
        foreach ((PostingSegment segment, List<int> rows) in parts)
        {
            rows.ForEach(row => action(segment.KeyOf(row)));
        }

        for (int i = 0; i < changed.Count; i++)
        {
            fixed (byte* key = changed[i])
            {
                action(key);
            }
        }
    }
}
