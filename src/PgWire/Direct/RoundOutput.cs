using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// The answer of a round in a rented session (docs/internals/direct.md). It is held back until the round's end, so its size is limited,
/// unless it can be streamed.
/// </summary>
internal sealed class RoundOutput(FrameWriter writer, RentedSession session) : FrameOutput(writer)
{
    /// <summary>A session flushes after 64 KiB, so most flushes fit into one piece. That stays off the heap of large objects.</summary>
    private const int PieceBytes = 80 * 1024;

    /// <summary>Room for the messages that follow the last row.</summary>
    private const int TailBytes = 1024;

    /// <summary>The bytes that the session takes for sent.</summary>
    private int flushed;

    private int mostBytes;

    /// <summary>Null when the answer has to be held back.</summary>
    private IAnswerReceiver? receiver;

    /// <summary>Of the last piece. The next one is computed meanwhile.</summary>
    private Task<bool>? taken;

    private CancellationTokenRegistration cancelling;

    /// <summary>The messages after the round's Query that COPY has not read yet.</summary>
    public ReadOnlyMemory<byte> CopyMessages { private get; set; }

    /// <summary>The CopyInResponse, when that is all that a round has answered before it has asked for data in vain; else null.</summary>
    public byte[]? Prompt { get; private set; }

    public override int PendingBytes => Writer.Pending - flushed;

    public void Begin(DirectRequest request) => (mostBytes, flushed, receiver) =
        ((request.MayBeLarge ? LargeRoom.LargeBytes : LargeRoom.SmallBytes) + TailBytes, 0, request.MayStream ? request.Receiver : null);

    /// <summary>Forgets the answer, and frees the memory of a large one.</summary>
    public void End()
    {
        cancelling.Dispose();
        (receiver, taken, cancelling, CopyMessages, Prompt) = (null, null, default, default, null);
        Writer.Drop();
        Writer.Trim();
    }

    /// <summary>Leaves the round to the home if an answer that is held back has become too large.</summary>
    public void CheckSize()
    {
        if (Writer.Pending > mostBytes && !session.Answer.IsStreaming)
        {
            throw session.Refuse(HomeReason.TooLong);
        }
    }

    public override ValueTask FlushAsync(CancellationToken cancel)
    {
        BlockState? failed = null;
        if (receiver is not null && (session.Answer.IsStreaming || session.Answer.TryPrepareStream(out failed)))
        {
            return StreamAsync(receiver, failed);
        }

        CheckSize();
        (flushed, receiver) = (Writer.Pending, null);
        return default;
    }

    /// <summary>The client's own session has to know what the client was told.</summary>
    public override void ParameterStatus(string name, string value) => throw session.Refuse(HomeReason.Command);

    public override ValueTask<ReadOnlyMemory<byte>> ReadCopyDataAsync(CancellationToken cancel)
    {
        for (ReadOnlyMemory<byte> rest = CopyMessages; DirectRound.Take(ref rest) is var (type, body);)
        {
            CopyMessages = rest;
            if (type != 'd' || !body.IsEmpty)
            {
                return new(type == 'd' ? body : default);
            }
        }

        byte[] answer = Writer.Written.ToArray();
        Prompt = AnswerFrames.WithoutPrompt(answer) is [] ? answer : null;
        throw session.Refuse(Prompt is null ? HomeReason.Command : HomeReason.TooLong);
    }

    /// <param name="failed">For the first piece.</param>
    private async ValueTask StreamAsync(IAnswerReceiver client, BlockState? failed)
    {
        await session.Answer.ReleaseRowsAsync().ConfigureAwait(false);
        CancellationToken cancelled = client.Cancelled;
        if (taken is null)
        {
            cancelling = cancelled.UnsafeRegister(static sql => ((ISqlSession)sql!).Cancel(), session.Sql);
        }

        Task<bool>? before = null;
        for (int start = 0; start < Writer.Pending; start += PieceBytes, failed = null)
        {
            await (before is null ? default : session.Answer.WaitInMessageAsync(before, cancelled)).ConfigureAwait(false);
            int end = Math.Min(start + PieceBytes, Writer.Pending);
            var piece = new AnswerPiece(Writer.Written[start..end].ToArray(), EndsMessage: end == Writer.Pending, failed);
            (before, taken) = (taken, client.TakeAsync(piece));
        }

        Writer.Drop();
        await (before is null ? default : session.Answer.WaitForClientAsync(before)).ConfigureAwait(false);
    }
}
