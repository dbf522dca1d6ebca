using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage.Log;

/// <summary>
/// A large commit as one block of the log. The block is never whole in memory: it is encoded from the rows piece by piece, once for the
/// length and checksum in its header, and once for the file. Used by one thread at a time.
/// </summary>
/// <param name="start">The encoder before the first row.</param>
internal sealed class StreamedCommit(CommitUndo undo, TransactionEncoder start) : ILargeBlock
{
    private const int PieceSize = 1 << 20, LeastSize = 4 * PieceSize;

    /// <summary>A row's header and the keys of its body are never longer.</summary>
    internal const int RowOverhead = 64;

    private (long Length, uint Checksum)? payload;

    public long Length => BlockFormat.FixheaderSize + Payload.Length;

    private (long Length, uint Checksum) Payload => payload ??= Measure();

    public static bool IsLarge(CommitUndo undo) => MostBytes(undo) >= LeastSize;

    /// <summary>Throws 54000 for a commit that nobody could read again.</summary>
    public void CheckLength(long limit)
    {
        if (MostBytes(undo) > limit && Payload.Length > limit)
        {
            throw TooLarge(limit, $"{Payload.Length >> 20} MB");
        }
    }

    public static DbException TooLarge(long limit, string size) => new(
        SqlStates.ProgramLimitExceeded, $"transaction is too large: its log record would take {size}, the limit is {limit >> 20} MB",
        hint: "commit in smaller transactions");

    public void WriteTo(Action<ReadOnlySpan<byte>> write)
    {
        Span<byte> header = stackalloc byte[BlockFormat.FixheaderSize];
        BlockFormat.WriteFixheader(header, false, (uint)Payload.Length, Payload.Checksum);
        write(header);
        ForEachPiece(write);
    }

    public ReadOnlyMemory<byte> CopySharedRows(int component, LargeBlocks readers)
    {
        if (undo.LocalRows > 0)
        {
            var shared = new MsgPackWriter((int)Payload.Length);
            ForEachPiece(rows => SharedRows.Copy(rows, component, shared));
            return shared.WrittenMemory;
        }

        byte[] block = GC.AllocateUninitializedArray<byte>((int)Length);
        int end = BlockFormat.FixheaderSize;
        BlockFormat.WriteFixheader(block.AsSpan(0, end), false, (uint)Payload.Length, Payload.Checksum);
        ForEachPiece(rows =>
        {
            rows.CopyTo(block.AsSpan(end));
            end += rows.Length;
        });
        readers.Offer(block);
        return block.AsMemory(BlockFormat.FixheaderSize);
    }

    private static long MostBytes(CommitUndo undo) => undo.LoggedBytes + ((long)(undo.SharedRows + undo.LocalRows + 1) * RowOverhead);

    private (long Length, uint Checksum) Measure()
    {
        (long length, uint checksum) = (0, 0);
        ForEachPiece(rows => (length, checksum) = (length + rows.Length, Crc32C.Continue(checksum, rows)));
        return (length, checksum);
    }

    private void ForEachPiece(Action<ReadOnlySpan<byte>> take)
    {
        TransactionEncoder encoder = start;
        var piece = new MsgPackWriter(2 * PieceSize);
        foreach (LoggedRow row in new LoggedRows(undo, new MsgPackWriter()))
        {
            if (piece.Length >= PieceSize)
            {
                take(piece.WrittenSpan);
                piece.Clear();
            }

            encoder.Write(piece, row);
        }

        take(piece.WrittenSpan);
    }
}
