using System.Buffers.Binary;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Replication;

/// <summary>
/// Frames over a stream (<see cref="ReplicationWire"/>). One thread writes and one reads at a time; a frame that was read is valid until the next.
/// </summary>
/// <param name="silence">Restarts with each piece of a large frame, and does not run while the reader works on large rows.</param>
internal sealed class FrameStream(Stream stream, SilenceLimit? silence = null) : IDisposable
{
    /// <summary>Larger rows are compressed or sent in pieces of this size, so that no buffer holds a copy of them.</summary>
    private const int PieceSize = 1 << 20;

    private readonly MsgPackWriter outgoing = new(4096);
    private readonly MsgPackWriter unpacked = new(256);
    private readonly FrameReader reader = new(stream, ReplicationWire.MaxFrame, silence is null ? null : silence.Begin);
    private ZstdCodec? codec;

    public Stream Stream => stream;

    /// <summary>Kind of the frame that was read last.</summary>
    public FrameKind Kind => (FrameKind)reader.Kind;

    /// <summary>Its body.</summary>
    public ReadOnlyMemory<byte> Body => reader.Body;

    /// <summary>Reads the next frame; false at the end of the stream.</summary>
    public ValueTask<bool> ReadAsync(CancellationToken cancel)
    {
        unpacked.Clear();
        silence?.Resume();
        return reader.ReadAsync(cancel);
    }

    /// <summary>Behind the last frame: waits until the other side has closed the stream (W4).</summary>
    public async ValueTask WaitForEndAsync(TimeProvider time, CancellationToken cancel)
    {
        using var limit = new SilenceLimit(ReplicationWire.Silence, time, cancel);
        try
        {
            while (await ReadAsync(limit.Token).ConfigureAwait(false))
            {
                // acknowledgements that were on their way
            }
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or InvalidDataException)
        {
            // however it ended: the other side has what it was told, or comes back
        }
    }

    /// <summary>A frame of integers.</summary>
    public ValueTask WriteAsync(FrameKind kind, ReadOnlySpan<long> numbers, CancellationToken cancel)
    {
        Begin(kind);
        foreach (long number in numbers)
            WriteLong(number);
        return SendAsync(cancel);
    }

    /// <summary>A frame of integers and a text or raw bytes behind them.</summary>
    public ValueTask WriteAsync(FrameKind kind, ReadOnlySpan<long> numbers, ReadOnlySpan<byte> rest, CancellationToken cancel)
    {
        Begin(kind);
        foreach (long number in numbers)
            WriteLong(number);
        outgoing.WriteRaw(rest);
        return SendAsync(cancel);
    }

    /// <summary>A frame whose rows are packed when that is wanted and worth it. Returns the bytes sent.</summary>
    public async ValueTask<int> WriteRowsAsync(FrameKind kind, long[] numbers, ReadOnlyMemory<byte> rows, bool pack, CancellationToken cancel)
    {
        Begin(kind);
        foreach (long number in numbers)
            WriteLong(number);
        bool packs = pack && rows.Length is >= ReplicationWire.PackFrom and < BlockFormat.LargePayload;
        WriteInt(packs ? rows.Length : 0);
        WriteInt((int)Crc32C.Compute(rows.Span));
        if (!packs)
            outgoing.WriteRaw(TakePiece(ref rows).Span);
        while (packs && !rows.IsEmpty)
            (codec ??= new ZstdCodec(1)).Compress(TakePiece(ref rows).Span, outgoing);
        await SendAsync(cancel, rows).ConfigureAwait(false);
        return outgoing.Length + rows.Length;
    }

    /// <summary>The rows of a frame that was read, behind <paramref name="head"/> bytes that end with length and checksum; valid until the next frame.</summary>
    public ReadOnlyMemory<byte> Rows(int headLength)
    {
        ReadOnlySpan<byte> span = Body.Span;
        if (span.Length < headLength)
            throw new InvalidDataException("a truncated frame");
        int length = BinaryPrimitives.ReadInt32LittleEndian(span[(headLength - 8)..]);
        uint crc = BinaryPrimitives.ReadUInt32LittleEndian(span[(headLength - 4)..]);
        ReadOnlyMemory<byte> rows = Body[headLength..];
        if (Math.Max(length, rows.Length) > PieceSize)
            silence?.Suspend();
        if (length != 0)
        {
            unpacked.Clear();
            if (length is > PieceSize and < int.MaxValue - (2 * PieceSize))
                unpacked.GetSpan(length + PieceSize); // The decoder asks for room beyond the end.
            if ((codec ??= new ZstdCodec()).Decompress(rows.Span, unpacked, Math.Max(length, 0)) != UnpackResult.Done || unpacked.Length != length)
                throw new InvalidDataException("compressed rows that cannot be decompressed");
            rows = unpacked.WrittenMemory;
        }
        return Crc32C.Compute(rows.Span) == crc ? rows : throw new InvalidDataException("rows with a wrong checksum");
    }

    public void Dispose() => codec?.Dispose();

    private void Begin(FrameKind kind)
    {
        outgoing.Clear();
        WriteInt(0);
        outgoing.WriteByte((byte)kind);
    }

    private void WriteLong(long number)
    {
        BinaryPrimitives.WriteInt64LittleEndian(outgoing.GetSpan(8), number);
        outgoing.Advance(8);
    }

    private void WriteInt(int number)
    {
        BinaryPrimitives.WriteInt32LittleEndian(outgoing.GetSpan(4), number);
        outgoing.Advance(4);
    }

    private static ReadOnlyMemory<byte> TakePiece(ref ReadOnlyMemory<byte> bytes)
    {
        ReadOnlyMemory<byte> piece = bytes[..Math.Min(bytes.Length, PieceSize)];
        bytes = bytes[piece.Length..];
        return piece;
    }

    /// <param name="rest">The end of the frame, which is not in the buffer.</param>
    private async ValueTask SendAsync(CancellationToken cancel, ReadOnlyMemory<byte> rest = default)
    {
        BinaryPrimitives.WriteInt32LittleEndian(outgoing.Written(0, 4), outgoing.Length - 4 + rest.Length);
        await stream.WriteAsync(outgoing.WrittenMemory, cancel).ConfigureAwait(false);
        while (!rest.IsEmpty)
            await stream.WriteAsync(TakePiece(ref rest), cancel).ConfigureAwait(false);
        await stream.FlushAsync(cancel).ConfigureAwait(false);
    }
}
