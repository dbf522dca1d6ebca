using Picodata.Core;

namespace Picodata.Storage;

/// <summary>
/// An immutable part of a search index, in the memory of rows (docs/internals/search-indexes.md). Its rows are numbered in the order of
/// their primary keys. It is freed when its last holder releases it. Thread-safe.
/// </summary>
internal sealed unsafe class PostingSegment
{
    /// <summary>The first byte of an entry of <see cref="keys"/>.</summary>
    public const byte WithoutTerms = 0, WithTerms = 1;

    private readonly RowArena arena;
    private readonly byte* block;
    private readonly FrozenStrings keys;
    private int holders = 1;

    /// <summary>Throws 53200 when the segment does not fit beside the rows.</summary>
    /// <param name="rowKeys">For each row, a mark and then a tuple with its primary key.</param>
    /// <param name="terms">Sorted and distinct.</param>
    /// <param name="postings">One list for each term.</param>
    public PostingSegment(Engine engine, ByteStrings rowKeys, ByteStrings terms, ByteStrings postings)
    {
        (arena, Size) = (engine.Arena, Math.Max(rowKeys.Size + terms.Size + postings.Size, 1));
        engine.Room.RequireSegment(Size);
        block = arena.Allocate(Size);
        keys = rowKeys.CopyTo(block);
        Terms = terms.CopyTo(block + rowKeys.Size);
        Postings = postings.CopyTo(block + rowKeys.Size + terms.Size);
    }

    public int Size { get; }

    public int RowCount => keys.Count;

    public FrozenStrings Terms { get; }

    public FrozenStrings Postings { get; }

    /// <summary>A tuple in which only the primary key counts.</summary>
    public byte* KeyOf(int row) => keys.AddressOf(row) + 1;

    /// <summary>The row's mark and key.</summary>
    public ReadOnlySpan<byte> EntryOf(int row) => keys[row];

    public PostingSegment Hold()
    {
        Interlocked.Increment(ref holders);
        return this;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref holders) == 0)
        {
            arena.Free(block, Size);
        }
    }
}
