namespace Picodata.Sql.Commands;

/// <summary>The ways in which a command ends the session's transaction.</summary>
internal interface ITransactionEnd
{
    /// <summary>True when the transaction has declared a cursor WITH HOLD.</summary>
    bool HasHoldCursors { get; }

    /// <summary>True when the transaction has run LISTEN, UNLISTEN or NOTIFY.</summary>
    bool HasUsedChannels { get; }

    /// <summary>Ends a block that has failed without the client's knowledge, with its error.</summary>
    void RequireNotLost();

    /// <summary>Runs the deferred triggers and checks.</summary>
    ValueTask FinishDeferredAsync();

    ValueTask CommitAsync();

    void Rollback();

    /// <summary>Discards what was read and written. A block stays open.</summary>
    void GiveUp();

    /// <summary>Detaches the transaction from the session, which continues as after a commit.</summary>
    void HandOver();
}
