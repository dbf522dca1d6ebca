// Advisory locks: a key is held by one session exclusively, or by many in shared mode; a session may take the same lock several times. Locks
// of a session are given back as often as they were taken, or at its end; locks of a transaction end with it, or with the savepoint behind which they were taken.
//
// Invariants
// 1. All state is guarded by Gate; waiting is by Monitor, woken at every release.
// 2. A waiter looks at its cancel token at least every WakeMilliseconds.
// 3. Nobody begins to wait in a circle of waiters: the one who would close it gets 40P01.
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.SystemViews;

/// <summary>Locks that applications give a meaning to (pg_advisory_lock) of one engine, by the process ids of its sessions. Thread-safe.</summary>
public sealed class AdvisoryLocks
{
    private const int WakeMilliseconds = 50, BytesOfHold = 400;

    private readonly object gate = new();
    private readonly Dictionary<AdvisoryKey, Dictionary<Hold, Held>> held = [];
    private readonly Dictionary<int, (AdvisoryKey Key, bool Shared)> waiting = [];

    /// <summary>Sessions that have got a lock which outlasts their transactions.</summary>
    private readonly HashSet<int> mayHold = [];
    private int transactionHolds;

    /// <summary>Waits until the lock is granted; 57014 when the statement is cancelled, 40P01 when those who hold it wait for this session.</summary>
    internal void Lock(AdvisoryKey key, int processId, LockScope scope, MemoryShare payer, EvaluationContext context)
    {
        lock (gate)
        {
            if (Grant(key, processId, scope, payer))
            {
                return;
            }

            waiting[processId] = (key, scope.Shared);
            try
            {
                if (ClosesCircle(processId))
                {
                    throw new DbException(SqlStates.DeadlockDetected, "deadlock detected", hint: "run the transaction again");
                }

                while (!Grant(key, processId, scope, payer))
                {
                    context.ThrowIfCancelled();
                    Monitor.Wait(gate, WakeMilliseconds);
                }
            }
            finally
            {
                waiting.Remove(processId);
            }
        }
    }

    internal bool TryLock(AdvisoryKey key, int processId, LockScope scope, MemoryShare payer)
    {
        lock (gate)
        {
            return Grant(key, processId, scope, payer);
        }
    }

    /// <summary>Gives one lock of the session back; false when it holds none.</summary>
    internal bool Unlock(AdvisoryKey key, int processId, bool shared)
    {
        lock (gate)
        {
            var hold = new Hold(processId, new LockScope(shared, OfTransaction: false));
            if (!held.TryGetValue(key, out Dictionary<Hold, Held>? holders) || !holders.TryGetValue(hold, out Held own))
            {
                return false;
            }

            if (own.Count > 1)
            {
                holders[hold] = own with { Count = own.Count - 1 };
                return true;
            }

            holders.Remove(hold);
            own.Payer.GiveBack(BytesOfHold);
            if (holders.Count == 0)
            {
                held.Remove(key);
            }

            Monitor.PulseAll(gate);
            return true;
        }
    }

    /// <summary>Gives back all locks of the session; those of its transaction stay.</summary>
    internal void ReleaseSession(int processId) => Release(processId, ofTransaction: false, since: 0);

    /// <summary>Outside of the session's transactions. Cheap for one that has none.</summary>
    internal bool AreHeldBy(int processId)
    {
        lock (gate)
        {
            return mayHold.Contains(processId) && (Holds(processId) || !mayHold.Remove(processId));
        }
    }

    /// <summary>Locks that are held or waited for, once for each session and mode.</summary>
    internal List<(AdvisoryKey Key, int ProcessId, bool IsShared, bool IsGranted)> Describe()
    {
        lock (gate)
        {
            return
            [
                .. held.SelectMany(pair => pair.Value.Keys.Select(hold => (pair.Key, hold.ProcessId, hold.Scope.Shared, true))).Distinct(),
                .. waiting.Select(pair => (pair.Value.Key, pair.Key, pair.Value.Shared, false)),
            ];
        }
    }

    /// <summary>The holders of the lock that a session waits for. A prepared transaction has a negative id.</summary>
    internal List<int> BlockersOf(int processId)
    {
        lock (gate)
        {
            return waiting.TryGetValue(processId, out (AdvisoryKey Key, bool Shared) wanted)
                ? [.. Blockers(wanted.Key, processId, wanted.Shared)]
                : [];
        }
    }

    /// <summary>The locks that end with the session's transaction.</summary>
    internal List<(AdvisoryKey Key, bool IsShared)> OfTransaction(int processId)
    {
        lock (gate)
        {
            return [.. held.SelectMany(pair => pair.Value.Keys.Where(hold => hold.ProcessId == processId && hold.Scope.OfTransaction).Select(hold => (pair.Key, hold.Scope.Shared))).Distinct()];
        }
    }

