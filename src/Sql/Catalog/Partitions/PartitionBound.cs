using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>One value of a bound or of a key.</summary>
/// <param name="Value">As it is compared: blanks at the end of a <c>char(n)</c> do not count.</param>
/// <param name="Written">As it is stored and shown.</param>
/// <param name="Infinity">-1 for MINVALUE, 1 for MAXVALUE, else 0.</param>
internal readonly record struct BoundValue(Datum Value, Datum Written, int Infinity)
{
    public static BoundValue Of(in Datum value, SqlType type) => new(type == SqlType.Bpchar && !value.IsNull ? Datum.Text(value.AsText.TrimEnd(' ')) : value, value, 0);
}

/// <summary>Which rows of its parent a partition has, in the types of the parent's key.</summary>
/// <param name="Values">Those of a list, or the lower end of a range, which belongs to it.</param>
/// <param name="To">The upper end of a range, which does not.</param>
internal sealed record PartitionBound(BoundKind Kind, BoundValue[] Values, BoundValue[] To, int Modulus, int Remainder)
{
    /// <summary>Orders two ends of ranges, or an end and a key without NULLs. Nothing counts behind MINVALUE or MAXVALUE.</summary>
    public static int Compare(ReadOnlySpan<BoundValue> left, ReadOnlySpan<BoundValue> right)
    {
        for (int i = 0; i < left.Length; i++)
        {
            if (left[i].Infinity != 0 || right[i].Infinity != 0)
            {
                return left[i].Infinity.CompareTo(right[i].Infinity);
            }

            if (DatumComparer.Compare(left[i].Value, right[i].Value) is not 0 and var order)
            {
                return order;
            }
        }

        return 0;
    }

    /// <summary>True when a key could be in both. They are of one table, and the modulus of one divides the other's.</summary>
    public bool Overlaps(PartitionBound other) => Kind == other.Kind && Kind switch
    {
        BoundKind.Range => Compare(Values, other.To) < 0 && Compare(other.Values, To) < 0,
        BoundKind.List => Values.Select(one => one.Value).Intersect(other.Values.Select(one => one.Value), DatumComparer.Instance).Any(),
        BoundKind.Hash => (Remainder - other.Remainder) % Math.Min(Modulus, other.Modulus) == 0,
        _ => true,
    };

    /// <summary>The bound as <c>[kind, modulus, remainder, values, to]</c>. A value is <c>[infinity, field]</c>, stored as in a row: so it outlasts the renaming of an enum's label.</summary>
    /// <param name="types">Of the parent's key.</param>
    public byte[] Encode(IReadOnlyList<SqlType> types)
    {
        var output = new MsgPackWriter();
        output.WriteArrayHead(5);
        output.WriteUInt64((byte)Kind);
        output.WriteInt64(Modulus);
        output.WriteInt64(Remainder);
        foreach (BoundValue[] values in (BoundValue[][])[Values, To])
        {
            output.WriteArrayHead(values.Length);
            for (int i = 0; i < values.Length; i++)
            {
                output.WriteArrayHead(2);
                output.WriteInt64(values[i].Infinity);
                CodecOf(types, i).Write(values[i].Written, output);
            }
        }

        return output.ToArray();
    }

    public static PartitionBound Decode(ReadOnlySpan<byte> stored, IReadOnlyList<SqlType> types)
    {
        var reader = new MsgPackReader(stored);
        reader.ReadArrayHead();
        (var kind, int modulus, int remainder) = ((BoundKind)reader.ReadUInt32(), (int)reader.ReadInt64(), (int)reader.ReadInt64());
        return new PartitionBound(kind, ReadValues(ref reader, types), ReadValues(ref reader, types), modulus, remainder);
    }

    private static BoundValue[] ReadValues(ref MsgPackReader reader, IReadOnlyList<SqlType> types)
    {
        var values = new BoundValue[reader.ReadArrayHead()];
        for (int i = 0; i < values.Length; i++)
        {
            reader.ReadArrayHead();
            int infinity = (int)reader.ReadInt64();
            values[i] = BoundValue.Of(CodecOf(types, i).Read(ref reader), types[i % types.Count]) with { Infinity = infinity };
        }

        return values;
    }

    /// <summary>A list has many values of its one key.</summary>
    private static ColumnCodec CodecOf(IReadOnlyList<SqlType> types, int place) => ColumnCodec.For(NarrowIntegers.Wide(types[place % types.Count]));
}
