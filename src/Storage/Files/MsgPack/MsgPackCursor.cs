using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Picodata.Storage.Files;

/// <summary>
/// Writes MessagePack numbers into a span that is known to be long enough. Its methods are inlined and its position stays in a register,
/// so it is several times faster than <see cref="MsgPackWriter"/> for a fixed sequence of short values.
/// </summary>
internal ref struct MsgPackCursor(Span<byte> target)
{
    private readonly Span<byte> target = target;

    /// <summary>The bytes written.</summary>
    public int Length { get; private set; }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void WriteByte(byte value) => target[Length++] = value;

    /// <summary>Writes the shortest form, which has at most 9 bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void WriteUInt64(ulong value)
    {
        if (value <= 0x7f)
        {
            WriteByte((byte)value);
        }
        else if (value <= byte.MaxValue)
        {
            Take(0xcc, 1)[0] = (byte)value;
        }
        else if (value <= ushort.MaxValue)
        {
            BinaryPrimitives.WriteUInt16BigEndian(Take(0xcd, 2), (ushort)value);
        }
        else if (value <= uint.MaxValue)
        {
            BinaryPrimitives.WriteUInt32BigEndian(Take(0xce, 4), (uint)value);
        }
        else
        {
            BinaryPrimitives.WriteUInt64BigEndian(Take(0xcf, 8), value);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void WriteDouble(double value) => BinaryPrimitives.WriteDoubleBigEndian(Take(0xcb, 8), value);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Take(byte head, int count)
    {
        WriteByte(head);
        Length += count;
        return target.Slice(Length - count, count);
    }
}
