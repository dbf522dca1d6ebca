using System.Numerics;
using System.Runtime.Intrinsics;
using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>Numerics in the form <see cref="ColumnForm.Decimal"/>. What does not fit into 64 bits is refused here, and computed by <see cref="Numeric"/>.</summary>
internal static class Decimals
{
    public const int MostScale = 18;

    private static readonly long[] Powers = [.. Enumerable.Range(0, MostScale + 1).Select(digits => (long)BigInteger.Pow(10, digits))];

    /// <summary>10 to this power.</summary>
    public static long Power(int scale) => Powers[scale];

    /// <param name="shown">Digits behind the point. Those behind them are zeros.</param>
    public static Numeric ToNumeric(Int128 digits, int scale, int shown) => new(shown == scale ? digits : digits / Powers[scale - shown], shown);

    public static bool TryDigits(Numeric value, out long digits)
    {
        bool fits = value.TryGetSmall(out Int128 unscaled) && value.Scale <= MostScale && unscaled == (long)unscaled;
        digits = (long)unscaled;
        return fits;
    }

    /// <summary>Gives one scale to digits that each have the scale that they are shown with.</summary>
    public static bool TryAlign(BatchColumn column, int count)
    {
        ReadOnlySpan<int> scales = column.Sizes.AsSpan(0, count);
        column.Scale = column.Sizes[0];
        if (!scales.ContainsAnyExcept(column.Scale))
        {
            return true;
        }

        foreach (int scale in scales)
        {
            column.Scale = Math.Max(column.Scale, scale);
        }

        for (int i = 0; i < count; i++)
        {
            if (!MultiplyRule.TryApply(column.Bits[i], Powers[column.Scale - scales[i]], out column.Bits[i]))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Numerics or integers in this form; null when one does not fit.</summary>
    public static BatchColumn? From(Batch batch, BatchColumn column)
    {
        if (column.Form == ColumnForm.Decimal)
        {
            return column;
        }

        BatchColumn result = batch.NewColumn(DatumKind.Numeric, ColumnForm.Decimal);
        result.Nulls = column.Nulls;
        result.Sizes.AsSpan(0, batch.Count).Clear();
        if (column.Form == ColumnForm.Bits)
        {
            column.Bits.AsSpan(0, batch.Count).CopyTo(result.Bits);
            return result;
        }

        for (int i = 0; i < batch.Count; i++)
        {
            Numeric value = column.Values[i].IsNull ? Numeric.Zero : column.Values[i].AsNumeric;
            result.Sizes[i] = value.Scale;
            if (!TryDigits(value, out result.Bits[i]))
            {
                return null;
            }
        }

        return TryAlign(result, batch.Count) ? result : null;
    }

    /// <summary>The same values with a scale that is not lower; null when one does not fit.</summary>
    public static BatchColumn? Rescale(Batch batch, BatchColumn column, int scale)
    {
        if (column.Scale == scale)
        {
            return column;
        }

        long factor = Powers[scale - column.Scale];
        if (Width(column, batch.Count) + BitOperations.Log2((ulong)factor) + 1 > 62)
        {
            return null;
        }

        BatchColumn result = batch.NewColumn(DatumKind.Numeric, ColumnForm.Decimal);
        (result.Scale, result.Nulls) = (scale, column.Nulls);
        column.Sizes.AsSpan(0, batch.Count).CopyTo(result.Sizes);
        for (int i = 0; i < batch.Count; i += Vector256<long>.Count)
        {
            (Vector256.Create(column.Bits, i) * factor).CopyTo(result.Bits, i);
        }

        return result;
    }

    /// <summary>Brings two columns of numerics to this form and to one scale; changes nothing when that fails.</summary>
    public static bool TryMatch(Batch batch, ref BatchColumn left, ref BatchColumn right)
    {
        if (From(batch, left) is not { } first || From(batch, right) is not { } second
            || Rescale(batch, first, Math.Max(first.Scale, second.Scale)) is not { } wideFirst || Rescale(batch, second, wideFirst.Scale) is not { } wideSecond)
        {
            return false;
        }

        (left, right) = (wideFirst, wideSecond);
        return true;
    }

    /// <summary>No value of the column is further from zero than 2 to this power.</summary>
    public static int Width(BatchColumn column, int count)
    {
        Vector256<long> seen = default;
        int i = 0;
        for (; i + Vector256<long>.Count <= count; i += Vector256<long>.Count)
        {
            Vector256<long> values = Vector256.Create(column.Bits, i);
            seen |= values ^ (values >> 63);
        }

        long all = seen[0] | seen[1] | seen[2] | seen[3];
        for (; i < count; i++)
        {
            all |= column.Bits[i] ^ (column.Bits[i] >> 63);
        }

        return 64 - BitOperations.LeadingZeroCount((ulong)all);
    }
}
