using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Storage.Log;

namespace Picodata.Replication;

/// <summary>
/// The home's side of one stream of <see cref="GlobalWire"/>: sends the global rows of the log as far as it is committed (G1), and answers how far that is (G5).
///
/// Commits do not wake it, so they pay nothing for it: it looks when it is asked, and with every tick of the reign.
/// </summary>
/// <param name="isCurrent">Told a commit index: true when nothing beyond it was acknowledged by anybody before it was read.</param>
internal sealed class GlobalFeed(PrimaryReign primary, Database database, Func<long, bool> isCurrent, ReplicationOptions options, TimeProvider time, Stream stream) : IDisposable
{
    private readonly Signal wake = new();
    private readonly FrameStream frames = new(stream);
    private readonly MsgPackWriter global = new(4096);
    private long cursor;
    private long asked;
    private long answered;
    private long toldAt;

    /// <summary>Sends until the stream or the term ends.</summary>
    public async Task RunAsync(GlobalPosition position, CancellationToken cancel)
    {
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancel, primary.Ended);
        primary.Watch(wake);
        Task reading = ReadAsync(all);
        try
        {
            bool fits = LogComparison.Continues(database.Reigns(), database.LogLsn, position);
            cursor = fits ? position.Lsn : await SendImageAsync(all.Token).ConfigureAwait(false);
            while (true)
            {
                await SendNewsAsync(all.Token).ConfigureAwait(false);
                await wake.WaitAsync(all.Token).ConfigureAwait(false);
            }
        }
        finally
        {
            primary.Unwatch(wake);
            await all.CancelAsync().ConfigureAwait(false);
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose() => frames.Dispose();

    private async Task ReadAsync(CancellationTokenSource ending)
    {
        try
        {
            using var incoming = new FrameStream(stream);
            while (await incoming.ReadAsync(ending.Token).ConfigureAwait(false) && incoming.Kind == FrameKind.Ask && incoming.Body.Length >= 8)
            {
                Volatile.Write(ref asked, ReplicationWire.ReadLong(incoming.Body.Span, 0));
                wake.Set();
            }
        }
        finally
        {
            await ending.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Everything that is committed, and behind it the answer, if one is due.</summary>
    private async Task SendNewsAsync(CancellationToken cancel)
    {
        // the order matters (G5): question, commit index, right to speak
        long question = Volatile.Read(ref asked), commit = primary.CommitLsn;
        bool mayAnswer = question > answered && isCurrent(commit);
        long before = cursor;
        while (cursor < commit)
            await SendSomeAsync(commit, cancel).ConfigureAwait(false);
        if (mayAnswer)
        {
            answered = question;
            await TellAsync(FrameKind.Answer, [question, primary.Term, cursor], cancel).ConfigureAwait(false);
        }
        else if (cursor != before || time.GetElapsedTime(toldAt) >= ReplicationWire.Heartbeat)
        {
            await TellAsync(FrameKind.Progress, [primary.Term, cursor], cancel).ConfigureAwait(false);
        }
    }

    private ValueTask TellAsync(FrameKind kind, ReadOnlySpan<long> numbers, CancellationToken cancel)
    {
        toldAt = time.GetTimestamp();
        return frames.WriteAsync(kind, numbers, cancel);
    }

    private async Task SendSomeAsync(long commit, CancellationToken cancel)
    {
        if (primary.Ring.Take(cursor, orAround: true) is { } batch)
        {
            try
            {
                await SendAsync(batch.Rows, Math.Min(batch.LastLsn, commit), cancel).ConfigureAwait(false);
            }
            finally
            {
                batch.Return();
            }
            return;
        }
        if (commit - cursor > options.MostRowsBehind || !await SendFromFilesAsync(commit, cancel).ConfigureAwait(false))
            cursor = await SendImageAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>False when the files do not reach back.</summary>
    private async Task<bool> SendFromFilesAsync(long commit, CancellationToken cancel)
    {
        try
        {
            using LogCatchUp? log = database.OpenCatchUp(cursor, commit);
            if (log is null)
                return false;
            var reader = new HeartbeatReader(log, frames, time, cancel);
            while (await reader.ReadAsync(CopySender.FrameBytes, [primary.Term, cursor]).ConfigureAwait(false) is { IsEmpty: false } rows)
                await SendAsync(rows, log.LastLsn, cancel).ConfigureAwait(false);
            return true;
        }
        catch (Exception gone) when (gone is CorruptionException or FileNotFoundException)
        {
            return false;
        }
    }

    private async ValueTask SendAsync(ReadOnlyMemory<byte> rows, long lastLsn, CancellationToken cancel)
    {
        if (database.CopyGlobal(rows.Span, cursor, lastLsn, global))
            await WaitForReplicasAsync(lastLsn, cancel).ConfigureAwait(false);
        cursor = lastLsn;
        if (global.Length > 0)
            await frames.WriteRowsAsync(FrameKind.Batch, [primary.Term, lastLsn], global.WrittenMemory, pack: true, cancel).ConfigureAwait(false);
        else if (time.GetElapsedTime(toldAt) >= ReplicationWire.Heartbeat)
            await TellAsync(FrameKind.Progress, [primary.Term, cursor], cancel).ConfigureAwait(false); // a long way through rows of others
        global.Clear();
    }

    /// <summary>G1: sharded rows rely on maps and definitions, so no asynchronous failover may lose these.</summary>
    private Task WaitForReplicasAsync(long lsn, CancellationToken cancel) => options.IsAsync ? primary.WaitReliedOnAsync(lsn, cancel) : Task.CompletedTask;

    /// <summary>Gives the LSN of the image.</summary>
    private async Task<long> SendImageAsync(CancellationToken cancel)
    {
        using DatabaseImage image = database.OpenGlobalImage();
        await primary.WaitCommittedAsync(image.Lsn, cancel).ConfigureAwait(false);
        await WaitForReplicasAsync(image.Lsn, cancel).ConfigureAwait(false);
        using var silence = new SilenceLimit(ReplicationWire.CopySilence, time, cancel);
        await frames.WriteAsync(FrameKind.Image, [], silence.Token).ConfigureAwait(false);
        long count = await CopySender.SendRowsAsync(image, frames, pack: true, silence).ConfigureAwait(false);
        await frames.WriteAsync(FrameKind.ImageEnd, [count, primary.Term, image.Lsn], silence.Token).ConfigureAwait(false);
        return image.Lsn;
    }
}
