using System.Buffers.Binary;
using Picodata.Core;

namespace Picodata.Storage.Files;

/// <summary>
/// Checks the header, the checksums of all blocks and the end of a snapshot or log. It decodes no row, so it needs one small buffer
/// even where a block holds a transaction of gigabytes.
/// </summary>
public sealed class BlockCheck
{
    private const int BufferBytes = 64 << 10;

    private readonly byte[] buffer = new byte[BufferBytes];
    private readonly IFile file;
    private readonly long length;
    private long bufferStart;
    private int buffered;

    private BlockCheck(IFile file) => (this.file, length) = (file, file.Length);

    private static ReadOnlySpan<byte> ZstdFrame => [0x28, 0xb5, 0x2f, 0xfd];

    /// <summary>Returns the first damage, or null.</summary>
    /// <param name="mayBeUnfinished">The file may lack its EOF marker, and its last block may be torn.</param>
    public static LogProblem? FindDamage(IFile file, LogFileKind kind, bool mayBeUnfinished)
    {
        var check = new BlockCheck(file);
        if (!LogHeader.TryParse(check.Read(0, LogHeader.MaxLength), kind, out _, out int start, out LogProblem? problem))
        {
            return problem;
        }

        problem = check.CheckBlocks(start);
        return problem is not null && mayBeUnfinished && check.IsUnfinishedAt(problem) ? null : problem;
    }

    private bool IsUnfinishedAt(LogProblem problem)
    {
        var tail = new TailSearch(file, length);
        return problem.Kind == DamageKinds.NoEofMarker ? tail.FindBehind(problem.Offset) is null : tail.IsTorn(problem.Offset);
    }

    private LogProblem? CheckBlocks(long offset)
    {
        while (true)
        {
            ReadOnlySpan<byte> head = Read(offset, BlockFormat.FixheaderSize);
            if (head.StartsWith(BlockFormat.EofMarker))
            {
                return head.Length == BlockFormat.EofMarker.Length ? null : Damage(DamageKinds.DataAfterEof, "the end", "more data");
            }

            if (head.Length < BlockFormat.FixheaderSize)
            {
                return Damage(DamageKinds.NoEofMarker, "the EOF marker", "the end of the file");
            }

            if (BinaryPrimitives.ReadUInt32BigEndian(head) is not (BlockFormat.PlainMagic or BlockFormat.ZstdMagic))
            {
                return Damage(DamageKinds.BlockBadMagic, "a block", Convert.ToHexStringLower(head[..sizeof(uint)]));
            }

            if (!BlockFormat.TryReadFixheader(head, out bool isCompressed, out uint bytes, out uint expected, out string wrong))
            {
                return Damage(DamageKinds.BlockBadFixheader, "the header of a block", wrong);
            }

            long payload = offset + BlockFormat.FixheaderSize;
            if (payload + bytes > length)
            {
                return Damage(DamageKinds.NoEofMarker, $"a block of {bytes} bytes", "the end of the file");
            }

            bool isFrame = Read(payload, ZstdFrame.Length).SequenceEqual(ZstdFrame);
            if (Checksum(payload, payload + bytes) is var found && found != expected)
            {
                return Damage(DamageKinds.BlockBadCrc, $"checksum {expected:x8}", $"{found:x8}");
            }

            if (isFrame != isCompressed)
            {
                return Damage(DamageKinds.BlockBadMagic, isFrame ? "a compressed block" : "a plain block", "the other kind");
            }

            offset = payload + bytes;
        }

        LogProblem Damage(string kind, string expected, string found) => new(kind, offset, expected, found, IsError: true);
    }

    private uint Checksum(long from, long to)
    {
        uint crc = 0;
        while (from < to && Buffered(from, 1) is { IsEmpty: false } piece)
        {
            piece = piece[..(int)Math.Min(piece.Length, to - from)];
            crc = Crc32C.Continue(crc, piece);
            from += piece.Length;
        }

        return crc;
    }

    /// <summary>Fewer bytes only at the end of the file.</summary>
    private ReadOnlySpan<byte> Read(long offset, int count)
    {
        ReadOnlySpan<byte> bytes = Buffered(offset, count);
        return bytes[..Math.Min(count, bytes.Length)];
    }

    private ReadOnlySpan<byte> Buffered(long offset, int least)
    {
        if (offset + least > bufferStart + buffered)
        {
            (bufferStart, buffered) = (offset, file.Read(offset, buffer.AsSpan(0, (int)Math.Min(BufferBytes, length - offset))));
        }

        return buffer.AsSpan(0, buffered)[(int)(offset - bufferStart)..];
    }
}
