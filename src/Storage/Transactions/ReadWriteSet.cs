namespace Picodata.Storage;

/// <summary>
/// One serializable transaction as the <see cref="Certifier"/> knows it. The transaction fills it; others look into it, under the gate, once it is
/// certified. Times are ticks of the certifier's clock.
/// </summary>
internal sealed class ReadWriteSet
{
    public const long Never = long.MaxValue;

    private const int TableBytes = 256;

    public ReadWriteSet() => Node = new LinkedListNode<ReadWriteSet>(this);

    /// <summary>Its place in one of the certifier's lists.</summary>
    public LinkedListNode<ReadWriteSet> Node { get; }

    /// <summary>By space id.</summary>
    public Dictionary<uint, TableReads> Reads { get; } = [];

    /// <summary>By space id.</summary>
    public Dictionary<uint, TableWrites> Writes { get; } = [];

    /// <summary>When its view was opened.</summary>
    public long Start { get; set; }

    /// <summary>No earlier view has its writes.</summary>
    public long Certified { get; set; } = Never;

    /// <summary>Later views have its writes.</summary>
    public long End { get; set; } = Never;

    /// <summary>The first commit that changed what it had read, before it committed itself.</summary>
    public long FirstOverwrite { get; set; } = Never;

    /// <summary>It writes nothing, here or elsewhere.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>It was certified, and may commit at any time without another word.</summary>
    public bool IsUndecided { get; set; }

    /// <summary>An estimate of the memory that it holds.</summary>
    public long Bytes => TableBytes + Reads.Values.Sum(reads => (long)TableBytes + reads.Bytes) + Writes.Values.Sum(writes => (long)TableBytes + writes.Bytes);

    /// <summary>A table in which the other one writes what this one has read; null when there is none.</summary>
    /// <param name="budget">As for <see cref="TableReads.Overlaps"/>.</param>
    public uint? OverwrittenBy(ReadWriteSet other, ref long budget)
    {
        foreach ((uint table, TableWrites writes) in other.Writes)
        {
            if (Reads.TryGetValue(table, out TableReads? reads) && reads.Overlaps(writes, ref budget))
            {
                return table;
            }
        }

        return null;
    }

    /// <summary>Stands for an older transaction too from now on, by whole tables: it conflicts with all that either did.</summary>
    public void Absorb(ReadWriteSet older)
    {
        foreach (uint table in Reads.Keys.Union(older.Reads.Keys).ToArray())
        {
            Reads[table] = new TableReads(null);
        }

        foreach (uint table in Writes.Keys.Union(older.Writes.Keys).ToArray())
        {
            Writes[table] = TableWrites.Whole;
        }

        Start = Math.Max(Start, older.Start);
        Certified = Math.Min(Certified, older.Certified);
        FirstOverwrite = Math.Min(FirstOverwrite, older.FirstOverwrite);
        IsReadOnly &= older.IsReadOnly;
        IsUndecided |= older.IsUndecided;
    }
}
