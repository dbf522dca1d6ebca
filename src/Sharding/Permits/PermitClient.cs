using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>The owner's end of <see cref="PermitWire"/>. It has a stream only while statements come. Thread-safe.</summary>
/// <param name="waitDefinitions">Completes when the global rows are here as the home had them at an LSN of its log.</param>
internal sealed class PermitClient(
    OwnerReign reign, PermitOptions options, Guid cluster, Func<long, CancellationToken, ValueTask> waitDefinitions, TimeProvider time, ILogger log) : IDirectRows, IAsyncDisposable
{
    /// <summary>So many renewals without a statement end the permit.</summary>
    private const int IdleRenewals = 8;

    private readonly Lock gate = new();
    private readonly OwnerPermit permit = new(reign, options.Replicaset, time, options.PermitTime);
    private readonly CancellationTokenSource life = new();
    private readonly HashSet<uint> wanted = [];
    private TaskCompletionSource woken = NewSignal();

    /// <summary>Completes behind the answer to the next question; null when nobody waits for one.</summary>
    private TaskCompletionSource? nextAnswer;

    /// <summary>The question that is on its way.</summary>
    private Question? open;

    /// <summary>Completes when a recalled permit can be returned; null without a recall.</summary>
    private Task? recall;

    /// <summary>The coordinator of the last grant.</summary>
    private Guid? giver;

    /// <summary>Completes behind the next grant.</summary>
    private TaskCompletionSource granted = NewSignal();

    /// <summary>Ends the present stream, or the pause before the next one.</summary>
    private CancellationTokenSource line = new();

    /// <summary>No grant has come by the present stream.</summary>
    private bool isNewStream;

    private Task running = Task.CompletedTask;
    private bool isRunning;
    private bool mustReturn;
    private long askedAt;
    private long definitions = -1;

    private TimeSpan RenewalPause => options.PermitTime / 4;

    /// <summary>Longer than the home takes to answer. Statements wait no longer, and make the owner ask no more often.</summary>
    private TimeSpan Patience => options.PermitTime / 20;

    public IDirectTicket Begin() => permit.Begin();

    public IDirectBlock? Enter(Guid id, int statements, CancellationToken lost) => permit.Enter(id, statements, lost);

    public async Task AskAsync(uint spaceId)
    {
        if (AnswerFor(spaceId) is { } answer)
        {
            await answer.WaitAsync(Patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>At a fence. A new coordinator counts the permits of those before it as ended behind it, so it renews this one now, or that is given up.</summary>
    public async Task ChangeToAsync(Guid coordinator)
    {
#if PLANTED_BUGS
        giver = PlantedBugs.KeepsPermitOfOldReign ? coordinator : giver;
#endif
        Task renewal = Task.CompletedTask;
        lock (gate)
        {
            if (giver != coordinator && permit.IsHeld && recall is null)
            {
                renewal = granted.Task;
                _ = line.CancelAsync();
            }
        }

        await renewal.WaitAsync(RenewalPause, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (gate)
        {
            if (giver != coordinator)
            {
                Return();
            }
        }
    }

    /// <summary>Gives the permit up at once, with any grant that is on its way, and tells the home.</summary>
    private void Return()
    {
        lock (gate)
        {
#if PLANTED_BUGS
            if (!PlantedBugs.KeepsReturnedPermit)
#endif
            {
                permit.Drop();
            }

            open?.IsVoid = true;
            wanted.Clear();
            (mustReturn, recall) = (true, null);
            woken.TrySetResult();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await life.CancelAsync().ConfigureAwait(false);
        Task last;
        lock (gate)
        {
            last = running;
        }

        await last.ConfigureAwait(false);
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static List<byte[]> MapsIn(ReadOnlySpan<byte> grant, out Guid from, out long lsn)
    {
        var reader = new MsgPackReader(grant);
        (from, lsn) = (new Guid(reader.ReadBinary()), reader.ReadInt64());
        var maps = new List<byte[]>();
        while (!reader.AtEnd)
        {
            maps.Add(reader.ReadBinary().ToArray());
        }

        return maps;
    }

    /// <summary>Null when there is no use in waiting.</summary>
    private Task? AnswerFor(uint spaceId)
    {
        lock (gate)
        {
            bool isNew = wanted.Add(spaceId), wasAskedNow = time.GetElapsedTime(askedAt) < Patience;
            if (life.IsCancellationRequested || (open is not null && !wasAskedNow))
            {
                return null;
            }

            if (!isNew && wasAskedNow)
            {
                return (nextAnswer ?? open?.Answer)?.Task;
            }

            if (!isRunning)
            {
                (isRunning, open, askedAt) = (true, new Question(NewSignal()), time.GetTimestamp());
                running = RunAsync();
            }

            woken.TrySetResult();
            return (nextAnswer ??= NewSignal()).Task;
        }
    }

    private async Task RunAsync()
    {
        await PoolThread.Anew;
        try
        {
            // statements go on while the home is looked for
            while (!await TryTalkAsync().ConfigureAwait(false) && permit.IsHeld && recall is null && !life.IsCancellationRequested)
            {
                permit.EndLostBlocks();
                await time.WaitAsync(Patience / 2, line.Token).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        finally
        {
            lock (gate)
            {
                permit.Drop();
                EndQuestion();
                nextAnswer?.TrySetResult();
                (nextAnswer, recall, giver, isRunning, askedAt) = (null, null, null, false, time.GetTimestamp());
            }
        }
    }

    /// <summary>One stream. True when it has ended because no statements come.</summary>
    private async Task<bool> TryTalkAsync()
    {
        lock (gate)
        {
            // opening the stream counts as a question
            (line, isNewStream, mustReturn) = (new CancellationTokenSource(), true, false);
            open ??= new Question(NewSignal());
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(life.Token, line.Token);
        try
        {
            string address = options.HomeAddress() ?? throw new PeerException(PeerFailure.Unreachable, "the home has no primary");
            await reign.Database.WaitDurableAsync(reign.Database.AppliedLsn, ending.Token).ConfigureAwait(false);
            byte[] opening = PermitWire.Opening(cluster, options.Replicaset, options.Term);
            Stream stream = await options.Network.OpenAsync(address, PermitWire.Service, opening, ending.Token).ConfigureAwait(false);
            await using (stream.ConfigureAwait(false))
            {
                lock (gate)
                {
                    EndQuestion();
                    nextAnswer ??= NewSignal();
                }

                await TalkAsync(new BranchFrames(stream), ending.Token).ConfigureAwait(false);
                return true;
            }
        }
        catch (Exception ended) when (PermitWire.IsLoss(ended))
        {
            log.LogDebug("cannot get a permit for direct statements from the home: {Reason}", ended.Message);
            return false;
        }
        finally
        {
            await ending.CancelAsync().ConfigureAwait(false);
        }
    }

    private async Task TalkAsync(BranchFrames frames, CancellationToken cancel)
    {
        for (int idle = 0; idle <= IdleRenewals;)
        {
            Task<bool> next = frames.ReadAhead(keepsBody: false, cancel);
            if (WriteDue(frames, ref idle, out Task wake))
            {
                await frames.SendAsync(cancel).ConfigureAwait(false);
            }

            await ((Task)Task.WhenAny(next, wake).WaitAsync(Patience, time, cancel)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancel.ThrowIfCancellationRequested();
            if (next.IsCompleted)
            {
                await TakeAsync(frames, cancel).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Begins the frames that are due; false when there are none.</summary>
    /// <param name="idle">Renewals in a row without a statement.</param>
    /// <param name="wake">Completes when more may be due.</param>
    private bool WriteDue(BranchFrames frames, ref int idle, out Task wake)
    {
        lock (gate)
        {
            TimeSpan since = time.GetElapsedTime(askedAt);
            if (open is not null && since > options.PermitTime)
            {
                throw new TimeoutException("the home does not answer");
            }

            bool isDue = open is null && (nextAnswer is not null || since >= RenewalPause);
            if (isDue)
            {
                (idle, permit.IsUsed, askedAt) = (permit.IsUsed ? 0 : idle + 1, false, time.GetTimestamp());
            }

            permit.EndLostBlocks();
            if (idle > IdleRenewals || recall is { IsCompleted: true })
            {
                Return();
            }

            bool returns = mustReturn, asks = isDue && wanted.Count > 0;
            if (returns)
            {
                frames.Open(BranchCall.Returned);
            }

            if (asks)
            {
                MsgPackWriter question = frames.Open(BranchCall.Ask);
                wanted.ToList().ForEach(space => question.WriteUInt64(space));
                open = new Question(nextAnswer ?? NewSignal());
            }
            else if (isDue)
            {
                nextAnswer?.TrySetResult();
            }

            (mustReturn, nextAnswer, woken) = (false, isDue ? null : nextAnswer, NewSignal());
            wake = recall is null ? woken.Task : Task.WhenAny(woken.Task, recall);
            return returns || asks;
        }
    }

    private async Task TakeAsync(BranchFrames frames, CancellationToken cancel)
    {
        if (!await frames.ReadAsync(cancel).ConfigureAwait(false))
        {
            throw new EndOfStreamException("the home closed the stream");
        }

        if (frames.Kind == BranchCall.Recall)
        {
            lock (gate)
            {
                recall = permit.RecallAsync();
#if PLANTED_BUGS
                recall = PlantedBugs.ReturnsPermitOfOpenBlock ? Task.CompletedTask : recall;
#endif
            }

            return;
        }

        List<byte[]> maps = frames.Kind == BranchCall.Grant && open is not null
            ? MapsIn(frames.Body.Span, out Guid from, out long lsn)
            : throw new InvalidDataException($"unexpected frame {frames.Kind}");
#if PLANTED_BUGS
        definitions = PlantedBugs.AcceptsOldDefinitions ? lsn : definitions;
#endif
        if (maps.Count > 0 && lsn != definitions)
        {
            using var limit = new CancellationTokenSource(options.PermitTime, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
            await waitDefinitions(lsn, either.Token).ConfigureAwait(false);

            // a full disk could take them back
            Database database = reign.Database;
            await database.WaitDurableAsync(database.AppliedLsn, either.Token).ConfigureAwait(false);
            definitions = lsn;
        }

        lock (gate)
        {
            if (maps.Count > 0 && !open.IsVoid)
            {
                permit.Take(maps, askedAt, lsn);
            }
            else if (isNewStream)
            {
                // no recall of it can come any more
                permit.Drop();
            }

            granted.SetResult();
            (giver, isNewStream, granted) = (from, false, NewSignal());
            EndQuestion();
        }
    }

    private void EndQuestion()
    {
        lock (gate)
        {
            open?.Answer.TrySetResult();
            open = null;
        }
    }

    private sealed record Question(TaskCompletionSource Answer)
    {
        /// <summary>The permit was returned behind it: its grant is not used.</summary>
        public bool IsVoid { get; set; }
    }
}
