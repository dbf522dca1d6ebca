using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Storage.Log;

namespace Picodata.Replication;

/// <summary>
/// Ships the log of one term to one replica, over one stream: batches from the ring; where the replica is behind it, from the files; where these
/// do not reach back, the replica is told to take a copy (R7). No more than the window is on its way without acknowledgement.
/// </summary>
internal sealed class ReplicaFeed : IReplicaFeed, IDisposable
{
    private const int FileBatch = 512 << 10, RestingBatch = 48 << 10;

    /// <summary>The thread that wrote a batch sends it up to this size, before it syncs. All else leaves for the pool.</summary>
    private const int SmallBatch = 16 << 10;

    private static readonly TimeSpan LongestRest = TimeSpan.FromMilliseconds(50);

    private readonly PrimaryReign primary;
    private readonly Database database;
    private readonly ReplicationOptions options;
    private readonly TimeProvider time;
    private readonly FrameStream frames;
    private readonly bool packs;
    private readonly CancellationTokenSource ending = new();
    private readonly Signal wake = new();
    private readonly Queue<(long LastLsn, long Bytes)> onTheWay = new();
    private readonly Lock sync = new();
    private long bytesOnTheWay;
    private long cursor;
    private volatile bool readsFiles;
    private long toldCommit = -1;
    private long toldAt;
    private long asked;
    private long answered;

    public ReplicaFeed(PrimaryReign primary, Database database, ReplicationOptions options, TimeProvider time, Opening opening, Stream stream)
    {
        this.primary = primary;
        this.time = time;
        this.database = database;
        this.options = options;
        Member = opening.Name;
        cursor = opening.Position.Lsn;
        packs = options.Compress && opening.MayPack;
        frames = new FrameStream(stream);
    }

    public string Member { get; }

    /// <summary>Told a commit index: true when nothing beyond it was acknowledged by anybody before it was read.</summary>
    public required Func<long, bool> IsCurrent { get; init; }

    public void Nudge() => wake.Set();

    public void Ship() => wake.SetHere();

    public void End() => ending.Cancel();

