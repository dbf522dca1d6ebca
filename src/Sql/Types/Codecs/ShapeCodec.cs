using System.Buffers;
using System.Buffers.Binary;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>A line, a segment, a box, a path, a polygon or a circle.</summary>
/// <param name="numbers">
/// The x and y of each point. A box has its upper right corner first. A circle ends with its radius. A line has A, B and C.
/// </param>
/// <param name="isOpen">The type is path, and the path does not return to its start.</param>
internal sealed class ShapeValue(SqlType type, double[] numbers, bool isOpen) : CustomValue
{
    public double[] Numbers => numbers;

    public bool IsOpen => isOpen;

    public override SqlType Type => type;

    public override long Size => 64 + ((long)sizeof(double) * numbers.Length);

    public static Datum Of(SqlType type, double[] numbers, bool isOpen = false)
    {
        if (type == SqlType.Box && numbers is [var x1, var y1, var x2, var y2])
        {
            numbers = [Math.Max(x1, x2), Math.Max(y1, y2), double.MinNumber(x1, x2), double.MinNumber(y1, y2)];
        }

        return Datum.Custom(new ShapeValue(type, numbers, isOpen));
    }

    public override int CompareTo(CustomValue other) =>
        numbers.AsSpan().SequenceCompareTo(((ShapeValue)other).Numbers) is not 0 and var order
        ? order
        : isOpen.CompareTo(((ShapeValue)other).IsOpen);

    public override int Hash() => numbers.Aggregate(0, HashCode.Combine);
}

/// <summary>
/// Text: <c>{A,B,C}</c> for a line, <c>&lt;(x,y),r&gt;</c> for a circle, and a list of points for the other shapes.
/// Binary: the numbers as float8. A polygon begins with an int32 count of points, and a path with a byte "closed" and that count.
/// </summary>
internal sealed class ShapeCodec(SqlType type) : CustomCodec(type)
{
    internal override bool IsOrdered => false;

    private bool HasCount => Type == SqlType.Path || Type == SqlType.Polygon;

    public override Datum ParseText(string text, TypeContext context)
    {
        string body = text.Trim();
        bool isOpen = body is ['[', .., ']'] && (Type == SqlType.Path || Type == SqlType.Lseg || Type == SqlType.Line);
        bool isEquation = body is ['{', .., '}'] && Type == SqlType.Line;
        bool isEnclosed = isOpen || isEquation || (body is ['<', .., '>'] && Type == SqlType.Circle)
            || (body is ['(', .. var inner, ')'] && (inner.TrimStart().StartsWith('(') || !inner.Contains('(')));
        double[] numbers = ReadNumbers(isEnclosed ? body[1..^1] : body) ?? throw InvalidSyntax(text);
        bool fits = HasCount ? numbers.Length % 2 == 0 : numbers.Length == (isEquation || Type == SqlType.Circle ? 3 : 4);
        numbers = !fits ? throw InvalidSyntax(text) : Type == SqlType.Line && !isEquation ? LineThrough(numbers) : numbers;
        return IsValid(numbers) ? ShapeValue.Of(Type, numbers, isOpen && Type == SqlType.Path) : throw InvalidSyntax(text);
    }

    public override string ToText(in Datum value, TypeContext context)
    {
        ShapeValue shape = value.As<ShapeValue>();
        string[] numbers = Array.ConvertAll(shape.Numbers, number => FloatText.ToText(number, isSingle: false, context.ExtraFloatDigits));
        string points = string.Join(',', numbers.Chunk(2).Select(pair => pair is [var x, var y] ? $"({x},{y})" : pair[0]));
        return Type == SqlType.Line ? $"{{{string.Join(',', numbers)}}}"
            : Type == SqlType.Circle ? $"<{points}>"
            : Type == SqlType.Box ? points
            : Type == SqlType.Lseg || shape.IsOpen ? $"[{points}]"
            : $"({points})";
    }

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        int head = !HasCount ? 0 : Type == SqlType.Path ? 1 + sizeof(int) : sizeof(int);
        long count = !HasCount ? Type.Length / sizeof(double)
            : bytes.Length < head ? 0
            : 2L * BinaryPrimitives.ReadInt32BigEndian(bytes[(head - sizeof(int))..]);
        if (count <= 0 || bytes.Length - head != count * sizeof(double))
        {
            throw BadBinary("invalid number of points");
        }

        var numbers = new double[count];
        for (int i = 0; i < numbers.Length; i++)
        {
            numbers[i] = BinaryPrimitives.ReadDoubleBigEndian(bytes[(head + (i * sizeof(double)))..]);
        }

        return IsValid(numbers) ? ShapeValue.Of(Type, numbers, Type == SqlType.Path && bytes[0] == 0) : throw BadBinary("invalid value");
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        ShapeValue shape = value.As<ShapeValue>();
        if (Type == SqlType.Path)
        {
            output.Write([shape.IsOpen ? (byte)0 : (byte)1]);
        }

        if (HasCount)
        {
            ArrayCodec.WriteInt(output, shape.Numbers.Length / 2);
        }

        foreach (double number in shape.Numbers)
        {
            BinaryPrimitives.WriteDoubleBigEndian(output.GetSpan(sizeof(double)), number);
            output.Advance(sizeof(double));
        }
    }

    /// <summary>A, B and C of the line through two points. They are all zero when the points are the same.</summary>
    internal static double[] LineThrough(double[] points)
    {
        (double x, double y, double dx, double dy) = (points[0], points[1], points[2] - points[0], points[3] - points[1]);
        return (dx, dy) switch
        {
            (0, 0) => [0, 0, 0],
            (0, _) => [-1, 0, x],
            (_, 0) => [0, -1, y],
            _ => [dy / dx, -1, y - (dy / dx * x) + 0.0],
        };
    }

    /// <summary>Reads numbers between commas, where a pair may stand in parentheses. Null for any other text.</summary>
    private static double[]? ReadNumbers(string list)
    {
        string[] items = list.Split(',', StringSplitOptions.TrimEntries);
        for (int i = 0; i + 1 < items.Length; i += 2)
        {
            if (items[i].StartsWith('(') && items[i + 1].EndsWith(')'))
            {
                (items[i], items[i + 1]) = (items[i][1..], items[i + 1][..^1]);
            }
        }

        try
        {
            return Array.ConvertAll(items, item => FloatText.Parse(item, isSingle: false));
        }
        catch (DbException error) when (error.SqlState == SqlStates.InvalidTextRepresentation)
        {
            return null;
        }
    }

    private bool IsValid(double[] numbers) =>
        Type == SqlType.Circle ? !(numbers[2] < 0) : Type != SqlType.Line || numbers[0] != 0 || numbers[1] != 0;
}
