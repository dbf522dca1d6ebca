using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;

namespace Picodata.Storage;

/// <summary>
/// Computes the same sum as <see cref="RowSum"/>, several times faster. A call into the system's SHA-256 costs more than hashing a short
/// row does, so short rows are hashed here: eight at a time, one in each lane of a vector (FIPS 180-4). Used by one thread.
/// </summary>
public sealed class RowSumBatch
{
    private const int Lanes = 8, BlockBytes = 64, BlockWords = 16, PaddingBytes = 9;

    /// <summary>Longer rows go to the system's SHA-256, which is faster for them.</summary>
    private const int MostBlocks = 6;

    /// <summary>Padded rows that wait, apart by their number of blocks: all lanes of a batch take the same number of steps.</summary>
    private readonly byte[][] waiting = [.. Enumerable.Range(0, MostBlocks + 1).Select(blocks => new byte[Lanes * blocks * BlockBytes])];
    private readonly int[] counts = new int[MostBlocks + 1];
    private RowSum sum;

    private static ReadOnlySpan<uint> InitialState =>
        [0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19];

    private static ReadOnlySpan<uint> RoundConstants =>
    [
        0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
        0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
        0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
        0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
        0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
        0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
        0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
        0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
    ];

    public void Add(ReadOnlySpan<byte> tuple)
    {
        int blocks = (tuple.Length + PaddingBytes + BlockBytes - 1) / BlockBytes;
        if (blocks > MostBlocks || !Vector256.IsHardwareAccelerated)
        {
            sum.Add(tuple);
            return;
        }

        Span<byte> padded = waiting[blocks].AsSpan(counts[blocks] * blocks * BlockBytes, blocks * BlockBytes);
        tuple.CopyTo(padded);
        padded[tuple.Length..].Clear();
        padded[tuple.Length] = 0x80;
        BinaryPrimitives.WriteUInt64BigEndian(padded[^sizeof(ulong)..], (ulong)tuple.Length * 8);
        if (++counts[blocks] == Lanes)
        {
            Hash(blocks);
        }
    }

    /// <summary>Returns the sum of the rows that were added since the last call.</summary>
    public RowSum Take()
    {
        for (int blocks = 1; blocks <= MostBlocks; blocks++)
        {
            if (counts[blocks] > 0)
            {
                Hash(blocks);
            }
        }

        RowSum taken = sum;
        sum = default;
        return taken;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Compress(Span<Vector256<uint>> state, Span<Vector256<uint>> words)
    {
        for (int i = BlockWords; i < words.Length; i++)
        {
            Vector256<uint> far = words[i - 15], near = words[i - 2];
            words[i] = words[i - 16] + (Rotate(far, 7) ^ Rotate(far, 18) ^ (far >>> 3))
                + words[i - 7] + (Rotate(near, 17) ^ Rotate(near, 19) ^ (near >>> 10));
        }

        Vector256<uint> a = state[0], b = state[1], c = state[2], d = state[3], e = state[4], f = state[5], g = state[6], h = state[7];
        for (int i = 0; i < words.Length; i++)
        {
            Vector256<uint> first = h + Vector256.Create(RoundConstants[i]) + words[i]
                + (g ^ (e & (f ^ g))) + (Rotate(e, 6) ^ Rotate(e, 11) ^ Rotate(e, 25));
            Vector256<uint> second = (Rotate(a, 2) ^ Rotate(a, 13) ^ Rotate(a, 22)) + ((a & b) | (c & (a | b)));
            (h, g, f, e, d, c, b, a) = (g, f, e, d + first, c, b, a, first + second);
        }

        (state[0], state[1], state[2], state[3]) = (state[0] + a, state[1] + b, state[2] + c, state[3] + d);
        (state[4], state[5], state[6], state[7]) = (state[4] + e, state[5] + f, state[6] + g, state[7] + h);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<uint> Rotate(Vector256<uint> value, int bits) => (value >>> bits) | (value << (32 - bits));

    /// <summary>Hashes the waiting rows of one length. Unused lanes hash what earlier rows left there, and are ignored.</summary>
    private void Hash(int blocks)
    {
        Span<Vector256<uint>> state = stackalloc Vector256<uint>[InitialState.Length];
        Span<Vector256<uint>> words = stackalloc Vector256<uint>[RoundConstants.Length];
        for (int i = 0; i < state.Length; i++)
        {
            state[i] = Vector256.Create(InitialState[i]);
        }

        Span<uint> laneWords = MemoryMarshal.Cast<Vector256<uint>, uint>(words);
        for (int block = 0; block < blocks; block++)
        {
            for (int lane = 0; lane < Lanes; lane++)
            {
                ReadOnlySpan<byte> bytes = waiting[blocks].AsSpan(((lane * blocks) + block) * BlockBytes, BlockBytes);
                for (int word = 0; word < BlockWords; word++)
                {
                    laneWords[(word * Lanes) + lane] = BinaryPrimitives.ReadUInt32BigEndian(bytes[(word * sizeof(uint))..]);
                }
            }

            Compress(state, words);
        }

        Span<byte> hash = stackalloc byte[16];
        for (int lane = 0; lane < counts[blocks]; lane++)
        {
            for (int word = 0; word < hash.Length / sizeof(uint); word++)
            {
                BinaryPrimitives.WriteUInt32BigEndian(hash[(word * sizeof(uint))..], state[word][lane]);
            }

            sum.AddHash(hash);
        }

        counts[blocks] = 0;
    }
}
