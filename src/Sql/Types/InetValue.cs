using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>A value of inet or cidr. IPv4 comes before IPv6; then the network counts, the length of the prefix, and the host.</summary>
internal sealed class InetValue(int width, UInt128 address, int prefix) : CustomValue
{
    /// <summary>Bits of the address: 32 or 128.</summary>
    public int Width => width;

    public UInt128 Address => address;

    /// <summary>Leading bits that name the network.</summary>
    public int Prefix => prefix;

    public UInt128 AllBits => UInt128.MaxValue >> (128 - width);

    public UInt128 HostMask => prefix == width ? 0 : AllBits >> prefix;

    public UInt128 Network => address & ~HostMask;

    public override SqlType Type => SqlType.Inet;

    private (int, UInt128, int, UInt128) Key => (width, Network, prefix, address);

    /// <summary>Another value of this family.</summary>
    public Datum With(UInt128 newAddress, int? newPrefix = null) => Datum.Custom(new InetValue(width, newAddress & AllBits, newPrefix ?? prefix));

    /// <summary>True when the other's network is this one or lies within it.</summary>
    public bool Contains(InetValue other) => width == other.Width && prefix <= other.Prefix && (other.Address & ~HostMask) == Network;

    /// <summary>The address without its prefix. For IPv6 the longest run of zeros is left out (RFC 5952).</summary>
    public string Host()
    {
        string dotted = $"{(byte)(address >> 24)}.{(byte)(address >> 16)}.{(byte)(address >> 8)}.{(byte)address}";
        if (width == 32)
        {
            return dotted;
        }

        if (address >> 32 == 0xffff || (address > ushort.MaxValue && address <= uint.MaxValue))
        {
            return (address > uint.MaxValue ? "::ffff:" : "::") + dotted;
        }

        string[] groups = [.. Enumerable.Range(0, 8).Select(i => $"{(ushort)(address >> (112 - 16 * i)):x}")];
        int longest = 0, end = 0;
        for (int i = 0, run = 0; i < groups.Length; i++)
        {
            run = groups[i] == "0" ? run + 1 : 0;
            (longest, end) = run > longest ? (run, i + 1) : (longest, end);
        }

        return longest < 2 ? string.Join(':', groups) : $"{string.Join(':', groups[..(end - longest)])}::{string.Join(':', groups[end..])}";
    }

    public override string ToString() => $"{Host()}/{prefix}";

    public override int CompareTo(CustomValue other) => Key.CompareTo(((InetValue)other).Key);

    public override int Hash() => Key.GetHashCode();
}
