using System.Runtime.InteropServices;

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

/// <summary>The writes of a transaction in their order, in 20 bytes each. The row of a deletion has its lowest bit set.</summary>
internal sealed class Journal
{
    private readonly ChunkedList<Packed> entries = new();

    /// <summary>By position; few writes change the schema.</summary>
    private Dictionary<int, PendingChange>? changes;

    public int Count => entries.Count;

    /// <summary>Bytes of the rows and tombstones.</summary>
    public long RowBytes { get; private set; }

    public JournalEntry this[int position]
    {
        get
        {
            Packed entry = entries[position];
            JournalKind kind = SpaceOverlay.IsTombstone(entry.Row) ? JournalKind.Delete : JournalKind.Put;
            return new JournalEntry(kind, entry.SpaceId, entry.Row, entry.Previous, changes?.GetValueOrDefault(position));
        }
    }

    public IEnumerable<JournalEntry> Entries => Enumerable.Range(0, Count).Select(position => this[position]);

    public void Add(uint spaceId, nint row, nint previous)
    {
        entries.Add(new Packed(row, previous, spaceId));
        RowBytes += RowArena.Length(row);
    }

    /// <summary>Notes the change of the schema that the newest write means.</summary>
    public void NoteChange(PendingChange change) => (changes ??= [])[Count - 1] = change;

    /// <inheritdoc cref="ChunkedList{T}.EnsureCapacity"/>
    public void EnsureCapacity(int count) => entries.EnsureCapacity(count);

    /// <summary>Takes the newest write out. Its row has not been freed yet.</summary>
    public JournalEntry RemoveLast()
    {
        JournalEntry last = this[Count - 1];
        RowBytes -= RowArena.Length(last.Row);
        changes?.Remove(Count - 1);
        entries.Truncate(Count - 1);
        return last;
    }

    public void Clear()
    {
        entries.Truncate(0);
        (changes, RowBytes) = (null, 0);
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private readonly record struct Packed(nint Row, nint Previous, uint SpaceId);
}
