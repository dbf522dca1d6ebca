using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>
/// inet, and cidr, which has no bits right of its prefix. Binary: family (2 or 3), prefix, 1 for cidr, count of bytes, address.
/// Stored, in the order of comparison: width, network, prefix, address.
/// </summary>
internal sealed class InetCodec(SqlType type) : CustomCodec(type)
{
    private const int LongestText = 64;

    internal override bool IsIndexable => true;

    private bool IsCidr => Type == SqlType.Cidr;

    public override Datum ParseText(string text, TypeContext context)
    {
        string[] halves = text.Length <= LongestText ? text.Split('/', 2) : throw InvalidSyntax(text);
        int? prefix = halves.Length == 1 ? null : Octet(halves[1]) ?? throw InvalidSyntax(text);
        InetValue? value = text.Contains(':') ? ParseSix(halves[0], prefix) : ParseFour(halves[0], prefix);
        if (value is null || value.Prefix > value.Width)
        {
            throw InvalidSyntax(text);
        }

        return IsCidr && value.Network != value.Address
            ? throw new DbException(SqlStates.InvalidTextRepresentation, $"invalid cidr value: \"{text}\"", "Value has bits set to right of mask.")
            : Datum.Custom(value);
    }

    public override string ToText(in Datum value, TypeContext context)
    {
        InetValue inet = value.As<InetValue>();
        return IsCidr || inet.Prefix < inet.Width ? inet.ToString() : inet.Host();
    }

    public override Datum ParseBinary(ReadOnlySpan<byte> bytes, TypeContext context)
    {
        if (bytes is not ([2, <= 32, _, 4, ..] or [3, <= 128, _, 16, ..]))
        {
            throw BadBinary("invalid family, prefix or length");
        }

        CheckLength(bytes, 4 + bytes[3]);
        InetValue value = FromBytes(bytes[4..], bytes[1]);
        return IsCidr && value.Network != value.Address ? throw BadBinary("bits are set to right of mask") : Datum.Custom(value);
    }

    public override void WriteBinary(in Datum value, IBufferWriter<byte> output, TypeContext context)
    {
        InetValue inet = value.As<InetValue>();
        output.Write([(byte)(inet.Width == 32 ? 2 : 3), (byte)inet.Prefix, (byte)(IsCidr ? 1 : 0), (byte)(inet.Width / 8)]);
        Write(inet.Address, inet.Width, output);
    }

    internal override void WriteStored(in Datum value, IBufferWriter<byte> output)
    {
        InetValue inet = value.As<InetValue>();
        output.Write([(byte)inet.Width]);
        Write(inet.Network, inet.Width, output);
        output.Write([(byte)inet.Prefix]);
        Write(inet.Address, inet.Width, output);
    }

    internal override Datum ReadStored(ReadOnlySpan<byte> bytes)
    {
        int size = bytes is [32, ..] ? 4 : 16;
        CheckLength(bytes, 2 + 2 * size);
        return Datum.Custom(FromBytes(bytes[^size..], bytes[1 + size]));
    }

    private static void Write(UInt128 address, int width, IBufferWriter<byte> output)
    {
        BinaryPrimitives.WriteUInt128BigEndian(output.GetSpan(16), address << (128 - width));
        output.Advance(width / 8);
    }

    private static InetValue FromBytes(ReadOnlySpan<byte> bytes, int prefix) =>
        new(bytes.Length * 8, bytes.Length == 4 ? BinaryPrimitives.ReadUInt32BigEndian(bytes) : BinaryPrimitives.ReadUInt128BigEndian(bytes), prefix);

    private static byte? Octet(string text) => byte.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out byte value) ? value : null;

    private static InetValue? ParseSix(string text, int? prefix) =>
        !text.AsSpan().ContainsAnyExcept("0123456789abcdefABCDEF:.") && IPAddress.TryParse(text, out IPAddress? address)
            ? FromBytes(address.GetAddressBytes(), prefix ?? 128)
            : null;

    /// <summary>Octets at the end may be left out. A cidr without a prefix has that of its address class, or of the octets that it has.</summary>
    private InetValue? ParseFour(string text, int? prefix)
    {
        byte?[] octets = Array.ConvertAll(text.Split('.'), Octet);
        if (octets.Length > 4 || Array.IndexOf(octets, null) >= 0 || (!IsCidr && (prefix ?? 32) / 8 > octets.Length))
        {
            return null;
        }

        int ofClass = octets[0] switch { >= 240 => 32, >= 224 => 8, >= 192 => 24, >= 128 => 16, _ => 8 };
        byte[] bytes = [.. octets.Select(octet => octet!.Value), .. new byte[4 - octets.Length]];
        return FromBytes(bytes, prefix ?? (octets is [224] ? 4 : Math.Max(ofClass, octets.Length * 8)));
    }
}
