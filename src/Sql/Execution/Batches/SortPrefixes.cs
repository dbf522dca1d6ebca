using System.Buffers.Binary;
using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>A compiled sort key.</summary>
internal sealed record BatchSortKey(BatchExpression Value, bool Descending, bool NullsFirst);

/// <summary>A row in a sort, with a number that orders it by one key, or by a piece of a text.</summary>
/// <param name="Rank">Counts before the prefix: sets NULLs apart.</param>
/// <param name="Row">Its place in the input, which keeps the sort stable.</param>
internal readonly record struct PrefixedRow(int Rank, int Row, ulong Prefix) : IComparable<PrefixedRow>
{
    public int CompareTo(PrefixedRow other) => Rank != other.Rank ? Rank - other.Rank : Prefix != other.Prefix ? (Prefix < other.Prefix ? -1 : 1) : Row - other.Row;
}

/// <summary>Turns values into numbers with the same order, and sorts by those.</summary>
internal static class SortPrefixes
{
    /// <summary>Of a text in one prefix. The eighth byte says how many there are, or that more follow.</summary>
    public const int TextBytes = 7;

    private const ulong Sign = 1UL << 63;
    private const int DigitBits = 11, FewRows = 1024;

    /// <summary>Decimals of so many bits become different doubles, and equal ones the same, whatever their scales.</summary>
    private const int ExactBits = 49;

    public static bool CanOrder(BatchColumn column, int count) => column.Form switch
    {
        ColumnForm.Decimal => Decimals.Width(column, count) <= ExactBits,
        ColumnForm.Values => column.Kind == DatumKind.Double,
        _ => true,
    };

    /// <param name="skipped">Bytes of a text that earlier prefixes have found equal.</param>
    public static PrefixedRow Of(BatchColumn column, int at, BatchSortKey key, int skipped, int row)
    {
        return column.Nulls.Has(at) ? OfNull(key, row) : column.Form switch
        {
            ColumnForm.Bits => Of((ulong)column.Bits[at] ^ Sign, key, row),
            ColumnForm.Utf8 => Of(column.Text(at)[skipped..], key, row),
            ColumnForm.Decimal => Of(OfDouble(column.Bits[at] / (double)Decimals.Power(column.Scale)), key, row),
            _ => Of(OfDouble(column.Values[at].AsDouble), key, row),
        };
    }

    public static PrefixedRow Of(ReadOnlySpan<byte> text, BatchSortKey key, int row) => Of(OfText(text), key, row);

    public static PrefixedRow OfNull(BatchSortKey key, int row) => new(key.NullsFirst ? 0 : 2, row, 0);

    /// <summary>True if a text continues after its prefix.</summary>
    public static bool IsCut(PrefixedRow row, BatchSortKey key) =>
        row.Rank == 1 && (byte)(key.Descending ? ~row.Prefix : row.Prefix) > TextBytes;

    /// <summary>Sorts rows that are in the order of the input. Many are sorted digit by digit, the lowest first, leaving out those in which they all agree.</summary>
    public static void Sort(Span<PrefixedRow> rows, BatchWorker worker)
    {
        if (IsSorted(rows))
        {
            return;
        }

        if (rows.Length <= FewRows)
        {
            rows.Sort();
            return;
        }

        (ulong differing, int ranks) = (0, 0);
        foreach (PrefixedRow row in rows)
        {
            (differing, ranks) = (differing | (row.Prefix ^ rows[0].Prefix), ranks | (row.Rank ^ rows[0].Rank));
        }

        Span<PrefixedRow> from = rows, to = GC.AllocateUninitializedArray<PrefixedRow>(rows.Length);
        while (differing != 0 || ranks != 0)
        {
            worker.CheckCancelled();
            int shift = differing == 0 ? -1 : (int)ulong.TrailingZeroCount(differing);
            Distribute(from, to, shift);
            (differing, ranks) = differing == 0 ? (0, 0) : (differing & ~(((1UL << DigitBits) - 1) << shift), ranks);
            Span<PrefixedRow> spare = from;
            from = to;
            to = spare;
        }

        from.CopyTo(rows);
    }

    private static PrefixedRow Of(ulong prefix, BatchSortKey key, int row) => new(1, row, key.Descending ? ~prefix : prefix);

    private static bool IsSorted(ReadOnlySpan<PrefixedRow> rows)
    {
        int next = 1;
        while (next < rows.Length && rows[next - 1].CompareTo(rows[next]) < 0)
        {
            next++;
        }

        return next >= rows.Length;
    }

    /// <param name="shift">Where the digit begins; -1 for the rank.</param>
    private static void Distribute(ReadOnlySpan<PrefixedRow> from, Span<PrefixedRow> to, int shift)
    {
        Span<int> places = stackalloc int[1 << DigitBits];
        foreach (PrefixedRow row in from)
        {
            places[Digit(row)]++;
        }

        for (int digit = 0, place = 0; digit < places.Length; digit++)
        {
            (places[digit], place) = (place, place + places[digit]);
        }

        foreach (PrefixedRow row in from)
        {
            to[places[Digit(row)]++] = row;
        }

        int Digit(PrefixedRow row) => shift < 0 ? row.Rank : (int)(row.Prefix >> shift) & ((1 << DigitBits) - 1);
    }

    private static ulong OfText(ReadOnlySpan<byte> text)
    {
        if (text.Length > TextBytes)
        {
            return (BinaryPrimitives.ReadUInt64BigEndian(text) & ~0xffUL) | (TextBytes + 1);
        }

        ulong prefix = (uint)text.Length;
        for (int i = 0; i < text.Length; i++)
        {
            prefix |= (ulong)text[i] << (56 - (8 * i));
        }

        return prefix;
    }

    /// <summary>NaN is above all, and -0 equals 0.</summary>
    private static ulong OfDouble(double value)
    {
        ulong bits = value == 0 ? 0 : BitConverter.DoubleToUInt64Bits(value);
        return double.IsNaN(value) ? ulong.MaxValue : bits >= Sign ? ~bits : bits | Sign;
    }
}
