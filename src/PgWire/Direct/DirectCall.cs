using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>One request in the session that was rented for it.</summary>
internal readonly struct DirectCall(IDirectSession session, DirectRequest request)
{
    /// <summary>Null when the statement is no direct one, or is not what the client takes it for.</summary>
    public async ValueTask<Bound?> BindAsync() => Bind(await session.PlanAsync(request.Text).ConfigureAwait(false));

    /// <summary>Draws the value on which a statement's bucket depends. The bucket stays unknown when the home has to do that.</summary>
    public async ValueTask<Bound> DrawAsync(Bound bound, IDirectRows rows)
    {
        DirectStatement statement = bound.Statement;
        statement.Drawn = request.Block is { IsReadOnly: true } ? null : await session.DrawAsync(statement, rows).ConfigureAwait(false);
        return bound with { Bucket = session.BucketOf(statement, bound.Parameters) };
    }

    /// <summary>Runs the statement on this instance's rows.</summary>
    /// <param name="ticket">Taken before the statement was bound.</param>
    /// <param name="lost">As for <see cref="IDirectRows.Enter"/>.</param>
    public async ValueTask<DirectReply> RunAsync(Bound bound, IDirectTicket ticket, CancellationToken lost)
    {
        DirectStatement statement = bound.Statement;
        if ((ticket.WaitForChanges(statement.Spaces)
            ?? (bound.Bucket is { } waited ? ticket.WaitForPrepared(statement.Tables, waited) : null)) is { } obstacle)
        {
            // Newer definitions may come meanwhile.
            await obstacle.ConfigureAwait(false);
            ticket = ticket.Rows.Begin();
            if (await BindAsync().ConfigureAwait(false) is not { } anew)
            {
                return default;
            }

            (bound, statement) = (anew, anew.Statement);
        }

        // The client's instance may have other definitions. It may also have sent a statement to the wrong replicaset.
        if ((statement.MayWrite && !request.MayWrite)
            || (bound.Bucket is { } bucket && !ticket.Admits(statement.Tables[0], bucket)))
        {
            return default;
        }

        using IDirectBlock? block = request.Block is { } state ? ticket.Rows.Enter(state.Id, request.Statements, lost) : null;
        try
        {
            return block is null && request.Block is not null ? default : await RunAsync(bound, ticket, block).ConfigureAwait(false);
        }
        catch
        {
            block?.GiveUp();
            throw;
        }
    }

    private async ValueTask<DirectReply> RunAsync(Bound bound, IDirectTicket ticket, IDirectBlock? block)
    {
        using var writer = new FrameWriter { Types = session.Types, Memory = session.Memory };
        DirectOutput output = BeginAnswer(writer, bound);
        ValueTask<bool> running = block is null
            ? session.RunAsync(bound.Statement, bound.Parameters, ticket, output)
            : session.RunAsync(bound.Statement, bound.Parameters, ticket, block, request.Block!, output);
        return new DirectReply(await running.ConfigureAwait(false) ? writer.Written.ToArray() : null)
        {
            Reason = session.Reason,
            Drawn = [.. session.Drawn],
            Changed = block is null ? [] : session.Changed,
            HasWritten = block?.HasWritten == true,
            OtherParts = block is null ? [] : ticket.OtherParts,
        };
    }

    private Bound? Bind(DirectStatement? statement)
    {
        if (statement is null || !statement.Fits(request.Text) || (request.IsLimited && statement.Columns is not null))
        {
            return null;
        }

        statement.Drawn = request.Drawn?.SequenceOid == statement.SequenceOid ? request.Drawn : null;
        try
        {
            var message = new MessageParser(request.Binding.Span);
            (Datum[] parameters, short[] formats) = statement.Literals is { } literals ? (literals, []) : BindMessage.Read(ref message, statement, session.Types);
            return formats.Length <= 1 || formats.Length == statement.Columns?.Count
                ? new Bound(statement, parameters, formats, session.BucketOf(statement, parameters))
                : null;
        }
        catch (DbException)
        {
            return null; // the home tells what is wrong
        }
    }

    private DirectOutput BeginAnswer(FrameWriter writer, Bound bound)
    {
        IReadOnlyList<ResultColumn>? columns = bound.Statement.Columns;
        bool isSimple = request.Text.ParameterOids is null;
        if (!isSimple)
        {
            writer.Empty((byte)'2');
        }

        if (isSimple ? columns is not null : request.Describes)
        {
            writer.RowDescription(columns, bound.Formats);
        }

        return new DirectOutput(writer, columns is null ? null : new RowEncoder(columns, bound.Formats, session.Types));
    }

    /// <param name="Bucket">Null when the parameters name none or several, or it depends on a value that is not drawn yet.</param>
    public readonly record struct Bound(DirectStatement Statement, Datum[] Parameters, short[] Formats, int? Bucket);
}
