using System.Diagnostics;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>The coordinator's end of one stream of <see cref="BranchWire"/>. Used by one branch at a time.</summary>
/// <param name="epoch">See <see cref="OwnerLinks"/>.</param>
/// <param name="isPrimary">Asked while a call takes long: one who was deposed, and does not know it, would wait for ever.</param>
/// <param name="lost">Told when the stream broke, or stayed silent, in a call.</param>
internal sealed class BranchLink(Stream stream, long epoch, TimeProvider time, Func<bool> isPrimary, Action<BranchLink> lost)
{
    /// <summary>After a statement's cancel, its calls have so long to end. The transaction may continue from a savepoint.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(250);

    private readonly BranchFrames frames = new(stream);
    private volatile string? end;

    /// <summary>The statement whose cancel was noticed last, and a timestamp of that moment.</summary>
    private (CancellationToken Statement, long At) cancelled;

    /// <summary>Of the call that was begun, when its statement is traced.</summary>
    private Activity? span;

    /// <summary>The owner's.</summary>
    public required string Replicaset { get; init; }

    /// <summary>The owner knows <see cref="BranchCall.Trace"/>.</summary>
    public bool TakesTraces { get; set; }

    /// <summary>Calls with this token end the stream only a <see cref="Grace"/> after its cancel.</summary>
    public CancellationToken Statement { get; set; }

    public long Epoch => epoch;

    /// <inheritdoc cref="BranchFrames.LargestBytes"/>
    public int LargestBytes => frames.LargestBytes;

    /// <summary>False when the stream is known to have ended.</summary>
    public bool IsAlive => end is null && !frames.ReadAhead(keepsBody: false, CancellationToken.None).IsCompleted;

    /// <summary>True once nothing goes through any more.</summary>
    public bool IsOver => end is not null;

    /// <summary>Begins a frame; it goes with the next call.</summary>
    public MsgPackWriter Open(BranchCall kind)
    {
        if (BranchWire.IsAnswered(kind) && Traces.Current is { } parent)
        {
            span = Traces.Begin($"call {kind}", ActivityKind.Client, parent.Context)?.SetTag("picodata.peer.replicaset", Replicaset);
            if (TakesTraces && span?.Id is { } traceParent)
            {
                frames.Open(BranchCall.Trace).WriteString(traceParent);
            }
        }

        return frames.Open(kind);
    }

    /// <summary>Sends what was begun. A failure is that of the next call.</summary>
    public async ValueTask SendAsync()
    {
        if (end is not null)
            return;
        try
        {
            ValueTask sending = frames.SendAsync(CancellationToken.None);
            if (sending.IsCompleted)
                await sending.ConfigureAwait(false);
            else
                await frames.WaitAsync(sending.AsTask(), time, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception failure) when (IsLoss(failure))
        {
            Break(failure);
        }
    }

    /// <summary>
    /// Sends what was begun and gives the answer. <see cref="PeerFailure.Unreachable"/>: nothing was sent; <see cref="PeerFailure.Unknown"/>: nobody knows whether the call was done. A cancelled call ends the stream.
    /// </summary>
    /// <param name="stop">Asks the owner to end the call soon (<see cref="BranchCall.Stop"/>), whose answer is waited for still.</param>
    public ValueTask<BranchReply> CallAsync(CancellationToken cancel, CancellationToken stop = default) => span is { } traced ? CallTracedAsync(traced, cancel, stop) : AskAsync(cancel, stop);

    private async ValueTask<BranchReply> CallTracedAsync(Activity traced, CancellationToken cancel, CancellationToken stop)
    {
        span = null;
        try
        {
            return await AskAsync(cancel, stop).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is DbException or PeerException or OperationCanceledException)
        {
            Traces.Fail(traced, failure);
            throw;
        }
        finally
        {
            traced.Stop();
        }
    }

    private async ValueTask<BranchReply> AskAsync(CancellationToken cancel, CancellationToken stop)
    {
        if (end is { } reason)
        {
            // the cancel may have ended the stream in an earlier call of the same statement, and that is no outage
            cancel.ThrowIfCancellationRequested();
            throw new PeerException(PeerFailure.Unreachable, reason);
        }
        frames.CheckLength();
        await SendAsync().ConfigureAwait(false);
        if (!stop.CanBeCanceled)
            return await AnswerAsync(cancel).ConfigureAwait(false);
        Task stopping = Task.CompletedTask;
        try
        {
            // nobody else writes while an answer is waited for
            await using (stop.UnsafeRegister(_ => stopping = StopAsync(), null).ConfigureAwait(false))
                return await AnswerAsync(cancel).ConfigureAwait(false);
        }
        finally
        {
            await stopping.ConfigureAwait(false);
        }
    }

    private Task StopAsync()
    {
        frames.Open(BranchCall.Stop);
        return SendAsync().AsTask();
    }

    /// <summary>The next answer.</summary>
    public async ValueTask<BranchReply> AnswerAsync(CancellationToken cancel)
    {
        try
        {
            while (end is null && await ReadAsync(cancel).ConfigureAwait(false))
            {
                if (frames.Kind != BranchCall.Waiting)
                    return frames.Reply();
                if (!isPrimary())
                    throw new IOException("another instance is primary");
            }
            throw new EndOfStreamException("its primary closed the connection");
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            Close("a call was cancelled");
            throw;
        }
        catch (Exception failure) when (IsLoss(failure))
        {
            Break(failure);
            throw new PeerException(PeerFailure.Unknown, end!, cause: failure);
        }
    }

    /// <summary>The body of a frame that the owner sends first, in a handshake.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> ExpectAsync(BranchCall kind, CancellationToken cancel) =>
        await ReadAsync(cancel).ConfigureAwait(false) && frames.Kind == kind ? frames.Body : throw new EndOfStreamException("its primary ended the handshake");

    public void Close(string reason)
    {
        end ??= reason;
        stream.Dispose();
    }

    private static bool IsLoss(Exception failure) => failure is IOException or TimeoutException or InvalidDataException or ObjectDisposedException or OperationCanceledException;

    private void Break(Exception failure)
    {
        Close(failure is TimeoutException ? $"its primary did not respond for {BranchWire.Silence.TotalSeconds} s" : failure.Message);
        lost(this);
    }

    private async ValueTask<bool> ReadAsync(CancellationToken cancel)
    {
        ValueTask<bool> reading = frames.ReadAsync(CancellationToken.None);
        if (reading.IsCompleted)
            return await reading.ConfigureAwait(false);
        Task<bool> answer = reading.AsTask();
        try
        {
            await frames.WaitAsync(answer, time, cancel).ConfigureAwait(false);
            return await answer.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested && cancel == Statement)
        {
            cancelled = cancelled.Statement == cancel ? cancelled : (cancel, time.GetTimestamp());
            if (Grace - time.GetElapsedTime(cancelled.At) is { Ticks: > 0 } left)
            {
                await ((Task)answer.WaitAsync(left, time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (!answer.IsCompleted)
            {
                throw;
            }

            return await answer.ConfigureAwait(false);
        }
    }
}
