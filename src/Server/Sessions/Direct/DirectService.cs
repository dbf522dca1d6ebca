using Picodata.Core;
using Picodata.PgWire;

namespace Picodata.Server;

/// <summary>An owner's end of the service <c>direct</c>. Brief statements run on the thread that reads the stream, and the answers to those that came together go together.</summary>
internal sealed class DirectService(DirectStatements statements, TimeProvider time)
{
    /// <summary>So many statements in a row are answered although more have come.</summary>
    private const int MostGathered = 32;

    public async Task ServeAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel)
    {
        if (!opening.Span.SequenceEqual(DirectFrames.Opening))
        {
            throw new PeerException(PeerFailure.Refused, "the request to open a connection for direct statements is not valid in this version");
        }

        var frames = new DirectFrames(stream);
        using var lost = new CancellationTokenSource();
        using var unanswered = new RunningRequests(statements, time);
        try
        {
            for (int count = 1; ; count++)
            {
                ValueTask<bool> next = frames.ReadAsync(cancel);
                if (count % MostGathered == 0)
                {
                    frames.Send();
                }
                else if (!next.IsCompleted)
                {
                    frames.SendSoon();
                }

                if (!await next.ConfigureAwait(false) || !unanswered.NoteFrame())
                {
                    return;
                }

                Take(frames, unanswered, lost.Token);
            }
        }
        catch (Exception ended) when (DirectFrames.IsLoss(ended))
        {
            // Running rounds are taken back, unless they are committing. The other instance tells its clients that it does not know.
        }
        finally
        {
            await lost.CancelAsync().ConfigureAwait(false);
        }
    }

    private static void Write(DirectFrames frames, long number, DirectRequest request, DirectReply reply)
    {
        if (!frames.Write(DirectFrame.Reply, number, reply, DirectReplies.Write))
        {
            frames.Write(DirectFrame.Reply, number, DirectReply.Lost(request, "its answer is too large"), DirectReplies.Write);
        }
    }

    private static async Task AnswerLaterAsync(
        DirectFrames frames, long number, DirectRequest request, ValueTask<DirectReply> running, RunningRequests unanswered)
    {
        Write(frames, number, request, await running.ConfigureAwait(false));
        unanswered.Remove(number);
        frames.SendSoon();
    }

    private void Take(DirectFrames frames, RunningRequests unanswered, CancellationToken lost)
    {
        if (frames.Kind == DirectFrame.Ping)
        {
            frames.Write(DirectFrame.Ping);
            return;
        }

        if (frames.Kind != DirectFrame.Run)
        {
            unanswered.SenderOf(frames.Number)?.Hear(frames.Kind);
            return;
        }

        DirectRequest request = DirectRequests.Read(frames);
        ValueTask<DirectReply> running = statements.ServeAsync(request, lost);
        if (running.IsCompletedSuccessfully)
        {
            Write(frames, frames.Number, request, running.Result);
        }
        else
        {
            unanswered.Add(frames.Number, request);
            _ = AnswerLaterAsync(frames, frames.Number, request, running, unanswered);
        }
    }
}
