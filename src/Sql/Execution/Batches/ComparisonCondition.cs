using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>Compares a value with others of its kind: with one, or with the list of IN. True when one is equal; for other comparisons when all hold.</summary>
internal sealed class ComparisonCondition(ComparisonOperator comparison, BatchExpression left, BatchExpression[] others)
    : BatchCondition((BatchTraits.Plain + left.Traits).With(others))
{
    private readonly bool isEquality = comparison is ComparisonOperator.Equal or ComparisonOperator.NotEqual;

    /// <summary>Comparisons of the other kinds may fail, or are not by order alone.</summary>
    public static bool CanCompare(DatumKind kind) => kind is not (DatumKind.Array or DatumKind.Record or DatumKind.Custom or DatumKind.Null);

    public override RowMask Test(Batch batch)
    {
        BatchColumn values = batch.Column(left);
        RowMask rows = comparison == ComparisonOperator.Equal ? default : batch.All;
        foreach (BatchExpression other in others)
        {
            RowMask holding = Compare(batch, values, batch.Column(other));
            rows = comparison == ComparisonOperator.Equal ? rows | holding : rows & holding;
        }

        return rows;
    }

    /// <summary>Asks for equal or less; the four other comparisons are those with the sides exchanged, or their opposites.</summary>
    private RowMask Compare(Batch batch, BatchColumn first, BatchColumn second)
    {
        if (comparison is ComparisonOperator.Greater or ComparisonOperator.LessOrEqual || (isEquality && first.ConstantText is not null))
        {
            (first, second) = (second, first);
        }

        RowMask known = batch.All - (first.Nulls | second.Nulls);
        RowMask found = first.Form == ColumnForm.Bits || (first.Kind == DatumKind.Numeric && Decimals.TryMatch(batch, ref first, ref second))
            ? OfBits(first.Bits, second.Bits, batch.Count)
            : isEquality && second.ConstantText is { } text
                ? first.Form == ColumnForm.Utf8 ? EqualTo(first, text, batch.Count) : EqualTo(first, second[0].AsText, batch.Count)
            : OfValues(first, second, known, batch.Count);
        return comparison is ComparisonOperator.Equal or ComparisonOperator.Less or ComparisonOperator.Greater ? known & found : known - found;
    }

    private RowMask OfBits(long[] first, long[] second, int count)
    {
        RowMask rows = default;
        Span<byte> bytes = MemoryMarshal.AsBytes(rows.Words);
        for (int i = 0; i < count; i += 8)
        {
            Vector512<long> a = Vector512.Create(first, i), b = Vector512.Create(second, i);
            bytes[i >> 3] = (byte)(isEquality ? Vector512.Equals(a, b) : Vector512.LessThan(a, b)).ExtractMostSignificantBits();
        }

        return rows;
    }

    /// <summary>Most texts differ in their length or their first eight bytes.</summary>
    private static RowMask EqualTo(BatchColumn texts, byte[] wanted, int count)
    {
        int length = wanted.Length, headLength = Math.Min(length, 8);
        Span<byte> word = stackalloc byte[8];
        wanted.AsSpan(0, headLength).CopyTo(word);
        ulong head = BinaryPrimitives.ReadUInt64LittleEndian(word);
        (long[] addresses, int[] lengths) = (texts.Bits, texts.Sizes);
        RowMask rows = default;
        for (int i = 0; i < count; i++)
        {
            if (lengths[i] == length && RowFields.Tail(addresses[i], headLength) == head && (length <= 8 || texts.Text(i).SequenceEqual(wanted)))
            {
                rows.Add(i);
            }
        }

        return rows;
    }

    private static RowMask EqualTo(BatchColumn texts, string wanted, int count)
    {
        RowMask rows = default;
        int row = 0;
        foreach (ref readonly Datum text in texts.Values.AsSpan(0, count))
        {
            rows.Add(row++, !text.IsNull && text.AsText == wanted);
        }

        return rows;
    }

    private RowMask OfValues(BatchColumn first, BatchColumn second, RowMask known, int count)
    {
        bool areBytes = (first.Form == ColumnForm.Utf8 || first.ConstantText is not null) && (second.Form == ColumnForm.Utf8 || second.ConstantText is not null);
        RowMask rows = default;
        for (int i = 0; i < count; i++)
        {
            if (known.Has(i))
            {
                int order = areBytes ? BytesOf(first, i).SequenceCompareTo(BytesOf(second, i)) : DatumComparer.Compare(first[i], second[i]);
                rows.Add(i, isEquality ? order == 0 : order < 0);
            }
        }

        return rows;
    }

    private static ReadOnlySpan<byte> BytesOf(BatchColumn texts, int row) => texts.ConstantText is { } text ? text : texts.Text(row);
}
