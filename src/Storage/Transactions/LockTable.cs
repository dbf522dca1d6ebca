using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Picodata.Core;

namespace Picodata.Storage;

/// <summary>
/// Locks of rows, unique keys and tables. All calls under the gate.
///
/// L1 The modes in which a row lock is held go together; who waits is served in order of arrival as soon as its mode does, and gets the lock handed over: when its task completes it
///    holds it. L2 A transaction waits for at most one lock at a time. L3 The waiter whose request would close a circle gets 40P01
///    at once and does not wait; so each circle among waiters has one that gives up by itself (<see cref="BackgroundLocking"/>).
/// L4 A transaction holds each mode of a lock once, however often it is granted or given. Its end takes that one off.
/// L5 A transaction with many row locks takes further ones privately (<see cref="HeldRows"/>). Such a lock has one holder and no entry
///    here. It gets its entry when another transaction asks for it.
/// </summary>
internal sealed class LockTable
{
    /// <summary>One table of a million locks would hold the gate for tens of milliseconds whenever it grows.</summary>
    private const int RowTables = 128;

    /// <summary>Each table shrinks to this after a transaction with more locks than all of them keep room for.</summary>
    private const int KeptCapacity = 2048;

    private readonly Dictionary<LockKey, RowLock>?[] rows = new Dictionary<LockKey, RowLock>?[RowTables];
    private readonly List<Transaction> holders = [];
    private readonly List<Transaction> privateHolders = [];

    /// <summary>Transactions that hold or wait for locks.</summary>
    public IReadOnlyList<Transaction> Holders => holders;

    /// <summary>Null unless other databases run transactions on tables of this one.</summary>
    public TableClaims? Claims { get; set; }

    /// <summary>Row locks that are held or waited for.</summary>
    public int RowCount => rows.Sum(table => table?.Count ?? 0) + privateHolders.Sum(holder => holder.HeldRows.PrivateCount);

    public void Register(Transaction transaction)
    {
        transaction.HolderIndex = holders.Count;
        holders.Add(transaction);
    }

    /// <summary>Takes a row lock; the task to wait for, or null when the lock is held.</summary>
    public Task? AcquireRow(Transaction transaction, in LockKey key, RowLockMode mode, RowLockUse use)
    {
        if (use == RowLockUse.Pass)
        {
            return Pass(transaction, key, mode);
        }

        if ((privateHolders.Count > 0 || transaction.HeldRows.Count >= Engine.LargeCommit) && TryAcquirePrivately(transaction, key, mode))
        {
            return null;
        }

        ref RowLock slot = ref CollectionsMarshal.GetValueRefOrAddDefault(RowsAround(key), key, out _);
        return slot.ModeOf(transaction) >= mode || TryGrant(ref slot, in key, transaction, mode)
            ? null
            : MeetConflict(ref slot, key, transaction, mode, use);
    }

    /// <summary>Takes a table lock; the task to wait for, or null when the lock is held.</summary>
    public Task? AcquireTable(Transaction transaction, SpaceState space, TableLockMode mode)
    {
        if (Holds(transaction, space, mode))
        {
            return null;
        }

        if (TableClaims.AreNeededBy(mode) && Claims is not null)
        {
            // The end of another wait would end the new claim too.
            if (transaction.Waiting is { } other && (other.Space != space || other.Mode != mode))
            {
                StopWaiting(transaction);
            }

            Claims.Open(space, mode);
        }

        // A request that lacks only its claim stays ahead of the waiters that it would have passed.
        bool isNext = IsNext(transaction, space, mode);
        Task? wait = null;
        if (isNext && IsClaimed(space, mode))
        {
            Grant(transaction, space, mode);
        }
        else
        {
            wait = Enqueue(new LockWait(transaction, default, space.Lock, space, mode), space.Lock.Waiters,
                isNext ? 0 : PlaceInQueue(transaction, space));
        }

        Claims?.EndUnused(space);
        return wait;
    }

    /// <summary>Takes a table lock that needs neither a wait nor a claim. Also on loan.</summary>
    public static bool TryAcquireWeak(Transaction transaction, SpaceState space, TableLockMode mode)
    {
        if (Holds(transaction, space, mode))
        {
            return true;
        }

        if (TableClaims.AreNeededBy(mode) || !IsNext(transaction, space, mode))
        {
            return false;
        }

        Grant(transaction, space, mode);
        return true;
    }

