namespace Picodata.Storage;

/// <summary>
/// The locks of short transactions that the server runs by itself, such as moves of buckets. No client has asked for them, so they may
/// delay a statement, but must not fail it. Such a transaction limits each of its waits. A cycle through it is therefore no deadlock,
/// and NOWAIT waits for its end.
/// </summary>
public static class BackgroundLocking
{
    /// <summary>Begins a transaction whose caller gives up each wait for a lock soon, and then rolls back.</summary>
    public static Transaction BeginInBackground(this Database database)
    {
        Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        transaction.HeldRows.BackgroundEnd = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return transaction;
    }

    public static bool IsInBackground(this Transaction transaction) => transaction.BackgroundEnd is { Task.IsCompleted: false };

    /// <summary>
    /// Returns the end of a background or direct transaction in the way of a table's lock, or null if a session's conflicts too.
    /// A direct one may have ended for its client already. Otherwise the wait makes its session adopt it.
    /// </summary>
    internal static Task? EndOfBlocker(LockWait wait)
    {
        int conflicts = TableLock.ConflictsOf(wait.Mode, wait.Transaction.IsBranch);
        Transaction[] blockers = [.. wait.Transaction.Engine.Locks.BlockersOf(wait)];
        bool IsOfSession(Transaction blocker) => !blocker.IsInBackground() && blocker.Ticket >= 0;
        return Array.Exists(blockers, blocker => IsOfSession(blocker) && (ModesOf(blocker, wait.Space!) & conflicts) != 0)
            || Array.Find(blockers, blocker => !IsOfSession(blocker)) is not { } first
            ? null
            : (first.BackgroundEnd ?? (first.HeldRows.DirectEnd ??= new(TaskCreationOptions.RunContinuationsAsynchronously))).Task;
    }

    /// <summary>The modes that a transaction holds or wants, as a mask.</summary>
    private static int ModesOf(Transaction transaction, SpaceState space) => transaction.TableModes(space)
        | (transaction.Waiting is { IsWatch: false } wait && wait.Space == space ? TableLock.Bit(wait.Mode) : 0);
}
