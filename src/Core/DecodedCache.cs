using System.Numerics;
using System.Runtime.InteropServices;

namespace Picodata.Core;

/// <summary>
/// Keeps the values of byte strings that come again and again, such as the names of statements. Each slot has the last value that
/// has hashed to it. Thread-safe.
/// </summary>
/// <param name="longest">No share of memory counts the entries, so longer bytes are decoded each time.</param>
/// <param name="decode">Its results must be immutable.</param>
public sealed class DecodedCache<T>(int slots, int longest, Func<ReadOnlySpan<byte>, T> decode)
{
    private readonly Entry?[] entries = new Entry?[slots];

    public T Get(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > longest)
        {
            return decode(bytes);
        }

        int slot = (int)(((ulong)HashOf(bytes) * (uint)entries.Length) >> 32);
        return entries[slot] is { } known && bytes.SequenceEqual(known.Bytes)
            ? known.Value
            : (entries[slot] = new Entry(bytes.ToArray(), decode(bytes))).Value;
    }

    private static uint HashOf(ReadOnlySpan<byte> bytes)
    {
        uint hash = 0;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
        {
            hash = BitOperations.Crc32C(hash, MemoryMarshal.Read<ulong>(bytes));
        }

        foreach (byte last in bytes)
        {
            hash = BitOperations.Crc32C(hash, last);
        }

        return hash;
    }

    private sealed record Entry(byte[] Bytes, T Value);
}
