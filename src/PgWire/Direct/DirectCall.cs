using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>One request in the session that was rented for it.</summary>
internal readonly struct DirectCall(IDirectSession session, DirectRequest request)
{
    /// <summary>Null when the statement has no bucket, or is not what the client takes it for.</summary>
    public async ValueTask<Bound?> BindAsync() => Bind(await session.PlanAsync(request.Text).ConfigureAwait(false));

    /// <summary>Runs the statement on this instance's rows, and gives its answer; null when nothing has happened.</summary>
    /// <param name="ticket">Taken before the statement was bound.</param>
    /// <param name="block">Null when the statement is a transaction by itself.</param>
    public async ValueTask<byte[]?> RunAsync(Bound bound, IDirectRows rows, IDirectTicket ticket, IDirectBlock? block)
    {
        if ((Has(ticket, bound.Statement) ? ticket.WaitForPrepared(bound.Statement.Tables, bound.Bucket) : Task.WhenAll(bound.Statement.Spaces.Select(rows.AskAsync))) is { } obstacle)
        {
            // newer definitions may come meanwhile
            await obstacle.ConfigureAwait(false);
            ticket = block?.Begin() ?? rows.Begin();
            if (await BindAsync().ConfigureAwait(false) is not { } anew || !Has(ticket, anew.Statement))
            {
                return null;
            }

            bound = anew;
        }

        if (!Admits(ticket, bound) || (bound.Statement.Drawn is not null && request.Ranges!.Lsn < ticket.Lsn))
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

    private static bool Has(IDirectTicket ticket, DirectStatement statement)
    {
        for (int i = 0; i < statement.Spaces.Count; i++)
        {
            if (!ticket.Has(statement.Spaces[i]))
            {
                return false;
            }
        }

        return true;
    }

    private static bool Admits(IDirectTicket ticket, Bound bound)
    {
        foreach (SpreadTable table in bound.Statement.Tables)
        {
            if (!ticket.Admits(table, bound.Bucket))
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

        if (statement.SequenceOid != 0 && (statement.Drawn = request.Ranges?.Offer(statement.SequenceOid)) is null)
        {
            return null;
        }

        try
        {
            var message = new MessageParser(request.Binding.Span);
            (Datum[] parameters, short[] formats) = statement.Literals is { } literals ? (literals, []) : BindMessage.Read(ref message, statement, session.Types);
            return (formats.Length <= 1 || formats.Length == statement.Columns?.Count) && session.BucketOf(statement, parameters) is { } bucket
                ? new Bound(statement, parameters, formats, bucket)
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

    public readonly record struct Bound(DirectStatement Statement, Datum[] Parameters, short[] Formats, int Bucket);
}