    /// <summary>
    /// Returns a task that ends when the present holders no longer conflict with a mode, or null if none does.
    /// The wait grants nothing, and delays no other request.
    /// </summary>
    public Task? WatchTable(Transaction transaction, SpaceState space, TableLockMode mode)
    {
        long newest = holders.Max(holder => holder.HolderSequence);
        var wait = new LockWait(transaction, default, space.Lock, space, mode) { NewestHolder = newest };
        return BlockersOf(wait).Any() ? Enqueue(wait, space.Lock.Watchers) : null;
    }

    /// <summary>From now on claims do not wait for a transaction.</summary>
    public void MakeBranch(Transaction transaction)
    {
        foreach ((SpaceState space, int modes) in transaction.HeldTables)
        {
            space.Lock.Count(modes, -1, transaction.IsBranch);
            space.Lock.Count(modes, 1, isBranch: true);
        }

        transaction.IsBranch = true;
        transaction.HeldTables.ConvertAll(held => held.Space).ForEach(GrantTable);
    }

    /// <summary>Serves the queue of a table, and ends the claims that nobody needs any more.</summary>
    public void GrantTable(SpaceState space)
    {
        // Claims pass the queue: a waiter before them may wait for an earlier claim of the same transaction.
        List<LockWait> waiters = space.Lock.Waiters;
        for (int i = 0; i < waiters.Count; i++)
        {
            LockWait next = waiters[i];
            Claims?.OpenIfSpread(space, next.Mode);
            if ((i == 0 || TableLock.IsClaim(next.Mode)) && IsFree(next.Transaction, space, next.Mode) && IsClaimed(space, next.Mode))
            {
                waiters.RemoveAt(i--);
                Grant(next.Transaction, space, next.Mode);
                next.Transaction.Waiting = null;
                next.Source.TrySetResult();
            }
        }

        for (int i = space.Lock.Watchers.Count - 1; i >= 0; i--)
        {
            if (space.Lock.Watchers[i] is var watch && !BlockersOf(watch).Any())
            {
                space.Lock.Watchers.RemoveAt(i);
                watch.Transaction.Waiting = null;
                watch.Source.TrySetResult();
            }
        }

        Claims?.EndUnused(space);
    }

    public RowLockMode ModeOf(Transaction transaction, in LockKey key) =>
        RowsAround(key).TryGetValue(key, out RowLock slot) ? slot.ModeOf(transaction) : transaction.HeldRows.PrivateModeOf(key);

    /// <summary>Gives a row lock back to who had it in another process, whoever else holds it.</summary>
    public void Give(Transaction transaction, in LockKey key, RowLockMode mode)
    {
        ListPrivateLock(key, except: null);
        RowLockMode before = ModeOf(transaction, key);
        if (mode > before)
        {
            transaction.HeldRows.AddListed(key, before, 0);
            CollectionsMarshal.GetValueRefOrAddDefault(RowsAround(key), key, out _).Set(transaction, mode);
        }
    }

    /// <summary>The same for a table.</summary>
    /// <param name="modes">A mask.</param>
    public void Give(Transaction transaction, SpaceState space, int modes)
    {
        foreach (TableLockMode mode in Enum.GetValues<TableLockMode>().Where(mode => (modes & TableLock.Bit(mode)) != 0))
        {
            Claims?.Open(space, mode);
            Grant(transaction, space, mode);
        }
    }

    /// <summary>Who is in the way of the request that has this task; nobody when it is not waited for any more.</summary>
    public IEnumerable<Transaction> BlockersOf(Task wait) => holders.Find(waiter => waiter.Waiting?.Source.Task == wait) is { } found ? BlockersOf(found.Waiting!) : [];

    /// <summary>Ends a wait that nobody awaits any more.</summary>
    public void StopWaiting(Transaction transaction)
    {
        if (transaction.Waiting is not { } wait)
        {
            return;
        }

        transaction.Waiting = null;
        if (wait.Table is { } table)
        {
            (wait.IsWatch ? table.Watchers : table.Waiters).Remove(wait);
            GrantTable(wait.Space!);
        }
        else if (RowsAround(wait.Row).TryGetValue(wait.Row, out RowLock slot))
        {
            slot.Waiters?.Remove(wait);
        }

        wait.Source.TrySetCanceled();
    }

