using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Replication;
using Picodata.Storage.Files;

namespace Picodata.Cluster;

/// <summary>
/// Tells the leader, wherever it is, of this instance, and takes leases over. Runs as long as the instance; a lost stream is opened again with a little
/// back-off, towards whoever leads then.
/// </summary>
/// <param name="report">The present state; number 0, it is filled in here. Called from this loop only.</param>
public sealed class HeartbeatClient(
    ICatalog catalog,
    IPeerNetwork network,
    Func<HeartbeatReport> report,
    LeaseClock lease,
    ClusterTimings timings,
    TimeProvider time,
    Chance chance,
    ILogger log)
{
    /// <summary>
    /// Heartbeats that are on their way at a time. Where a round to a majority takes longer than the interval, more would only queue up, and be answered with leases
    /// that have run out already.
    /// </summary>
    private const int PendingMax = 2;

    private readonly Lock gate = new();
    private readonly Queue<(long Number, long SentAt)> pending = new();
    private TaskCompletionSource nudged = new();
    private long number;

    /// <summary>A heartbeat was due and not sent: it goes with the next answer.</summary>
    private bool isHeldBack;

    /// <summary>Completes when the leader has said that a later process was activated under this name, or that the instance is expelled: the process must stop.</summary>
    public Task Superseded => superseded.Task;

    private readonly TaskCompletionSource superseded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Called when a lease came and there was none before: acknowledgements may have waited for it.</summary>
    public Action? LeaseBegan { get; init; }

    /// <summary>Sends the next heartbeat now: a role has changed, a new primary wants its lease.</summary>
    public void Nudge() => Volatile.Read(ref nudged).TrySetResult();

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            try
            {
                if (catalog.LeaderAddress is { } leader)
                {
                    await BeatAsync(leader, cancel);
                }
            }
            catch (OperationCanceledException) when (cancel.IsCancellationRequested)
            {
                return;
            }
            catch (Exception problem)
            {
                log.LogDebug("cannot send heartbeats to the leader: {Problem}", problem.Message);
            }

            try
            {
                await time.WaitAsync(TimeSpan.FromMilliseconds(5 + (20 * chance.NextShare())), cancel);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private async Task BeatAsync(string leader, CancellationToken cancel)
    {
        Guid cluster = ClusterModel.From(catalog.Image).ClusterUuid;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Stream stream;
        using (TimeLimit limit = time.Limit(timings.FailoverLimit, cancel))
        {
            stream = await network.OpenAsync(leader, HeartbeatDesk.Service, HeartbeatDesk.Opening(cluster, report().Name), limit.Token);
        }

        await using (stream)
        {
            lock (gate)
            {
                pending.Clear();
            }

            Task listening = ListenAsync(new HeartbeatFrames(stream), ended.Token);
            try
            {
                await SendAsync(new HeartbeatFrames(stream), leader, listening, ended.Token);
            }
            finally
            {
                ended.Cancel();
                await stream.DisposeAsync();
                await Timing.QuietAsync(listening);
            }
        }
    }

    private async Task SendAsync(HeartbeatFrames frames, string leader, Task listening, CancellationToken cancel)
    {
        HeartbeatReport? sent = null;
        Task newer = Task.CompletedTask;
        for (long index = catalog.Image.Index; !listening.IsCompleted && catalog.LeaderAddress == leader; index = catalog.Image.Index)
        {
            Task nudge = ExpectNudge();
            TimeSpan interval = timings.HeartbeatInterval;
            bool isCalm = false;
            if (TryBegin(leader))
            {
                HeartbeatReport present = report();
                await frames.WriteAsync((present with { Number = number }).Write, cancel);
                (interval, TimeSpan calm) = IntervalsAfter(present);
                isCalm = present == sent && calm > interval;
                (interval, sent) = (isCalm ? calm : interval, present);
            }

            // Every new leader changes the catalog. So a calm instance finds it as soon as the others do, also when the old one hangs.
            newer = isCalm && newer.IsCompleted ? catalog.WaitBeyondAsync(index, cancel).AsTask() : newer;
            await PauseAsync(interval, isCalm ? [nudge, listening, newer] : [nudge, listening], cancel);
        }

        await (listening.IsCompleted ? listening : Task.CompletedTask);
    }

    private Task ExpectNudge()
    {
        var next = new TaskCompletionSource();
        Volatile.Write(ref nudged, next);
        return next.Task;
    }

    /// <summary>The interval after a report that has changed, and after one that has not.</summary>
    private (TimeSpan Busy, TimeSpan Calm) IntervalsAfter(HeartbeatReport present)
    {
        ClusterModel model = ClusterModel.From(catalog.Image);
        if (present.Role != ReplicationRole.Primary)
        {
            return (timings.IntervalOfReplicas(model.Instances.Count), timings.CalmInterval);
        }

        TimeSpan interval = HeartbeatDesk.NeedsNoLease(model, present) ? timings.FailoverLimit / 2 : timings.HeartbeatInterval;
        return (interval, interval);
    }

    /// <summary>Takes the time of the next heartbeat, from which its lease counts: before anything is sent. False: too many are not answered yet.</summary>
    private bool TryBegin(string leader)
    {
        lock (gate)
        {
            if (pending.TryPeek(out (long, long SentAt) oldest) && time.GetElapsedTime(oldest.SentAt) > timings.FailoverLimit)
            {
                throw new TimeoutException($"{leader} does not answer heartbeats");
            }

            if (pending.Count >= PendingMax)
            {
                isHeldBack = true;
                return false;
            }

            pending.Enqueue((++number, time.GetTimestamp()));
            return true;
        }
    }

    private async Task PauseAsync(TimeSpan interval, Task[] reasons, CancellationToken cancel)
    {
        await time.PauseAsync(time.UntilTick(interval), reasons);
        if (reasons.Any(reason => reason.IsCompleted))
        {
            // The thread that ended the pause has other work. A timer's thread has none.
            await Task.Yield();
        }

        cancel.ThrowIfCancellationRequested();
    }

    private async Task ListenAsync(HeartbeatFrames frames, CancellationToken cancel)
    {
        while (await frames.ReadAsync(cancel) is { } frame)
        {
            HeartbeatAnswer answer = HeartbeatAnswer.Read(frame.Span);
            if (answer.IsSuperseded)
            {
                superseded.TrySetResult();
            }

            if (SentAt(answer.Number) is { } sentAt && lease.Extend(answer.Term, sentAt, answer.Lease.Span))
            {
                LeaseBegan?.Invoke();
            }

            if (answer.Lease.ComeAgainIn > TimeSpan.Zero && answer.Lease.ComeAgainIn < timings.HeartbeatInterval)
            {
                _ = NudgeLaterAsync(answer.Lease.ComeAgainIn, cancel);
            }
        }
    }

    private async Task NudgeLaterAsync(TimeSpan span, CancellationToken cancel)
    {
        await Timing.QuietAsync(time.WaitAsync(span, cancel).AsTask());
        Nudge();
    }

    private long? SentAt(long answered)
    {
        long? sentAt = null;
        bool wasHeldBack;
        lock (gate)
        {
            (wasHeldBack, isHeldBack) = (isHeldBack, false);
            while (sentAt is null && pending.TryPeek(out (long Number, long SentAt) first) && first.Number <= answered)
            {
                pending.Dequeue();
                sentAt = first.Number == answered ? first.SentAt : null;
            }
        }

        if (wasHeldBack)
        {
            Nudge();
        }

        return sentAt;
    }
}
