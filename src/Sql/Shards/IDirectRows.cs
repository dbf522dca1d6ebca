using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>An owner's rows of spread tables, for statements that run there without the home (docs/internals/direct.md). Thread-safe.</summary>
public interface IDirectRows
{
    /// <summary>What a statement may do from now on. To be taken before it is planned.</summary>
    IDirectTicket Begin();

    /// <summary>Asks the home to permit a table. Completes with the answer, or soon without one; never fails.</summary>
    Task AskAsync(uint spaceId);
}

/// <summary>The permit as one statement has found it. Used by one thread at a time.</summary>
public interface IDirectTicket
{
    /// <summary>False when the home has not permitted the table.</summary>
    bool Has(uint spaceId);

    /// <summary>True when the statement may read and write the rows of this bucket, and no others.</summary>
    bool Admits(SpreadTable table, int bucket);

    /// <summary>
    /// Commits the statement's transaction, also one that has only read, and gives the number to wait for (<see cref="Database.WaitDurableAsync"/>).
    /// Null when the permit has not held: the transaction is to be rolled back, and nothing of it may be shown. Throws what <see cref="Transaction.Commit()"/> throws.
    /// </summary>
    ValueTask<long?> CommitAsync(Transaction transaction);
}
