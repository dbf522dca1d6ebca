using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>Gives the client's messages of one request after another to a rented session. It lives as long as that session.</summary>
internal sealed class RentedRound : IDisposable
{
    /// <summary>A round with more statements leaves the thread that has received it, which may serve many clients.</summary>
    private const int BriefStatements = 8;

    /// <summary>An error after streamed rows cannot be left to the home, so longer texts are cut to fit into the reply.</summary>
    private const int LongestErrorText = 256 * 1024;

    private readonly RentedSession session;
    private readonly FrameWriter writer;
    private readonly RoundOutput output;
    private readonly SessionMessages messages;
    private readonly Func<ValueTask> runMessages;
    private DirectRequest? running;
    private (ulong Shape, byte[] Messages) described;
    private bool hasError;

    private RentedRound(RentedSession session)
    {
        writer = new FrameWriter { Types = session.Sql.Types, Memory = session.Sql.Memory };
        (this.session, output, runMessages) = (session, new RoundOutput(writer, session), RunMessagesAsync);
        messages = new SessionMessages(session.Sql, writer, output, DirectRound.Names);
    }

    public static RentedRound Of(RentedSession session) => (RentedRound)(session.Protocol ??= new RentedRound(session));

    /// <summary>Call <see cref="End"/> afterwards, whatever the outcome is.</summary>
    public ValueTask<RoundOutcome> RunAsync(DirectRequest request, RoundMeans means)
    {
        (running, described, hasError, messages.SessionKnows) = (request, (0, []), false, false);
        output.Begin(request);
        return session.RunAsync(request, means, runMessages);
    }

    public DirectReply ReplyTo(RoundOutcome outcome) => new(outcome.Refusal is null ? writer.Written.ToArray() : null)
    {
        Reason = outcome.Refusal ?? default,
        Owner = outcome.Owner,
        HasError = hasError && outcome.Refusal is null,
        Drawn = outcome.Drawn,
        Block = outcome.Block,
        End = outcome.End,
        Change = outcome.Change,
        Shape = described.Shape,
        Description = outcome.Refusal is null ? described.Messages : output.Prompt ?? [],
    };

    public void End()
    {
        (running, described) = (null, default);
        output.End();
    }

    public void Dispose() => writer.Dispose();

    private async ValueTask RunMessagesAsync()
    {
        DirectRequest request = running!;
        (bool isParsing, int statements) = (false, 0);
        try
        {
            for (ReadOnlyMemory<byte> rest = request.Messages; DirectRound.Take(ref rest) is var (type, body);)
            {
                if (isParsing = type == (byte)'P')
                {
                    session.RequireToldSettings();
                }

                if (type == (byte)'Q')
                {
                    (output.CopyMessages, rest) = (rest, default);
                }

                ValueTask handling = type is (byte)'S' or (byte)'H' ? default : messages.HandleAsync(type, body);
                bool hasWaited = !handling.IsCompleted;
                await handling.ConfigureAwait(false);
                output.CheckSize();

                // The thread that has ended a wait may serve others too.
                if (type == (byte)'E' && (++statements == BriefStatements || hasWaited) && rest.Span is not [(byte)'S', ..])
                {
                    await PoolThread.Anew;
                }
            }
        }
        catch (DbException error) when (!isParsing && MayAnswerWith(error))
        {
            Report(error);
        }

        if (request.Messages.Span[0] != (byte)'Q')
        {
            // An open round gets a Sync too. That must not commit, because the client's next messages may still fail.
            if (request is { IsOpen: true, NeedsNoRows: false } && session.Sql.Status == TransactionStatus.Idle)
            {
                throw session.Refuse(HomeReason.Command);
            }

            await session.ReadPortalsAsync().ConfigureAwait(false);
            try
            {
                await messages.HandleAsync((byte)'S', default).ConfigureAwait(false);
            }
            catch (DbException error) when (MayAnswerWith(error))
            {
                Report(error);
            }
        }

        output.CheckSize();
        described = request.Describes is { } name ? Describe(name) : described;
    }

    /// <summary>After an error in an open round, the client's next messages have to be skipped. Only its own session does that.</summary>
    private bool MayAnswerWith(DbException error) => running is { Describes: null, IsOpen: false } && session.MayAnswerWith(error);

    private void Report(DbException error)
    {
        static string? Cut(string? text) => text?.Length > LongestErrorText ? $"{text[..LongestErrorText]}..." : text;
        bool isCut = session.Answer.IsStreaming && Math.Max(error.Message.Length, error.Detail?.Length ?? 0) > LongestErrorText;
        messages.Report(isCut ? new DbException(error.SqlState, Cut(error.Message)!, Cut(error.Detail), error.Hint) : error);
        hasError = true;
    }

    /// <summary>Refuses the round if its text might mean something else when another session prepares it.</summary>
    private (ulong Shape, byte[] Messages) Describe(string name)
    {
        DirectText text = session.Sql.Handover!.TextOf(name)?.Direct ?? throw session.Refuse(HomeReason.Command);
        IPreparedStatement statement = session.Sql.GetStatement(name);
        using var types = new FrameWriter();
        types.ParameterDescription(statement.ParameterTypes);
        types.RowDescription(statement.Columns, []);
        return (text.Shape, types.Written.ToArray());
    }
}
