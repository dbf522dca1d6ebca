using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>How a direct block becomes a branch (docs/internals/direct.md).</summary>
public sealed partial class Branch
{
    /// <summary>The block that is adopted, until that is confirmed.</summary>
    private DirectBlock? adopting;

    public ValueTask<AdoptedBlock> AdoptAsync(Guid block, int statements)
    {
        lock (reign.Commits.Turn)
        {
            adopting = reign.Blocks.Enter(block, statements) ?? throw LostBlock();
        }

        transaction.Dispose();
        transaction = adopting.Transaction;
        given.Clear();
        transaction.WriteTableLocks(given);
        return new ValueTask<AdoptedBlock>(new AdoptedBlock(transaction.WriteCount + transaction.Position().Locks, given.WrittenMemory));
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
}
