using System.Buffers;
using System.Buffers.Binary;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>A point in the plane.</summary>
internal sealed class PointValue(double x, double y) : CustomValue
{
    public double X => x;

    public double Y => y;

    public override SqlType Type => SqlType.Point;

    public static Datum Of(double x, double y) => Datum.Custom(new PointValue(x, y));

    public override int CompareTo(CustomValue other) => (x, y).CompareTo((((PointValue)other).X, ((PointValue)other).Y));

    public override int Hash() => HashCode.Combine(x, y);
}

/// <summary>Text: <c>(x,y)</c>, where the parentheses may be left out. Binary: two float8.</summary>
internal sealed class PointCodec() : CustomCodec(SqlType.Point)
{
    internal override bool IsOrdered => false;

    public override Datum ParseText(string text, TypeContext context)
    {
        string bare = text.Trim() is ['(', .. var inner, ')'] ? inner : text;
        try
        {
            return bare.Split(',', 3) is [var x, var y]
                ? PointValue.Of(FloatText.Parse(x, isSingle: false), FloatText.Parse(y, isSingle: false))
                : throw InvalidSyntax(text);
        }
        catch (DbException error) when (error.SqlState == SqlStates.InvalidTextRepresentation)
        {
            throw InvalidSyntax(text);
        }
    }

    public override string ToText(in Datum value, TypeContext context)
    {
        PointValue point = value.As<PointValue>();
        int digits = context.ExtraFloatDigits;
        return $"({FloatText.ToText(point.X, isSingle: false, digits)},{FloatText.ToText(point.Y, isSingle: false, digits)})";
    }

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        CheckLength(bytes, Type.Length);
        return PointValue.Of(BinaryPrimitives.ReadDoubleBigEndian(bytes), BinaryPrimitives.ReadDoubleBigEndian(bytes[sizeof(double)..]));
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        Span<byte> bytes = output.GetSpan(Type.Length);
        BinaryPrimitives.WriteDoubleBigEndian(bytes, value.As<PointValue>().X);
        BinaryPrimitives.WriteDoubleBigEndian(bytes[sizeof(double)..], value.As<PointValue>().Y);
        output.Advance(Type.Length);
    }
}
