using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage.Log;

/// <summary>One large transaction that is written as a block of its own, without a copy in the batch's buffer.</summary>
internal interface ILargeBlock
{
    /// <summary>The bytes of the block with its header.</summary>
    long Length { get; }

    /// <summary>Writes the block from its first byte to its last, so that an interrupted write leaves a beginning of it.</summary>
    void WriteTo(IFile file, long position);

    /// <summary>The encoded rows that the replicaset shares, as <see cref="SharedRows"/> gives them. The caller may keep them.</summary>
    /// <param name="readers">Is offered the copy, if that is the whole block.</param>
    ReadOnlyMemory<byte> CopySharedRows(int component, LargeBlocks readers);
}
