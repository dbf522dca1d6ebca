using System.Buffers;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// The direct statements and blocks of a client whose session is on its own instance (docs/internals/direct.md).
/// Only the session's loop calls it.
/// </summary>
internal sealed class HomeClient : IDisposable
{
    private readonly ISqlSession session;
    private readonly DirectHandover handover;
    private readonly DirectStatements direct;
    private readonly Func<string, StatementText?> textOf;

    /// <summary>False until a round is tried. The session can have missed nothing before that.</summary>
    private bool hasTried;

    /// <param name="session">It has a <see cref="ISqlSession.Handover"/>.</param>
    /// <param name="writer">The client's, for streamed answers. The session's loop waits for the round meanwhile.</param>
    /// <param name="address">The client's.</param>
    /// <param name="wake">As for <see cref="RoundArrival"/>.</param>
    public HomeClient(ISqlSession session, DirectStatements direct, FrameWriter writer, string? address, Action? wake)
    {
        (this.session, this.direct, handover) = (session, direct, session.Handover!);
        textOf = handover.TextOf;
        Client = new DirectClient(direct, (session as TracedSession)?.NewDirectSpans(), piece => SendAsync(writer, piece), wake)
        {
            Address = address,
            BlockIsDue = Wait.Wake,
        };
        handover.Key = SessionNotes.NewKey();
        handover.WatchCancels(Client.Stop);
    }

    public DirectClient Client { get; }

    /// <summary>For the client's bytes in a block. It is woken when the block may have become due.</summary>
    public WakeableWait Wait { get; } = new();

    /// <summary>False while no statement can be direct.</summary>
    public bool IsSpread => direct.Places.IsSpread;

    /// <summary>Null when the session has no direct statements, or has begun a transaction.</summary>
    private RestingSession? Resting => handover.Profile is { } profile
        ? new(profile, HasBlocks: session.NotificationsArrive is null, handover.Key, session.ProcessId)
        {
            MayHaveCursors = handover.HasPortals,
        }
        : null;

    /// <summary>
    /// Returns the next round, and its answer. Null when the session has to run it, which costs least for a description.
    /// </summary>
    public async ValueTask<(DirectRound Round, byte[] Answer)?> TryRunAsync(ReadOnlySequence<byte> unread)
    {
        hasTried = true;
        return !Client.IsDue && Resting is { } resting && Client.Read(unread, resting, textOf) is { OnlyDescribes: false } round
            && await Client.RunAsync(round, resting).ConfigureAwait(false) is { } answer
                ? (round, answer)
                : null;
    }

    /// <summary>
    /// Call this before the resting session gets a message. Returns true when it stays at rest, and the block stays direct. That is
    /// usual for the messages that prepare and describe a statement.
    /// </summary>
    public ValueTask<bool> PrepareForAsync(byte type, ReadOnlyMemory<byte> body) =>
        hasTried || IsSpread ? TellBeforeAsync(type, body) : new(RunsNothing(type, body.Span));

    /// <summary>Gives the session what it has missed, and the open block.</summary>
    public ValueTask TellAsync(HomeReason? reason) => Client.TakeNews(reason)?.TellAsync(session) ?? default;

    public void Dispose() => Client.Dispose();

    private static ValueTask SendAsync(FrameWriter writer, AnswerPiece piece)
    {
        writer.Bytes(piece.Bytes);
        return SessionOutput.SendAsync(writer);
    }

    private static bool RunsNothing(byte type, ReadOnlySpan<byte> body) =>
        type is (byte)'P' or (byte)'H' or (byte)'S' || (type == (byte)'D' && body is [(byte)'S', ..]);

    private async ValueTask<bool> TellBeforeAsync(byte type, ReadOnlyMemory<byte> body)
    {
        Client.Untold.NoteNext(type, body.Span);
        if (RunsNothing(type, body.Span) && !Client.HasUrgentNews)
        {
            foreach ((string name, UntoldStatement statement) in Client.Untold.TakeStatements())
            {
                await statement.TellAsync(session, name).ConfigureAwait(false);
            }

            return true;
        }

        await TellAsync(
            type is not ((byte)'Q' or (byte)'B') || !IsSpread ? null
            : Client.IsDue ? HomeReason.Idle
            : handover.Profile is null ? HomeReason.Session
            : HomeReason.Command).ConfigureAwait(false);
        return false;
    }
}