    /// <summary>Frees all row locks of a transaction that does not wait. Touches nothing that is lent.</summary>
    public void ReleaseAllRows(Transaction transaction)
    {
        ChunkedList<LockKey>? deleted = transaction.CommittedDeletions;
        if (deleted?.Count >= Engine.LargeCommit && !holders.Exists(static holder => holder.Waiting is { Table: null }))
        {
            deleted = null; // nobody waits for a row, so the search for waiters would only delay others
        }

        for (int i = 0; i < deleted?.Count; i++)
        {
            LockKey key = deleted[i];
            foreach (LockWait wait in CollectionsMarshal.AsSpan(RowsAround(key).GetValueOrDefault(key).Waiters))
            {
                wait.Transaction.NoteDeletedMeanwhile(key);
            }
        }

        ReleaseRows(transaction, kept: 0);
    }

    /// <summary>Frees everything that a transaction holds and hands it to who waits.</summary>
    public void ReleaseAll(Transaction transaction)
    {
        StopWaiting(transaction);
        ReleaseAllRows(transaction);
        ReleaseAllTables(transaction);
    }

    /// <summary>Frees what is left to a transaction that neither waits nor holds rows. Also on loan.</summary>
    public void ReleaseAllTables(Transaction transaction)
    {
        for (int i = 0; i < transaction.HeldTables.Count; i++)
        {
            (SpaceState space, int modes) = transaction.HeldTables[i];
            space.Lock.Count(modes, -1, transaction.IsBranch);
            transaction.HeldTables[i] = (space, 0);
            GrantTable(space);
        }

        transaction.HeldTables.Clear();
        transaction.BackgroundEnd?.TrySetResult();
        transaction.DirectEnd?.TrySetResult();
        if (transaction.HolderIndex >= 0)
        {
            Transaction last = holders[^1];
            holders[transaction.HolderIndex] = last;
            last.HolderIndex = transaction.HolderIndex;
            holders.RemoveAt(holders.Count - 1);
            transaction.HolderIndex = -1;
        }
    }

    /// <summary>Takes back all but the first entries of <see cref="Transaction.HeldRows"/>. The transaction does not wait.</summary>
    public void ReleaseRows(Transaction transaction, int kept)
    {
        HeldRows held = transaction.HeldRows;

        // waiters are looked at when the last step is undone, so that they are served in their order
        HashSet<LockKey>? wanted = null;
        for (int i = held.ListedEnd - 1; i >= kept; i--)
        {
            if (!held.IsListed(i, out LockKey key, out RowLockMode before))
            {
                continue;
            }

            ref RowLock slot = ref CollectionsMarshal.GetValueRefOrNullRef(RowsAround(key), key);
            slot.Set(transaction, before);
            if (slot.Waiters is { Count: > 0 })
            {
                (wanted ??= []).Add(key);
            }
            else if (slot.IsFree)
            {
                RowsAround(key).Remove(key);
            }
        }

        bool wereMany = held.Count - held.PrivateCount - kept > RowTables * KeptCapacity;
        held.Truncate(kept);
        if (held.PrivateCount == 0 && privateHolders.Count > 0)
        {
            privateHolders.Remove(transaction);
        }

        wanted?.ToList().ForEach(GrantRow);
        if (wereMany)
        {
            Array.ForEach(rows, table => table?.TrimExcess(Math.Max(table.Count, KeptCapacity)));
        }
    }

    /// <summary>Weakens the table locks of a transaction that does not wait.</summary>
    /// <param name="kept">Masks of the modes that stay, in the order of <see cref="Transaction.HeldTables"/>; none of tables behind them.</param>
    /// <param name="keepsShared">Every table stays locked in Shared mode at least.</param>
    public void ReleaseTables(Transaction transaction, int[] kept, bool keepsShared)
    {
        for (int i = 0; i < transaction.HeldTables.Count; i++)
        {
            (SpaceState space, int modes) = transaction.HeldTables[i];
            int staying = i < kept.Length ? kept[i] : 0;
            space.Lock.Count(modes & ~staying, -1, transaction.IsBranch);
            transaction.HeldTables[i] = (space, modes & staying);
            if (staying == 0 && keepsShared)
            {
                Grant(transaction, space, TableLockMode.Shared);
            }

            GrantTable(space);
        }
    }

    /// <summary>Frees the tables that a transaction has first locked after a number of others, except some. It does not wait.</summary>
    public void ReleaseTablesSince(Transaction transaction, int mark, IEnumerable<uint> kept)
    {
        for (int i = mark; i < transaction.HeldTables.Count; i++)
        {
            if (transaction.HeldTables[i] is (var space, not 0 and var modes) && !kept.Contains(space.Id))
            {
                space.Lock.Count(modes, -1, transaction.IsBranch);
                transaction.HeldTables[i] = (space, 0);
                GrantTable(space);
            }
        }
    }

