using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>What a session must learn of its client's direct statements before it runs the next one itself.</summary>
/// <param name="Taken">As <see cref="DirectDraws.Taken"/>.</param>
/// <param name="Pending">As <see cref="DirectDraws.Pending"/>.</param>
/// <param name="Attempt">As for <see cref="ISqlSession.NoteAttempt"/>.</param>
/// <param name="Block">Null unless a block is handed over.</param>
internal sealed record SessionNews(
    IReadOnlyList<(uint SequenceOid, long Value)> Taken, IReadOnlyList<DrawnValue> Pending, TimeSpan Attempt, BlockState? Block)
{
    /// <summary>Null when no direct round has replaced or ended the unnamed statement.</summary>
    public UnnamedStatement? Unnamed { get; init; }

    /// <summary>The last direct statement, for pg_stat_activity. Empty when the session is about to run a newer one.</summary>
    public string LastText { get; init; } = "";

    public async ValueTask TellAsync(ISqlSession session)
    {
        await (Unnamed?.TellAsync(session) ?? default).ConfigureAwait(false);
        session.NoteAttempt(Attempt, LastText);
        await (Block is null ? default : session.TakeOverAsync(Block)).ConfigureAwait(false);
        session.NoteDraws(Taken, Pending);
    }
}
