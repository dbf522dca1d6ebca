using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Gives the values of one sequence to all sessions of a holder (docs/internals/leases.md). Thread-safe.
///
/// 1. One request to the home runs at a time. With CACHE 1 it draws only for those who were waiting before it was sent, so values grow
///    across the cluster.
/// 2. The rest of a range is used only within its period of the lease. After that the home is asked whether it is still current.
/// </summary>
internal sealed class SharedSequence(uint sequenceId, IHomeLink home)
{
    private readonly Lock gate = new();
    private readonly Queue<(TaskCompletionSource<SequenceRange?> Answer, LeasePeriod Period)> waiters = [];
    private SequenceRange left = new(sequenceId, 0, 0, 0, 0);
    private LeasePeriod? periodOfLeft;
    private bool isAsking;

    /// <summary>Returns a range of one value; null when the home gives none.</summary>
    /// <param name="period">The caller has found that no change is announced in it.</param>
    public ValueTask<SequenceRange?> NextAsync(LeasePeriod period)
    {
        TaskCompletionSource<SequenceRange?> waiter;
        bool asks;
        lock (gate)
        {
#if PLANTED_BUGS
            periodOfLeft = PlantedBugs.KeepsOldRange ? period : periodOfLeft;
#endif
            if (left.Count > 0 && periodOfLeft == period)
            {
                return new ValueTask<SequenceRange?>(TakeOne());
            }

            waiter = new TaskCompletionSource<SequenceRange?>(TaskCreationOptions.RunContinuationsAsynchronously);
            waiters.Enqueue((waiter, period));
            (asks, isAsking) = (!isAsking, true);
        }

        _ = asks ? AskAsync() : null;
        return new ValueTask<SequenceRange?>(waiter.Task);
    }

    private SequenceRange TakeOne()
    {
        (SequenceRange one, left) = (left with { Count = 1 }, left.Skip(1));
        return one;
    }

    private async Task AskAsync()
    {
        while (NextRequest() is (int served and > 0, SequenceRange rest))
        {
            LeasePeriod? period = home.Lease.Now.Period;
            SequenceRange? range = await home.DrawAsync(served, rest).ConfigureAwait(false);
            lock (gate)
            {
                (left, periodOfLeft) = range is { } given ? (given, period) : (left, null);
                for (; served > 0 && (range is null || left.Count > 0); served--)
                {
                    waiters.Dequeue().Answer.SetResult(range is null ? null : TakeOne());
                }

                while (left.Count > 0 && waiters.Count > 0 && waiters.Peek().Period == periodOfLeft)
                {
                    waiters.Dequeue().Answer.SetResult(TakeOne());
                }
            }
        }
    }

    private (int Served, SequenceRange Left) NextRequest()
    {
        lock (gate)
        {
            // Nobody takes from the rest while the home is asked about it.
            isAsking = waiters.Count > 0;
            periodOfLeft = isAsking ? null : periodOfLeft;
            return (waiters.Count, left);
        }
    }
}
