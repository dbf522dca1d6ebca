using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Receives a transaction of a log. Returns false to end the reading.</summary>
internal delegate bool TransactionVisitor(in LogTransaction transaction);

/// <summary>What a replicaset has committed after a position.</summary>
/// <param name="Commits">Transactions that changed rows or definitions.</param>
/// <param name="Changes">False if only bookkeeping follows, so that the rows are those of the position.</param>
public readonly record struct LaterCommits(long Commits, bool Changes);

/// <summary>
/// Reads the snapshots and logs of an instance's directory without opening a database on it. Changes no file.
/// Throws <see cref="CorruptionException"/> at damage, and where a log is missing.
/// </summary>
public sealed class DirectoryLog
{
    private readonly IFileSystem files;
    private readonly string directory;
    private readonly CancellationToken cancel;

    /// <summary>Oldest first.</summary>
    private readonly List<(string Path, LogHeader Header)> snapshots = [], logs = [];

    public DirectoryLog(IFileSystem files, string directory, CancellationToken cancel)
    {
        (this.files, this.directory, this.cancel) = (files, directory, cancel);
        foreach (FileEntry entry in files.List(directory).OrderBy(entry => entry.Name, StringComparer.Ordinal))
        {
            if (!entry.IsDirectory && LogFileName.TryParse(entry.Name, out LogFileKind kind, out _, out _))
            {
                string path = Path.Combine(directory, entry.Name);
                (kind == LogFileKind.Snap ? snapshots : logs).Add((path, LogFileReader.ReadHeader(files, path)));
            }
        }
    }

    public Guid Instance => Newest.Header.Instance;

    private (string Path, LogHeader Header) Newest =>
        snapshots.Count > 0 ? snapshots[^1] : throw new BackupException($"{directory} holds no snapshot");

    /// <summary>The marks in the logs, newest first.</summary>
    public IEnumerable<ClusterMark> Marks()
    {
        for (int i = logs.Count - 1; i >= 0; i--)
        {
            var found = new Stack<ClusterMark>();
            Read(i, (in LogTransaction transaction) =>
            {
                RowBody body = transaction.Rows[0].Body;
                if (body.Tuple.Exists && ClusterMark.Read(body.SpaceId, transaction.Block.Bytes(body.Tuple)) is { } mark)
                {
                    found.Push(mark);
                }

                return true;
            });
            foreach (ClusterMark mark in found)
            {
                yield return mark;
            }
        }
    }

    /// <summary>Null if the directory has no snapshot from before the position, so that it cannot go back there.</summary>
    public LaterCommits? After(int component, long lsn)
    {
        if (SnapshotBefore(component, lsn) is not { } snapshot)
        {
            return null;
        }

        LaterCommits found = default;
        Follow(snapshot.Header.VClock, (in LogTransaction transaction) =>
        {
            if (LastLsn(transaction, component) > lsn)
            {
                found = new LaterCommits(
                    found.Commits + (SchemaKeys.ChangesRows(transaction) ? 1 : 0), found.Changes || !SchemaKeys.IsIdle(transaction));
            }

            return true;
        });
        return found;
    }

    /// <summary>The rows at a position, and their vector clock. The caller disposes of the rows.</summary>
    internal (ReplayedRows Rows, VClock Clock) RowsAt(int component, long lsn)
    {
        var snapshot = SnapshotBefore(component, lsn) ?? throw new BackupException($"{directory} has no snapshot from before LSN {lsn}");
        long reached = snapshot.Header.VClock[component];
        ReplayedRows rows = Replay(snapshot, (in LogTransaction transaction) =>
        {
            long last = LastLsn(transaction, component);
            reached = last <= lsn ? Math.Max(reached, last) : reached;
            return last <= lsn;
        });
        if (reached != lsn)
        {
            rows.Dispose();
            throw new BackupException($"the logs in {directory} end at LSN {reached}, not at LSN {lsn}");
        }

        return (rows, snapshot.Header.VClock.With(component, lsn));
    }

    /// <summary>The rows at the end of the logs, and the LSN of that end. The caller disposes of the rows.</summary>
    /// <param name="see">Sees each transaction before it is applied.</param>
    internal (ReplayedRows Rows, long Lsn) Rows(TransactionVisitor see)
    {
        long lsn = Newest.Header.VClock.With(0, 0).Signature;
        ReplayedRows rows = Replay(Newest, (in LogTransaction transaction) =>
        {
            foreach (ref readonly LogRow row in transaction.Rows)
            {
                lsn = row.Header.ReplicaId == 0 ? lsn : Math.Max(lsn, row.Header.Lsn);
            }

            return see(transaction);
        });
        return (rows, lsn);
    }

    /// <summary>0 for a transaction of replica-local rows.</summary>
    private static long LastLsn(in LogTransaction transaction, int component)
    {
        long last = 0;
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            last = row.Header.ReplicaId == component ? row.Header.Lsn : last;
        }

        return last;
    }

    private (string Path, LogHeader Header)? SnapshotBefore(int component, long lsn) =>
        snapshots.FindLastIndex(file => file.Header.VClock[component] <= lsn) is >= 0 and var found ? snapshots[found] : null;

    private ReplayedRows Replay((string Path, LogHeader Header) snapshot, TransactionVisitor takes)
    {
        var rows = new ReplayedRows();
        try
        {
            SnapshotRows.Read(files, snapshot.Path, rows.Add, static (_, _) => { }, cancel);
            Follow(snapshot.Header.VClock, (in LogTransaction transaction) =>
            {
                bool isTaken = takes(transaction);
                if (isTaken)
                {
                    rows.Apply(transaction, static (_, _) => true);
                }

                return isTaken;
            });
            return rows;
        }
        catch
        {
            rows.Dispose();
            throw;
        }
    }

    /// <summary>Reads the transactions after a snapshot.</summary>
    private void Follow(VClock start, TransactionVisitor visit)
    {
        VClock? reached = start;
        int first = Math.Max(0, logs.FindLastIndex(log => log.Header.VClock.Signature <= start.Signature));
        for (int i = first; i < logs.Count && reached is not null; i++)
        {
            VClock begin = logs[i].Header.VClock.With(0, 0);
            if (begin.CompareTo(reached.Max(start).With(0, 0)) is not (VClockOrder.Equal or VClockOrder.Before))
            {
                throw new CorruptionException(
                    DamageKinds.HoleBetweenFiles, logs[i].Path, -1, $"a log that begins at {reached}", $"{begin}",
                    "restore the missing log");
            }

            reached = Read(i, (in LogTransaction transaction) =>
                transaction.Rows[0].Header.Lsn <= start[(int)transaction.Rows[0].Header.ReplicaId] || visit(transaction));
        }
    }

    /// <summary>Returns the clock at the log's end, or null if the visitor has ended the reading.</summary>
    private VClock? Read(int log, TransactionVisitor visit)
    {
        using LogFileReader reader = LogFileReader.Open(files, logs[log].Path, new LogReadOptions { AcceptTornTail = true });
        while (reader.TryReadTransaction(out LogTransaction transaction))
        {
            cancel.ThrowIfCancellationRequested();
            if (!visit(transaction))
            {
                return null;
            }
        }

        return reader.Reached;
    }
}
