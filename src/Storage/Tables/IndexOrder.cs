using Picodata.Core;

namespace Picodata.Storage;

/// <summary>The order of an index, for rows that are not in its tree: those that other databases gave in the same order. Thread-safe.</summary>
public sealed unsafe class IndexOrder
{
    private readonly KeyDef key;

    internal IndexOrder(KeyDef key) => this.key = key;

    /// <summary>Negative when the first row comes first. Two rows of one table are never equal.</summary>
    public int Compare(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        fixed (byte* first = left, second = right)
            return key.CompareRows(first, second, key.Count);
    }

    /// <summary>True when two rows are equal in the index's own parts. NULL counts as equal to NULL.</summary>
    public bool HaveSameKey(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        fixed (byte* first = left, second = right)
            return key.CompareRows(first, second, key.Own) == 0;
    }

    /// <summary>True when a scan of the range would give the row.</summary>
    public bool Includes(in KeyRange range, ReadOnlySpan<byte> tuple) =>
        (range.From.IsEmpty || CompareKey(range.From.Span, tuple) < (range.FromInclusive ? 1 : 0))
        && (range.To.IsEmpty || CompareKey(range.To.Span, tuple) > (range.ToInclusive ? -1 : 0));

    private int CompareKey(ReadOnlySpan<byte> bound, ReadOnlySpan<byte> tuple)
    {
        int count = key.CheckKey(bound);
        fixed (byte* bytes = bound, row = tuple)
        {
            byte* first = bytes;
            RawTuple.ArrayHead(ref first);
            return Math.Sign(key.CompareKey(first, count, row, known: 0));
        }
    }
}
