using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Opens the home's cuts, one at a time, each for all readers that have asked before it began (docs/internals/cuts.md). Thread-safe.
/// </summary>
/// <param name="shortestHold">A hold that was too short is twice as long in the next cut.</param>
/// <param name="firstNumber">Positive, and far from the numbers of other coordinators.</param>
internal sealed class CutOpener(Coordinator coordinator, ReignWork work, TimeSpan shortestHold, long firstNumber)
{
    /// <summary>After a cut that has delayed commits, the opener rests so many times as long as the cut took.</summary>
    private const int RestFactor = 3;

    private static readonly TimeSpan LongestHold = TimeSpan.FromSeconds(1), ShortestRest = TimeSpan.FromMilliseconds(1);

    private readonly Lock gate = new();
    private List<Request> waiting = [];
    private bool isRunning;
    private long lastNumber = firstNumber;
    private TimeSpan hold;

    /// <summary>The rest that was due at <see cref="restFrom"/>. Rests that are too short for a timer add up.</summary>
    private TimeSpan rest;

    private long restFrom;

    private TimeProvider Time => coordinator.Time;

    /// <summary>Completes at the cut's instant, while OPEN is on its way.</summary>
    /// <param name="deciders">Further replicasets that the cut includes unless they are silent.</param>
    public async Task<IMoment> RequestAsync(
        IReadOnlyCollection<string> owners, IReadOnlyCollection<string> deciders, ViewUses uses, CancellationToken cancel)
    {
        var request = new Request([.. owners, .. deciders.Where(name => coordinator.Owner(name).Answering.IsCompleted)], uses);
        bool wasRunning;
        lock (gate)
        {
            waiting.Add(request);
            (wasRunning, isRunning) = (isRunning, true);
        }

        if (!wasRunning)
        {
            _ = RunAsync();
        }

        await using (cancel.UnsafeRegister((_, token) => request.Answer.TrySetCanceled(token), null).ConfigureAwait(false))
        {
            return await request.Answer.Task.ConfigureAwait(false);
        }
    }

    private async Task RunAsync()
    {
        // The cuts serve other statements too, so they are not part of this one's trace.
        Traces.Current = null;
        while (true)
        {
            List<Request> served = [];
            try
            {
                await RestAsync().ConfigureAwait(false);
                served = TakeWaiting();
                await work.RunAsync(() => CutAsync(served)).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                Exception error = failure is OperationCanceledException ? Owner.Away(coordinator.Home, failure) : failure;
                (served.Count > 0 ? served : TakeWaiting()).ForEach(request => request.Answer.TrySetException(error));
            }

            lock (gate)
            {
                waiting.AddRange(served.Where(request => !request.Answer.Task.IsCompleted));
                if (!(isRunning = waiting.Count > 0))
                {
                    return;
                }
            }

            await PoolThread.Anew;
        }
    }

    private List<Request> TakeWaiting()
    {
        lock (gate)
        {
            (List<Request> taken, waiting) = (waiting, []);
            return taken;
        }
    }

    private async ValueTask RestAsync()
    {
        if (rest > ShortestRest && rest - Time.GetElapsedTime(restFrom) is var left && left > ShortestRest)
        {
            await Time.WaitAsync(left, work.Life).ConfigureAwait(false);
        }
    }

    private async Task CutAsync(List<Request> requests)
    {
        hold = hold > shortestHold ? hold : shortestHold;
        var cut = new SharedCut(coordinator, ++lastNumber, hold, work.Life);
        CutResult result = await cut.RunAsync(
            requests.SelectMany(request => request.Owners).Distinct(),
            requests.Aggregate(ViewUses.None, (all, request) => all | request.Uses),
            () => requests.ForEach(request => Serve(request, cut.Share()))).ConfigureAwait(false);

        if (result.HasDelayed)
        {
            TimeSpan left = rest > TimeSpan.Zero ? rest + result.Took - Time.GetElapsedTime(restFrom) : TimeSpan.Zero;
            rest = (left > TimeSpan.Zero ? left : TimeSpan.Zero) + ((result.Took < hold ? result.Took : hold) * RestFactor);
            restFrom = Time.GetTimestamp();
        }

        hold = !result.WasInTime && hold < LongestHold ? hold * 2 : result.Took < hold / 4 ? hold / 2 : hold;
    }

    private static void Serve(Request request, IMoment moment)
    {
        if (!request.Answer.TrySetResult(moment))
        {
            moment.Dispose();
        }
    }

    private sealed record Request(string[] Owners, ViewUses Uses)
    {
        public TaskCompletionSource<IMoment> Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
