using Picodata.Core;

namespace Picodata.Cluster;

/// <summary>
/// Lets the heartbeats of all primaries share the leader's rounds to a majority, one round at a time. Thread-safe.
///
/// 1. A caller gets the newest round if that began within <see cref="ClusterTimings.RoundReuse"/>, and else the next one. A lease counts
///    from the round's start (E1), so an earlier round only shortens it.
/// 2. A round counts when this instance led from its start until the caller's answer. A barrier that a deposed leader passed on to its
///    successor proves nothing about itself.
/// 3. The governor's row has to name that leadership. The ledger is kept for it (E4), and may still be open for an earlier one.
/// </summary>
internal sealed class RoundSharing(ICatalog catalog, ClusterTimings timings, TimeProvider time)
{
    private readonly Lock gate = new();
    private Round? newest, next;
    private bool isRunning;

    /// <summary>The timestamp before the round began, and an image that is at least as new as the round. No image if it failed.</summary>
    public async Task<(long Start, CatalogImage? Image)> JoinAsync(CancellationToken cancel)
    {
        Round round;
        bool begins = false;
        lock (gate)
        {
            if (newest is { HasFailed: false } && time.GetElapsedTime(newest.Start) < timings.RoundReuse)
            {
                round = newest;
            }
            else
            {
                round = next ??= new Round();
                (begins, isRunning) = (!isRunning, true);
            }

            round.Callers++;
        }

        if (begins)
        {
            _ = RunAsync();
        }

        bool waits = !round.End.Task.IsCompleted;
        await round.End.Task.WaitAsync(cancel);
        if (waits && round.Callers > 1)
        {
            // The other callers must not wait for what this one does next.
            await Task.Yield();
        }

        CatalogImage image = catalog.Image;
        bool counts = !round.HasFailed && catalog.IsLeader && catalog.Term == round.Term
            && ClusterModel.From(image).NumberProperty(GovernorLoop.GovernorKey) == round.Term;
        return (round.Start, counts ? image : null);
    }

    private async Task RunAsync()
    {
        while (Begin() is { } round)
        {
            try
            {
                using var limit = new TimeLimit(time, timings.RoundLimit, CancellationToken.None);
                await catalog.ReadBarrierAsync(limit.Token);
                round.HasFailed = !catalog.IsLeader || catalog.Term != round.Term;
            }
            catch (Exception)
            {
                // Without a majority, nobody gets a lease by this round.
                round.HasFailed = true;
            }

            round.End.SetResult();
        }
    }

    private Round? Begin()
    {
        lock (gate)
        {
            (Round? round, next) = (next, null);
            isRunning = round is not null;
            if (round is not null)
            {
                (round.Start, round.Term, newest) = (time.GetTimestamp(), catalog.Term, round);
            }

            return round;
        }
    }

    private sealed class Round
    {
        public readonly TaskCompletionSource End = new();
        public long Start, Term;
        public int Callers;
        public volatile bool HasFailed;
    }
}
