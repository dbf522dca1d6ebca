using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// Runs rounds where their rows are, without the home (docs/internals/direct.md). Thread-safe.
/// A call that does not end at once may end on a thread that serves many.
/// </summary>
public sealed class DirectStatements(IDirectPlaces places, SqlCounters counters, ILogger logger)
{
    private readonly ConcurrentDictionary<ClientActivity, bool> clients = new();

    internal IDirectPlaces Places => places;

    internal SqlCounters Counters => counters;

    internal LargeRoom Room { get; } = new();

    internal RoundRouter Router { get; } = new(places, logger);

    /// <summary>The clients of this instance whose running or last statement is direct, and the locks and waits here.</summary>
    public DirectWork Describe() =>
        (places.OwnRows?.Describe() ?? new()) with { Clients = [.. clients.Select(client => client.Key.Shown).OfType<DirectActivity>()] };

    internal ClientActivity NewActivity() => new(clients, places.Time);

    /// <summary>Runs a request of another instance.</summary>
    /// <param name="lost">Cancelled when nothing more can come from there.</param>
    public ValueTask<DirectReply> ServeAsync(DirectRequest request, CancellationToken lost) =>
        request.TraceParent is { } parent && Traces.Begin("serve Direct", ActivityKind.Server, parent) is { } span
            ? ServeWithinAsync(span, request, lost)
            : RunHereAsync(request, usesRows: true, lost);

    /// <summary>Runs a request for a client of this instance.</summary>
    /// <param name="owner">Null when the request needs no rows.</param>
    /// <param name="rented">A session for the request's profile and block, which this gives back. Null for none.</param>
    internal ValueTask<DirectReply> RunAsync(DirectOwner? owner, DirectRequest request, RentedSession? rented = null)
    {
        if (owner is not { IsHere: false })
        {
            return RunHereAsync(request, usesRows: owner is not null, CancellationToken.None, rented);
        }

        rented?.GiveBack();
        BlockState? withRows = request.Block is { Portals: not [] } block && block.Portals.Any(open => open.RowCount > 0) ? block : null;
        request = withRows is null ? request : request with { Block = withRows.WithoutRows() };
        ValueTask<DirectReply> asking = request.NeedsNoRows ? AskBrieflyAsync(owner, request) : places.SendAsync(owner.Address, request);
        return withRows is null ? asking : AddRowsAsync(asking, withRows);
    }

    /// <summary>Sends a request with an action to the primary of a replicaset.</summary>
    internal ValueTask<DirectReply> AskAsync(string replicaset, DirectRequest request) =>
        places.Find(replicaset) is { } owner ? RunAsync(owner, request) : default;

    /// <summary>Has a request that is running taken back. Never waits.</summary>
    /// <param name="owner">Null for this instance.</param>
    public void Stop(DirectOwner? owner, DirectRequest running)
    {
        var stop = new DirectRequest(SessionProfile.None, default, null) { Action = PartAction.Stop, LockTicket = running.LockTicket };
        _ = (owner is { IsHere: false } ? places.SendAsync(owner.Address, stop) : ActAsync(stop)).AsTask();
    }

    private static async ValueTask<DirectReply> AddRowsAsync(ValueTask<DirectReply> asking, BlockState sent)
    {
        DirectReply reply = await asking.ConfigureAwait(false);
        return reply with { Block = reply.Block?.WithRowsOf(sent) };
    }

    private async ValueTask<DirectReply> ServeWithinAsync(Activity span, DirectRequest request, CancellationToken lost)
    {
        Traces.Current = span;
        DirectReply reply = await RunHereAsync(request, usesRows: true, lost).ConfigureAwait(false);
        DirectSpans.Stop(span, reply);
        return reply;
    }

