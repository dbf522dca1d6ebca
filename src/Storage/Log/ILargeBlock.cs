using Picodata.Storage.Files;

namespace Picodata.Storage.Log;

/// <summary>One large transaction that is written as a block of its own, without a copy in the batch's buffer.</summary>
internal interface ILargeBlock
{
    /// <summary>The bytes of the block with its header.</summary>
    long Length { get; }

    /// <summary>Passes the block on in pieces, from its first byte to its last. A piece is valid only during the call.</summary>
    void WriteTo(Action<ReadOnlySpan<byte>> write);

    /// <summary>The encoded rows that the replicaset shares, as <see cref="SharedRows"/> gives them. The caller may keep them.</summary>
    /// <param name="readers">Is offered the copy, if that is the whole block.</param>
    ReadOnlyMemory<byte> CopySharedRows(int component, LargeBlocks readers);
}
