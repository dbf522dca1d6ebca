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
    private volatile TaskCompletionSource due = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public HomeClient(ISqlSession session, DirectStatements direct)
    {
        (this.session, this.direct) = (session, direct);
        client = new DirectClient(direct, (session as TracedSession)?.NewDirectSpans()) { BlockIsDue = () => due.TrySetResult() };
        session.DirectKey = SessionNotes.NewKey();
    }

    public bool InBlock => client.InBlock;

    /// <summary>False while no statement can be direct.</summary>
    public bool IsSpread => direct.Places.IsSpread;

    /// <summary>Returns the next round with its answer; null when the session has to run it.</summary>
    public async ValueTask<(DirectRound Round, byte[] Answer)?> TryRunAsync(DirectRound? next) =>
        next is { } round && !client.IsDue && session.DirectProfile is { } profile
        && (round.Text ?? session.TextOf(round.StatementName)?.Direct) is { } text
        && new RestingSession(profile, HasBlocks: session.NotificationsArrive is null, session.DirectKey, session.ProcessId) is var resting
        && await client.RunAsync(round, text, resting).ConfigureAwait(false) is { Answer: { } answer }
            ? (round, answer)
            : null;

    /// <summary>True for the messages that prepare and describe a statement. They leave the session at rest.</summary>
    public static bool RunsNothing(byte type) => type is (byte)'P' or (byte)'D' or (byte)'S';

    /// <summary>Call this before the resting session gets a message. One that runs nothing needs only a block's own path.</summary>
    public ValueTask PrepareForAsync(byte type) => RunsNothing(type) && !client.HasOwnPath ? default : TellAsync(
        type is not ((byte)'Q' or (byte)'B') || !IsSpread ? null
        : client.IsDue ? HomeReason.Idle
        : session.DirectProfile is null ? HomeReason.Session
        : HomeReason.Command);

    /// <summary>Gives the session what it has missed, and the open block.</summary>
    public ValueTask TellAsync(HomeReason? reason) => client.TakeNews(reason)?.TellAsync(session) ?? default;

    /// <summary>Waits for the client's next bytes. Returns true instead when the open block has become due, and was handed over.</summary>
    public async ValueTask<bool> HandOverBeforeAsync(Task filling)
    {
        while (!filling.IsCompleted || due.Task.IsCompleted)
        {
            if (await Task.WhenAny(due.Task, filling).ConfigureAwait(false) == filling)
            {
                return false;
            }

            due = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            if (client.IsDue)
            {
                await TellAsync(HomeReason.Idle).ConfigureAwait(false);
                return true;
            }
        }

        return false;
    }

    public void Dispose() => client.Dispose();
}
