using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>Lends the home's cuts to the owners that coordinate statements (docs/internals/cuts.md). Thread-safe.</summary>
/// <param name="firstLoan">Far from the numbers of other reigns, whose loans may still be returned.</param>
internal sealed class CutDesk(Coordinator coordinator, ReignWork work, long firstLoan)
{
    private readonly ConcurrentDictionary<long, CutLoan> loans = new();
    private long lastLoan = firstLoan;

    public bool IsEmpty => loans.IsEmpty;

    /// <summary>Answers <see cref="PartCall.LendCut"/>. 08006 when one of the owners is not in the cut.</summary>
    /// <param name="life">A cut that is not returned ends after this time.</param>
    public async Task<ReadOnlyMemory<byte>> LendAsync(IReadOnlyList<string> owners, IReadOnlyList<string> deciders, TimeSpan life)
    {
        // Each cut has the home's view.
        owners = [.. owners.Where(name => name != coordinator.Home)];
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
                    return Lend(lent, life);
                }
            }
            finally
            {
                moment?.Dispose();
            }
        }
    }

    /// <summary>Answers <see cref="PartCall.ReturnCut"/>. Returns false when the loan has ended before.</summary>
    public bool Return(long loan) => loans.GetValueOrDefault(loan)?.Returned.TrySetResult() == true;

    /// <summary>Keeps a lent cut open until the result is disposed of. Returns null when it has ended.</summary>
    public CutLoan? Keep(long cut) => loans.Select(loan => loan.Value).FirstOrDefault(loan => loan.Moment.Cut == cut && loan.TryKeep());

    private void RequireAll(IReadOnlyList<string> owners, Func<Owner, bool> isThere)
    {
        if (owners.FirstOrDefault(name => !isThere(coordinator.Owner(name))) is { } absent)
        {
            throw Owner.Away(absent, null);
        }
    }

    private ReadOnlyMemory<byte> Lend(IMoment moment, TimeSpan life)
    {
        long loan = Interlocked.Increment(ref lastLoan);
        var answer = new MsgPackWriter(32);
        answer.WriteArrayHead(4);
        answer.WriteInt64(loan);
        answer.WriteInt64(moment.Cut);
        answer.WriteTexts([.. moment.UnheardDeciders]);
        answer.WriteBoolean(moment.HasClosed);

        // The reign waits for its loans. If it is ending, no loan begins.
        CutLoan lent = loans[loan] = new CutLoan(moment);
        if (work.RunAsync(() => EndAsync(loan, lent, life)).IsCanceled)
        {
            lent.Dispose();
        }

        return answer.WrittenMemory;
    }

    private async Task EndAsync(long number, CutLoan loan, TimeSpan life)
    {
        await loan.Returned.Task.WaitAsync(life, coordinator.Time, work.Life).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        loans.TryRemove(number, out _);
        loan.Dispose();
    }
}
