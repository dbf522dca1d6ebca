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

    private readonly CutQueue queue = new();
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
        var reader = new CutReader([.. owners], [.. deciders.Where(name => coordinator.Owner(name).Answering.IsCompleted)], uses);
        return (await queue.WaitAsync(reader, RunAsync, cancel).ConfigureAwait(false))!;
    }

    private async Task RunAsync()
    {
        while (true)
        {
            List<CutReader> served = [];
            try
            {
                await RestAsync().ConfigureAwait(false);
                served = queue.Take();
                await work.RunAsync(() => CutAsync(served)).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                Exception error = failure is OperationCanceledException ? Owner.Away(coordinator.Home, failure) : failure;
                (served.Count > 0 ? served : queue.Take()).ForEach(reader => reader.Answer.TrySetException(error));
            }

            if (queue.TryFinish(served))
            {
                return;
            }

            await PoolThread.Anew;
        }
    }

    private async ValueTask RestAsync()
    {
        if (rest > ShortestRest && rest - Time.GetElapsedTime(restFrom) is var left && left > ShortestRest)
        {
            await Time.WaitAsync(left, work.Life).ConfigureAwait(false);
        }
    }

    private async Task CutAsync(List<CutReader> readers)
    {
        hold = hold > shortestHold ? hold : shortestHold;
        var cut = new SharedCut(coordinator, ++lastNumber, hold, work.Life);
        CutResult result = await cut.RunAsync(
            readers.SelectMany(reader => reader.Owners.Concat(reader.Deciders)).Distinct(),
            readers.Aggregate(ViewUses.None, (all, reader) => all | reader.Uses),
            () => readers.ForEach(reader => reader.Give(cut.Share()))).ConfigureAwait(false);

        if (result.HasDelayed)
        {
            TimeSpan left = rest > TimeSpan.Zero ? rest + result.Took - Time.GetElapsedTime(restFrom) : TimeSpan.Zero;
            rest = (left > TimeSpan.Zero ? left : TimeSpan.Zero) + ((result.Took < hold ? result.Took : hold) * RestFactor);
            restFrom = Time.GetTimestamp();
        }

        hold = !result.WasInTime && hold < LongestHold ? hold * 2 : result.Took < hold / 4 ? hold / 2 : hold;
    }
}
