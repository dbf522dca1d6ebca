using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>How a branch takes up a direct block: for good at the home's word, or for one statement (docs/internals/direct.md).</summary>
public sealed partial class Branch
{
    /// <summary>The block that is adopted, until that is confirmed.</summary>
    private DirectBlock? adopting;

    private JoinedPart? joined;

    /// <summary>Savepoint 0, and then those of an adopted block.</summary>
    private TransactionMark[] firstSavepoints = [new()];

    /// <summary>The owner's rows under its lease; null without leases.</summary>
    internal DirectRows? Direct { get; init; }

    public ValueTask<IReadOnlyList<AdoptedStage>> AdoptAsync(Guid block, int statements, IReadOnlyList<int> savepoints)
    {
        lock (reign.Commits.Turn)
        {
            adopting = reign.Blocks.EnterWithAtLeast(block, statements) ?? throw OpenBlocks.Lost();
        }

        transaction.Dispose();
        transaction = adopting.BeginAdoption(statements).Transaction;
        firstSavepoints = [new(), .. savepoints.Select(adopting.MarkAfter)];
        var stages = new List<AdoptedStage>();
        TransactionMark earlier = adopting.MarkAfter(0);
        foreach (TransactionMark mark in firstSavepoints.Skip(1).Append(adopting.MarkAfter(statements)))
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
        block?.ConfirmAdoption();
        return default;
    }

    public ValueTask JoinAsync(Guid block, int statements)
    {
        joined = (Direct is { } rows ? JoinedPart.TryJoin(rows, block, statements, transaction.KeepsView) : null) ?? throw Unavailable();
        transaction.Dispose();
        (transaction, firstSavepoints) = (joined.Transaction, [joined.Start]);
        return default;
    }

    public ValueTask<bool> KeepAsync(IReadOnlyList<SpreadTable> tables)
    {
        EndStatements();
        return new(joined?.TryKeep(tables) == true);
    }

    public ValueTask TakeBackAsync()
    {
        EndStatements();
        joined?.TakeBack();
        return default;
    }

    private static DbException Unavailable() =>
        new(SqlStates.ConnectionFailure, "the replicaset cannot take part in the statement without the home replicaset now");
}