    /// <summary>The home can answer such a request as well, so a silent replicaset is soon given up.</summary>
    private async ValueTask<DirectReply> AskBrieflyAsync(DirectOwner holder, DirectRequest request)
    {
        // The request may be sent after the client's bytes are gone.
        Task<DirectReply> asking = places.SendAsync(holder.Address, request with { Messages = request.Messages.ToArray() }).AsTask();
        await ((Task)asking.WaitAsync(places.BlockTime, places.Time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (asking.IsCompletedSuccessfully)
        {
            return asking.Result;
        }

        Stop(holder, request);
        return default;
    }

    /// <summary>Throws nothing. Every round passes here, and a further async method would cost each one time.</summary>
    private async ValueTask<DirectReply> RunHereAsync(
        DirectRequest request, bool usesRows, CancellationToken lost, RentedSession? session = null)
    {
        RentedRound? round = null;
        try
        {
            try
            {
                if (request.Action is not (PartAction.None or PartAction.Commit))
                {
                    return await ActAsync(request).ConfigureAwait(false);
                }

                // The session also keeps the database open.
                session ??= places.Sessions?.Rent(request.Profile, request.Action == PartAction.None ? request.Block : null);
                IDirectRows? rows = !usesRows ? null : places.OwnRows ?? (request.MayBeStale ? places.ReplicaRows : null);
                if (session is null || (usesRows && rows is null) || (request.Action == PartAction.None && !places.IsTrusted))
                {
                    return default;
                }

                if (request.Action == PartAction.Commit)
                {
                    return await CommitAsync(session, rows!, request, lost).ConfigureAwait(false);
                }

                if (request.Messages.Length > SessionLoop.BriefMessage)
                {
                    await PoolThread.Reach;
                }

                IDirectTicket? ticket = rows?.Begin();
                if (request.ObstacleFor(ticket) is { } obstacle)
                {
                    await obstacle.ConfigureAwait(false);
                    await PoolThread.Anew;
                    ticket = rows!.Begin();
                }

                round = RentedRound.Of(session);
                return round.ReplyTo(await round.RunAsync(request, new(ticket, places.Courier, lost)).ConfigureAwait(false));
            }
            finally
            {
                round?.End();
                session?.GiveBack();
            }
        }
        catch (Exception failure)
        {
            DbException error = failure as DbException ?? Unexpected(failure);

            // Only what may have committed gives an error. Anything else is left to the home.
            return request.MayCommit ? DirectReply.Of(error, request.Profile.Encoding) : default;
        }
    }

    private DbException Unexpected(Exception failure)
    {
        logger.LogError(failure, "internal error in a direct statement");
        return new DbException(SqlStates.InternalError, "internal error", hint: "see the log of the instance that holds the row");
    }

    /// <summary>Carries out an action that needs no session.</summary>
    private async ValueTask<DirectReply> ActAsync(DirectRequest request)
    {
        if (request.Action == PartAction.Stop)
        {
            places.Sessions?.Stops.Add(request.LockTicket);
            return new DirectReply([]);
        }

        if (places.OwnRows is not { } rows)
        {
            return default;
        }

        BlockState block = request.Block!;
        if (request.Action == PartAction.Watch)
        {
            return new DirectReply(await rows.WatchAsync(block.Id).ConfigureAwait(false) ? [] : null);
        }

        rows.TakeBack(block.Id, block.StatementsAt(rows.Replicaset), request.KeptStatements);
        return new DirectReply([]);
    }

    private static async ValueTask<DirectReply> CommitAsync(
        RentedSession session, IDirectRows rows, DirectRequest request, CancellationToken lost)
    {
        BlockState block = request.Block!;
        using IDirectBlock? part = rows.Enter(block.Id, block.StatementsAt(rows.Replicaset), lost);
        if (part is null)
        {
            return default;
        }

        try
        {
            BlockPart[] others = Array.FindAll(block.Parts, other => other.Owner != rows.Replicaset);
            return new DirectReply(await session.CommitAsync(part, others).ConfigureAwait(false) ? [] : null);
        }
        catch
        {
            part.GiveUp();
            throw;
        }
    }
}
