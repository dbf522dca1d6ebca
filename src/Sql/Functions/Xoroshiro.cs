using System.Numerics;

namespace Picodata.Sql.Functions;

/// <summary>The generator xoroshiro128**, which PostgreSQL's random() uses. For one thread.</summary>
internal sealed class Xoroshiro : Random
{
    private ulong first, second;

    /// <summary>All 128 bits of the state are drawn, since sessions that were seeded by an int would repeat each other's uuids.</summary>
    public Xoroshiro(Random source)
    {
        Span<ulong> state = stackalloc ulong[2];
        source.NextBytes(System.Runtime.InteropServices.MemoryMarshal.AsBytes(state));
        (first, second) = (state[0] | 1, state[1]);
    }

    /// <summary>Gives the values that PostgreSQL 15 gives behind <c>setseed</c>.</summary>
    /// <param name="seed">From -1 to 1.</param>
    public Xoroshiro(double seed)
    {
        ulong mixed = (ulong)(long)(((1L << 52) - 1) * seed);
        (first, second) = (SplitMix(ref mixed), SplitMix(ref mixed));
    }

    private ulong Step()
    {
        ulong value = BitOperations.RotateLeft(first * 5, 7) * 9, both = first ^ second;
        (first, second) = (BitOperations.RotateLeft(first, 24) ^ both ^ (both << 16), BitOperations.RotateLeft(both, 37));
        return value;
    }

    public override void NextBytes(Span<byte> buffer)
    {
        for (int i = 0; i < buffer.Length; i++)
        {
            buffer[i] = (byte)(Step() >> 56);
        }
    }

    protected override double Sample() => Math.ScaleB(Step() >> 12, -52);

    private static ulong SplitMix(ref ulong state)
    {
        ulong value = state += 0x9E3779B97F4A7C15;
        value = (value ^ (value >> 30)) * 0xBF58476D1CE4E5B9;
        value = (value ^ (value >> 27)) * 0x94D049BB133111EB;
        return value ^ (value >> 31);
    }
}
