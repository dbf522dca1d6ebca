using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Storage.Log;

namespace Picodata.Replication;

/// <summary>
/// A primary's log as far as it is committed, for somebody who is no member of the replicaset: its archive. Good for one term, and used by one task at a time.
///
/// Q1 What is given is durable on the whole in-sync set: it is in the log of every later primary (<c>replication_mode: async</c> weakens that as it says).
/// Q2 Transactions come whole, in order, without a hole.
/// Commits do not wait for the reader, nor does it make memory grow: what the ring has lost is read from the files.
/// </summary>
public sealed class CommittedLog : IDisposable
{
    private readonly PrimaryReign primary;
    private readonly Database database;
    private readonly Signal wake = new();
    private readonly MsgPackWriter copied = new();
    private readonly Func<bool> isCurrent;
    private LogCatchUp? older;

    internal CommittedLog(PrimaryReign primary, Database database, Func<bool> isCurrent)
    {
        this.isCurrent = isCurrent;
        this.primary = primary;
        this.database = database;
        primary.Watch(wake);
    }

    public long Term => primary.Term;

    /// <summary>Everything up to here is committed.</summary>
    public long CommitLsn => primary.CommitLsn;

    /// <summary>True when no successor can have acknowledged a commit so far.</summary>
    public bool IsCurrent => isCurrent();

    /// <summary>Ends when it is time to look again: within 50 ms of a write, and after 250 ms when there is none.</summary>
    public ValueTask WaitAsync(CancellationToken cancel) => wake.WaitAsync(cancel);

    /// <summary>
    /// The reigns up to the present one, as soon as its first row is committed. Before that the row may be missing, for an instance becomes primary a moment before it writes it, or it may be taken back and
    /// written elsewhere.
    /// </summary>
    public async Task<IReadOnlyList<ReignRow>> WaitReignsAsync(CancellationToken cancel)
    {
        while (true)
        {
            IReadOnlyList<ReignRow> reigns = database.Reigns();
            if (reigns.Count > 0 && reigns[^1].Term == Term && reigns[^1].StartLsn <= CommitLsn)
                return reigns;
            await WaitAsync(cancel).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Reads about so many bytes of the rows that are committed after an LSN. Returns the last one's LSN, or null when the log does not
    /// reach back so far.
    /// </summary>
    /// <param name="rows">Valid until the next call.</param>
    public long? Read(long afterLsn, int bytes, out ReadOnlyMemory<byte> rows)
    {
        rows = default;
        copied.Clear();
        long commit = primary.CommitLsn, last = afterLsn;
        if (last >= commit)
            return last;
        while (older is null && last < commit && copied.Length < bytes && primary.Ring.Take(last, orAround: true) is { } batch)
        {
            try
            {
                bool isLent = batch is { Length: >= BlockFormat.LargePayload, IsPooled: false };
                if (isLent && last > afterLsn)
                    break;
                (rows, last) = Slice(batch.Rows, last, commit);
                if (isLent)
                    return last;
                copied.WriteRaw(rows.Span);
            }
            finally
            {
                batch.Return();
            }
        }
        rows = copied.WrittenMemory;
        return last > afterLsn ? last : ReadFiles(afterLsn, commit, bytes, out rows);
    }

    public void Dispose()
    {
        primary.Unwatch(wake);
        older?.Dispose();
    }

    /// <summary>A long way is read with one reader: files are not begun anew for every piece.</summary>
    private long? ReadFiles(long afterLsn, long commit, int bytes, out ReadOnlyMemory<byte> rows)
    {
        rows = default;
        try
        {
            if (older?.LastLsn != afterLsn)
            {
                older?.Dispose();
                older = database.OpenCatchUp(afterLsn, commit);
            }
            if (older is null)
                return null;
            if (older.TryRead(bytes, out rows))
                return older.LastLsn;
        }
        catch (Exception gone) when (gone is CorruptionException or FileNotFoundException)
        {
            return null;
        }
        finally
        {
            if (older is { } reader && (rows.Length == 0 || reader.LastLsn >= commit))
            {
                reader.Dispose();
                older = null;
            }
        }
        return afterLsn;
    }

    private static (ReadOnlyMemory<byte> Rows, long LastLsn) Slice(ReadOnlyMemory<byte> batch, long afterLsn, long upTo)
    {
        (long last, int start, int end) = (afterLsn, 0, 0);
        var reader = new MsgPackReader(batch.Span);
        while (!reader.AtEnd)
        {
            if (!RowHeader.TryRead(ref reader, out RowHeader header, out string problem) || (header.Type != RequestType.Nop && !reader.TrySkip()))
                throw new InvalidOperationException($"a row of this instance's log cannot be read: {problem}");
            if (header.Lsn > upTo)
                break;
            end = reader.Position;
            if (header.Lsn <= afterLsn)
                start = end;
            else
                last = header.Lsn;
        }
        return (batch[start..end], last);
    }
}
