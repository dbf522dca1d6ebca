using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>How a direct block becomes a branch, and how other branches wait for it (docs/internals/direct.md).</summary>
public sealed partial class Branch
{
    /// <summary>Who waits for a lock looks so often whether its holder has been adopted.</summary>
    private static readonly TimeSpan LockLook = TimeSpan.FromMilliseconds(10);

    /// <summary>The block that is adopted, until that is confirmed.</summary>
    private DirectBlock? adopting;

    public ValueTask<AdoptedBlock> AdoptAsync(Guid block, int statements)
    {
        lock (prepared.Commits.Turn)
        {
            adopting = prepared.Blocks.Enter(block, statements) ?? throw LostBlock();
        }

        transaction.Dispose();
        transaction = adopting.Transaction;
        given.Clear();
        transaction.WriteLocks(given);
        return new ValueTask<AdoptedBlock>(new AdoptedBlock(transaction.WriteCount + transaction.KeepRowLocks(), given.WrittenMemory));
    }

    public ValueTask ConfirmAdoptionAsync()
    {
        (DirectBlock? block, adopting) = (adopting, null);
        return block?.Confirm() == false ? throw LostBlock() : default;
    }

    private static DbException LostBlock() => new(
        SqlStates.SerializationFailure,
        "the replicaset that ran the transaction has aborted it",
        "an instance or a connection between instances has failed, or has stalled for about a second",
        "run the transaction again");

    /// <summary>For the mover. Nobody else may write its table, so a lock in its way belongs to a rollback that is on its way.</summary>
    private static async ValueTask<BranchAnswer> WaitHereAsync(Func<ValueTask<BranchAnswer>> call)
    {
        BranchAnswer answer;
        do
        {
            answer = await call().ConfigureAwait(false);
        }
        while (answer.Outcome == WriteOutcome.MustWait);
        return answer;
    }

    /// <summary>Null when the lock is held. Else it is an adopted block's, and has to be waited for at home.</summary>
    private async ValueTask<KeyLock?> WaitForLockAsync(Task wait)
    {
        while (!wait.IsCompleted)
        {
            await wait.WaitAsync(LockLook, prepared.Time, statement).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            statement.ThrowIfCancellationRequested();
            if (transaction.StopWaitingForCopied() is { } copied)
            {
                return copied;
            }
        }

        await wait.ConfigureAwait(false);
        return null;
    }
}