    /// <summary>Ships until the stream, the term or the feed ends.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancel, primary.Ended, ending.Token);
        await frames.WriteAsync(FrameKind.Accept, [primary.Term, primary.Reign.Epoch, primary.CommitLsn], all.Token).ConfigureAwait(false);
        Task reading = ReadAsync(all.Token);
        try
        {
            await ShipAsync(all.Token).ConfigureAwait(false);
            await reading.WaitAsync(ReplicationWire.Silence, time, all.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // W4
        }
        finally
        {
            await PoolThread.Reach;
            await all.CancelAsync().ConfigureAwait(false);
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        frames.Dispose();
        ending.Dispose();
    }

    private async Task ReadAsync(CancellationToken cancel)
    {
        try
        {
            using var incoming = new FrameStream(frames.Stream);
            while (await incoming.ReadAsync(cancel).ConfigureAwait(false))
            {
                if (incoming.Kind == FrameKind.Ask && incoming.Body.Length >= 8)
                {
                    Volatile.Write(ref asked, ReplicationWire.ReadLong(incoming.Body.Span, 0));
                    wake.Set();
                    continue;
                }
                if (incoming.Kind != FrameKind.Ack || incoming.Body.Length < 16 || ReplicationWire.ReadLong(incoming.Body.Span, 0) != primary.Term)
                    break;
                long lsn = ReplicationWire.ReadLong(incoming.Body.Span, 1);
                Forget(lsn);
                using (OwnAnswers.Begin())
                    primary.TakeAcknowledged(this, lsn);
            }
        }
        finally
        {
            await ending.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <remarks>Under load the next batch tells it: the feed is not woken for that alone.</remarks>
    public void TellCommit()
    {
        if (time.GetElapsedTime(Volatile.Read(ref toldAt)) >= ReplicationWire.CommitPace)
            wake.Set();
    }

    private void Forget(long lsn)
    {
        lock (sync)
        {
            bool waits = readsFiles || bytesOnTheWay >= options.WindowBytes;
            while (onTheWay.TryPeek(out (long LastLsn, long Bytes) oldest) && oldest.LastLsn <= lsn)
                bytesOnTheWay -= onTheWay.Dequeue().Bytes;
            if (waits)
                wake.Set();
        }
    }

    private bool HasRoom()
    {
        lock (sync)
            return bytesOnTheWay < options.WindowBytes;
    }

    /// <summary>Nothing is on its way.</summary>
    private bool IsQuiet()
    {
        lock (sync)
            return bytesOnTheWay == 0;
    }

    private async Task ShipAsync(CancellationToken cancel)
    {
        while (true)
        {
            if (Volatile.Read(ref asked) != answered)
            {
                await PoolThread.Reach;
                await AnswerAsync(cancel).ConfigureAwait(false);
            }
            if (HasRoom() && primary.Ring.Take(cursor) is { } batch)
            {
                try
                {
                    if (batch.Rows.Length > SmallBatch)
                        await PoolThread.Reach;
                    await SendAsync(batch.AfterLsn, batch.LastLsn, batch.Rows, cancel).ConfigureAwait(false);
                }
                finally
                {
                    batch.Return();
                }
            }
            else if (cursor < primary.Written && HasRoom())
            {
                await PoolThread.Reach;
                if (!await ShipFromFilesAsync(cancel).ConfigureAwait(false))
                    return;
            }
            else
            {
                await TellAsync(cancel).ConfigureAwait(false);
                await wake.WaitAsync(cancel).ConfigureAwait(false);
            }
        }
    }

    /// <summary>False when the files do not reach back: the replica has been told.</summary>
    private async Task<bool> ShipFromFilesAsync(CancellationToken cancel)
    {
        string reason;
        readsFiles = true;
        try
        {
            using LogCatchUp? log = database.OpenCatchUp(cursor);
            if (log is not null)
            {
                await ShipAsync(log, cancel).ConfigureAwait(false);
                return true;
            }
            reason = $"the log no longer reaches back to LSN {cursor}";
        }
        catch (CorruptionException hole)
        {
            reason = $"the log cannot be shipped from LSN {cursor}: {hole.Message}";
        }
        catch (FileNotFoundException)
        {
            reason = $"the log no longer reaches back to LSN {cursor}";
        }
        finally
        {
            readsFiles = false;
        }
        await frames.WriteAsync(FrameKind.NeedsCopy, [], [(byte)CopyReason.Behind, .. System.Text.Encoding.UTF8.GetBytes(reason)], cancel).ConfigureAwait(false);
        return false;
    }

    /// <summary>
    /// While others commit, one piece at a time, and a rest as long as the piece took, so that they hardly notice; at full speed when nobody commits, or
    /// when they commit so fast that the distance would not become smaller.
    /// </summary>
    private async Task ShipAsync(LogCatchUp log, CancellationToken cancel)
    {
        bool any = false;
        long distance = long.MaxValue, writtenBefore = primary.Written, begun = time.GetTimestamp();
        bool rests = true;
        var reader = new HeartbeatReader(log, frames, time, cancel);
        while (await reader.ReadAsync(rests ? RestingBatch : FileBatch, [primary.Term, cursor, primary.CommitLsn]).ConfigureAwait(false)
            is { IsEmpty: false } rows)
        {
            any = true;
            await SendAsync(cursor, log.LastLsn, rows, cancel).ConfigureAwait(false);
            long written = primary.Written;
            rests = written != writtenBefore && written - cursor < distance;
            while (rests ? !IsQuiet() : !HasRoom())
                await wake.WaitAsync(cancel).ConfigureAwait(false);
            await PoolThread.Reach;
            if (rests && time.GetElapsedTime(begun) is var worked)
                await time.WaitAsync(worked < LongestRest ? worked : LongestRest, cancel).ConfigureAwait(false);
            (distance, writtenBefore, begun) = (written - cursor, written, time.GetTimestamp());
        }
        if (!any)
            await wake.WaitAsync(cancel).ConfigureAwait(false); // written, but not synced yet
        await PoolThread.Reach;
    }

    private async ValueTask SendAsync(long afterLsn, long lastLsn, ReadOnlyMemory<byte> rows, CancellationToken cancel)
    {
        toldCommit = primary.CommitLsn;
        toldAt = time.GetTimestamp();
        lock (sync)
        {
            onTheWay.Enqueue((lastLsn, rows.Length));
            bytesOnTheWay += rows.Length;
        }
        cursor = lastLsn;
        await frames.WriteRowsAsync(FrameKind.Batch, [primary.Term, afterLsn, lastLsn, toldCommit], rows, packs, cancel).ConfigureAwait(false);
    }

    /// <summary>When everything committed has been sent; else the next batch, or tick, tries again. The order matters: question, commit index, right to speak.</summary>
    private async ValueTask AnswerAsync(CancellationToken cancel)
    {
        long question = Volatile.Read(ref asked), commit = primary.CommitLsn;
        if (cursor < commit || !IsCurrent(commit))
            return;
        answered = question;
        await frames.WriteAsync(FrameKind.Answer, [question, primary.Term, commit], cancel).ConfigureAwait(false);
    }

    /// <summary>Commits are told with the next batch, or when there is none soon; else the heartbeat says that all is well.</summary>
    private ValueTask TellAsync(CancellationToken cancel)
    {
        TimeSpan silent = toldAt == 0 ? TimeSpan.MaxValue : time.GetElapsedTime(toldAt);
        if (silent < ReplicationWire.CommitPace || (primary.CommitLsn == toldCommit && silent < ReplicationWire.Heartbeat))
            return ValueTask.CompletedTask;
        toldAt = time.GetTimestamp();
        toldCommit = primary.CommitLsn;
        return frames.WriteAsync(FrameKind.Progress, [primary.Term, cursor, toldCommit], cancel);
    }
}
