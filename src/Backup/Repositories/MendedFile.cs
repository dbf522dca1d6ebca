using System.Buffers.Binary;
using Picodata.Core;
using static Picodata.Backup.RepairData;

namespace Picodata.Backup;

/// <summary>
/// A file of a backup, put together from its copies and its parity. Each chunk comes from the first copy in which it has its checksum.
/// A chunk that nothing repairs is given as it is, and the reader's check of the whole file finds it.
/// </summary>
/// <param name="copies">Paths of the copies that exist, the preferred one first.</param>
/// <param name="sums">At least one.</param>
/// <param name="mended">Called when a chunk of the first copy was replaced.</param>
internal sealed class MendedFile(IFileSystem files, string path, string[] copies, RepairData[] sums, Action mended) : PiecedFile
{
    private readonly Dictionary<string, IFile> open = [];
    private byte[]? segment;
    private long start = -1;

    public override string Path => path;

    public override long Length => sums[0].Length;

    public override void Dispose()
    {
        foreach (IFile file in open.Values)
        {
            file.Dispose();
        }
    }

    protected override ReadOnlySpan<byte> PieceFrom(long offset, int wanted)
    {
        long first = offset - (offset % SegmentBytes);
        Span<byte> bytes = (segment ??= new byte[Math.Min(Length, SegmentBytes)]).AsSpan(0, (int)Math.Min(SegmentBytes, Length - first));
        if (first != start)
        {
            start = -1;
            Load(first, bytes);
            start = first;
        }

        return bytes[(int)(offset - first)..];
    }

    private static bool Fits(byte[][] checksums, int index, ReadOnlySpan<byte> chunk)
    {
        uint found = Checksum(chunk);
        return checksums.Any(list => BinaryPrimitives.ReadUInt32LittleEndian(list.AsSpan(index * sizeof(uint))) == found);
    }

    private void Load(long first, Span<byte> bytes)
    {
        int chunks = ChunksOf(bytes.Length);
        byte[][] checksums = [.. sums.Select(one => Read(one.Path, one.OffsetOf(first), chunks * sizeof(uint)))];
        Fill(copies.FirstOrDefault(), first, bytes);
        var lost = new List<int>();
        for (int i = 0; i < chunks; i++)
        {
            (long at, int length) = (first + (i * ChunkBytes), Chunk(bytes, i).Length);
            if (!Fits(checksums, i, Chunk(bytes, i))
                && !TryReplace(checksums, i, Chunk(bytes, i), copies.Skip(1).Select(copy => Read(copy, at, length))))
            {
                lost.Add(i);
            }
        }

        int columns = ColumnsOf(bytes.Length);
        foreach (int i in lost)
        {
            foreach (RepairData one in sums.Where(one => one.HasParity))
            {
                byte[] rebuilt = Read(one.Path, one.OffsetOf(first) + (chunks * sizeof(uint)) + (i % columns * ChunkBytes), ChunkBytes);
                for (int other = i % columns; other < chunks; other += columns)
                {
                    Xor(rebuilt, other == i ? [] : Chunk(bytes, other));
                }

                TryReplace(checksums, i, Chunk(bytes, i), [rebuilt[..Chunk(bytes, i).Length]]);
            }
        }
    }

    private bool TryReplace(byte[][] checksums, int index, Span<byte> chunk, IEnumerable<byte[]> candidates)
    {
        if (candidates.FirstOrDefault(candidate => Fits(checksums, index, candidate)) is not { } whole)
        {
            return false;
        }

        whole.CopyTo(chunk);
        mended();
        return true;
    }

    private byte[] Read(string source, long offset, int length)
    {
        byte[] bytes = new byte[length];
        Fill(source, offset, bytes);
        return bytes;
    }

    /// <summary>Missing and unreadable bytes are zeros. A bad sector fails a whole read, which then is repeated by chunks.</summary>
    private void Fill(string? source, long offset, Span<byte> bytes)
    {
        try
        {
            IFile? file = source is null ? null : open.GetValueOrDefault(source) ?? (open[source] = files.OpenRead(source));
            bytes[(offset < file?.Length ? file.Read(offset, bytes) : 0)..].Clear();
        }
        catch (IOException) when (!BackupPath.IsInBucket(source!))
        {
            bytes.Clear();
            for (int i = 0; bytes.Length > ChunkBytes && i < ChunksOf(bytes.Length); i++)
            {
                Fill(source, offset + (i * ChunkBytes), Chunk(bytes, i));
            }
        }
    }
}