    /// <summary>The only place where a table gets a holder (L4).</summary>
    private static void Grant(Transaction transaction, SpaceState space, TableLockMode mode)
    {
        if ((transaction.TableModes(space) & TableLock.Bit(mode)) == 0)
        {
            space.Lock.Count(TableLock.Bit(mode), 1, transaction.IsBranch);
            transaction.AddTableMode(space, mode);
        }
    }

    private static bool Holds(Transaction transaction, SpaceState space, TableLockMode mode) =>
        (transaction.TableModes(space) & (TableLock.Bit(mode) | TableLock.Bit(TableLockMode.Exclusive))) != 0;

    private static bool IsBehindWaiters(TableLock table, int conflicts)
    {
        foreach (LockWait wait in table.Waiters)
        {
            if ((conflicts & TableLock.Bit(wait.Mode)) != 0)
            {
                return true;
            }
        }

        return false;
    }

    private static bool TryGrant(ref RowLock slot, in LockKey key, Transaction transaction, RowLockMode mode)
    {
        if (!slot.CanGrant(transaction, mode))
        {
            return false;
        }

        RowLockMode before = slot.ModeOf(transaction);
        transaction.HeldRows.AddListed(key, before, transaction.WriteCount);
        slot.Set(transaction, mode > before ? mode : before);
        return true;
    }

    private Task? MeetConflict(ref RowLock slot, in LockKey key, Transaction transaction, RowLockMode mode, RowLockUse use)
    {
        switch (use)
        {
            case RowLockUse.Seize:
                Give(transaction, key, mode);
                return null;
            case RowLockUse.Report:
                List<long> tickets = slot.BlockersOf(transaction, mode).ConvertAll(DirectLocking.ShownTicket);
                return Task.FromResult(new LockConflict(new RowLockRequest(key.Space, key.Index, key.Hash, mode), tickets));
            default:
                var wait = new LockWait(transaction, key, null, null, default) { RowMode = mode, OnlyPasses = use == RowLockUse.Pass };
                return Enqueue(wait, slot.Waiters ??= []);
        }
    }

    private Task? Pass(Transaction transaction, in LockKey key, RowLockMode mode)
    {
        ListPrivateLock(key, except: transaction);
        ref RowLock slot = ref CollectionsMarshal.GetValueRefOrNullRef(RowsAround(key), key);
        return Unsafe.IsNullRef(ref slot) || slot.CanGrant(transaction, mode)
            ? null
            : MeetConflict(ref slot, key, transaction, mode, RowLockUse.Pass);
    }

    /// <summary>False when the lock needs an entry. It has one then if anybody holds it (L5).</summary>
    private bool TryAcquirePrivately(Transaction transaction, in LockKey key, RowLockMode mode)
    {
        if (RowsAround(key).ContainsKey(key) || ListPrivateLock(key, except: transaction))
        {
            return false;
        }

        HeldRows held = transaction.HeldRows;
        RowLockMode before = held.PrivateModeOf(key);
        if (before == RowLockMode.None && held.Count < Engine.LargeCommit)
        {
            return false;
        }

        if (before < mode)
        {
            if (held.PrivateCount == 0 && !privateHolders.Contains(transaction))
            {
                privateHolders.Add(transaction);
            }

            held.AddPrivate(key, before, mode, transaction.WriteCount);
        }

        return true;
    }

    /// <summary>Makes the entry of a lock that is held privately. False when nobody holds it that way.</summary>
    private bool ListPrivateLock(in LockKey key, Transaction? except)
    {
        foreach (Transaction holder in privateHolders)
        {
            if (!ReferenceEquals(holder, except) && holder.HeldRows.PrivateModeOf(key) is not RowLockMode.None and var mode)
            {
                CollectionsMarshal.GetValueRefOrAddDefault(RowsAround(key), key, out _).Set(holder, mode);
                holder.HeldRows.NoteListed(key);
                return true;
            }
        }

        return false;
    }

    private Dictionary<LockKey, RowLock> RowsAround(in LockKey key) => rows[(key.Hash ^ (key.Hash >> 32)) % RowTables] ??= [];

