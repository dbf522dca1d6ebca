using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>A pg_lsn, an xid8, a MAC address, or a tid with its block above the 16 bits of its offset.</summary>
internal sealed class PositionValue(SqlType type, ulong number) : CustomValue
{
    /// <summary>Of a tid without a <see cref="Key"/>: the key of the first row that it has matched.</summary>
    private byte[]? matched;

    public override SqlType Type => type;

    public ulong Number => number;

    /// <summary>The key of the row, in a tid whose number is only a hash. Null in one that a client has sent.</summary>
    public byte[]? Key { get; init; }

    public override long Size => 56 + (Key?.Length ?? 0);

    public static Datum Lsn(ulong number) => Datum.Custom(new PositionValue(SqlType.PgLsn, number));

    public static Datum Tid(ulong number) => Datum.Custom(new PositionValue(SqlType.Tid, number));

    /// <summary>21000 when a tid without a key turns out to name two rows.</summary>
    public override int CompareTo(CustomValue other)
    {
        var right = (PositionValue)other;
        return number != right.Number ? number.CompareTo(right.Number) : (Key, right.Key) switch
        {
            (null, null) => 0,
            (null, { } key) => Match(key),
            ({ } key, null) => right.Match(key),
            var (own, others) => own.AsSpan().SequenceCompareTo(others),
        };
    }

    public override int Hash() => number.GetHashCode();

    private int Match(byte[] key) => (Interlocked.CompareExchange(ref matched, key, null) ?? key).AsSpan().SequenceEqual(key)
        ? 0
        : throw new DbException(
            SqlStates.CardinalityViolation, $"ctid ({number >> 16},{(ushort)number}) names more than one row",
            "The ctid of this table is a hash of its primary key.", "Use the columns of the primary key.");
}

/// <summary>Binary and stored: the number in as many bytes as the type is long, the highest first.</summary>
internal abstract class PositionCodec(SqlType type) : CustomCodec(type)
{
    internal override bool IsIndexable => true;

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        CheckLength(bytes, Type.Length);
        Span<byte> whole = stackalloc byte[sizeof(ulong)];
        whole.Clear();
        bytes.CopyTo(whole[^bytes.Length..]);
        return Datum.Custom(new PositionValue(Type, BinaryPrimitives.ReadUInt64BigEndian(whole)));
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        Span<byte> whole = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(whole, value.As<PositionValue>().Number);
        output.Write(whole[(sizeof(ulong) - Type.Length)..]);
    }
}

/// <summary>Text: the two halves in hexadecimal, as in <c>16/B374D848</c>.</summary>
internal sealed class LsnCodec() : PositionCodec(SqlType.PgLsn)
{
    public override Datum ParseText(string text, TypeContext context) => text.Split('/', 3) is [var high, var low] && Half(high) is { } upper && Half(low) is { } lower
        ? PositionValue.Lsn((upper << 32) | lower)
        : throw InvalidSyntax(text);

    public override string ToText(in Datum value, TypeContext context)
    {
        ulong number = value.As<PositionValue>().Number;
        return string.Create(CultureInfo.InvariantCulture, $"{number >> 32:X}/{(uint)number:X}");
    }

    private static ulong? Half(string digits) => digits.Length <= 8 && ulong.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong half) ? half : null;
}

/// <summary>Text: <c>(block,offset)</c>.</summary>
internal sealed class TidCodec() : PositionCodec(SqlType.Tid)
{
    private const NumberStyles Digits = NumberStyles.AllowLeadingWhite | NumberStyles.AllowLeadingSign;

    /// <summary>As in PostgreSQL, a negative block counts from the end.</summary>
    public override Datum ParseText(string text, TypeContext context) =>
        text.Trim() is ['(', .. var inner, ')'] && inner.Split(',', 3) is [var first, var second]
        && long.TryParse(first, Digits, CultureInfo.InvariantCulture, out long block) && block is >= int.MinValue and <= uint.MaxValue
        && ushort.TryParse(second, Digits, CultureInfo.InvariantCulture, out ushort offset)
            ? PositionValue.Tid(((ulong)(uint)block << 16) | offset)
            : throw InvalidSyntax(text);

    public override string ToText(in Datum value, TypeContext context)
    {
        ulong number = value.As<PositionValue>().Number;
        return string.Create(CultureInfo.InvariantCulture, $"({number >> 16},{(ushort)number})");
    }
}
