using System.Buffers.Binary;
using System.Numerics;
using System.Security.Cryptography;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// The file <c>NAME.repair/FILE.sums</c>, which locates and repairs damage in one file of a backup (docs/reference/backup-format.md).
///
/// 1. The file is divided into segments of 16 MiB, and these into chunks of 4 KiB. Each chunk has a checksum.
/// 2. With parity, chunk i of a segment is in column i mod C, where C is a sixteenth of its chunks. Each column has the XOR of its chunks.
/// 3. So one chunk of each column can be rebuilt, which covers any run of C damaged chunks.
/// 4. Nothing here is trusted: the SHA-256 in the manifest decides whether a file is whole.
/// </summary>
/// <param name="Length">The length of the backup's file.</param>
/// <param name="Sha256">Its checksum.</param>
internal sealed record RepairData(string Path, long Length, string Sha256, bool HasParity)
{
    public const int ChunkBytes = 4096, SegmentBytes = 16 << 20;

    public const string FolderEnding = ".repair";

    private const int ChunksAColumn = 16, HeaderBytes = 53;

    private static ReadOnlySpan<byte> Magic => "PICOSUM1"u8;

    public static string PathOf(string backup, string file) => System.IO.Path.Combine(backup + FolderEnding, file + ".sums");

    public static uint Checksum(ReadOnlySpan<byte> bytes) => Crc32C.Continue(uint.MaxValue, bytes);

    public static int ChunksOf(int segmentBytes) => (segmentBytes + ChunkBytes - 1) / ChunkBytes;

    public static int ColumnsOf(int segmentBytes) => (ChunksOf(segmentBytes) + ChunksAColumn - 1) / ChunksAColumn;

    public static Span<byte> Chunk(Span<byte> segment, int index) =>
        segment[(index * ChunkBytes)..Math.Min(segment.Length, (index + 1) * ChunkBytes)];

    public static void Xor(Span<byte> target, ReadOnlySpan<byte> source)
    {
        int at = 0;
        for (; at + Vector<byte>.Count <= source.Length; at += Vector<byte>.Count)
        {
            (new Vector<byte>(target[at..]) ^ new Vector<byte>(source[at..])).CopyTo(target[at..]);
        }

        for (; at < source.Length; at++)
        {
            target[at] ^= source[at];
        }
    }

    /// <summary>Null if the file is missing, or its header is damaged.</summary>
    public static RepairData? Read(IFileSystem files, string path)
    {
        if (!files.FileExists(path))
        {
            return null;
        }

        using IFile file = files.OpenRead(path);
        Span<byte> head = stackalloc byte[HeaderBytes];
        return file.Read(0, head) == HeaderBytes && head.StartsWith(Magic)
            && BinaryPrimitives.ReadUInt32LittleEndian(head[49..]) == Checksum(head[..49])
            ? new RepairData(path, BinaryPrimitives.ReadInt64LittleEndian(head[8..]), Convert.ToHexStringLower(head[16..48]), head[48] == 1)
            : null;
    }

    /// <summary>The records are followed by their checksum, so the checksum of both together is zero.</summary>
    public bool IsIntact(IFileSystem files, CancellationToken cancel)
    {
        using IFile file = files.OpenRead(Path);
        uint crc = uint.MaxValue;
        long length = BackedBytes.Read(
            file, (bytes, end) => crc = Crc32C.Continue(crc, bytes.Span[(end == bytes.Length ? HeaderBytes : 0)..]), cancel);
        return crc == 0 && length == OffsetOf(Length) + RecordBytes((int)(Length % SegmentBytes)) + sizeof(uint);
    }

    /// <summary>The offset of the record for the segment with this byte of the backup's file.</summary>
    public long OffsetOf(long position) => HeaderBytes + (position / SegmentBytes * RecordBytes(SegmentBytes));

    /// <summary>A record has the checksums of a segment's chunks, and then the parity of its columns.</summary>
    public int RecordBytes(int segmentBytes) =>
        (ChunksOf(segmentBytes) * sizeof(uint)) + (HasParity ? ColumnsOf(segmentBytes) * ChunkBytes : 0);

    /// <summary>Throws <see cref="InvalidDataException"/>, and writes nothing, if the source is damaged.</summary>
    public void Write(IFileSystem files, IFile source, CancellationToken cancel) => WholeFile.Write(files, Path, target =>
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        (long written, uint crc) = (0, uint.MaxValue);
        byte[] head = [.. Magic, .. new byte[sizeof(long)], .. Convert.FromHexString(Sha256), HasParity ? (byte)1 : (byte)0];
        BinaryPrimitives.WriteInt64LittleEndian(head.AsSpan(Magic.Length), Length);
        target.Reserve(0, OffsetOf(Length));
        Append(head);
        AppendChecksum();
        crc = uint.MaxValue;
        for (long start = 0; start < Length; start += SegmentBytes)
        {
            cancel.ThrowIfCancellationRequested();
            Append(RecordOf(source, start, (int)Math.Min(SegmentBytes, Length - start), hash));
        }

        AppendChecksum();
        if (Convert.ToHexStringLower(hash.GetCurrentHash()) != Sha256)
        {
            throw new InvalidDataException($"{System.IO.Path.GetFileName(source.Path)}: its contents have changed since it was written");
        }

        void Append(byte[] bytes)
        {
            target.Write(written, bytes);
            (written, crc) = (written + bytes.Length, Crc32C.Continue(crc, bytes));
        }

        void AppendChecksum() => Append([(byte)crc, (byte)(crc >> 8), (byte)(crc >> 16), (byte)(crc >> 24)]);
    });

    private byte[] RecordOf(IFile source, long start, int bytes, IncrementalHash hash)
    {
        byte[] record = new byte[RecordBytes(bytes)], buffer = new byte[ColumnsOf(bytes) * ChunkBytes];
        for (int at = 0; at < bytes; at += buffer.Length)
        {
            Span<byte> row = buffer.AsSpan(0, source.Read(start + at, buffer.AsSpan(0, Math.Min(buffer.Length, bytes - at))));
            hash.AppendData(row);
            for (int i = 0; i < ChunksOf(row.Length); i++)
            {
                BinaryPrimitives.WriteUInt32LittleEndian(record.AsSpan(((at / ChunkBytes) + i) * sizeof(uint)), Checksum(Chunk(row, i)));
            }

            if (HasParity)
            {
                Xor(record.AsSpan(ChunksOf(bytes) * sizeof(uint)), row);
            }
        }

        return record;
    }
}
