using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// Runs statements of one bucket where that bucket is, without the home (docs/internals/direct.md). Thread-safe.
///
/// An answer is the messages for the client from BindComplete, or RowDescription, to CommandComplete; or the ErrorResponse of a commit.
/// No answer means that nothing has happened: the session at the home runs the statement.
/// A call that does not end at once may end on a thread that serves many.
/// </summary>
public sealed class DirectStatements(IDirectPlaces places, ILogger logger)
{
    /// <inheritdoc cref="IDirectPlaces.MaySpread"/>
    internal bool MaySpread => places.MaySpread;

    /// <inheritdoc cref="IDirectPlaces.IsSpread"/>
    internal bool IsSpread => places.IsSpread;

    /// <summary>For another instance: the rows are here, or there is no answer.</summary>
    public ValueTask<byte[]?> ServeAsync(DirectRequest request) => RunAsync(request, mayPassOn: false);

    /// <summary>For a client of this instance.</summary>
    internal ValueTask<byte[]?> RunAsync(DirectRequest request) => RunAsync(request, mayPassOn: true);

    private static byte[] AnswerOf(DbException error)
    {
        using var writer = new FrameWriter();
        writer.Error(error, "ERROR");
        return writer.Written.ToArray();
    }

    /// <summary>Null when the statement has no bucket, or is not what the client takes it for.</summary>
    private static Bound? Bind(IDirectSession session, DirectStatement? statement, DirectRequest request)
    {
        if (statement is null || (request.Text.Shape != 0 && request.Text.Shape != statement.Shape) || (request.IsLimited && statement.Columns is not null))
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

    private static async ValueTask<byte[]?> RunHereAsync(IDirectSession session, Bound bound, IDirectTicket ticket, DirectRequest request)
    {
        using var writer = new FrameWriter { Types = session.Types, Memory = session.Memory };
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

        var output = new DirectOutput(writer, columns is null ? null : new RowEncoder(columns, bound.Formats, session.Types));
        return await session.RunAsync(bound.Statement, bound.Parameters, ticket, output).ConfigureAwait(false) ? writer.Written.ToArray() : null;
    }

    private async ValueTask<byte[]?> RunAsync(DirectRequest request, bool mayPassOn)
    {
        try
        {
            (byte[]? answer, string? owner, bool writes) = await RunOrRouteAsync(request, mayPassOn).ConfigureAwait(false);
            return owner is null ? answer : await places.SendAsync(owner, request, writes).ConfigureAwait(false);
        }
        catch (DbException error)
        {
            return AnswerOf(error);
        }
        catch (Exception failure)
        {
            logger.LogError(failure, "internal error in a direct statement");
            return AnswerOf(new DbException(SqlStates.InternalError, "internal error", hint: "the log of the instance that has the row tells more"));
        }
    }

    /// <summary>Gives the answer, or the other instance that has to run the statement.</summary>
    private async ValueTask<(byte[]? Answer, string? Owner, bool Writes)> RunOrRouteAsync(DirectRequest request, bool mayPassOn)
    {
        if (places.Sessions?.Rent(request.Profile) is not { } session)
        {
            return default;
        }

        try
        {
            IDirectRows? rows = places.OwnRows;
            for (bool hasAsked = false; ; hasAsked = true)
            {
                IDirectTicket? ticket = rows?.Begin();
                if (Bind(session, await session.PlanAsync(request.Text).ConfigureAwait(false), request) is not { } bound)
                {
                    return default;
                }

                SpreadTable table = bound.Statement.Table;
                if (mayPassOn && places.OwnerOf(table.Tier, bound.Bucket) is var owner and not "")
                {
                    return (null, owner, bound.Statement.Writes);
                }

                if (ticket?.Has(table.SpaceId) != false || hasAsked)
                {
                    return ticket?.Admits(table, bound.Bucket) == true ? (await RunHereAsync(session, bound, ticket, request).ConfigureAwait(false), null, false) : default;
                }

                // newer definitions may come with the permit
                await rows!.AskAsync(table.SpaceId).ConfigureAwait(false);
            }
        }
        finally
        {
            session.GiveBack();
        }
    }

    private readonly record struct Bound(DirectStatement Statement, Datum[] Parameters, short[] Formats, int Bucket);
}
