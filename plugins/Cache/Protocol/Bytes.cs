using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace Picodata.Cache;

/// <summary>Compares keys and members by their bytes.</summary>
internal sealed class Bytes : IEqualityComparer<byte[]>
{
    private const int LongestWord = 32;

    public static Bytes Comparer { get; } = new();

    /// <summary>The stored hash that orders a scan: CRC-32C without its two inversions. It must never change.</summary>
    public static long SlotOf(ReadOnlySpan<byte> bytes)
    {
        uint crc = 0;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        }

        foreach (byte one in bytes)
        {
            crc = BitOperations.Crc32C(crc, one);
        }

        return crc;
    }

    /// <summary>A command's name or option in lower case. Empty for what is too long to be one.</summary>
    public static string Word(byte[] argument) =>
        argument.Length > LongestWord ? "" : Encoding.Latin1.GetString(argument).ToLowerInvariant();

    /// <summary>An argument for an error message.</summary>
    public static string Excerpt(byte[] argument, int most = 128) =>
        Encoding.Latin1.GetString(argument, 0, Math.Min(argument.Length, most)).Split('\0')[0];

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public int GetHashCode(byte[] obj)
    {
        var hash = new HashCode();
        hash.AddBytes(obj);
        return hash.ToHashCode();
    }
}
