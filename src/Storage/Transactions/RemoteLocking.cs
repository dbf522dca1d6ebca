using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>The lock operations of a transaction that spans several databases (docs/internals/row-locks.md).</summary>
public static class RemoteLocking
{
    /// <summary>From now on a strong table lock is granted only when the claimer has confirmed it. Null ends that.</summary>
    public static void ClaimTablesThrough(this Database database, ITableClaimer? claimer)
    {
        Engine engine = database.Engine;
        lock (engine.Gate)
        {
            engine.Locks.Claims = claimer is null ? null : new TableClaims(claimer, GrantWaiters);
        }

        void GrantWaiters(SpaceState space)
        {
            lock (engine.Gate)
            {
                engine.Locks.GrantTable(space);
            }
        }
    }

    /// <summary>
    /// For a wait for a table that must not be one for a client's transaction. Returns what to await before the next try: the claim, or
    /// the end of background or direct work. Null when a session's transaction is in the way.
    /// </summary>
    public static Task? WaitForServerAlone(this Transaction transaction, Task wait)
    {
        LockTable locks = transaction.Engine.Locks;
        lock (transaction.Engine.Gate)
        {
            if (wait.IsCompletedSuccessfully || transaction.Waiting is not { Space: { } space } queued)
            {
                return wait.IsCompletedSuccessfully ? wait : null;
            }

            // A rollback to a savepoint may free the table long before its transaction ends.
            return !locks.BlockersOf(queued).Any() ? locks.Claims?.ServedAfter(space, queued.Mode)
                : BackgroundLocking.EndOfBlocker(queued) is { } end ? Task.WhenAny(wait, end)
                : null;
        }
    }

    /// <summary>Call this when another database may end the transaction, and tell its client before the locks here are freed.</summary>
    public static void NoteEndElsewhere(this Transaction transaction)
    {
        lock (transaction.Engine.Gate)
        {
            transaction.HeldRows.EndElsewhere = true;
        }
    }

    /// <summary>False when all holders in the way of a wait are here, and are known to be open. A branch is not known to be.</summary>
    public static bool MayWaitForEnded(this Transaction transaction, Task wait)
    {
        lock (transaction.Engine.Gate)
        {
            Transaction[] holders = [.. transaction.Engine.Locks.BlockersOf(wait)];
            return holders is [] || Array.Exists(holders, holder => holder.IsBranch || holder.HeldRows.EndElsewhere);
        }
    }

    /// <summary>Begins the part of a transaction whose coordinator holds the table locks.</summary>
    public static Transaction BeginBranch(this Database database, IsolationLevel isolation) =>
        new(database.Engine, isolation, readOnly: false) { IsBranch = true };

    /// <summary>From now on the home's claims do not wait for the transaction. Any thread may call this.</summary>
    public static void MakeBranch(this Transaction transaction)
    {
        lock (transaction.Engine.Gate)
        {
            transaction.Engine.Locks.MakeBranch(transaction);
        }
    }

    /// <summary>Takes a lock, or joins its queue. Returns the wait, or null. A repeated call keeps the position in the queue.</summary>
    public static Task? QueueFor(this Transaction transaction, RowLockRequest request)
    {
        lock (transaction.Engine.Gate)
        {
            Task? wait = transaction.Engine.Locks.AcquireRow(transaction, request.Key, request.Mode, RowLockUse.Queue);
            transaction.Waiting?.IsTentative = request.IsTentative;
            return wait;
        }
    }

    /// <summary>Says who is in the way of a queued request. Null when the transaction has got the lock.</summary>
    public static LockConflict? ConflictOf(this Transaction transaction, RowLockRequest request)
    {
        lock (transaction.Engine.Gate)
        {
            Task? report = transaction.Engine.Locks.AcquireRow(transaction, request.Key, request.Mode, RowLockUse.Report);
            return (report as Task<LockConflict>)?.Result;
        }
    }

    /// <summary>After a wait: true, once, when a holder has deleted the row and committed.</summary>
    public static bool TakeDeletion(this Transaction transaction, RowLockRequest request) => transaction.TakeDeletedMeanwhile(request.Key);

    /// <summary>Passes the result of <see cref="TakeDeletion"/> on to the part that runs the statement.</summary>
    public static void NoteDeletion(this Transaction transaction, RowLockRequest request)
    {
        lock (transaction.Engine.Gate)
        {
            transaction.NoteDeletedMeanwhile(request.Key);
        }
    }

