using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage.Log;

/// <summary>A large transaction from the primary, which a replica logs from the buffer that received it.</summary>
internal sealed class ShippedBlock(ReadOnlyMemory<byte> rows) : ILargeBlock
{
    /// <summary>Larger than any buffer that the receiver of frames uses again.</summary>
    public const int LeastSize = MsgPackWriter.KeptCapacity + FrameReader.KeptBuffer;

    public long Length => BlockFormat.FixheaderSize + (long)rows.Length;

    public void WriteTo(Action<ReadOnlySpan<byte>> write)
    {
        Span<byte> header = stackalloc byte[BlockFormat.FixheaderSize];
        BlockFormat.WriteFixheader(header, false, (uint)rows.Length, Crc32C.Compute(rows.Span));
        write(header);
        write(rows.Span);
    }

    public ReadOnlyMemory<byte> CopySharedRows(int component, LargeBlocks readers) => rows;
}
