using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;
using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// Reads the same field of many rows, by their addresses. One row's fields can only be found one after the other; many rows side by side keep the processor busy.
///
/// Addresses come from <see cref="IndexCursor.ReadRows"/> and <see cref="IndexLookups"/>, and are valid until the statement ends. Nothing is checked here.
/// Eight bytes of header stand before every row, so a value is loaded as the eight bytes that end with it.
///
/// The <c>Try</c> methods know the usual forms only, and give false at any other. They set a bit in <c>nils</c> for each nil, and 0 as its value.
/// </summary>
public static unsafe class RowFields
{
    private const byte Nil = 0xc0, Extension8 = 0xc7, FixedExtension8 = 0xd7, FixedExtension16 = 0xd8;
    private const int RowsAhead = 32;

    /// <summary>By the first byte of a value. Low byte: its size, 0 for the rare forms. High byte: the mask of the second byte, which adds to that.</summary>
    private static readonly ushort[] Sizes = [.. Enumerable.Range(0, 256).Select(SizeOf)];

    private static readonly byte[] Fixed = MakeFixed();

    /// <summary>A row without fields.</summary>
    public static long NoRow => (long)Unsafe.AsPointer(ref Fixed[8]);

    private static long NoField => NoRow + 1;

    /// <summary>Finds the first fields. Gives the fewest fields that any of the rows has: only so many can be reached by <see cref="Step"/>.</summary>
    /// <param name="wanted">The field that will be stepped to. Memory is asked for early, about as far as that lies.</param>
    public static int Begin(ReadOnlySpan<long> rows, Span<long> fields, int wanted)
    {
        uint fewest = int.MaxValue;
        for (int i = 0; i < rows.Length; i++)
        {
            if (Sse.IsSupported && i + RowsAhead < rows.Length)
            {
                Sse.Prefetch1((byte*)rows[i + RowsAhead]);
                Sse.Prefetch1((byte*)rows[i + RowsAhead] + Math.Min(8 * wanted, 64));
                Sse.Prefetch1((byte*)rows[i + RowsAhead] + Math.Min(8 * wanted, 128));
            }

            byte* at = (byte*)rows[i];
            fewest = Math.Min(fewest, RawTuple.ArrayHead(ref at));
            fields[i] = (long)at;
        }

        return (int)fewest;
    }

    /// <summary>Finds the fields that lie so many further, which all rows must have.</summary>
    public static void Step(ReadOnlySpan<long> fields, int steps, Span<long> further)
    {
        fixed (ushort* sizes = Sizes)
        fixed (long* from = fields, to = further[..fields.Length])
        {
            nint i = 0;
            for (; i + 4 <= fields.Length; i += 4)
            {
                (long a, long b, long c, long d) = (from[i], from[i + 1], from[i + 2], from[i + 3]);
                for (int left = steps; left > 0; left--)
                {
                    (a, b, c, d) = (Behind(a, sizes), Behind(b, sizes), Behind(c, sizes), Behind(d, sizes));
                }

                (to[i], to[i + 1], to[i + 2], to[i + 3]) = (a, b, c, d);
            }

            for (; i < fields.Length; i++)
            {
                to[i] = from[i];
                for (int left = steps; left > 0; left--)
                {
                    to[i] = Behind(to[i], sizes);
                }
            }
        }
    }

    /// <summary>Finds a field that some rows may lack: for those its missing value, or else a nil. <see cref="NoRow"/> has a nil.</summary>
    public static void Find(ReadOnlySpan<long> rows, int field, MissingValue? missing, Span<long> fields)
    {
        long absent = missing is null ? NoField : (long)missing.Address;
        for (int i = 0; i < rows.Length; i++)
        {
            byte* at = RawTuple.Field((byte*)rows[i], field);
            fields[i] = at != null ? (long)at : rows[i] == NoRow ? NoField : absent;
        }
    }

    /// <summary>The MessagePack of one field.</summary>
    public static ReadOnlySpan<byte> Bytes(long field) => new((byte*)field, (int)(RawTuple.Skip((byte*)field) - (byte*)field));

    /// <summary>A string that <see cref="TryStrings"/> found.</summary>
    public static ReadOnlySpan<byte> Text(long address, int length) => new((byte*)address, length);

    /// <summary>The last bytes of such a string, eight at most, as a number.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Tail(long address, int length) =>
        length == 0 ? 0 : Unsafe.ReadUnaligned<ulong>((byte*)address + length - 8) >> (64 - (8 * Math.Min(length, 8)));

    /// <summary>Integers that fit into 64 bits with sign.</summary>
    public static bool TryIntegers(ReadOnlySpan<long> fields, Span<long> values, Span<ulong> nils)
    {
        long tooLarge = 0;
        for (int i = 0; i < fields.Length; i++)
        {
            byte* at = (byte*)fields[i];
            int head = *at;
            if ((uint)(head - 0xcc) < 8)
            {
                int size = 1 << (head & 3), unused = 64 - (8 * size);
                long bits = (long)RawTuple.Read64(at + size - 7) << unused;
                values[i] = head < 0xd0 ? bits >>> unused : bits >> unused;
                tooLarge |= head == 0xcf ? bits : 0;
            }
            else if ((sbyte)head >= -32)
            {
                values[i] = (sbyte)head;
            }
            else if (!TryNil(head, i, values, nils))
            {
                return false;
            }
        }

        return tooLarge >= 0;
    }

