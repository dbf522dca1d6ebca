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
            : ReplyAsync(request, RunHereAsync(request, usesRows: true, lost));

    /// <summary>Runs a request for a client of this instance.</summary>
    /// <param name="owner">Null when the request needs no rows.</param>
    /// <param name="rented">A session for the request's profile and block, which this gives back. Null for none.</param>
    internal ValueTask<DirectReply> RunAsync(DirectOwner? owner, DirectRequest request, RentedSession? rented = null)
    {
        if (owner is not { IsHere: false })
        {
            return ReplyAsync(request, RunHereAsync(request, usesRows: owner is not null, CancellationToken.None, rented));
        }

        rented?.GiveBack();
        BlockState? withRows = request.Block is { Portals: not [] } block && block.Portals.Any(open => open.RowCount > 0) ? block : null;
        request = withRows is null ? request : request with { Block = withRows.WithoutRows() };
        ValueTask<DirectReply> asking = request.NeedsNoRows ? AskBrieflyAsync(owner, request) : places.SendAsync(owner.Address, request);
        return ReplyAsync(request, withRows is null ? asking : AddRowsAsync(asking, withRows));
    }

    /// <summary>Sends a request with an action to the primary of a replicaset.</summary>
    internal ValueTask<DirectReply> AskAsync(string replicaset, DirectRequest request) =>
        places.Find(replicaset) is { } owner ? RunAsync(owner, request) : default;

    /// <summary>Has a request that is running taken back. Never waits.</summary>
    /// <param name="owner">Null for this instance.</param>
    public void Stop(DirectOwner? owner, DirectRequest running)
    {
        var stop = new DirectRequest([], default, null) { Action = PartAction.Stop, LockTicket = running.LockTicket };
        _ = (owner is { IsHere: false } ? places.SendAsync(owner.Address, stop) : StopHere(stop)).AsTask();
    }

    private static async ValueTask<DirectReply> AddRowsAsync(ValueTask<DirectReply> asking, BlockState sent)
    {
        DirectReply reply = await asking.ConfigureAwait(false);
        return reply with { Block = reply.Block?.WithRowsOf(sent) };
    }

    private async ValueTask<DirectReply> ServeWithinAsync(Activity span, DirectRequest request, CancellationToken lost)
    {
        Traces.Current = span;
        DirectReply reply = await ReplyAsync(request, RunHereAsync(request, usesRows: true, lost)).ConfigureAwait(false);
        span.Stop();
        return reply;
    }

    private ValueTask<DirectReply> ReplyAsync(DirectRequest request, ValueTask<DirectReply> running) =>
        running.IsCompletedSuccessfully && Traces.Current is null ? running : AwaitReplyAsync(request, running);

    /// <summary>Only what may have committed gives an error. Anything else is left to the home.</summary>
    private async ValueTask<DirectReply> AwaitReplyAsync(DirectRequest request, ValueTask<DirectReply> running)
    {
        DbException error;
        try
        {
            return DirectSpans.NoteError(await running.ConfigureAwait(false));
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

        return request.MayCommit ? DirectReply.Of(error, Profiles.EncodingOf(request.Profile)) : default;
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

    private ValueTask<DirectReply> RunHereAsync(
        DirectRequest request, bool usesRows, CancellationToken lost, RentedSession? rented = null) =>
        request.Action is PartAction.None or PartAction.Commit ? RunInSessionAsync(request, usesRows, rented, lost)
        : request.Action == PartAction.Stop ? StopHere(request)
        : places.OwnRows is { } rows ? ActOnPartAsync(rows, request)
        : default;

    private ValueTask<DirectReply> StopHere(DirectRequest request)
    {
        places.Sessions?.Stops.Add(request.LockTicket);
        return new(new DirectReply([]));
    }

    private async ValueTask<DirectReply> RunInSessionAsync(
        DirectRequest request, bool usesRows, RentedSession? rented, CancellationToken lost)
    {
        bool isRound = request.Action == PartAction.None;

        // The session also keeps the database open.
        if ((rented ?? places.Sessions?.Rent(request.Profile, isRound ? request.Block : null)) is not { } session)
        {
            return default;
        }

        try
        {
            IDirectRows? rows = !usesRows ? null : places.OwnRows ?? (request.MayBeStale ? places.ReplicaRows : null);
            return usesRows && rows is null ? default
                : isRound ? await RentedRound.Of(session).RunAsync(request, rows, places.Courier, lost).ConfigureAwait(false)
                : await CommitAsync(session, rows!, request, lost).ConfigureAwait(false);
        }
        finally
        {
            session.GiveBack();
        }
    }

    private static async ValueTask<DirectReply> ActOnPartAsync(IDirectRows rows, DirectRequest request)
    {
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
