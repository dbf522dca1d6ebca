using System.Buffers;
using System.Buffers.Binary;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>
/// Ranges: <c>[1,5)</c>, <c>(,5]</c>, <c>empty</c>; in binary a byte of flags, then each finite bound behind its length.
/// Multiranges: <c>{[1,2),[4,5)}</c>; in binary a count, then each range behind its length. Counts and lengths are int32.
/// </summary>
internal sealed class RangeCodec(SqlType type, RangeFamily family) : CustomCodec(type)
{
    private const int Empty = 1, IncludesLower = 2, IncludesUpper = 4, NoLower = 8, NoUpper = 16;

    private TypeCodec Subtype => For(family.Subtype);

    private bool IsMultirange => Type == family.Multirange;

    public override Datum ParseText(string text, TypeContext context)
    {
        var reader = new FieldReader(text, IsMultirange ? "multirange" : "range");
        RangePart[] parts = IsMultirange ? ReadList(reader, context) : ReadRange(reader, context);
        reader.ExpectEnd();
        return RangeValue.Of(Type, parts);
    }

    private RangePart[] ReadList(FieldReader reader, TypeContext context)
    {
        var parts = new List<RangePart>();
        reader.Expect("{");
        for (bool hasMore = !reader.Accept("}"); hasMore; hasMore = reader.Expect(",", "}") == ",")
        {
            parts.AddRange(ReadRange(reader, context));
        }

        return RangeValue.Union(parts);
    }

    private RangePart[] ReadRange(FieldReader reader, TypeContext context)
    {
        if (reader.Accept("empty"))
        {
            return [];
        }

        bool includesLower = reader.Expect("[", "(") == "[";
        string? lower = reader.ReadField(",)]");
        reader.Expect(",");
        string? upper = reader.ReadField(",)]");
        bool includesUpper = reader.Expect("]", ")") == "]";
        return family.Between(RangeBound.Lower(Value(lower), includesLower), RangeBound.Upper(Value(upper), includesUpper));

        Datum Value(string? text) => text is null ? Datum.Null : Subtype.ParseText(text, context);
    }

    public override string ToText(in Datum value, TypeContext context)
    {
        string parts = string.Join(',', value.As<RangeValue>().Parts.Select(part =>
            $"{(part.IncludesLower ? '[' : '(')}{Print(part.Lower)},{Print(part.Upper)}{(part.IncludesUpper ? ']' : ')')}"));
        return IsMultirange ? $"{{{parts}}}" : parts.Length == 0 ? "empty" : parts;

        string Print(RangeBound bound)
        {
            string text = bound.IsInfinite ? "" : Subtype.ToText(bound.Value, context);
            return bound.IsInfinite || (text.Length > 0 && text.AsSpan().IndexOfAny(" \t\n\r\v\f\"\\()[],") < 0)
                ? text
                : $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
        }
    }

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        if (!IsMultirange)
        {
            return RangeValue.Of(Type, ReadRange(bytes, context));
        }

        var parts = new List<RangePart>();
        for (int count = TakeCount(ref bytes); count > 0; count--)
        {
            parts.AddRange(ReadRange(TakeSized(ref bytes), context));
        }

        CheckLength(bytes, 0);
        return RangeValue.Of(Type, RangeValue.Union(parts));
    }

    private RangePart[] ReadRange(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        int flags = bytes.IsEmpty ? throw BadBinary("insufficient data") : bytes[0];
        bytes = bytes[1..];
        Datum lower = Has(Empty | NoLower) ? Datum.Null : Subtype.ParseBinary(TakeSized(ref bytes), context);
        Datum upper = Has(Empty | NoUpper) ? Datum.Null : Subtype.ParseBinary(TakeSized(ref bytes), context);
        CheckLength(bytes, 0);
        return Has(Empty) ? [] : family.Between(RangeBound.Lower(lower, Has(IncludesLower)), RangeBound.Upper(upper, Has(IncludesUpper)));

        bool Has(int flag) => (flags & flag) != 0;
    }

    private int TakeCount(ref ReadOnlySpan<byte> bytes)
    {
        bool fits = BinaryPrimitives.TryReadInt32BigEndian(bytes, out int count) && count >= 0 && count <= bytes.Length - 4;
        bytes = fits ? bytes[4..] : throw BadBinary("insufficient data");
        return count;
    }

    private ReadOnlySpan<byte> TakeSized(ref ReadOnlySpan<byte> bytes)
    {
        int length = TakeCount(ref bytes);
        ReadOnlySpan<byte> taken = bytes[..length];
        bytes = bytes[length..];
        return taken;
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        RangePart[] parts = value.As<RangeValue>().Parts;
        if (IsMultirange)
        {
            ArrayCodec.WriteInt(output, parts.Length);
            Array.ForEach(parts, part => WriteSized(For(family.Range), RangeValue.Of(family.Range, part), output, context));
        }
        else if (parts is [var only])
        {
            int lower = only.Lower.IsInfinite ? NoLower : only.IncludesLower ? IncludesLower : 0;
            int upper = only.Upper.IsInfinite ? NoUpper : only.IncludesUpper ? IncludesUpper : 0;
            output.Write([(byte)(lower | upper)]);
            WriteSized(Subtype, only.Lower.Value, output, context);
            WriteSized(Subtype, only.Upper.Value, output, context);
        }
        else
        {
            output.Write([(byte)Empty]);
        }
    }

    private static void WriteSized(TypeCodec codec, Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        if (!value.IsNull)
        {
            var bytes = new ArrayBufferWriter<byte>();
            codec.WriteBinary(value, bytes, context);
            ArrayCodec.WriteInt(output, bytes.WrittenCount);
            output.Write(bytes.WrittenSpan);
        }
    }
}
