using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// The hash of a key of PARTITION BY HASH. It has PostgreSQL's value, since a dump puts each row straight into its partition:
/// Bob Jenkins' lookup3 over the value's bytes, with PostgreSQL's start and seed.
/// </summary>
internal static class PartitionHash
{
    private const ulong Seed = 0x7A5B22367996DCFD;

    /// <summary>True for the types whose hash is known here.</summary>
    public static bool Knows(SqlType type) =>
        type.IsInteger || type.IsString || type.Kind is DatumKind.Bool or DatumKind.Date or DatumKind.Time or DatumKind.Timestamp or DatumKind.Uuid || type == SqlType.Bytea;

    /// <summary>NULLs count for nothing.</summary>
    public static ulong Of(ReadOnlySpan<BoundValue> key)
    {
        ulong hash = 0;
        foreach (BoundValue part in key)
        {
            if (!part.Value.IsNull)
            {
                hash ^= unchecked(Of(part.Value) + 0x49A0F4DD15E5A8E3 + (hash << 54) + (hash >> 7));
            }
        }

        return hash;
    }

    private static ulong Of(in Datum value)
    {
        switch (value.Kind)
        {
            case DatumKind.Text:
                return Of(Encoding.UTF8.GetBytes(value.AsText));
            case DatumKind.Bytes:
                return Of(value.AsBytes);
            case DatumKind.Uuid:
                return Of(value.AsUuid.ToByteArray(bigEndian: true));
            default:
                // folded so that integers of all widths have one hash
                long number = value.AsInt;
                Span<byte> word = stackalloc byte[sizeof(uint)];
                BinaryPrimitives.WriteUInt32LittleEndian(word, unchecked((uint)number ^ (uint)((number >= 0 ? number : ~number) >> 32)));
                return Of(word);
        }
    }

    private static ulong Of(ReadOnlySpan<byte> bytes)
    {
        unchecked
        {
            uint start = 0x9E3779B9 + (uint)bytes.Length + 3923095;
            Span<uint> state = [start + (uint)(Seed >> 32), start + (uint)Seed, start];
            Mix(state);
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
