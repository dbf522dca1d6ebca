using System.Threading.Tasks.Sources;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Gives the values of one sequence to all sessions of a holder (docs/internals/leases.md). Thread-safe.
///
/// 1. One request to the home runs at a time. With CACHE 1 it draws only for those who were waiting before it was sent, so values grow
///    across the cluster.
/// 2. The rest of a range is used only within its period of the lease. After that the home is asked whether it is still current.
/// 3. When the home's answer arrives on a polling thread, the waiters continue there. Their statements leave it before they block.
/// </summary>
internal sealed class SharedSequence(uint sequenceId, IHomeLink home)
{
    private readonly Lock gate = new();
    private readonly Queue<Waiter> waiters = [];
    private SequenceRange left = new(sequenceId, 0, 0, 0, 0);
    private LeasePeriod? periodOfLeft;
    private bool isAsking;

    /// <summary>Returns a range of at least one value and at most so many; null when the home gives none.</summary>
    /// <param name="period">The caller has found that no change is announced in it.</param>
    public ValueTask<SequenceRange?> NextAsync(LeasePeriod period, int most)
    {
        Waiter waiter;
        bool asks;
        lock (gate)
        {
#if PLANTED_BUGS
            periodOfLeft = PlantedBugs.KeepsOldRange ? period : periodOfLeft;
#endif
            if (left.Count > 0 && periodOfLeft == period)
            {
                return new ValueTask<SequenceRange?>(Take(most));
            }

            waiters.Enqueue(waiter = new Waiter(period, most));
            (asks, isAsking) = (!isAsking, true);
        }

        _ = asks ? AskAsync() : null;
        return new ValueTask<SequenceRange?>(waiter, 0);
    }

    private SequenceRange Take(int most)
    {
        SequenceRange taken = left with { Count = Math.Min(most, left.Count) };
        left = left.Skip(taken.Count);
        return taken;
    }

    private async Task AskAsync()
    {
        while (NextRequest() is (int served and > 0, int wanted, SequenceRange rest))
        {
            LeasePeriod? period = home.Lease.Now.Period;
            Task<SequenceRange?> asking = home.DrawAsync(wanted, rest);

            // Without a wait this is still the first waiter's call, which others must not hold up.
            bool hasWaited = !asking.IsCompleted;
            foreach ((Waiter waiter, SequenceRange? value) in Share(await asking.ConfigureAwait(false), served, period))
            {
                waiter.Answer(value, continuesHere: hasWaited && PollingThread.IsCurrent);
            }
        }
    }

    /// <summary>Divides the home's answer among the waiters that it was asked for, and gives later ones what is left.</summary>
    private List<(Waiter, SequenceRange?)> Share(SequenceRange? range, int served, LeasePeriod? period)
    {
        var shares = new List<(Waiter, SequenceRange?)>(served);
        lock (gate)
        {
            (left, periodOfLeft) = range is { } given ? (given, period) : (left, null);
            for (; served > 0 && (range is null || left.Count > 0); served--)
            {
                Waiter waiter = waiters.Dequeue();
                shares.Add((waiter, range is null ? null : Take(waiter.Most)));
            }

            while (left.Count > 0 && waiters.Count > 0 && waiters.Peek().Period == periodOfLeft)
            {
                Waiter waiter = waiters.Dequeue();
                shares.Add((waiter, Take(waiter.Most)));
            }
        }

        return shares;
    }

    private (int Served, int Wanted, SequenceRange Left) NextRequest()
    {
        lock (gate)
        {
            // Nobody takes from the rest while the home is asked about it.
            isAsking = waiters.Count > 0;
            periodOfLeft = isAsking ? null : periodOfLeft;
            return (waiters.Count, (int)Math.Min(waiters.Sum(static waiter => (long)waiter.Most), SequenceRange.Longest), left);
        }
    }

    private sealed class Waiter(LeasePeriod period, int most) : IValueTaskSource<SequenceRange?>
    {
        private ManualResetValueTaskSourceCore<SequenceRange?> source;

        public LeasePeriod Period => period;

        public int Most => most;

        public void Answer(SequenceRange? value, bool continuesHere)
        {
            source.RunContinuationsAsynchronously = !continuesHere;
            source.SetResult(value);
        }

        public SequenceRange? GetResult(short token) => source.GetResult(token);

        public ValueTaskSourceStatus GetStatus(short token) => source.GetStatus(token);

        public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            source.OnCompleted(continuation, state, token, flags);
    }
}
