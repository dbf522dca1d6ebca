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
    private readonly DirectStatements direct;
    private readonly DirectClient client;
    private readonly Func<string, StatementText?> textOf;

    /// <summary>False until a round is tried. The session can have missed nothing before that.</summary>
    private bool hasTried;

    /// <param name="writer">The client's, for streamed answers. The session's loop waits for the round meanwhile.</param>
    /// <param name="address">The client's.</param>
    /// <param name="wake">As for <see cref="RoundArrival"/>.</param>
    public HomeClient(ISqlSession session, DirectStatements direct, FrameWriter writer, string? address, Action? wake)
    {
        (this.session, this.direct, textOf) = (session, direct, session.TextOf);
        client = new DirectClient(direct, (session as TracedSession)?.NewDirectSpans(), piece => SendAsync(writer, piece), wake)
        {
            Address = address,
            BlockIsDue = Wait.Wake,
        };
        session.DirectKey = SessionNotes.NewKey();
        session.WatchCancels(client.Stop);
    }

    public bool InBlock => client.InBlock;

    /// <summary>For the client's bytes in a block. It is woken when the block may have become due.</summary>
    public WakeableWait Wait { get; } = new();

    /// <inheritdoc cref="DirectClient.IsDue"/>
    public bool IsDue => client.IsDue;

    /// <inheritdoc cref="DirectClient.IsStreaming"/>
    public bool IsStreaming => client.IsStreaming;

    /// <inheritdoc cref="DirectClient.Status"/>
    public TransactionStatus Status => client.Status;

    /// <inheritdoc cref="DirectClient.IsPrompted"/>
    public bool IsPrompted => client.IsPrompted;

    /// <summary>False while no statement can be direct.</summary>
    public bool IsSpread => direct.Places.IsSpread;

    /// <summary>Null when the session has no direct statements, or has begun a transaction.</summary>
    private RestingSession? Resting => session.DirectProfile is { } profile
        ? new(profile, HasBlocks: session.NotificationsArrive is null, session.DirectKey, session.ProcessId)
        {
            MayHaveCursors = session.HasPortals,
        }
        : null;

    /// <summary>
    /// Returns the next round, and its answer. Null when the session has to run it, which costs least for a description.
    /// </summary>
    public async ValueTask<(DirectRound Round, byte[] Answer)?> TryRunAsync(ReadOnlySequence<byte> unread)
    {
        hasTried = true;
        return !client.IsDue && Resting is { } resting && client.Read(unread, resting, textOf) is { OnlyDescribes: false } round
            && await client.RunAsync(round, resting).ConfigureAwait(false) is { } answer
                ? (round, answer)
                : null;
    }

    /// <inheritdoc cref="DirectClient.AwaitsRest"/>
    public bool AwaitsRest(in ReadOnlySequence<byte> unread) => client.AwaitsRest(unread);

    /// <summary>
    /// Call this before the resting session gets a message. Returns true when it stays at rest, and the block stays direct. That is
    /// usual for the messages that prepare and describe a statement.
    /// </summary>
    public ValueTask<bool> PrepareForAsync(byte type, ReadOnlyMemory<byte> body) =>
        hasTried || IsSpread ? TellBeforeAsync(type, body) : new(RunsNothing(type, body.Span));

    /// <inheritdoc cref="DirectClient.TryExpireCopy"/>
    public bool TryExpireCopy() => client.TryExpireCopy();

    /// <inheritdoc cref="DirectClient.LeaveRound"/>
    public bool LeaveRound() => client.LeaveRound();

    /// <inheritdoc cref="DirectClient.NoteSent"/>
    public void NoteSent() => client.NoteSent();

    /// <summary>Gives the session what it has missed, and the open block.</summary>
    public ValueTask TellAsync(HomeReason? reason) => client.TakeNews(reason)?.TellAsync(session) ?? default;

    public void Dispose() => client.Dispose();

    private static ValueTask SendAsync(FrameWriter writer, AnswerPiece piece)
    {
        writer.Bytes(piece.Bytes);
        return SessionOutput.SendAsync(writer);
    }

    private static bool RunsNothing(byte type, ReadOnlySpan<byte> body) =>
        type is (byte)'P' or (byte)'H' or (byte)'S' || (type == (byte)'D' && body is [(byte)'S', ..]);

    private async ValueTask<bool> TellBeforeAsync(byte type, ReadOnlyMemory<byte> body)
    {
        client.Untold.NoteNext(type, body.Span);
        if (RunsNothing(type, body.Span) && !client.HasUrgentNews)
        {
            foreach ((string name, UntoldStatement statement) in client.Untold.TakeStatements())
            {
                await statement.TellAsync(session, name).ConfigureAwait(false);
            }

            return true;
        }

        await TellAsync(
            type is not ((byte)'Q' or (byte)'B') || !IsSpread ? null
            : client.IsDue ? HomeReason.Idle
            : session.DirectProfile is null ? HomeReason.Session
            : HomeReason.Command).ConfigureAwait(false);
        return false;
    }
}
