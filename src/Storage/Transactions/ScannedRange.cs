namespace Picodata.Storage;

/// <summary>A part of an index that was read, with the gaps between its rows.</summary>
/// <param name="Key">Order of the index.</param>
/// <param name="Bounds">Checked keys, in that order.</param>
/// <param name="LastRow">The row at which the scan was given up, as under LIMIT; null when it came to its bound.</param>
/// <param name="IsDescending">The scan began at the upper bound.</param>
internal sealed unsafe record ScannedRange(KeyDef Key, KeyRange Bounds, byte[]? LastRow = null, bool IsDescending = false)
{
    public bool IsWhole => Bounds.From.IsEmpty && Bounds.To.IsEmpty && LastRow is null;

    /// <summary>An estimate of the memory that it holds.</summary>
    public int Bytes => 128 + Bounds.From.Length + Bounds.To.Length + (LastRow?.Length ?? 0);

    /// <summary>True when the scan would have met a row of the same version of the table.</summary>
    public bool Contains(ReadOnlySpan<byte> tuple)
    {
        fixed (byte* row = tuple, last = LastRow)
        {
            return IsInside(row, Bounds.From.Span, Bounds.FromInclusive, side: -1)
                && IsInside(row, Bounds.To.Span, Bounds.ToInclusive, side: 1)
                && (last == null || Math.Sign(Key.CompareRows(row, last, Key.Count)) != (IsDescending ? -1 : 1));
        }
    }

    /// <param name="side">-1 for the lower bound, 1 for the upper one.</param>
    private bool IsInside(byte* row, ReadOnlySpan<byte> bound, bool isInclusive, int side)
    {
        if (bound.IsEmpty)
        {
            return true;
        }

        fixed (byte* bytes = bound)
        {
            byte* first = bytes;
            int parts = (int)RawTuple.ArrayHead(ref first);
            int order = Math.Sign(Key.CompareKey(first, parts, row, 0));
            return order == 0 ? isInclusive : order == side;
        }
    }
}
