namespace Picodata.Storage;

/// <summary>What a transaction did to a row.</summary>
internal enum JournalKind : byte
{
    /// <summary>The row is new or replaces the one with its primary key.</summary>
    Put,

    /// <summary>The row is a tombstone: the key of what is deleted.</summary>
    Delete,
}

/// <summary>
/// One write of a transaction: it is redone on the tables at commit and undone on the overlay at a rollback.
/// </summary>
/// <param name="Kind">What was done.</param>
/// <param name="SpaceId">Where.</param>
/// <param name="Row">Row or tombstone that went into the overlay.</param>
/// <param name="Previous">What the overlay had for the key before: 0, a row, or a tombstone.</param>
/// <param name="Change">The change of the schema that the row means.</param>
internal readonly record struct JournalEntry(JournalKind Kind, uint SpaceId, nint Row, nint Previous, PendingChange? Change);

/// <summary>A change of a space by a transaction, and how to take it back.</summary>
/// <param name="Step">The change.</param>
/// <param name="WasPending">The space had been changed by the transaction before.</param>
/// <param name="Overlay">The overlay of the changed space before, or null.</param>
internal sealed record PendingChange(SchemaStep Step, bool WasPending, SpaceOverlay? Overlay);

/// <summary>
/// The writes of a transaction in their order. The row of a deletion has its lowest bit set. A write takes 8 bytes, and 16 more when it
/// begins a <see cref="Run"/>. A bulk statement that writes each row of one table once is a single run.
/// </summary>
internal sealed class Journal
{
    private readonly ChunkedList<Run> runs = new();
    private ChunkedList<nint> rows = new();

    /// <summary>Where the search for a run begins. All readers walk the journal in order, forward or backward.</summary>
    private int lastRun;

    /// <summary>By position; few writes change the schema.</summary>
    private Dictionary<int, PendingChange>? changes;

    public int Count => rows.Count;

    /// <summary>The positions of the writes of <see cref="SharedCounters"/>; null for none.</summary>
    public List<int>? Counters { get; private set; }

    /// <summary>The LSN of the commit that has applied the writes; 0 before it. Guarded by the gate.</summary>
    public long CommittedLsn { get; set; }

    /// <inheritdoc cref="Transaction.WhenApplied"/>
    public Action? Applied { get; set; }

    /// <summary>Bytes of the rows and tombstones.</summary>
    public long RowBytes { get; private set; }

    public JournalEntry this[int position]
    {
        get
        {
            nint row = rows[position];
            Run run = RunAt(position);
            JournalKind kind = SpaceOverlay.IsTombstone(row) ? JournalKind.Delete : JournalKind.Put;
            return new JournalEntry(kind, run.SpaceId, row, run.Previous, changes?.GetValueOrDefault(position));
        }
    }

    public IEnumerable<JournalEntry> Entries => Enumerable.Range(0, Count).Select(position => this[position]);

    /// <summary>The changes of the schema among the writes, in no order.</summary>
    public IEnumerable<SchemaStep> SchemaSteps => changes?.Values.Select(change => change.Step) ?? [];

    public void Add(uint spaceId, nint row, nint previous)
    {
        if (runs.Count == 0 || runs[^1].SpaceId != spaceId || runs[^1].Previous != previous)
        {
            runs.Add(new Run(Count, spaceId, previous));
        }

        rows.Add(row);
        RowBytes += RowArena.Length(row);
    }

    /// <summary>Notes the change of the schema that the newest write means.</summary>
    public void NoteChange(PendingChange change) => (changes ??= [])[Count - 1] = change;

    /// <summary>Notes that the newest write is that of a counter.</summary>
    public void NoteCounter() => (Counters ??= []).Add(Count - 1);

    /// <inheritdoc cref="ChunkedList{T}.EnsureCapacity"/>
    public void EnsureCapacity(int count)
    {
        rows.EnsureCapacity(count);
        runs.EnsureCapacity(runs.Count + count - Count);
    }

    /// <summary>Takes the newest write out. Its row has not been freed yet.</summary>
    public JournalEntry RemoveLast()
    {
        JournalEntry last = this[Count - 1];
        RowBytes -= RowArena.Length(last.Row);
        changes?.Remove(Count - 1);
        Counters?.Remove(Count - 1);
        rows.Truncate(Count - 1);
        if (runs[^1].Start == Count)
        {
            runs.Truncate(runs.Count - 1);
        }

        return last;
    }

    /// <summary>Returns the rows by position, until the caller releases them. They outlive <see cref="Clear"/>.</summary>
    public ChunkedList<nint> ShareRows() => rows.Share();

    public void Clear()
    {
        rows = rows.Release() ? rows : new ChunkedList<nint>();
        runs.Truncate(0);
        (changes, Counters, RowBytes) = (null, null, 0);
    }

    private Run RunAt(int position)
    {
        int run = Math.Min(Math.Min(lastRun, position), runs.Count - 1);
        while (runs[run].Start > position)
        {
            run--;
        }

        while (run + 1 < runs.Count && runs[run + 1].Start <= position)
        {
            run++;
        }

        return runs[lastRun = run];
    }

    /// <summary>Consecutive writes with the same space and the same <see cref="JournalEntry.Previous"/>.</summary>
    private readonly record struct Run(int Start, uint SpaceId, nint Previous);
}