    /// <summary>Decimals of up to 15 digits, each with its scale of 0 to 18.</summary>
    public static bool TryDecimals(ReadOnlySpan<long> fields, Span<long> digits, Span<int> scales, Span<ulong> nils)
    {
        fixed (ushort* sizes = Sizes)
        {
            for (int i = 0; i < fields.Length; i++)
            {
                byte* at = (byte*)fields[i];
                int head = *at, isLong = head == Extension8 ? 1 : 0;
                if ((isLong | ((uint)(head - 0xd5) < 3 ? 1 : 0)) == 0)
                {
                    scales[i] = 0;
                    if (!TryNil(head, i, digits, nils))
                    {
                        return false;
                    }

                    continue;
                }

                int size = (byte)sizes[head] + (at[1] & -isLong), packedBytes = size - 3 - isLong;
                if (at[1 + isLong] != MsgPackExtensions.Decimal || (uint)(packedBytes - 1) > 7 || at[2 + isLong] > 18)
                {
                    return false;
                }

                ulong packed = RawTuple.Read64(at + size - 8) & (ulong.MaxValue >> (64 - (8 * packedBytes)));
                long value = Unpack(packed >> 4), negative = -((0x2800L >> (int)(packed & 15)) & 1);
                digits[i] = (value ^ negative) - negative;
                scales[i] = at[2 + isLong];
            }
        }

        return true;
    }

    /// <summary>Moments, in microseconds since 1970, that are less than 2^40 seconds away from it.</summary>
    public static bool TryMoments(ReadOnlySpan<long> fields, Span<long> micros, Span<ulong> nils)
    {
        for (int i = 0; i < fields.Length; i++)
        {
            byte* at = (byte*)fields[i];
            if (*at is FixedExtension8 or FixedExtension16 && at[1] == MsgPackExtensions.Datetime)
            {
                long seconds = BinaryPrimitives.ReadInt64LittleEndian(new ReadOnlySpan<byte>(at + 2, 8));
                uint nanos = *at == FixedExtension8 ? 0 : BinaryPrimitives.ReadUInt32LittleEndian(new ReadOnlySpan<byte>(at + 10, 4));
                if ((ulong)(seconds + (1L << 40)) >= 1UL << 41 || nanos > 999_999_999)
                {
                    return false;
                }

                micros[i] = (seconds * 1_000_000) + (nanos / 1000);
            }
            else if (!TryNil(*at, i, micros, nils))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Where the bytes of strings are, and how many. False only for what is no string.</summary>
    public static bool TryStrings(ReadOnlySpan<long> fields, Span<long> addresses, Span<int> lengths, Span<ulong> nils)
    {
        for (int i = 0; i < fields.Length; i++)
        {
            byte* at = (byte*)fields[i];
            int head = *at;
            if ((head & 0xe0) == 0xa0)
            {
                (addresses[i], lengths[i]) = ((long)at + 1, head & 0x1f);
            }
            else if (head is >= 0xd9 and <= 0xdb)
            {
                (addresses[i], lengths[i]) = ((long)at + 1 + (1 << (head - 0xd9)), head == 0xd9 ? at[1] : RawTuple.ReadBytes(at).Length);
            }
            else if (TryNil(head, i, addresses, nils))
            {
                lengths[i] = 0;
            }
            else
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Another field follows, so the second byte may be read.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static long Behind(long field, ushort* sizes)
    {
        uint size = sizes[*(byte*)field];
        return size == 0 ? (long)RawTuple.Skip((byte*)field) : field + (byte)size + (((byte*)field)[1] & (size >> 8));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryNil(int head, int row, Span<long> values, Span<ulong> nils)
    {
        values[row] = 0;
        nils[row >> 6] |= 1UL << row;
        return head == Nil;
    }

    /// <summary>Sixteen digits of four bits each: pairs are joined, then pairs of pairs, and so on.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static long Unpack(ulong packed)
    {
        packed -= ((packed >> 4) & 0x0f0f0f0f0f0f0f0f) * (16 - 10);
        packed -= ((packed >> 8) & 0x00ff00ff00ff00ff) * (256 - 100);
        packed -= ((packed >> 16) & 0x0000ffff0000ffff) * (65_536 - 10_000);
        return (long)(packed - ((packed >> 32) * ((1UL << 32) - 100_000_000)));
    }

    private static ushort SizeOf(int head) => (ushort)(head switch
    {
        <= 0x7f or >= 0xe0 or Nil or 0xc2 or 0xc3 => 1,
        >= 0xa0 and <= 0xbf => 1 + (head & 0x1f),
        >= 0xca and <= 0xd3 => 1 + (1 << (head & 3)),
        >= 0xd4 and <= FixedExtension16 => 2 + (1 << (head - 0xd4)),
        0xc4 or 0xd9 => 0xff02,
        Extension8 => 0xff03,
        _ => 0,
    });

    private static byte[] MakeFixed()
    {
        byte[] bytes = GC.AllocateArray<byte>(16, pinned: true);
        (bytes[8], bytes[9]) = (0x90, Nil);
        return bytes;
    }
}
