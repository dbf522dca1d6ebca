using System.Buffers.Binary;

namespace Picodata.Core;

/// <summary>
/// Reads frames from a stream between instances: the length of what follows (4 bytes, little-endian), the kind (1 byte), the body. One thread at a time; a frame is valid until the next one is asked for.
/// </summary>
/// <param name="mostBytes">Longer bodies are <see cref="InvalidDataException"/>.</param>
/// <param name="onPiece">Called when a part of a frame has arrived and more is awaited.</param>
public sealed class FrameReader(Stream stream, int mostBytes, Action? onPiece = null)
{
    private const int HeadLength = 5, SmallBuffer = 16 << 10;

    /// <summary>A larger frame has a buffer of its own, which is never written again.</summary>
    public const int KeptBuffer = 8 << 20;

    private byte[] incoming = new byte[SmallBuffer];
    private int begin;
    private int end;

    /// <summary>Kind of the frame that was read last.</summary>
    public byte Kind { get; private set; }

    /// <summary>Its body.</summary>
    public ReadOnlyMemory<byte> Body { get; private set; }

    /// <summary>Reads the next frame; false at the end of the stream, <see cref="EndOfStreamException"/> when that is within a frame.</summary>
    public async ValueTask<bool> ReadAsync(CancellationToken cancel)
    {
        if (!await FillAsync(HeadLength, cancel).ConfigureAwait(false))
            return false;
        int length = BinaryPrimitives.ReadInt32LittleEndian(incoming.AsSpan(begin)) - 1;
        if (length < 0 || length > mostBytes)
            throw new InvalidDataException($"a frame of {length} bytes");
        Kind = incoming[begin + 4];
        begin += HeadLength;
        if (!await FillAsync(length, cancel).ConfigureAwait(false))
            throw new EndOfStreamException("the stream ended in the middle of a frame");
        Body = incoming.AsMemory(begin, length);
        begin += length;
        return true;
    }

    /// <summary>The present frame stays valid while the next one is read.</summary>
    public void KeepBody()
    {
        byte[] next = new byte[Math.Max(SmallBuffer, end - begin)];
        incoming.AsSpan(begin, end - begin).CopyTo(next);
        (incoming, begin, end) = (next, 0, end - begin);
    }

    /// <summary>Reads, with all that has arrived, until so many bytes are there; false when the stream ends before the first of them.</summary>
    private async ValueTask<bool> FillAsync(int count, CancellationToken cancel)
    {
        int there = end - begin;
        if (there >= count)
            return true;
        if (count > incoming.Length - begin || there == 0)
        {
            bool fits = count <= incoming.Length && incoming.Length <= KeptBuffer;
            byte[] next = fits ? incoming : new byte[Math.Max(count, SmallBuffer)];
            incoming.AsSpan(begin, there).CopyTo(next);
            (incoming, begin, end) = (next, 0, there);
        }
        while (end - begin < count)
        {
            int read = await stream.ReadAsync(incoming.AsMemory(end), cancel).ConfigureAwait(false);
            if (read == 0)
                return end == begin ? false : throw new EndOfStreamException("the stream ended in the middle of a frame");
            end += read;
            if (end - begin < count)
                onPiece?.Invoke();
        }
        return true;
    }
}
