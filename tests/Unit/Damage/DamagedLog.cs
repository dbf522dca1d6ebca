using System.Text;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Storage.Files;

namespace Picodata.Unit.Damage;

/// <summary>A log or snapshot in its parts, each of which a test can damage alone: the text header, the blocks, and what stands at the end.</summary>
internal sealed class DamagedLog
{
    private DamagedLog(string header, List<byte[]> blocks) => (Header, Blocks) = (header, blocks);

    /// <summary>With the empty line at its end.</summary>
    public string Header { get; set; }

    /// <summary>Each with its fixheader.</summary>
    public List<byte[]> Blocks { get; }

    public byte[] End { get; set; } = BlockFormat.EofMarker.ToArray();

    /// <summary>The file ends here, wherever that is.</summary>
    public long Length { get; set; } = long.MaxValue;

    public static DamagedLog Read(string name, byte[] bytes)
    {
        var disk = new ModelledDisk();
        disk.CreateDirectory("/data");
        disk.Place("/data/" + name, bytes);
        using LogFileReader reader = LogFileReader.Open(disk, "/data/" + name, new LogReadOptions());
        var blocks = new List<byte[]>();
        while (reader.TryReadBlock(out LogBlock block))
        {
            blocks.Add(bytes[(int)block.Offset..(int)(block.Offset + block.StoredSize)]);
        }

        return new DamagedLog(Encoding.UTF8.GetString(bytes, 0, reader.HeaderLength), blocks);
    }

    /// <summary>A block with a right checksum.</summary>
    public static byte[] Block(ReadOnlySpan<byte> payload, bool isCompressed = false)
    {
        byte[] block = new byte[BlockFormat.FixheaderSize + payload.Length];
        BlockFormat.WriteFixheader(block, isCompressed, (uint)payload.Length, Crc32C.Compute(payload));
        payload.CopyTo(block.AsSpan(BlockFormat.FixheaderSize));
        return block;
    }

    /// <summary>Exchanges the rows of a block, whose checksum is right again.</summary>
    public void Rewrite(int block, Func<byte[], byte[]> change) => Blocks[block] = Block(change(Payload(block)));

    public byte[] Payload(int block) => Blocks[block][BlockFormat.FixheaderSize..];

    /// <summary>Where a block begins; behind the last one, where the end marker does.</summary>
    public long OffsetOf(int block) => Encoding.UTF8.GetByteCount(Header) + Blocks.Take(block).Sum(each => (long)each.Length);

    public byte[] ToArray()
    {
        byte[] all = [.. Encoding.UTF8.GetBytes(Header), .. Blocks.SelectMany(block => block), .. End];
        return all[..(int)Math.Min(all.Length, Length)];
    }
}
