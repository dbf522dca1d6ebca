using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>A value of bit or bit varying. Values are ordered as their texts are.</summary>
internal sealed class BitString(string digits) : CustomValue
{
    /// <summary>PostgreSQL's limit for a declared length.</summary>
    public const int MaxLength = 83_886_080;

    /// <summary>A character 0 or 1 for each bit.</summary>
    public string Digits => digits;

    public override SqlType Type => SqlType.VarBit;

    public override long Size => 48 + 2L * digits.Length;

    public static Datum Of(string digits) => Datum.Custom(new BitString(digits));

    /// <summary>To be called before a value of this many bits is made: 54000 or 53200 when it is too large.</summary>
    public static void RequireRoom(long length)
    {
        if (length > MaxLength)
        {
            throw new DbException(SqlStates.ProgramLimitExceeded, $"bit string length exceeds the maximum allowed ({MaxLength})");
        }

        RunningStatement.RequireRoom(2 * length);
    }

    public override int CompareTo(CustomValue other) => Math.Sign(string.CompareOrdinal(digits, ((BitString)other).Digits));

    public override int Hash() => digits.GetHashCode();
}

/// <summary>
/// Text: binary digits, or hexadecimal ones after an x. Binary: the count of bits, then the bits from the highest of each byte.
/// Stored: a byte for each seven bits and one for the rest. It is their rank among all strings of up to seven bits, which keeps the order.
/// </summary>
internal sealed class BitCodec(SqlType type) : CustomCodec(type)
{
    private const int StoredBits = 7;

    internal override bool IsIndexable => true;

    public override Datum ParseText(string text, TypeContext context)
    {
        bool isHex = text is ['x' or 'X', ..];
        string digits = isHex || text is ['b' or 'B', ..] ? text[1..] : text;
        if (digits.AsSpan().IndexOfAnyExcept(isHex ? "0123456789abcdefABCDEF" : "01") is >= 0 and var bad)
        {
            throw new DbException(SqlStates.InvalidTextRepresentation, $"\"{digits[bad]}\" is not a valid {(isHex ? "hexadecimal" : "binary")} digit");
        }

        BitString.RequireRoom(digits.Length * (isHex ? 4L : 1));
        return isHex ? Unpack(Convert.FromHexString(digits.Length % 2 == 0 ? digits : digits + "0"), digits.Length * 4) : BitString.Of(digits);
    }

    public override string ToText(in Datum value, TypeContext context) => value.As<BitString>().Digits;

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        if (!BinaryPrimitives.TryReadInt32BigEndian(bytes, out int length) || length is < 0 or > BitString.MaxLength)
        {
            throw BadBinary("invalid length");
        }

        CheckLength(bytes, 4 + (length + 7) / 8);
        return Unpack(bytes[4..], length);
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        string digits = value.As<BitString>().Digits;
        byte[] bytes = new byte[4 + (digits.Length + 7) / 8];
        BinaryPrimitives.WriteInt32BigEndian(bytes, digits.Length);
        for (int i = 0; i < digits.Length; i++)
        {
            bytes[4 + i / 8] |= (byte)((digits[i] - '0') << (7 - i % 8));
        }

        output.Write(bytes);
    }

    internal override void WriteStored(in Datum value, IBufferWriter<byte> output)
    {
        string digits = value.As<BitString>().Digits;
        byte[] ranks = new byte[(digits.Length + StoredBits - 1) / StoredBits];
        for (int i = 0; i < digits.Length; i++)
        {
            ranks[i / StoredBits] += (byte)(digits[i] == '1' ? 128 >> (i % StoredBits) : 1);
        }

        output.Write(ranks);
    }

    internal override Datum ReadStored(ReadOnlySpan<byte> bytes)
    {
        var digits = new StringBuilder();
        foreach (byte rank in bytes)
        {
            for (int rest = rank, one = 128; rest > 0 && one > 1; one >>= 1)
            {
                digits.Append(rest >= one ? '1' : '0');
                rest -= rest >= one ? one : 1;
            }
        }

        return BitString.Of(digits.ToString());
    }

    internal override Datum Fit(in Datum value, int modifier, bool isExplicit)
    {
        string digits = value.As<BitString>().Digits;
        if (digits.Length == modifier || (Type == SqlType.VarBit && digits.Length < modifier))
        {
            return value;
        }

        if (!isExplicit)
        {
            throw Type == SqlType.Bit
                ? new DbException(SqlStates.StringDataLengthMismatch, $"bit string length {digits.Length} does not match type bit({modifier})")
                : new DbException(SqlStates.StringDataRightTruncation, $"bit string too long for type bit varying({modifier})");
        }

        BitString.RequireRoom(modifier);
        return BitString.Of(digits.PadRight(modifier, '0')[..modifier]);
    }

    private static Datum Unpack(ReadOnlySpan<byte> bytes, int length) => BitString.Of(string.Create(length, bytes, static (digits, packed) =>
    {
        for (int i = 0; i < digits.Length; i++)
        {
            digits[i] = (char)('0' + ((packed[i / 8] >> (7 - i % 8)) & 1));
        }
    }));
}
