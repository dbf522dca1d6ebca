namespace Picodata.Storage;

/// <summary>
/// What a serializable transaction has read of one table. It may say more than was read, never less: beyond its limits it stands for the whole table.
/// </summary>
/// <param name="space">The version of the table; null for all of any version.</param>
internal sealed unsafe class TableReads(Space? space)
{
    /// <summary>Memory for what one transaction has read of one table; as much again for the keys, and for the rows, that it has written.</summary>
    public const int MostBytes = 1 << 20;

    /// <summary>Memory of one hash in a set.</summary>
    public const int KeyBytes = 24;

    private HashSet<ulong> keys = [];
    private List<ScannedRange> ranges = [];

    public bool IsWhole => space is null;

    /// <summary>An estimate of the memory that it holds.</summary>
    public int Bytes { get; private set; }

    /// <summary>Keys of two versions of a table cannot be compared.</summary>
    public void NoteVersion(Space version)
    {
        if (!IsWhole && !ReferenceEquals(version, space))
        {
            TakeWhole();
        }
    }

    /// <param name="hash">Of a primary key, whether it has a row or not.</param>
    public void Add(ulong hash)
    {
        if (!IsWhole && keys.Add(hash))
        {
            Count(KeyBytes);
        }
    }

    public void Add(ScannedRange range)
    {
        if (range.IsWhole)
        {
            TakeWhole();
        }
        else if (!IsWhole)
        {
            ranges.Add(range);
            Count(range.Bytes);
        }
    }

    public void TakeWhole() => (space, keys, ranges, Bytes) = (null, [], [], 0);

    /// <summary>True when a row of the tables would have been read, had it been in the view.</summary>
    public bool Covers(nint row) =>
        space is null || keys.Contains(space.Primary!.Key.HashRow(RowArena.Data(row))) || Covers(RowArena.Span(row));

    /// <summary>True when the writes may change what was read.</summary>
    /// <param name="budget">Comparisons that are left. Without enough of them the answer is true.</param>
    public bool Overlaps(TableWrites writes, ref long budget)
    {
        if (IsWhole || !ReferenceEquals(space, writes.Space))
        {
            return true;
        }

        (HashSet<ulong> few, HashSet<ulong> many) = keys.Count < writes.Keys.Count ? (keys, writes.Keys) : (writes.Keys, keys);
        budget -= few.Count + ((long)ranges.Count * (writes.Rows?.Count ?? 0));
        return budget < 0 || many.Overlaps(few) || (ranges.Count > 0 && (writes.Rows is null || writes.Rows.Exists(row => Covers(row))));
    }

    private bool Covers(ReadOnlySpan<byte> tuple)
    {
        foreach (ScannedRange range in ranges)
        {
            if (range.Contains(tuple))
            {
                return true;
            }
        }

        return false;
    }

    private void Count(int bytes)
    {
        Bytes += bytes;
        if (Bytes > MostBytes)
        {
            TakeWhole();
        }
    }
}