    private void GrantRow(LockKey key)
    {
        ref RowLock slot = ref CollectionsMarshal.GetValueRefOrNullRef(RowsAround(key), key);
        List<LockWait> waiters = slot.Waiters!;
        for (int i = 0; i < waiters.Count; i++)
        {
            LockWait next = waiters[i];
            (Transaction waiter, RowLockMode mode) = (next.Transaction, next.RowMode);
            if (next.OnlyPasses ? slot.CanGrant(waiter, mode) : TryGrant(ref slot, in key, waiter, mode))
            {
                waiters.RemoveAt(i--);
                waiter.Waiting = null;
                next.Source.TrySetResult();
            }
        }

        if (slot.IsFree)
        {
            RowsAround(key).Remove(key);
        }
    }

    private static bool IsFree(Transaction transaction, SpaceState space, TableLockMode mode) =>
        space.Lock.CanGrant(mode, transaction.TableModes(space), transaction.IsBranch);

    /// <summary>True when neither a holder nor a waiter is in the way of a new request.</summary>
    private static bool IsNext(Transaction transaction, SpaceState space, TableLockMode mode) => IsFree(transaction, space, mode)
        && (space.Lock.Waiters.Count == 0 || TableLock.IsClaim(mode) || transaction.TableModes(space) != 0
            || !IsBehindWaiters(space.Lock, TableLock.ConflictsOf(mode, transaction.IsBranch)));

    /// <summary>
    /// Returns the index of the first waiter that the transaction's own locks block, or -1 if there is none. The transaction must be
    /// queued before that waiter, or the two would deadlock.
    /// </summary>
    private static int PlaceInQueue(Transaction transaction, SpaceState space)
    {
        int held = transaction.TableModes(space);
        return space.Lock.Waiters.FindIndex(
            wait => wait.Transaction != transaction && (TableLock.ConflictsOf(wait.Mode, wait.Transaction.IsBranch) & held) != 0);
    }

    private bool IsClaimed(SpaceState space, TableLockMode mode) => !TableClaims.AreNeededBy(mode) || Claims?.Allow(space, mode) != false;

    private Task Enqueue(LockWait wait, List<LockWait> queue, int place = -1)
    {
        Transaction transaction = wait.Transaction;
        if (transaction.Waiting is { } old)
        {
            if (ReferenceEquals(old.Table, wait.Table) && old.Row == wait.Row && old.Mode == wait.Mode && old.RowMode == wait.RowMode
                && old.NewestHolder == wait.NewestHolder)
            {
                return old.Source.Task;
            }

            StopWaiting(transaction);
        }

        queue.Insert(place < 0 ? queue.Count : Math.Min(place, queue.Count), wait);
        (transaction.Waiting, transaction.HasWaited) = (wait, true);
        if (ClosesCircle(transaction))
        {
            queue.Remove(wait);
            transaction.Waiting = null;
            return Task.FromException(new DbException(SqlStates.DeadlockDetected, "deadlock detected", hint: "run the transaction again"));
        }

        return wait.Source.Task;
    }

    private bool ClosesCircle(Transaction start)
    {
        var seen = new HashSet<Transaction>();
        var pending = new Stack<Transaction>();
        pending.Push(start);
        while (pending.TryPop(out Transaction? transaction))
        {
            if (transaction.Waiting is not { IsTentative: false } wait || transaction.IsInBackground())
            {
                continue;
            }

            foreach (Transaction blocker in BlockersOf(wait))
            {
                if (ReferenceEquals(blocker, start))
                {
                    return true;
                }

                if (seen.Add(blocker))
                {
                    pending.Push(blocker);
                }
            }
        }

        return false;
    }

    public IEnumerable<Transaction> BlockersOf(LockWait wait)
    {
        if (wait.Table is not { } table)
        {
            foreach (Transaction holder in RowsAround(wait.Row)[wait.Row].BlockersOf(wait.Transaction, wait.RowMode))
            {
                yield return holder;
            }

            yield break;
        }

        int conflicts = TableLock.ConflictsOf(wait.Mode, wait.Transaction.IsBranch);
        bool isClaim = TableLock.IsClaim(wait.Mode);
        foreach (Transaction holder in holders)
        {
            if (holder != wait.Transaction && !(isClaim && holder.IsBranch) && (holder.TableModes(wait.Space!) & conflicts) != 0
                && holder.HolderSequence <= wait.NewestHolder)
            {
                yield return holder;
            }
        }

        // who came first is served first, whatever its mode
        foreach (LockWait earlier in table.Waiters.TakeWhile(other => !isClaim && !wait.IsWatch && !ReferenceEquals(other, wait)))
        {
            yield return earlier.Transaction;
        }
    }
}
