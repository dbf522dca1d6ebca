using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>What a session must learn of its client's direct statements before it runs the next one itself.</summary>
/// <param name="Taken">As <see cref="DirectDraws.Taken"/>.</param>
/// <param name="Pending">As <see cref="DirectDraws.Pending"/>.</param>
/// <param name="Attempt">As for <see cref="DirectHandover.NoteAttempt"/>.</param>
/// <param name="Block">Null unless a block is handed over.</param>
internal sealed record SessionNews(
    IReadOnlyList<(uint SequenceOid, long Value)> Taken, IReadOnlyList<DrawnValue> Pending, TimeSpan Attempt, BlockState? Block)
{
    /// <summary>The statements that direct rounds have prepared or closed.</summary>
    public IReadOnlyList<(string Name, UntoldStatement Statement)> Statements { get; init; } = [];

    /// <summary>The last direct statement, for pg_stat_activity. Empty when the session is about to run a newer one.</summary>
    public string LastText { get; init; } = "";

    /// <summary>Null when no round has changed the session. Its profile does not count, because the session makes its own.</summary>
    public SessionChange? Change { get; init; }

    public async ValueTask TellAsync(ISqlSession session)
    {
        DirectHandover handover = session.Handover!;
        if (Change is not null)
        {
            handover.NoteChange(Change.Settings, Change.Discards);
        }

        foreach ((string name, UntoldStatement statement) in Statements)
        {
            await statement.TellAsync(session, name).ConfigureAwait(false);
        }

        handover.NoteAttempt(Attempt, LastText);
        await (Block is null ? default : handover.TakeOverAsync(Block)).ConfigureAwait(false);

        // An unnamed statement without a description may have got its types under other settings. A failed block could not prepare it.
        if (Block is { ChangesAnalysis: true } && session.Status == TransactionStatus.InTransaction
            && Statements.FirstOrDefault(told => told.Name.Length == 0).Statement is { Text: not null } unnamed)
        {
            await unnamed.TellAsync(session, "").ConfigureAwait(false);
        }

        handover.NoteDraws(Taken, Pending);
    }
}
