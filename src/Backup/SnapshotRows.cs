using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Gets a row of a table; the tuple is good for the call.</summary>
public delegate void RowTaker(uint spaceId, ReadOnlySpan<byte> tuple);

/// <summary>Reads the rows of a backup's snapshot, in their order.</summary>
internal static class SnapshotRows
{
    /// <summary>Throws <see cref="CorruptionException"/> at the first thing that is wrong.</summary>
    public static LogHeader Read(IFileSystem files, string path, RowTaker take, Action<long, long> progress, CancellationToken cancel)
    {
        using LogFileReader reader = Open(files, path);
        while (TryReadBlock(reader, take))
        {
            cancel.ThrowIfCancellationRequested();
            progress(reader.Position, reader.Length);
        }
        return reader.Header;
    }

    /// <summary>As the other, for all rows of a full backup, whichever replicaset has written them.</summary>
    public static void Read(IFileSystem files, BackupLink backup, RowTaker take, Action<long, long> progress, CancellationToken cancel)
    {
        using var reader = new MergedSnapshots(files, backup);
        while (reader.TryRead(take))
        {
            cancel.ThrowIfCancellationRequested();
            progress(reader.Position, reader.Length);
        }
    }

    public static LogFileReader Open(IFileSystem files, string path) => LogFileReader.Open(files, path, new LogReadOptions { Parallelism = 2 });

    /// <summary>Gives the rows of the next block; false at the end.</summary>
    public static bool TryReadBlock(LogFileReader reader, RowTaker take)
    {
        if (!reader.TryReadBlock(out LogBlock block))
            return false;
        foreach (ref readonly LogRow row in block.Rows)
            take(row.Body.SpaceId, block.Bytes(row.Body.Tuple));
        return true;
    }
}
