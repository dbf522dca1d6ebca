using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Finds cycles of the home's transactions that span replicasets; each engine finds its own. Every such cycle has a wait at an owner, and
/// the search starts from each report of that wait. Thread-safe.
/// </summary>
internal sealed class DeadlockSearch(LockHolders holders)
{
    /// <summary>One search runs at a time, so a cycle has one victim.</summary>
    private readonly Lock gate = new();

    public static DbException Error() => new(
        SqlStates.DeadlockDetected, "deadlock detected", "The transactions wait for each other on several replicasets.",
        "run the transaction again");

    /// <summary>The home's transactions that one of them waits for, here or at an owner.</summary>
    public IEnumerable<Transaction> BlockersOf(Transaction waiter) => WaitsOf(waiter).Select(wait => wait.Blocker);

    /// <summary>If the transaction is in a cycle, the cycle's youngest member gets 40P01.</summary>
    public void BreakCycleOf(Transaction waiter)
    {
        lock (gate)
        {
            if (CycleOf(waiter).MaxBy(wait => wait.Waiter.LockOrder()) is not { } victim)
            {
                return;
            }

            // Only the wait in the cycle fails. The victim may catch the error and begin another wait at once.
            if (victim.AtOwner is { } atOwner)
            {
                atOwner.Fail(Error());
            }
            else
            {
                victim.Waiter.FailWait(Error());
            }
        }
    }

    /// <summary>The waits of a shortest cycle; none when there is no cycle.</summary>
    private IEnumerable<Wait> CycleOf(Transaction start)
    {
        var waitFor = new Dictionary<Transaction, Wait>();
        var pending = new Queue<Transaction>([start]);
        while (!waitFor.ContainsKey(start) && pending.TryDequeue(out Transaction? waiter))
        {
            // DirectDeadlocks chooses the victim of a cycle with a direct member.
            foreach (Wait wait in WaitsOf(waiter).Where(wait => wait.Blocker.Ticket >= 0))
            {
                if (waitFor.TryAdd(wait.Blocker, wait))
                {
                    pending.Enqueue(wait.Blocker);
                }
            }
        }

        for (Transaction member = start; waitFor.Remove(member, out Wait? wait); member = wait.Waiter)
        {
            yield return wait;
        }
    }

    /// <summary>The rebalancer's wait for a table is left out, because it ends by itself.</summary>
    private IEnumerable<Wait> WaitsOf(Transaction waiter)
    {
        OwnerWait? atOwner = holders.WaitOf(waiter);
        return (waiter.IsInBackground() ? [] : waiter.Blockers()).Select(blocker => new Wait(waiter, blocker, AtOwner: null))
            .Concat(holders.Of(atOwner?.ConfirmedHolders ?? []).Select(blocker => new Wait(waiter, blocker, atOwner)));
    }

    /// <param name="AtOwner">Null for a wait in the home's lock table.</param>
    private sealed record Wait(Transaction Waiter, Transaction Blocker, OwnerWait? AtOwner);
}
