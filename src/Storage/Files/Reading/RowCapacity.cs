namespace Picodata.Storage.Files;

/// <summary>Sizes the arrays into which log rows are parsed. For a large transaction, doubling them would triple their memory.</summary>
internal static class RowCapacity
{
    /// <summary>Arrays double up to this length. Large transactions are also applied in pieces of this length.</summary>
    public const int Small = 16384;

    /// <summary>The next length of a full array.</summary>
    /// <param name="rest">The encoded rows that follow. Nearly every row is two values: a header and a body.</param>
    public static int After(int length, ReadOnlySpan<byte> rest)
    {
        if (length < Small)
        {
            return 2 * length;
        }

        int values = 0;
        for (var reader = new MsgPackReader(rest); !reader.AtEnd && reader.PeekKind() == MsgPackKind.Map && reader.TrySkip();)
        {
            values++;
        }

        return length + (values / 2) + Small;
    }
}
