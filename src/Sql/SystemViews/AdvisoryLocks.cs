// Advisory locks: a key is held by one session exclusively, or by many in shared mode; a session may take the same lock several times. Locks
// of a session are given back as often as they were taken, or at its end; locks of a transaction end with it, or with the savepoint behind which they were taken.
//
// Invariants
// 1. All state is guarded by Gate; waiting is by Monitor, woken at every release.
// 2. A waiter looks at its cancel token at least every WakeMilliseconds.
// 3. Nobody begins to wait in a circle of waiters: the one who would close it gets 40P01.
// 4. A cycle that includes waits for rows or tables ends with 40P01 for one of its waiters here.
using System.Runtime.InteropServices;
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

    /// <summary>The locks of each session that has any, so that a release never visits the locks of others.</summary>
    private readonly Dictionary<int, HashSet<(AdvisoryKey Key, LockScope Scope)>> ofSessions = [];

    /// <summary>The same for transactions, with the highest stamp on top.</summary>
    private readonly Dictionary<int, Stack<(AdvisoryKey Key, LockScope Scope)>> ofTransactions = [];
    private int transactionHolds;

    /// <summary>Counts the victims of invariant 4. A cycle that was found before the last one may be gone.</summary>
    private int victims;

    /// <summary>Waits until the lock is granted; 57014 when the statement is cancelled, 40P01 when those who hold it wait for this session.</summary>
    /// <param name="limit">55P03 after this time; zero for no limit.</param>
    /// <param name="blockersOf">The sessions that a session waits for, by any kind of lock.</param>
    internal void Lock(
        AdvisoryKey key, int processId, LockScope scope, MemoryShare payer, TimeSpan limit, EvaluationContext context,
        Func<int, IEnumerable<int>> blockersOf)
    {
        if (TryLock(key, processId, scope, payer))
        {
            return;
        }

        long start = context.Time.GetTimestamp();
        var search = new WaitCycleSearch(processId, blockersOf);
        try
        {
            BeginWaiting(key, processId, scope.Shared);
            while (true)
            {
                int victimsBefore = Volatile.Read(ref victims);
                bool isDeadlocked = search.IsDeadlocked(context.Time.GetElapsedTime(start));
                lock (gate)
                {
                    if (Grant(key, processId, scope, payer))
                    {
                        return;
                    }

                    if (isDeadlocked && victims == victimsBefore)
                    {
                        waiting.Remove(processId);
                        victims++;
                        throw Deadlock();
                    }

                    context.ThrowIfCancelled();
                    if (limit > TimeSpan.Zero && context.Time.GetElapsedTime(start) >= limit)
                    {
                        throw new DbException(SqlStates.LockNotAvailable, "canceling statement due to lock timeout");
                    }

                    Monitor.Wait(gate, WakeMilliseconds);
                }
            }
        }
        finally
        {
            lock (gate)
            {
                waiting.Remove(processId);
            }
        }
    }

    internal bool IsWaiting(int processId)
    {
        lock (gate)
        {
            return waiting.ContainsKey(processId);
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
    internal bool Unlock(AdvisoryKey key, int processId, LockScope scope)
    {
        lock (gate)
        {
            var hold = new Hold(processId, scope);
            if (!held.TryGetValue(key, out Dictionary<Hold, Held>? holders) || !holders.TryGetValue(hold, out Held own))
            {
                return false;
            }

            if (own.Count > 1)
            {
                holders[hold] = own with { Count = own.Count - 1 };
                return true;
            }

            Remove(key, hold);
            if (ofSessions.GetValueOrDefault(processId) is { } locks && locks.Remove((key, scope)) && locks.Count == 0)
            {
                ofSessions.Remove(processId);
            }

            Monitor.PulseAll(gate);
            return true;
        }
    }

    /// <summary>Gives back all locks of the session, and returns how often each was held. Those of its transaction stay.</summary>
    internal List<(AdvisoryKey Key, bool IsShared, int Count)> ReleaseSession(int processId)
    {
        List<(AdvisoryKey, bool, int)> released = [];
        lock (gate)
        {
            if (ofSessions.Remove(processId, out HashSet<(AdvisoryKey Key, LockScope Scope)>? locks))
            {
                foreach ((AdvisoryKey key, LockScope scope) in locks)
                {
                    released.Add((key, scope.Shared, held[key][new Hold(processId, scope)].Count));
                    Remove(key, new Hold(processId, scope));
                }

                Monitor.PulseAll(gate);
            }
        }

        return released;
    }

    /// <summary>True if the session has a lock that outlasts its transactions.</summary>
    internal bool AreHeldBy(int processId)
    {
        lock (gate)
        {
            return ofSessions.ContainsKey(processId);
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
            return [.. (ofTransactions.GetValueOrDefault(processId) ?? []).Select(one => (one.Key, one.Scope.Shared)).Distinct()];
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
        if (Volatile.Read(ref transactionHolds) == 0)
        {
            return;
        }

        lock (gate)
        {
            if (!ofTransactions.TryGetValue(processId, out Stack<(AdvisoryKey Key, LockScope Scope)>? locks))
            {
                return;
            }

            while (locks.Count > 0 && locks.Peek().Scope.Stamp >= since)
            {
                (AdvisoryKey key, LockScope scope) = locks.Pop();
                Remove(key, new Hold(processId, scope));
                transactionHolds--;
            }

            if (locks.Count == 0)
            {
                ofTransactions.Remove(processId);
            }

            Monitor.PulseAll(gate);
        }
    }

    private static DbException Deadlock() => new(SqlStates.DeadlockDetected, "deadlock detected", hint: "run the transaction again");

    private void BeginWaiting(AdvisoryKey key, int processId, bool shared)
    {
        lock (gate)
        {
            waiting[processId] = (key, shared);
            if (ClosesCircle(processId))
            {
                waiting.Remove(processId);
                throw Deadlock();
            }
        }
    }

    private void Remove(AdvisoryKey key, Hold hold)
    {
        Dictionary<Hold, Held> holders = held[key];
        holders.Remove(hold, out Held own);
        own.Payer.GiveBack(BytesOfHold);
        if (holders.Count == 0)
        {
            held.Remove(key);
        }

        // The table's slots are in no session's share.
        if (held.Capacity > 4096 && held.Count < held.Capacity / 8)
        {
            held.TrimExcess(held.Count * 2);
        }
    }

    private bool Grant(AdvisoryKey key, int processId, LockScope scope, MemoryShare payer)
    {
        if (Blockers(key, processId, scope.Shared).Any())
        {
            return false;
        }

        // A transaction's earlier lock lasts at least as long as a later one.
        if (!scope.OfTransaction || held.GetValueOrDefault(key)?.Keys.Any(IsEarlier) != true)
        {
            Add(key, processId, scope, payer);
        }

        return true;

        bool IsEarlier(Hold hold) => hold == new Hold(processId, scope with { Stamp = hold.Scope.Stamp });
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
        if (scope is { OfTransaction: false, IsOfStatement: false })
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(ofSessions, processId, out _) ??= []).Add((key, scope));
        }
        else if (scope.OfTransaction && count == 0)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(ofTransactions, processId, out _) ??= []).Push((key, scope));
            transactionHolds++;
        }
    }

    private IEnumerable<int> Blockers(AdvisoryKey key, int processId, bool shared) => held.TryGetValue(key, out Dictionary<Hold, Held>? holders)
        ? holders.Keys.Where(hold => hold.ProcessId != processId && !(shared && hold.Scope.Shared)).Select(hold => hold.ProcessId)
        : [];

    private bool ClosesCircle(int processId) => WaitCycleSearch.IsInCycle(
        processId,
        waiter => waiting.TryGetValue(waiter, out var wanted) ? Blockers(wanted.Key, waiter, wanted.Shared) : []);

    /// <param name="Shared">Others may hold the lock in shared mode too.</param>
    /// <param name="OfTransaction">The lock ends with the transaction.</param>
    /// <param name="Stamp">Of the transaction when it took the lock (<see cref="SessionTransaction.Stamp"/>).</param>
    /// <param name="IsOfStatement">Only <see cref="AdvisoryJournal"/> knows the lock, and gives it back.</param>
    internal readonly record struct LockScope(bool Shared, bool OfTransaction = false, long Stamp = 0, bool IsOfStatement = false);

    /// <param name="IsPair">It was given as two halves.</param>
    /// <param name="Database">Oid: each has locks of its own.</param>
    internal readonly record struct AdvisoryKey(long Number, bool IsPair, uint Database);

    private readonly record struct Hold(int ProcessId, LockScope Scope);

    /// <summary>How often a lock was taken, and whose memory it counts against.</summary>
    private readonly record struct Held(int Count, MemoryShare Payer);
}
