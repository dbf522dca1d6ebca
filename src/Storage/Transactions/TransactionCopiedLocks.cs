namespace Picodata.Storage;

/// <summary>The lock of a row (index 0) or of a unique key of one table. The same in every process.</summary>
public readonly record struct KeyLock(uint IndexId, ulong Hash);

/// <summary>
/// For a transaction whose locks were copied to another database (<see cref="WriteLocks"/>, <see cref="TakeLocks"/>) while it goes on here.
/// Who needs one of them has to wait there: only there are circles of waiters found.
/// </summary>
public sealed partial class Transaction
{
    private volatile bool areLocksCopied;

    /// <summary>The copies are held from now on. Any thread may say so.</summary>
    public void NoteLocksCopied() => areLocksCopied = true;

    /// <summary>Gives up the wait for a row when the locks of its holder were copied, and names that lock. Null: the wait goes on, or has ended.</summary>
    public KeyLock? StopWaitingForCopied()
    {
        lock (engine.Gate)
        {
            if (Waiting is not { Table: null } wait || !engine.Locks.BlockersOf(wait).Any(holder => holder.areLocksCopied))
            {
                return null;
            }

            engine.Locks.StopWaiting(this);
            return new KeyLock(wait.Row.Index, wait.Row.Hash);
        }
    }

    /// <summary>
    /// Where the copies are: lets the holder of a copy have a lock that this transaction took before the copy came.
    /// Gives the wait for it, as <see cref="WriteResult.Wait"/>; a completed one when there is no copy.
    /// </summary>
    public Task YieldToCopy(uint spaceId, KeyLock key)
    {
        lock (engine.Gate)
        {
            return engine.Locks.Yield(this, new LockKey(spaceId, key.IndexId, key.Hash)) ?? Task.CompletedTask;
        }
    }
}