    /// <summary>Gives a prepared transaction a lock, which its session may hold too. <see cref="ReleaseTransaction"/> takes it back.</summary>
    /// <param name="holderId">Negative: it is no session's.</param>
    internal void Give(AdvisoryKey key, int holderId, bool isShared)
    {
        lock (gate)
        {
            Add(key, holderId, new LockScope(isShared, OfTransaction: true), MemoryShare.Free);
        }
    }

    /// <summary>Gives back the locks that the session's transaction has taken from a <see cref="LockScope.Stamp"/> on.</summary>
    internal void ReleaseTransaction(int processId, long since)
    {
        // most transactions take none, and none of the others does
        if (Volatile.Read(ref transactionHolds) > 0)
        {
            Release(processId, ofTransaction: true, since);
        }
    }

    private void Release(int processId, bool ofTransaction, long since)
    {
        lock (gate)
        {
            foreach ((AdvisoryKey key, Dictionary<Hold, Held> holders) in held.ToArray())
            {
                foreach (Hold hold in holders.Keys.Where(hold => hold.ProcessId == processId && hold.Scope.OfTransaction == ofTransaction && hold.Scope.Stamp >= since).ToArray())
                {
                    holders.Remove(hold, out Held own);
                    own.Payer.GiveBack(BytesOfHold);
                    transactionHolds -= ofTransaction ? 1 : 0;
                }

                if (holders.Count == 0)
                {
                    held.Remove(key);
                }
            }

            if (!ofTransaction)
            {
                mayHold.Remove(processId);
            }

            Monitor.PulseAll(gate);
        }
    }

    private bool Grant(AdvisoryKey key, int processId, LockScope scope, MemoryShare payer)
    {
        if (Blockers(key, processId, scope.Shared).Any())
        {
            return false;
        }

        Add(key, processId, scope, payer);
        return true;
    }

    /// <summary>Throws 53200 when the payer has no memory for another lock.</summary>
    private void Add(AdvisoryKey key, int processId, LockScope scope, MemoryShare payer)
    {
        var hold = new Hold(processId, scope);
        int count = held.TryGetValue(key, out Dictionary<Hold, Held>? holders) ? holders.GetValueOrDefault(hold).Count : 0;
        payer.Take(count == 0 ? BytesOfHold : 0);
        if (holders is null)
        {
            held[key] = holders = [];
        }

        holders[hold] = new Held(count + 1, payer);
        transactionHolds += scope.OfTransaction && count == 0 ? 1 : 0;
        if (!scope.OfTransaction)
        {
            mayHold.Add(processId);
        }
    }

    private bool Holds(int processId) => held.Values.Any(holders => holders.Keys.Any(hold => hold.ProcessId == processId));

    private IEnumerable<int> Blockers(AdvisoryKey key, int processId, bool shared) => held.TryGetValue(key, out Dictionary<Hold, Held>? holders)
        ? holders.Keys.Where(hold => hold.ProcessId != processId && !(shared && hold.Scope.Shared)).Select(hold => hold.ProcessId)
        : [];

    private bool ClosesCircle(int processId)
    {
        var seen = new HashSet<int>();
        var open = new Stack<int>([processId]);
        while (open.TryPop(out int waiter))
        {
            if (!waiting.TryGetValue(waiter, out (AdvisoryKey Key, bool Shared) wanted))
            {
                continue;
            }

            foreach (int blocker in Blockers(wanted.Key, waiter, wanted.Shared))
            {
                if (blocker == processId)
                {
                    return true;
                }

                if (seen.Add(blocker))
                {
                    open.Push(blocker);
                }
            }
        }

        return false;
    }

    /// <param name="Shared">Others may hold the lock in shared mode too.</param>
    /// <param name="OfTransaction">The lock ends with the transaction.</param>
    /// <param name="Stamp">Of the transaction when it took the lock (<see cref="SessionTransaction.Stamp"/>).</param>
    internal readonly record struct LockScope(bool Shared, bool OfTransaction, long Stamp = 0);

    /// <param name="IsPair">It was given as two halves.</param>
    /// <param name="Database">Oid: each has locks of its own.</param>
    internal readonly record struct AdvisoryKey(long Number, bool IsPair, uint Database);

    private readonly record struct Hold(int ProcessId, LockScope Scope);

    /// <summary>How often a lock was taken, and whose memory it counts against.</summary>
    private readonly record struct Held(int Count, MemoryShare Payer);
}
