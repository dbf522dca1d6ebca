using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>One request in the session that was rented for it.</summary>
internal readonly struct DirectCall(IDirectSession session, DirectRequest request)
{
    /// <summary>Null when the statement is no direct one, or is not what the client takes it for.</summary>
    public async ValueTask<Bound?> BindAsync() => Bind(await session.PlanAsync(request.Text).ConfigureAwait(false));

    /// <summary>Draws the value of a statement's sequence, on which its bucket may depend. Null when the home has to do that.</summary>
    public async ValueTask<Bound?> DrawAsync(Bound bound, IDirectRows? rows)
    {
        if (rows is null || request is not { Draws: { HasRoom: true } draws, Block: null or { IsReadOnly: not true } })
        {
            return null;
        }

        draws.Pending = await session.DrawAsync(bound.Statement, rows).ConfigureAwait(false);
        bound.Statement.Drawn = draws.Pending?.Value;
        return draws.Pending is null ? null : bound with { Bucket = session.BucketOf(bound.Statement, bound.Parameters) };
    }

    /// <summary>Runs the statement on this instance's rows, and gives its answer; null when nothing has happened.</summary>
    /// <param name="ticket">Taken before the statement was bound.</param>
    /// <param name="block">Null when the statement is a transaction by itself.</param>
    public async ValueTask<byte[]?> RunAsync(Bound bound, IDirectRows rows, IDirectTicket ticket, IDirectBlock? block)
    {
        if (bound.Bucket is { } bucket
            && (ticket.WaitForChanges(bound.Statement.Spaces) ?? ticket.WaitForPrepared(bound.Statement.Tables, bucket)) is { } obstacle)
        {
            // newer definitions may come meanwhile
            await obstacle.ConfigureAwait(false);
            ticket = block?.Begin() ?? rows.Begin();
            if (await BindAsync().ConfigureAwait(false) is not { } anew)
            {
                return null;
            }

            bound = anew;
        }

        if (!Admits(ticket, bound))
        {
            return null;
        }

        using var writer = new FrameWriter { Types = session.Types, Memory = session.Memory };
        DirectOutput output = BeginAnswer(writer, bound);
        ValueTask<bool> running = block is null
            ? session.RunAsync(bound.Statement, bound.Parameters, ticket, output)
            : session.RunAsync(bound.Statement, bound.Parameters, block, request.Block!, output);
        return await running.ConfigureAwait(false) ? writer.Written.ToArray() : null;
    }

    private bool Admits(IDirectTicket ticket, Bound bound)
    {
        // After a change the sequence may have been restarted.
        DirectStatement statement = bound.Statement;
        if (bound.Bucket is not { } bucket
            || (statement.SequenceOid != 0 && (statement.Drawn is null || request.Draws!.Pending!.Value.LeaseVersion != ticket.Version)))
        {
            return false;
        }

        foreach (uint space in statement.Spaces)
        {
            if (!ticket.Has(space, statement.Writes))
            {
                return false;
            }
        }

        foreach (SpreadTable table in statement.Tables)
        {
            if (!ticket.Admits(table, bucket))
            {
                return false;
            }
        }

        return true;
    }

    private Bound? Bind(DirectStatement? statement)
    {
        if (statement is null || !statement.Fits(request.Text) || (request.IsLimited && statement.Columns is not null))
        {
            return null;
        }

        statement.Drawn = request.Draws?.Pending is { } drawn && drawn.SequenceOid == statement.SequenceOid ? drawn.Value : null;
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

    /// <param name="Bucket">Null when the parameters name none, or it depends on a value that is not drawn yet.</param>
    public readonly record struct Bound(DirectStatement Statement, Datum[] Parameters, short[] Formats, int? Bucket);
}
