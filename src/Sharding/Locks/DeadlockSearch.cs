using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Finds cycles of waits that span replicasets; each engine finds its own. Every such cycle has a wait at an owner, and the search starts
/// from each report of that wait. Thread-safe.
/// </summary>
internal sealed class DeadlockSearch(LockHolders holders)
{
    /// <summary>One search runs at a time, so a cycle has one victim.</summary>
    private readonly Lock gate = new();

    /// <summary>If the transaction is in a cycle, the cycle's youngest member gets 40P01.</summary>
    public void BreakCycleOf(Transaction waiter)
    {
        lock (gate)
        {
            if (CycleOf(waiter).MaxBy(member => member.LockOrder()) is not { } victim)
            {
                return;
            }

            var deadlock = new DbException(
                SqlStates.DeadlockDetected, "deadlock detected", "The transactions wait for each other on several replicasets.",
                "run the transaction again");
            holders.WaitOf(victim)?.Fail(deadlock);
            victim.FailWait(deadlock);
        }
    }

    /// <summary>The members of a shortest cycle; none when there is no cycle.</summary>
    private IEnumerable<Transaction> CycleOf(Transaction start)
    {
        var waiterOf = new Dictionary<Transaction, Transaction>();
        var pending = new Queue<Transaction>([start]);
        while (!waiterOf.ContainsKey(start) && pending.TryDequeue(out Transaction? waiter))
        {
            foreach (Transaction blocker in waiter.Blockers().Concat(holders.Of(holders.WaitOf(waiter)?.ConfirmedHolders ?? [])))
            {
                if (waiterOf.TryAdd(blocker, waiter))
                {
                    pending.Enqueue(blocker);
                }
            }
        }

        for (Transaction? member = start; waiterOf.Remove(member, out member);)
        {
            yield return member;
        }
    }
}
