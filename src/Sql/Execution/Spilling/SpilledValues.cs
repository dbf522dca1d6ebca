using System.Buffers;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>
/// The form of values in a temporary file: each value's kind, then its content. Types and shapes of records stay in memory, and the file
/// has their numbers. No other process reads it, so it has no version.
/// </summary>
internal sealed class SpilledValues
{
    private readonly List<object> shared = [];
    private readonly Dictionary<object, int> numbers = new(new SameShape());

    public void Write(ReadOnlySpan<Datum> values, BinaryWriter output)
    {
        StackGuard.Check();
        output.Write7BitEncodedInt(values.Length);
        foreach (ref readonly Datum value in values)
        {
            output.Write((byte)value.Kind);
            Write(value, output);
        }
    }

    public Datum[] Read(BinaryReader input)
    {
        StackGuard.Check();
        var values = new Datum[input.Read7BitEncodedInt()];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = Read((DatumKind)input.ReadByte(), input);
        }

        return values;
    }

    private void Write(in Datum value, BinaryWriter output)
    {
        switch (value.Kind)
        {
            case DatumKind.Null:
                break;
            case DatumKind.Text:
                output.Write(value.AsText);
                break;
            case DatumKind.Numeric:
                WriteNumeric(value.AsNumeric, output);
                break;
            case DatumKind.Bytes or DatumKind.Uuid:
                WriteBytes(value.Kind == DatumKind.Bytes ? value.AsBytes : value.AsUuid.ToByteArray(), output);
                break;
            case DatumKind.Interval:
                Write([Datum.Int(value.AsInterval.Months), Datum.Int(value.AsInterval.Days)], output);
                output.Write7BitEncodedInt64(value.AsInterval.Microseconds);
                break;
            case DatumKind.Array:
                WriteShared(value.AsArray.ElementType, output);
                Write(value.AsArray.Elements, output);
                Write(Array.ConvertAll(value.AsArray.Lengths, length => Datum.Int(length)), output);
                Write(Array.ConvertAll(value.AsArray.LowerBounds, bound => Datum.Int(bound)), output);
                break;
            case DatumKind.Record:
                Write(value.AsRecord, output);
                WriteShared(value.Shape, output);
                break;
            case DatumKind.Custom:
                WriteCustom(value, output);
                break;
            default:
                output.Write7BitEncodedInt64(value.AsInt);
                break;
        }
    }

    private Datum Read(DatumKind kind, BinaryReader input) => kind switch
    {
        DatumKind.Null => Datum.Null,
        DatumKind.Text => Datum.Text(input.ReadString()),
        DatumKind.Numeric => Datum.Numeric(input.ReadBoolean()
            ? new Numeric((Int128)input.Read7BitEncodedInt64(), input.Read7BitEncodedInt())
            : Numeric.Parse(input.ReadString())),
        DatumKind.Bytes => Datum.Bytes(ReadBytes(input)),
        DatumKind.Uuid => Datum.Uuid(new Guid(ReadBytes(input))),
        DatumKind.Interval when ReadNumbers(input) is var parts => Datum.Interval(new(parts[0], parts[1], input.Read7BitEncodedInt64())),
        DatumKind.Array => Datum.Array(new DatumArray((SqlType)ReadShared(input)!, Read(input), ReadNumbers(input), ReadNumbers(input))),
        DatumKind.Record => Datum.Record(Read(input), (RecordShape?)ReadShared(input)),
        DatumKind.Custom => ReadCustom((SqlType)ReadShared(input)!, input),
        DatumKind.Bool => Datum.Bool(input.Read7BitEncodedInt64() != 0),
        DatumKind.Double => Datum.Double(BitConverter.Int64BitsToDouble(input.Read7BitEncodedInt64())),
        DatumKind.Date => Datum.Date((int)input.Read7BitEncodedInt64()),
        DatumKind.Time => Datum.Time(input.Read7BitEncodedInt64()),
        DatumKind.Timestamp => Datum.Timestamp(input.Read7BitEncodedInt64()),
        _ => Datum.Int(input.Read7BitEncodedInt64()),
    };

    private int[] ReadNumbers(BinaryReader input) => Array.ConvertAll(Read(input), number => (int)number.AsInt);

    private static void WriteNumeric(Numeric value, BinaryWriter output)
    {
        bool isShort = value.TryGetSmall(out Int128 unscaled) && value.IsFinite && unscaled == (long)unscaled;
        output.Write(isShort);
        if (isShort)
        {
            output.Write7BitEncodedInt64((long)unscaled);
            output.Write7BitEncodedInt(value.Scale);
        }
        else
        {
            output.Write(value.ToString());
        }
    }

    private void WriteCustom(in Datum value, BinaryWriter output)
    {
        CustomValue custom = value.As<CustomValue>();
        WriteShared(custom.Type, output);
        if (custom is JsonbValue json)
        {
            output.Write(json.Text);
            return;
        }

        var bytes = new ArrayBufferWriter<byte>();
        TypeCodec.For(custom.Type).WriteBinary(value, bytes, TypeContext.Default);
        WriteBytes(bytes.WrittenSpan, output);
    }

    private static Datum ReadCustom(SqlType type, BinaryReader input) => type == SqlType.Jsonb
        ? Datum.Custom(new JsonbValue(input.ReadString()))
        : TypeCodec.For(type).ParseBinary(ReadBytes(input), TypeContext.Default);

    private static void WriteBytes(ReadOnlySpan<byte> bytes, BinaryWriter output)
    {
        output.Write7BitEncodedInt(bytes.Length);
        output.Write(bytes);
    }

    private static byte[] ReadBytes(BinaryReader input) => input.ReadBytes(input.Read7BitEncodedInt());

    private void WriteShared(object? item, BinaryWriter output)
    {
        if (item is not null && numbers.TryAdd(item, shared.Count + 1))
        {
            shared.Add(item);
        }

        output.Write7BitEncodedInt(item is null ? 0 : numbers[item]);
    }

    private object? ReadShared(BinaryReader input) => input.Read7BitEncodedInt() is > 0 and var number ? shared[number - 1] : null;

    /// <summary>Some functions make a new shape for each record, so shapes are compared by their content.</summary>
    private sealed class SameShape : IEqualityComparer<object>
    {
        public new bool Equals(object? x, object? y) => ReferenceEquals(x, y) || (x is RecordShape left && y is RecordShape right
            && left.Types.SequenceEqual(right.Types) && (left.Names ?? []).SequenceEqual(right.Names ?? []));

        public int GetHashCode(object item) => item is RecordShape shape ? shape.Types.Count : item.GetHashCode();
    }
}
