using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>The part of the client's connection that commands use: notices and the data of COPY.</summary>
public interface ICommandOutput
{
    /// <summary>The number of pending bytes above which a statement flushes between rows.</summary>
    internal const int FlushAt = 64 * 1024;

    /// <summary>The number of bytes that wait to be sent.</summary>
    int PendingBytes { get; }

    void Notice(Notice notice);

    /// <summary>Begins COPY ... TO STDOUT. Then follow <see cref="CopyData"/> for each row and <see cref="CopyDone"/>.</summary>
    void CopyOut(bool binary, int columnCount);

    void CopyData(ReadOnlySpan<byte> bytes);

    void CopyDone();

    /// <summary>Begins COPY ... FROM STDIN. The session then reads with <see cref="ReadCopyDataAsync"/>.</summary>
    void CopyIn(bool binary, int columnCount);

    /// <summary>
    /// Returns the next piece of COPY data, cut anywhere; empty at CopyDone. Throws 57014 on CopyFail. Flushes before it blocks.
    /// The memory is valid until the next call.
    /// </summary>
    ValueTask<ReadOnlyMemory<byte>> ReadCopyDataAsync(CancellationToken cancel);

    ValueTask FlushAsync(CancellationToken cancel);
}