    /// <summary>Ends the transaction's wait, if it has one, with an error. Any thread may call this.</summary>
    public static void FailWait(this Transaction transaction, Exception error)
    {
        lock (transaction.Engine.Gate)
        {
            transaction.Waiting?.Source.TrySetException(error);
            transaction.Engine.Locks.StopWaiting(transaction);
        }
    }

    /// <summary>Higher for a transaction that took its first lock later.</summary>
    public static long LockOrder(this Transaction transaction) => transaction.HolderSequence;

    /// <summary>True when any transaction holds a table in this mode.</summary>
    public static bool IsLockedIn(this Transaction transaction, uint spaceId, TableLockMode mode)
    {
        lock (transaction.Engine.Gate)
        {
            return transaction.Engine.Catalog.Find(spaceId)?.State.Lock.IsHeldIn(mode) == true;
        }
    }

    /// <summary>The spaces that a transaction has written, or has locked rows of.</summary>
    public static List<uint> TablesLockedForWrites(this Transaction transaction) =>
        [.. transaction.HeldTables.Where(held => (held.Modes & ~TableLock.Bit(TableLockMode.Shared)) != 0).Select(held => held.Space.Id)];

    /// <summary>A position inside of the running statement, for <see cref="TrimTo"/>.</summary>
    public static (int Writes, int Locks) Position(this Transaction transaction) => (transaction.WriteCount, transaction.HeldRows.Count);

    /// <summary>Undoes the writes and frees the row locks after a position. The statement goes on, and reads as before.</summary>
    public static void TrimTo(this Transaction transaction, (int Writes, int Locks) position)
    {
        transaction.TakeBackTo(position.Writes);
        lock (transaction.Engine.Gate)
        {
            transaction.Engine.Locks.ReleaseRows(transaction, position.Locks);
        }
    }

    /// <summary>The row locks, each as <c>[space, index, hash, mode]</c>, for <see cref="Transaction.TakeLocks"/>.</summary>
    public static IndexCursor OpenRowLocks(this Transaction transaction) => new RowLockCursor(transaction);

    /// <summary>
    /// Appends what the home must hold for a part, for <see cref="Transaction.TakeLocks"/>: its table locks at a mark, and its row locks
    /// in global tables between an earlier mark and that one.
    /// </summary>
    public static void WriteHomeLocks(this Transaction transaction, TransactionMark earlier, TransactionMark mark, MsgPackWriter target)
    {
        Engine engine = transaction.Engine;
        lock (engine.Gate)
        {
            foreach ((int index, int modes) in mark.TableModes.Index().Where(held => held.Item != 0))
            {
                WriteTableLock(target, transaction.HeldTables[index].Space.Id, modes);
            }

            for (int i = earlier.RowLocks; i < mark.RowLocks; i++)
            {
                transaction.HeldRows.IsListed(i, out LockKey key, out _);
                if (engine.IsGlobalTable(key.Space))
                {
                    WriteRowLock(target, key, engine.Locks.ModeOf(transaction, key));
                }
            }
        }
    }

    /// <summary>The number of writes and row locks at a mark.</summary>
    public static int Changes(this TransactionMark mark) => mark.Writes + mark.RowLocks;

    /// <summary>Appends one table lock in the form that <see cref="Transaction.TakeLocks"/> reads.</summary>
    internal static void WriteTableLock(MsgPackWriter target, uint spaceId, int modes)
    {
        target.WriteArrayHead(2);
        target.WriteUInt64(spaceId);
        target.WriteInt64(modes);
    }

    private static void WriteRowLock(MsgPackWriter target, LockKey key, RowLockMode mode)
    {
        target.WriteArrayHead(4);
        target.WriteUInt64(key.Space);
        target.WriteUInt64(key.Index);
        target.WriteUInt64(key.Hash);
        target.WriteInt64((long)mode);
    }

    private sealed class RowLockCursor(Transaction holder) : IndexCursor
    {
        private readonly MsgPackWriter current = new(32);
        private int next;

        public override ReadOnlySpan<byte> Current => current.WrittenSpan;

        public override bool MoveNext()
        {
            lock (holder.Engine.Gate)
            {
                while (next < holder.HeldRows.Count)
                {
                    // A lock that was strengthened has several steps. The first one stands for it.
                    holder.HeldRows.IsListed(next++, out LockKey key, out RowLockMode before);
                    if (before == RowLockMode.None)
                    {
                        current.Clear();
                        WriteRowLock(current, key, holder.Engine.Locks.ModeOf(holder, key));
                        return true;
                    }
                }

                return false;
            }
        }
    }
}
