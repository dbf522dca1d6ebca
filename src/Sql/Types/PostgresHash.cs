using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>PostgreSQL's hash of a value: Bob Jenkins' lookup3 over its bytes, with PostgreSQL's start.</summary>
internal static class PostgresHash
{
    /// <summary>Of a text, a byte string, a UUID, or a value that is kept as an integer.</summary>
    public static ulong Of(in Datum value, ulong seed)
    {
        switch (value.Kind)
        {
            case DatumKind.Text:
                return Of(Encoding.UTF8.GetBytes(value.AsText), seed);
            case DatumKind.Bytes:
                return Of(value.AsBytes, seed);
            case DatumKind.Uuid:
                return Of(value.AsUuid.ToByteArray(bigEndian: true), seed);
            default:
                // folded so that integers of all widths have one hash
                long number = value.AsInt;
                Span<byte> word = stackalloc byte[sizeof(uint)];
                BinaryPrimitives.WriteUInt32LittleEndian(word, unchecked((uint)number ^ (uint)((number >= 0 ? number : ~number) >> 32)));
                return Of(word, seed);
        }
    }

    /// <summary>The lower half is the hash of 32 bits, if the seed is 0.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes, ulong seed)
    {
        unchecked
        {
            uint start = 0x9E3779B9 + (uint)bytes.Length + 3923095;
            Span<uint> state = [start + (uint)(seed >> 32), start + (uint)seed, start];
            if (seed != 0)
            {
                Mix(state);
            }

            for (; bytes.Length >= 12; bytes = bytes[12..])
            {
                for (int i = 0; i < 3; i++)
                {
                    state[i] += BinaryPrimitives.ReadUInt32LittleEndian(bytes[(4 * i)..]);
                }

                Mix(state);
            }

            // the lowest byte of the third word is left out
            for (int i = 0; i < bytes.Length; i++)
            {
                state[i / 4] += (uint)bytes[i] << (8 * (i < 8 ? i % 4 : i - 7));
            }

            Finish(state);
            return ((ulong)state[1] << 32) | state[2];
        }
    }

    private static void Mix(Span<uint> state)
    {
        ReadOnlySpan<byte> turns = [4, 6, 8, 16, 19, 4];
        for (int i = 0; i < turns.Length; i++)
        {
            (int own, int next, int former) = (i % 3, (i + 1) % 3, (i + 2) % 3);
            state[own] = unchecked(state[own] - state[former]) ^ BitOperations.RotateLeft(state[former], turns[i]);
            state[former] = unchecked(state[former] + state[next]);
        }
    }

    private static void Finish(Span<uint> state)
    {
        ReadOnlySpan<byte> turns = [14, 11, 25, 16, 4, 14, 24];
        for (int i = 0; i < turns.Length; i++)
        {
            (int own, int former) = ((i + 2) % 3, (i + 1) % 3);
            state[own] = unchecked((state[own] ^ state[former]) - BitOperations.RotateLeft(state[former], turns[i]));
        }
    }
}
