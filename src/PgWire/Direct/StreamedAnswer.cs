using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>
/// Passes the streamed rows of one client's rounds on to that client (docs/internals/direct.md). Any thread may cancel it and ask
/// <see cref="HasBegun"/>. All other calls come one after the other.
/// </summary>
/// <param name="send">Writes a piece to the client, and throws when that has gone.</param>
internal sealed class StreamedAnswer(Func<AnswerPiece, ValueTask> send) : IAnswerReceiver
{
    private readonly Lock gate = new();

    /// <summary>The write of the newest piece; null before the first one.</summary>
    private volatile Task<bool>? last;

    private CancellationTokenSource? cancel;
    private BlockState? failed;
    private bool isCancelled, endsMessage;

    /// <summary>True from the first piece until <see cref="Reset"/>. Nobody can repeat the round then.</summary>
    public bool HasBegun => last is not null;

    public CancellationToken Cancelled
    {
        get
        {
            lock (gate)
            {
                return isCancelled ? new CancellationToken(canceled: true) : (cancel ??= new CancellationTokenSource()).Token;
            }
        }
    }

    public Task<bool> TakeAsync(AnswerPiece piece)
    {
        (failed, endsMessage) = (failed ?? piece.Failed, piece.EndsMessage);
        return last = SendAsync(last, piece);
    }

    /// <summary>Cancels the running round, if it streams its answer or is going to.</summary>
    public void Cancel()
    {
        CancellationTokenSource? source;
        lock (gate)
        {
            (isCancelled, source) = (true, cancel);
        }

        source?.Cancel();
    }

    /// <summary>The reply that takes the place of a missing one.</summary>
    public DirectReply CutOff() => DirectReply.Of(new DbException(
        SqlStates.ConnectionFailure, "the result of the query is incomplete",
        "A replicaset with its rows, or the home replicaset, has failed or changed its primary.",
        "Run the transaction again. `picodata status` shows which instances are unavailable."), ClientEncoding.Utf8) with
    {
        Block = failed,
    };

    /// <summary>Waits until the reply's answer may follow the pieces. Throws when the connection has to end instead.</summary>
    public async ValueTask FinishAsync()
    {
        if (!await last!.ConfigureAwait(false) || !endsMessage)
        {
            throw new IOException("a streamed answer could not be completed");
        }
    }

    /// <summary>Call this before a round, and when the client has its whole answer.</summary>
    public void Reset()
    {
        lock (gate)
        {
            (last, cancel, failed, isCancelled) = (null, null, null, false);
        }
    }

    private async Task<bool> SendAsync(Task<bool>? before, AnswerPiece piece)
    {
        if (before is not null && !await before.ConfigureAwait(false))
        {
            return false;
        }

        try
        {
            await send(piece).ConfigureAwait(false);
            return true;
        }
        catch (Exception gone) when (gone is ClientLostException || PgConnection.IsLoss(gone))
        {
            return false;
        }
    }
}
