using Picodata.Core;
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
    public static readonly SessionNews None = new([], [], TimeSpan.Zero, null);

    /// <summary>Null when no direct round has replaced or ended the unnamed statement.</summary>
    public UnnamedStatement? Unnamed { get; init; }

    /// <summary>The last direct statement, for pg_stat_activity. Empty when the session is about to run a newer one.</summary>
    public string LastText { get; init; } = "";

    public async ValueTask TellAsync(ISqlSession session)
    {
        if (Unnamed is { Text: { } text, Description: var description })
        {
            await PoolThread.Reach;
            session.ReplaceUnnamed(text, description.Length == 0 ? null : DirectDescriptions.Read(description));
        }
        else if (Unnamed is not null)
        {
            session.CloseStatement("");
        }

        session.NoteAttempt(Attempt, LastText);
        await (Block is null ? default : session.TakeOverAsync(Block)).ConfigureAwait(false);

        // The pending values belong to the block's newest savepoint.
        session.NoteDraws(Taken, Pending);
    }
}

/// <summary>The unnamed statement that direct rounds have left.</summary>
/// <param name="Text">Null when there is none.</param>
/// <param name="Description">The answer of <see cref="DirectDescriptions"/> that the client has got; empty for none.</param>
internal readonly record struct UnnamedStatement(DirectText? Text, byte[] Description)
{
    public static readonly UnnamedStatement None = new(null, []);
}
