using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>How a direct block becomes a branch (docs/internals/direct.md).</summary>
public sealed partial class Branch
{
    /// <summary>The block that is adopted, until that is confirmed.</summary>
    private DirectBlock? adopting;

    /// <summary>The savepoints of an adopted block. They get the numbers from 1.</summary>
    private TransactionMark[] adoptedSavepoints = [];

    public ValueTask<IReadOnlyList<AdoptedStage>> AdoptAsync(Guid block, int statements, IReadOnlyList<int> savepoints)
    {
        lock (reign.Commits.Turn)
        {
            adopting = reign.Blocks.Enter(block, statements) ?? throw LostBlock();
        }

        transaction.Dispose();
        transaction = adopting.Transaction;
        adoptedSavepoints = [.. savepoints.Select(adopting.MarkAfter)];
        var stages = new List<AdoptedStage>();
        TransactionMark earlier = adopting.MarkAfter(0);
        foreach (TransactionMark mark in adoptedSavepoints.Append(adopting.MarkAfter(statements)))
        {
            given.Clear();
            transaction.WriteHomeLocks(earlier, mark, given);
            stages.Add(new AdoptedStage(mark.Changes(), given.ToArray()));
            earlier = mark;
        }

        return new(stages);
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
