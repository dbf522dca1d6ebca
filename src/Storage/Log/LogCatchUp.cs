using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage.Log;

/// <summary>
/// Reads shared rows out of the log's files for a replica that is behind, up to what was synced when reading began; files may be written meanwhile.
///
/// U1 Transactions come whole, in order, without a hole: what does not continue is a <see cref="CorruptionException"/>, and then the replica is copied anew.
/// U2 Nothing behind the limit is read: the end of the file in use is never looked at.
/// </summary>
public sealed class LogCatchUp : IDisposable
{
    private readonly IFileSystem files;
    private readonly Queue<string> paths;
    private readonly int component;
    private readonly long limit;
    private readonly LogReadOptions options;
    private readonly MsgPackWriter copied = new();
    private LogFileReader? reader;

    /// <summary>The next transaction, if it is not copied. The reader neither pools nor reuses so large a buffer.</summary>
    private (ReadOnlyMemory<byte> Rows, long LastLsn) large;

    private LogCatchUp(IFileSystem files, Queue<string> paths, int component, long afterLsn, long limit, LogReadOptions options)
    {
        this.options = options;
        this.files = files;
        this.paths = paths;
        this.component = component;
        this.limit = limit;
        LastLsn = afterLsn;
    }

    /// <summary>LSN of the last row that was given.</summary>
    public long LastLsn { get; private set; }

    /// <summary>
    /// Reads whole transactions of about <paramref name="bytes"/>; false when the limit has been reached.
    /// An <see cref="IOException"/> means that a file was removed or truncated; opening the log again tells which.
    /// </summary>
    /// <param name="rows">Valid until the next call, even after <see cref="Dispose"/>.</param>
    public bool TryRead(int bytes, out ReadOnlyMemory<byte> rows)
    {
        rows = default;
        copied.Clear();
        try
        {
            while (large.Rows.IsEmpty && LastLsn < limit && copied.Length < bytes)
                ReadTransaction();
        }
        finally
        {
            options.Shared?.EndTurn();
        }
        rows = copied.WrittenMemory;
        if (rows.IsEmpty && !large.Rows.IsEmpty)
            (rows, LastLsn, large) = (large.Rows, large.LastLsn, default);
        return !rows.IsEmpty;
    }

    public void Dispose() => reader?.Dispose();

    internal static LogCatchUp? Open(IFileSystem files, string directory, int component, long afterLsn, long limit, LogReadOptions options)
    {
        List<string> logs = Logs(files, directory);
        for (int i = logs.Count - 1; i >= 0; i--)
        {
            if (LogFileReader.ReadHeader(files, logs[i]).VClock[component] <= afterLsn)
                return new LogCatchUp(files, new Queue<string>(logs.Skip(i)), component, afterLsn, limit, options);
        }
        return null;
    }

    /// <summary>Paths of a directory's logs, oldest first.</summary>
    internal static List<string> Logs(IFileSystem files, string directory)
    {
        List<string> logs = [];
        foreach (FileEntry entry in files.List(directory))
        {
            if (!entry.IsDirectory && LogFileName.TryParse(entry.Name, out LogFileKind kind, out _, out bool isCanonical) && isCanonical && kind == LogFileKind.Xlog)
                logs.Add(Path.Combine(directory, entry.Name));
        }
        return logs;
    }

    private void ReadTransaction()
    {
        if (reader is null && !TryOpenNext())
            throw Hole($"rows up to LSN {limit}", $"the end of the last log at LSN {LastLsn}", directory: "the log");
        if (reader!.TryReadTransaction(out LogTransaction transaction))
        {
            Take(transaction);
            reader.ReleaseTransaction();
        }
        else
        {
            reader.Dispose();
            reader = null;
        }
    }

    private bool TryOpenNext()
    {
        if (!paths.TryDequeue(out string? path))
            return false;
        reader = LogFileReader.Open(files, path, options);
        long start = reader.Header.VClock[component];
        return start <= LastLsn ? true : throw Hole($"a log that begins at LSN {LastLsn}", $"{start}", path);
    }

    private void Take(in LogTransaction transaction)
    {
        (long last, int start, int end, int length) = (LastLsn, 0, 0, 0);
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            RowHeader header = row.Header;
            if (!IsWanted(header))
                continue;
            if (header.ReplicaId != component || header.Lsn != last + 1)
                throw Hole($"LSN {last + 1} of component {component}", $"LSN {header.Lsn} of component {header.ReplicaId}", reader!.Path);
            start = length == 0 ? row.Whole.Start : start;
            (last, end, length) = (header.Lsn, row.Whole.Start + row.Whole.Length, length + row.Whole.Length);
        }
        if (length >= BlockFormat.LargePayload && length == end - start)
        {
            large = (transaction.Block.PayloadMemory[start..end], last);
            return;
        }
        copied.GetSpan(length); // The buffer grows once for the whole transaction.
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            if (IsWanted(row.Header))
                copied.WriteRaw(transaction.Block.Bytes(row.Whole));
        }
        LastLsn = last;
    }

    private bool IsWanted(in RowHeader header) => header.ReplicaId != 0 && (header.ReplicaId != component || header.Lsn > LastLsn);

    private static CorruptionException Hole(string expected, string found, string directory) =>
        new(DamageKinds.HoleBetweenFiles, directory, -1, expected, found, "the replica will get a new copy of the rows");
}
