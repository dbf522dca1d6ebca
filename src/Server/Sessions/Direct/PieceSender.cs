using Picodata.PgWire;

namespace Picodata.Server;

/// <summary>Sends the streamed answer of one request from its owner to the client's instance. Thread-safe.</summary>
internal sealed class PieceSender(DirectFrames frames, long number) : IAnswerReceiver
{
    /// <summary>The pieces that the other instance has yet to confirm. Null until the first one, because most requests have none.</summary>
    private Queue<TaskCompletionSource<bool>>? unconfirmed;

    private CancellationTokenSource? cancel;
    private bool isAbandoned;

    public CancellationToken Cancelled => (cancel ??= new CancellationTokenSource()).Token;

    public Task<bool> TakeAsync(AnswerPiece piece)
    {
        var taken = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (this)
        {
            if (isAbandoned)
            {
                return Task.FromResult(false);
            }

            (unconfirmed ??= []).Enqueue(taken);
        }

        if (!frames.Write(DirectFrame.Piece, number, piece, DirectReplies.WritePiece))
        {
            Hear(DirectFrame.Gone);
        }

        frames.Send();
        return taken.Task;
    }

    /// <summary>Takes <see cref="DirectFrame.Taken"/>, <see cref="DirectFrame.Gone"/> or <see cref="DirectFrame.Cancel"/>.</summary>
    public void Hear(DirectFrame kind)
    {
        if (kind == DirectFrame.Cancel)
        {
            _ = cancel?.CancelAsync();
            return;
        }

        lock (this)
        {
            isAbandoned |= kind == DirectFrame.Gone;
            while (unconfirmed?.TryDequeue(out TaskCompletionSource<bool>? oldest) == true)
            {
                oldest.SetResult(!isAbandoned);
                if (!isAbandoned)
                {
                    return;
                }
            }
        }
    }
}
