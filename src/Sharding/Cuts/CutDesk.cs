using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>Lends the home's cuts to the owners that coordinate statements (docs/internals/cuts.md). Thread-safe.</summary>
internal sealed class CutDesk(Coordinator coordinator, ReignWork work)
{
    /// <summary>A cut that is not returned ends after this time.</summary>
    private static readonly TimeSpan LongestLoan = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<long, TaskCompletionSource> loans = new();
    private long lastLoan;

    /// <summary>Answers <see cref="PartCall.LendCut"/>. 08006 when one of the owners is not in the cut.</summary>
    public async Task<ReadOnlyMemory<byte>> LendAsync(IReadOnlyList<string> owners, IReadOnlyList<string> deciders)
    {
        while (true)
        {
            // The cut would wait for a silent owner, and so would all its other readers.
            RequireAll(owners, owner => owner.Answering.IsCompleted);
            IMoment? moment = await coordinator.Cuts.RequestAsync(owners, deciders, ViewUses.None, work.Life).ConfigureAwait(false);
            try
            {
                RequireAll(owners, owner => moment.ObstacleAt(owner) is null);
                bool isWhole = await moment.ConfirmAsync([], [], work.Life).ConfigureAwait(false);
#if PLANTED_BUGS
                isWhole |= PlantedBugs.LendsVoidCut;
#endif
                if (isWhole)
                {
                    (IMoment lent, moment) = (moment, null);
                    return Lend(lent);
                }
            }
            finally
            {
                moment?.Dispose();
            }
        }
    }

    /// <summary>Answers <see cref="PartCall.ReturnCut"/>. Returns false when the loan has ended before.</summary>
    public bool Return(long loan) => loans.GetValueOrDefault(loan)?.TrySetResult() == true;

    private void RequireAll(IReadOnlyList<string> owners, Func<Owner, bool> isThere)
    {
        if (owners.FirstOrDefault(name => !isThere(coordinator.Owner(name))) is { } absent)
        {
            throw Owner.Away(absent, null);
        }
    }

    private ReadOnlyMemory<byte> Lend(IMoment moment)
    {
        long loan = Interlocked.Increment(ref lastLoan);
        var answer = new MsgPackWriter(32);
        answer.WriteArrayHead(3);
        answer.WriteInt64(loan);
        answer.WriteInt64(moment.Cut);
        answer.WriteTexts([.. moment.UnheardDeciders]);

        // The reign waits for its loans. If it is ending, no loan begins.
        Task returned = (loans[loan] = new TaskCompletionSource()).Task;
        if (work.RunAsync(() => EndAsync(loan, returned, moment)).IsCanceled)
        {
            moment.Dispose();
        }

        return answer.WrittenMemory;
    }

    private async Task EndAsync(long loan, Task returned, IMoment moment)
    {
        await returned.WaitAsync(LongestLoan, coordinator.Time, work.Life).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        loans.TryRemove(loan, out _);
        moment.Dispose();
    }
}
