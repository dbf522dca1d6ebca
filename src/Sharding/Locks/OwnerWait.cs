using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// One transaction's wait for one lock at an owner. It occupies the branch until it has ended or is stopped. Thread-safe.
///
/// A wait is brief while no open transaction is known to be in the way: the holder may have ended, and the owner has yet to hear of it.
/// The statement does not notice a brief wait. Any other wait is lasting, and the session takes it over.
/// An owner does not know the home's transactions, so its waits are lasting from the first report on.
/// </summary>
internal sealed class OwnerWait(ICoordinator coordinator, Transaction home, LockConflict first)
{
    private static readonly TimeSpan BriefReports = TimeSpan.FromMilliseconds(10), LastingReports = TimeSpan.FromMilliseconds(250);

    /// <summary>After a failure, a lock can outlive its transaction. NOWAIT and lock_timeout act after this time then.</summary>
    private static readonly TimeSpan LongestBrief = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource lasting = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource stopping = new();
    private volatile IReadOnlyList<long> holders = first.Holders, confirmed = [];

    /// <summary>Completes when the operation is to be tried again. Fails with 40P01, or with 08006 when the branch is lost.</summary>
    public Task Ended => ended.Task;

    public Task Lasting => lasting.Task;

    /// <summary>The tickets in the owner's last report.</summary>
    public IReadOnlyList<long> Holders => holders;

    /// <summary>The tickets in both of its last two reports.</summary>
    public IReadOnlyList<long> ConfirmedHolders => confirmed;

    public bool MeetsOpenTransaction => holders.Any(ticket => ticket < 0) || coordinator.Locks.Of(holders).Any();

    public async Task RunAsync(Place place)
    {
        // A holder that had ended before the statement began has not deleted the row "meanwhile".
        bool countsDeletion = MeetsOpenTransaction && lasting.TrySetResult();
        try
        {
            WriteOutcome outcome = await place.AskAsync(PollAsync).ConfigureAwait(false);
            lock (gate)
            {
                if (outcome == WriteOutcome.Gone && countsDeletion && !Ended.IsCompleted)
                {
                    home.NoteDeletion(first.Request);
                }

                ended.TrySetResult();
            }
        }
        catch (Exception failure)
        {
            ended.TrySetException(failure);
        }
    }

    public void Fail(Exception error)
    {
        ended.TrySetException(error);
        Stop();
    }

    public void Stop()
    {
        lock (gate)
        {
            ended.TrySetResult();
        }

        _ = stopping.CancelAsync();
    }

    private async ValueTask<WriteOutcome> PollAsync(IBranch branch)
    {
        long began = coordinator.Time.GetTimestamp();
        while (!Ended.IsCompleted)
        {
            bool isLasting = Lasting.IsCompleted;
            BranchAnswer answer = await branch.AwaitLockAsync(first.Request, isLasting ? LastingReports : BriefReports, stopping.Token)
                .ConfigureAwait(false);
            if (answer.Conflict is not { } conflict)
            {
                return answer.Outcome;
            }

            (confirmed, holders) = (isLasting ? [.. conflict.Holders.Intersect(holders)] : [], conflict.Holders);
#if PLANTED_BUGS
            confirmed = PlantedBugs.HidesWaiters ? [] : confirmed;
#endif
            if (isLasting)
            {
                coordinator.Locks.Deadlocks.BreakCycleOf(home);
            }
            else if (MeetsOpenTransaction || coordinator.Locks.IsOfOwner || coordinator.Time.GetElapsedTime(began) > LongestBrief)
            {
                lasting.SetResult();
            }
        }

        await branch.StopWaitingAsync().ConfigureAwait(false);
        return WriteOutcome.MustWait;
    }
}
