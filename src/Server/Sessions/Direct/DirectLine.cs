using Picodata.PgWire;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>The stream of the service <c>direct</c> to one owner. It ends when it breaks, when the owner is silent or deposed, and when nobody uses it. Thread-safe.</summary>
internal sealed class DirectLine
{
    /// <summary>Looks after which an owner that owes an answer is lost: while it is silent, and while another one is primary.</summary>
    public const int SilentLooks = 16, DeposedLooks = 2;

    /// <summary>Looks after which a line is closed: without a request, and without a request or an answer to its pings.</summary>
    private const int IdleLooks = 40, UnechoedLooks = 10;

    public static readonly TimeSpan Look = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private readonly Dictionary<long, Waiting> waiting = [];
    private readonly Stream stream;
    private readonly DirectFrames frames;
    private readonly Func<bool> isPrimary;
    private readonly TimeProvider time;
    private readonly ITimer watch;
    private volatile string? end;
    private volatile bool isStale;
    private long lastNumber;
    private int quietLooks;
    private int deposedLooks;
    private int idleLooks;
    private long sentAt;

    /// <param name="isPrimary">False when the catalog names another primary than the one at the other end.</param>
    public DirectLine(Stream stream, Func<bool> isPrimary, TimeProvider time)
    {
        (this.stream, this.isPrimary, frames) = (stream, isPrimary, new DirectFrames(stream));
        (this.time, sentAt) = (time, time.GetTimestamp());
        watch = time.CreateTimer(_ => Watch(), null, Look, Look);
        _ = ListenAsync();
    }

    /// <summary>False also after a silence at which the owner may end the stream. A request would then get an unknown outcome.</summary>
    public bool IsOpen => end is null && !isStale && !HasPaused;

    private bool HasPaused => time.GetElapsedTime(Volatile.Read(ref sentAt)) > RunningRequests.Silence - (2 * Look);

    /// <inheritdoc cref="IDirectPlaces.SendAsync"/>
    public ValueTask<DirectReply> SendAsync(DirectRequest request)
    {
        var statement = new Waiting(request);
        long number;
        lock (gate)
        {
            if (!IsOpen)
            {
                return default;
            }

            (quietLooks, idleLooks, sentAt) = (waiting.Count == 0 ? 0 : quietLooks, 0, time.GetTimestamp());
            waiting.Add(number = ++lastNumber, statement);
        }

        if (!frames.Write(DirectFrame.Run, number, request, DirectRequests.Write))
        {
            lock (gate)
            {
                waiting.Remove(number);
            }

            return new(DirectReply.Left(HomeReason.TooLong));
        }

        frames.SendSoon();
        return new ValueTask<DirectReply>(statement.Task);
    }

    public void Close(string reason)
    {
        Waiting[] lost;
        lock (gate)
        {
            end ??= reason;
            lost = [.. waiting.Values];
            waiting.Clear();
        }

        watch.Dispose();
        stream.Dispose();
        foreach (Waiting statement in lost)
        {
            ThreadPool.UnsafeQueueUserWorkItem(statement => statement.Lose(end), statement, preferLocal: false);
        }
    }

    private async Task ListenAsync()
    {
        string reason = "the replicaset that holds the bucket closed the connection";
        try
        {
            while (await frames.ReadAsync(CancellationToken.None).ConfigureAwait(false))
            {
                DirectReply reply = frames.Kind == DirectFrame.Reply ? DirectReplies.Read(frames.Body) : default;
                bool isPiece = frames.Kind == DirectFrame.Piece;
                Waiting? statement;
                lock (gate)
                {
                    quietLooks = 0;
                    _ = isPiece ? waiting.TryGetValue(frames.Number, out statement) : waiting.Remove(frames.Number, out statement);
                }

                // the client is answered on this thread
                if (isPiece)
                {
                    _ = statement is null ? null : PassOnAsync(frames.Number, statement, DirectReplies.ReadPiece(frames.Body));
                }
                else
                {
                    statement?.SetResult(reply);
                }
            }
        }
        catch (Exception lost) when (DirectFrames.IsLoss(lost))
        {
            reason = lost.Message;
        }
        finally
        {
            Close(reason);
        }
    }

    private async Task PassOnAsync(long number, Waiting statement, AnswerPiece piece)
    {
        bool isTaken = await statement.PassOn(piece, () => Tell(DirectFrame.Cancel, number)).ConfigureAwait(false);
        Tell(isTaken ? DirectFrame.Taken : DirectFrame.Gone, number);
    }

    private void Tell(DirectFrame kind, long number = 0)
    {
        frames.Write(kind, number);
        frames.Send();
    }

    private void Watch()
    {
        bool isDeposed = !isPrimary();
        string? reason;
        lock (gate)
        {
            (quietLooks, deposedLooks) = (quietLooks + 1, isDeposed ? deposedLooks + 1 : 0);
            idleLooks = waiting.Count > 0 ? 0 : idleLooks + 1;
            isStale |= HasPaused || (waiting.Count == 0 && quietLooks >= UnechoedLooks);
            reason = deposedLooks >= DeposedLooks ? "another instance is primary"
                : waiting.Count > 0 && quietLooks >= SilentLooks ? $"the replicaset that holds the bucket did not answer for {(Look * SilentLooks).TotalSeconds} s"
                : idleLooks >= IdleLooks || (isStale && waiting.Count == 0) ? "the connection was idle"
                : null;
            Volatile.Write(ref sentAt, time.GetTimestamp());
            end ??= reason;
        }

        if (reason is not null)
        {
            Close(reason);
        }
        else
        {
            Tell(DirectFrame.Ping);
        }
    }

    private sealed class Waiting(DirectRequest request) : TaskCompletionSource<DirectReply>
    {
        private bool hasPieces, isLost;

        /// <summary>No piece reaches the client after the loss, because the home may then repeat the round.</summary>
        /// <param name="cancel">Tells the owner of a cancel. Only that of the first piece is used.</param>
        public Task<bool> PassOn(AnswerPiece piece, Action cancel)
        {
            lock (this)
            {
                if (isLost || request.Receiver is not { } receiver)
                {
                    return System.Threading.Tasks.Task.FromResult(false);
                }

                _ = hasPieces ? default : receiver.Cancelled.Register(cancel);
                hasPieces = true;
                return receiver.TakeAsync(piece);
            }
        }

        public void Lose(string reason)
        {
            lock (this)
            {
                isLost = true;
            }

            SetResult(DirectReply.Lost(request, reason));
        }
    }
}
