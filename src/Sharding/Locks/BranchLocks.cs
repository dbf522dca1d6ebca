using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The owner's side of a branch with a ticket: its waits, and the points back to which it can free its locks.</summary>
/// <param name="earlier">Savepoint 0, and those that the transaction has already.</param>
internal sealed class BranchLocks(Transaction transaction, IEnumerable<TransactionMark> earlier, TimeProvider time)
{
    private readonly List<TransactionMark> savepoints = [.. earlier];

    /// <summary>The position before each row of the last batch.</summary>
    private readonly List<(int Writes, int Locks)> batch = [];

    public int Savepoint()
    {
        savepoints.Add(transaction.Mark());
        return savepoints.Count - 1;
    }

    public void RollbackTo(int savepoint, long ticket)
    {
        savepoints.RemoveRange(savepoint + 1, savepoints.Count - savepoint - 1);
        transaction.RollbackTo(savepoints[savepoint], keepsLocks: false);
#if PLANTED_BUGS
        if (PlantedBugs.FreesKeptLocks)
        {
            transaction.ReleaseLocksBehindWrites();
        }
#endif
        transaction.Ticket = ticket;
    }

    /// <param name="row">The row's number in its batch.</param>
    public void BeginRow(int row)
    {
        batch.RemoveRange(row, batch.Count - row);
        batch.Add(transaction.Position());
    }

    /// <inheritdoc cref="IBranch.TrimBatchAsync"/>
    public void TrimBatch(int rows)
    {
        if (rows < batch.Count)
        {
            transaction.TrimTo(batch[rows]);
        }
    }

    /// <inheritdoc cref="IBranch.AwaitLockAsync"/>
    public async ValueTask<BranchAnswer> AwaitAsync(RowLockRequest request, TimeSpan limit, CancellationToken stop)
    {
        if (transaction.QueueFor(request) is { } wait)
        {
            await wait.WaitAsync(limit, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await (wait.IsFaulted ? wait : Task.CompletedTask).ConfigureAwait(false);
        }

        return transaction.ConflictOf(request) is { } conflict
            ? new BranchAnswer(WriteOutcome.MustWait) { Conflict = conflict }
            : new BranchAnswer(transaction.TakeDeletion(request) ? WriteOutcome.Gone : WriteOutcome.Done);
    }
}
