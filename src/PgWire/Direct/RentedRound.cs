using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>Gives the client's messages of one request to the session that was rented for it.</summary>
internal sealed class RentedRound(RentedSession session, DirectRequest request, INotificationCourier? courier = null)
{
    /// <summary>A round with more statements leaves the thread that has received it, which may serve many clients.</summary>
    private const int BriefStatements = 8;

    private (ulong Shape, byte[] Messages) described = (0, []);
    private bool hasError;

    /// <param name="rows">Null when the round needs none.</param>
    /// <param name="lost">As for <see cref="IDirectRows.Enter"/>.</param>
    public async ValueTask<DirectReply> RunAsync(IDirectRows? rows, CancellationToken lost)
    {
        if (request.Messages.Length > SessionLoop.BriefMessage)
        {
            await PoolThread.Reach;
        }

        IDirectTicket? ticket = rows?.Begin();
        if ((ticket?.WaitForChanges(request.Spaces)
            ?? (request.Bucket is { } bucket ? ticket?.WaitForPrepared(request.Spaces, bucket) : null)) is { } obstacle)
        {
            await obstacle.ConfigureAwait(false);
            await PoolThread.Anew;
            ticket = rows!.Begin();
        }

        using var writer = new FrameWriter { Types = session.Sql.Types, Memory = session.Sql.Memory };
        var terms = new RoundTerms(ticket, request.Prepared, request.MayCommit, request.Drawn, lost)
        {
            LockTicket = request.LockTicket,
            SenderId = request.SenderId,
            Courier = courier,
            MayTravel = request.MayTravel,
            Settings = request.Settings,
            Taken = request.Taken,
        };
        RoundOutcome outcome = await session.RunAsync(terms, () => RunMessagesAsync(writer)).ConfigureAwait(false);
        return new DirectReply(outcome.Refusal is null ? writer.Written.ToArray() : null)
        {
            Reason = outcome.Refusal ?? default,
            Owner = outcome.Owner,
            HasError = hasError && outcome.Refusal is null,
            Drawn = outcome.Drawn,
            Block = outcome.Block,
            End = outcome.End,
            Change = outcome.Change,
            Shape = described.Shape,
            Description = described.Messages,
        };
    }

    private async ValueTask RunMessagesAsync(FrameWriter writer)
    {
        var output = new HeldOutput(writer, session, request.MayBeLarge ? AnswerRoom.LargeBytes : AnswerRoom.SmallBytes);
        var messages = new SessionMessages(session.Sql, writer, output, DirectRound.Names);
        int statements = 0;
        for (ReadOnlyMemory<byte> rest = request.Messages; DirectRound.Take(ref rest) is var (type, body);)
        {
            if (hasError || type is (byte)'S' or (byte)'H')
            {
                continue;
            }

            if (type == (byte)'P')
            {
                session.RequireToldSettings();
            }

            ValueTask handling = HandleAsync(messages, type, body);
            bool hasWaited = !handling.IsCompleted;
            await handling.ConfigureAwait(false);
            output.CheckSize();

            // The thread that has ended a wait may serve others too.
            if (type == (byte)'E' && (++statements == BriefStatements || hasWaited) && rest.Span is not [(byte)'S', ..])
            {
                await PoolThread.Anew;
            }
        }

        if (request.Messages.Span[0] != (byte)'Q')
        {
            // An open round gets a Sync too. That must not commit, because the client's next messages may still fail.
            if (request is { IsOpen: true, NeedsNoRows: false } && session.Sql.Status == TransactionStatus.Idle)
            {
                throw session.Refuse(HomeReason.Command);
            }

            await session.ReadPortalsAsync().ConfigureAwait(false);
            await HandleAsync(messages, (byte)'S', default).ConfigureAwait(false);
            output.CheckSize();
        }

        described = request.Describes is { } name ? Describe(name) : described;
    }

    /// <summary>After an error in an open round, the client's next messages have to be skipped. Only its own session does that.</summary>
    private async ValueTask HandleAsync(SessionMessages messages, byte type, ReadOnlyMemory<byte> body)
    {
        try
        {
            await messages.HandleAsync(type, body).ConfigureAwait(false);
        }
        catch (DbException error) when (type != (byte)'P' && request is { Describes: null, IsOpen: false } && session.MayAnswerWith(error))
        {
            messages.Report(error);
            hasError = true;
        }
    }

    /// <summary>Refuses the round if its text might mean something else when another session prepares it.</summary>
    private (ulong Shape, byte[] Messages) Describe(string name)
    {
        DirectText text = session.Sql.TextOf(name)?.Direct ?? throw session.Refuse(HomeReason.Command);
        IPreparedStatement statement = session.Sql.GetStatement(name);
        using var writer = new FrameWriter { Types = session.Sql.Types };
        writer.ParameterDescription(statement.ParameterTypes);
        writer.RowDescription(statement.Columns, []);
        return (text.Shape, writer.Written.ToArray());
    }
}
