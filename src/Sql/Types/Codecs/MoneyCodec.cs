using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>An amount of money.</summary>
internal sealed class MoneyValue(long cents) : CustomValue
{
    public long Cents => cents;

    public override SqlType Type => SqlType.Money;

    /// <summary>Throws 22003 when the amount does not fit.</summary>
    public static Datum Of(Int128 cents) => cents >= long.MinValue && cents <= long.MaxValue
        ? Datum.Custom(new MoneyValue((long)cents))
        : throw OutOfRange();

    public static DbException OutOfRange() => new(SqlStates.NumericValueOutOfRange, "money out of range");

    public override int CompareTo(CustomValue other) => cents.CompareTo(((MoneyValue)other).Cents);

    public override int Hash() => cents.GetHashCode();
}

/// <summary>Text: that of the locale C, as in <c>-$1,234.50</c>. Stored: the cents with the sign bit inverted, so that they sort.</summary>
internal sealed class MoneyCodec() : CustomCodec(SqlType.Money)
{
    internal override bool IsIndexable => true;

    public override Datum ParseText(string text, TypeContext context)
    {
        ReadOnlySpan<char> rest = AfterSymbol(text);
        bool isNegative = rest is ['-' or '(', ..];
        rest = AfterSymbol(rest is ['-' or '(' or '+', ..] ? rest[1..] : rest);
        int end = rest.IndexOfAnyExcept("0123456789,.") is >= 0 and var other ? other : rest.Length;
        ReadOnlySpan<char> number = rest[..end], tail = rest[end..];
        return number.Count('.') > 1 || tail.ContainsAnyExcept(" \t\r\n)+-$")
            ? throw InvalidSyntax(text)
            : MoneyValue.Of(isNegative || tail.Contains('-') ? -CentsOf(number) : CentsOf(number));
    }

    public override string ToText(in Datum value, TypeContext context)
    {
        decimal amount = value.As<MoneyValue>().Cents / 100m;
        return (amount < 0 ? "-$" : "$") + Math.Abs(amount).ToString("N2", CultureInfo.InvariantCulture);
    }

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        CheckLength(bytes, sizeof(long));
        return MoneyValue.Of(BinaryPrimitives.ReadInt64BigEndian(bytes));
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context) =>
        Write(value.As<MoneyValue>().Cents, output);

    internal override void WriteStored(in Datum value, IBufferWriter<byte> output) =>
        Write(value.As<MoneyValue>().Cents ^ long.MinValue, output);

    internal override Datum ReadStored(ReadOnlySpan<byte> bytes) =>
        MoneyValue.Of(BinaryPrimitives.ReadInt64BigEndian(bytes) ^ long.MinValue);

    private static void Write(long number, IBufferWriter<byte> output)
    {
        BinaryPrimitives.WriteInt64BigEndian(output.GetSpan(sizeof(long)), number);
        output.Advance(sizeof(long));
    }

    private static ReadOnlySpan<char> AfterSymbol(ReadOnlySpan<char> text) =>
        text.TrimStart() is ['$', .. var rest] ? rest.TrimStart() : text.TrimStart();

    /// <summary>The third decimal rounds the amount.</summary>
    private static Int128 CentsOf(ReadOnlySpan<char> number)
    {
        Int128 mills = 0;
        int decimals = -1;
        foreach (char character in number)
        {
            if (character == '.')
            {
                decimals = 0;
            }
            else if (character != ',' && decimals < 3)
            {
                mills = mills <= ulong.MaxValue ? (mills * 10) + (character - '0') : throw MoneyValue.OutOfRange();
                decimals += decimals < 0 ? 0 : 1;
            }
        }

        for (decimals = Math.Max(decimals, 0); decimals < 3; decimals++)
        {
            mills *= 10;
        }

        return (mills + 5) / 10;
    }
}
