using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>An owner's rows of spread tables, for statements that run there without the home (docs/internals/direct.md). Thread-safe.</summary>
public interface IDirectRows
{
    /// <summary>What a statement may do from now on. To be taken before it is planned.</summary>
    IDirectTicket Begin();

    /// <summary>Draws one value of a sequence under a <see cref="IDirectTicket.Version"/>. Null when the home has to do that.</summary>
    ValueTask<(SequenceRange Value, long Version)?> DrawAsync(uint sequenceId);

    /// <summary>A block for its next step; null when it is lost, or has run another number of statements.</summary>
    /// <param name="statements">Those that its client knows of; 0 begins it.</param>
    /// <param name="lost">Cancelled when nothing more can come from its client: it is rolled back soon.</param>
    IDirectBlock? Enter(Guid id, int statements, CancellationToken lost);
}

/// <summary>A transaction of several direct statements, for one step: a statement, or its end. Disposing ends the step. Used by one thread at a time.</summary>
public interface IDirectBlock : IDisposable
{
    Transaction Transaction { get; }

    /// <summary>What <see cref="Begin"/> has given last.</summary>
    IDirectTicket Ticket { get; }

    /// <summary>As <see cref="IDirectRows.Begin"/>, for its next statement.</summary>
    IDirectTicket Begin();

    /// <summary>Call this after that statement. False when its ticket has not held: it must be rolled back, and not shown.</summary>
    bool TryKeep();

    /// <summary>As <see cref="IDirectTicket.CommitAsync"/>, but behind null the block is as it was.</summary>
    /// <param name="others">Its parts that have written at other replicasets. They are committed with this one, or stay as they were.</param>
    ValueTask<long?> CommitAsync(IReadOnlyList<BlockPart> others);

    /// <summary>It is rolled back at the end of the step.</summary>
    void GiveUp();
}

/// <summary>The lease as one statement has found it. Used by one thread at a time.</summary>
public interface IDirectTicket
{
    /// <summary>Equal at two replicasets when the home has changed nothing in between. Null without a lease.</summary>
    long? Version { get; }

    /// <summary>False when there is no lease, the table is not spread, or the home has claimed it.</summary>
    bool Has(uint spaceId, bool writes);

    /// <summary>Null unless a change of these tables is on its way. Else completes when it has come, or soon.</summary>
    Task? WaitForChanges(uint[] spaces);

    /// <summary>True when the statement may read and write the rows of this bucket, beside those that were admitted before. It touches no others.</summary>
    bool Admits(SpreadTable table, int bucket);

    /// <summary>Null unless prepared transactions keep the statement from this bucket. Else completes when they have ended, or soon; a new ticket may admit it then.</summary>
    Task? WaitForPrepared(SpreadTable[] tables, int bucket);

    /// <summary>
    /// Commits the statement's transaction, also one that has only read, and gives the number to wait for (<see cref="Database.WaitDurableAsync"/>).
    /// Null when the ticket has not held: the transaction is to be rolled back, and nothing of it may be shown.
    /// Throws what <see cref="Transaction.Commit()"/> throws.
    /// </summary>
    ValueTask<long?> CommitAsync(Transaction transaction);
}
