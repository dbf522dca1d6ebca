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
    internal IDirectPlaces Places => places;

    /// <summary>For another instance: the rows are here, or there is no answer.</summary>
    /// <param name="lost">Cancelled when nothing more can come from there.</param>
    public ValueTask<byte[]?> ServeAsync(DirectRequest request, CancellationToken lost) =>
        AnswerAsync(request, request.Block is null ? RunAloneAsync(request, mayPassOn: false) : StepHereAsync(request, lost));

    /// <summary>For a client of this instance: a statement that is a transaction by itself.</summary>
    internal ValueTask<byte[]?> RunAsync(DirectRequest request) => AnswerAsync(request, RunAloneAsync(request, mayPassOn: true));

    /// <summary>For a client of this instance: a statement of a block, or its end.</summary>
    /// <param name="writes">The step commits writes.</param>
    internal ValueTask<byte[]?> StepAsync(DirectOwner owner, DirectRequest request, bool writes) =>
        AnswerAsync(request, owner.Address.Length == 0 ? StepHereAsync(request, CancellationToken.None) : places.SendAsync(owner.Address, request, writes));

    /// <summary>Who has the rows of a statement, and its plan; null when it is no direct one.</summary>
    internal async ValueTask<(DirectOwner Owner, DirectStatement Statement)?> RouteAsync(DirectRequest request)
    {
        if (places.Sessions?.Rent(request.Profile) is not { } session)
        {
            return null;
        }

        try
        {
            var call = new DirectCall(session, request);
            return await call.BindAsync().ConfigureAwait(false) is { } bound
                && await RouteAsync(call, bound).ConfigureAwait(false) is var (owner, _) ? (owner, bound.Statement) : null;
        }
        catch (Exception failure)
        {
            logger.LogError(failure, "internal error in a direct statement");
            return null;
        }
        finally
        {
            session.GiveBack();
        }
    }

    /// <summary>Draws the value of the statement's sequence, unless the home is going to run it whatever the value is.</summary>
    private async ValueTask<(DirectOwner Owner, DirectCall.Bound Bound)?> RouteAsync(DirectCall call, DirectCall.Bound bound)
    {
        bool draws = bound.Statement.SequenceOid != 0;
        if ((bound.Bucket is null ? !draws : OwnerOf(bound) is null) || !bound.Statement.TryRoute())
        {
            return null;
        }

        DirectCall.Bound? drawn = draws ? await call.DrawAsync(bound, places.OwnRows).ConfigureAwait(false) : bound;
        return drawn is { } ready && OwnerOf(ready) is { } owner ? (owner, ready) : null;
    }

    private DirectOwner? OwnerOf(DirectCall.Bound bound) =>
        bound.Bucket is { } bucket ? places.OwnerOf(bound.Statement.Tables[0].Tier, bucket) : null;

    /// <summary>Only what may have committed gives an error. A statement of a block is left to the home.</summary>
    private async ValueTask<byte[]?> AnswerAsync(DirectRequest request, ValueTask<byte[]?> running)
    {
        DbException error;
        try
        {
            return await running.ConfigureAwait(false);
        }
        catch (DbException known)
        {
            error = known;
        }
        catch (Exception failure)
        {
            logger.LogError(failure, "internal error in a direct statement");
            error = new DbException(SqlStates.InternalError, "internal error", hint: "see the log of the instance that holds the row");
        }

        if (request is { Block: not null, Commits: null })
        {
            return null;
        }

        using var writer = new FrameWriter();
        writer.Error(error, "ERROR");
        return writer.Written.ToArray();
    }

    private async ValueTask<byte[]?> RunAloneAsync(DirectRequest request, bool mayPassOn)
    {
        if (places.Sessions?.Rent(request.Profile) is not { } session)
        {
            return null;
        }

        DirectOwner? owner;
        DirectStatement statement;
        try
        {
            var call = new DirectCall(session, request);
            IDirectRows? rows = places.OwnRows;
            IDirectTicket? ticket = rows?.Begin();
            if (await call.BindAsync().ConfigureAwait(false) is not { } bound)
            {
                return null;
            }

            (owner, statement) = (null, bound.Statement);
            if (mayPassOn && await RouteAsync(call, bound).ConfigureAwait(false) is { } route)
            {
                (owner, bound) = route;
            }

            if (!mayPassOn || owner is { Address: "" })
            {
                return rows is null ? null : await call.RunAsync(bound, rows, ticket!, null).ConfigureAwait(false);
            }
        }
        finally
        {
            session.GiveBack();
        }

        byte[]? answer = owner is null ? null : await places.SendAsync(owner.Address, request, statement.Writes).ConfigureAwait(false);
        if (owner is not null && answer is null)
        {
            statement.NoteLeft();
        }

        return answer;
    }

    private async ValueTask<byte[]?> StepHereAsync(DirectRequest request, CancellationToken lost)
    {
        // the session also keeps the database open
        if (places.OwnRows is not { } rows || places.Sessions?.Rent(request.Profile) is not { } session)
        {
            return null;
        }

        IDirectBlock? block = null;
        try
        {
            block = rows.Enter(request.Block!.Id, request.Statements, lost);
            if (block is null || request.Commits == false)
            {
                block?.GiveUp();
                return null;
            }

            if (request.Commits == true)
            {
                return await session.CommitAsync(block, request.Others).ConfigureAwait(false) ? [] : null;
            }

            var call = new DirectCall(session, request);
            IDirectTicket ticket = block.Begin();
            return await call.BindAsync().ConfigureAwait(false) is { } bound ? await call.RunAsync(bound, rows, ticket, block).ConfigureAwait(false) : null;
        }
        catch
        {
            block?.GiveUp();
            throw;
        }
        finally
        {
            block?.Dispose();
            session.GiveBack();
        }
    }
}
