using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// Runs statements where their rows are, without the home (docs/internals/direct.md). Thread-safe.
/// A call that does not end at once may end on a thread that serves many.
/// </summary>
public sealed class DirectStatements(IDirectPlaces places, SqlCounters counters, ILogger logger)
{
    private readonly ReplicaReads replicas = new(places);
    private readonly DirectDescriptions descriptions = new(places);
    private readonly ConcurrentDictionary<ClientActivity, bool> clients = new();

    internal IDirectPlaces Places => places;

    internal SqlCounters Counters => counters;

    /// <summary>The clients of this instance whose running or last statement is direct.</summary>
    public List<DirectActivity> Activities() => [.. clients.Select(client => client.Key.Shown).OfType<DirectActivity>()];

    /// <inheritdoc cref="IDirectRows.BlockLocks"/>
    public IReadOnlyList<BlockLock> BlockLocks() => places.OwnRows?.BlockLocks() ?? [];

    internal ClientActivity NewActivity() => new(clients, places.Time);

    /// <summary>Runs a request here, for any instance.</summary>
    /// <param name="lost">Cancelled when nothing more can come from there.</param>
    public ValueTask<DirectReply> ServeAsync(DirectRequest request, CancellationToken lost) =>
        request.TraceParent is { } parent && Traces.Begin("serve Direct", ActivityKind.Server, parent) is { } span
            ? ServeWithinAsync(span, request, lost)
            : ServeNowAsync(request, lost);

    /// <summary>Runs a statement for a client of this instance.</summary>
    /// <param name="draws">Gets the values that the statement draws, as pending ones.</param>
    /// <param name="block">Null when the statement is a transaction by itself.</param>
    internal ValueTask<DirectReply> RunAsync(DirectRequest request, DirectDraws draws, ClientBlock? block) =>
        !draws.HasRoom ? new(DirectReply.Left(HomeReason.Session))
        : request.OnlyDescribes ? ReplyAsync(request, descriptions.RunAsync(request, forwards: true, block))
        : ReplyAsync(request, ReplicaReads.MayTake(request) ? ReadAsync(request, draws) : RunAsync(request, draws, block, default));

    /// <summary>Ends one part of a block, for a client of this instance.</summary>
    /// <param name="writes">The request commits writes.</param>
    internal ValueTask<DirectReply> EndAsync(DirectOwner owner, DirectRequest request, bool writes)
    {
        request.NoteOwner(owner);
        return owner.IsHere
            ? ServeNowAsync(request, CancellationToken.None)
            : ReplyAsync(request, places.SendAsync(owner.Address, request, writes));
    }

    /// <summary>Returns what a block's SET LOCAL has changed. Null when the home has to run it.</summary>
    internal LocalSetting[]? Set(byte[] profile, BlockState block, BlockCommand command)
    {
        IDirectSession? session = places.Sessions?.Rent(profile, block);
        try
        {
            return session?.TrySet(command, block) == true ? session.Changed : null;
        }
        finally
        {
            session?.GiveBack();
        }
    }

    private ValueTask<DirectReply> ServeNowAsync(DirectRequest request, CancellationToken lost) => ReplyAsync(
        request,
        request.Commits is not null ? EndHereAsync(request, lost)
        : request.OnlyDescribes ? descriptions.RunAsync(request, forwards: false)
        : places.OwnRows is null && ReplicaReads.MayTake(request) ? replicas.RunAsync(request, isChosen: true)
        : RunAsync(request, draws: null, block: null, lost));

    private async ValueTask<DirectReply> ServeWithinAsync(Activity span, DirectRequest request, CancellationToken lost)
    {
        Traces.Current = span;
        DirectReply reply = await ServeNowAsync(request, lost).ConfigureAwait(false);
        span.Stop();
        return reply;
    }

    /// <summary>Only what may have committed gives an error. A description or a block's statement is left to the home.</summary>
    private async ValueTask<DirectReply> ReplyAsync(DirectRequest request, ValueTask<DirectReply> running)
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

        if (request is { Block: not null, Commits: null } or { OnlyDescribes: true })
        {
            return default;
        }

        using var writer = new FrameWriter();
        writer.Error(error, "ERROR");
        return DirectSpans.NoteError(new DirectReply(writer.Written.ToArray()));
    }

    private async ValueTask<DirectReply> ReadAsync(DirectRequest request, DirectDraws draws) =>
        await replicas.RunAsync(request, isChosen: false).ConfigureAwait(false) is { Answer: not null } reply
            ? reply
            : await RunAsync(request, draws, block: null, CancellationToken.None).ConfigureAwait(false);

    /// <param name="draws">Null when another instance has chosen this one.</param>
    private async ValueTask<DirectReply> RunAsync(DirectRequest request, DirectDraws? draws, ClientBlock? block, CancellationToken lost)
    {
        // The session also keeps the database open.
        if (places.Sessions?.Rent(request.Profile, request.Block) is not { } session)
        {
            return default;
        }

        (DirectOwner? owner, DirectReply reply) = (null, default);
        DirectStatement statement;
        try
        {
            IDirectTicket? ticket = places.OwnRows?.Begin();
            if (await new DirectCall(session, request).BindAsync().ConfigureAwait(false) is not { } bound)
            {
                return DirectReply.Left(session.Reason);
            }

            statement = bound.Statement;
            if (draws is not null)
            {
                bound = await DrawKeyAsync(new DirectCall(session, request), bound, draws).ConfigureAwait(false);
                IReadOnlyList<ShardAccess> several = bound.Bucket is null ? session.AccessesOf(statement, bound.Parameters) : [];
                owner = several.Count > 0 ? OwnerOf(several) : OwnerOf(bound, block);
                if (owner is null || (statement.Drawn is null && !statement.TryRoute()))
                {
                    return DirectReply.Left(owner is not null ? statement.ReasonToSkip
                        : statement.Tables.Length == 0 ? HomeReason.NoTable
                        : bound.Bucket is null && several.Count == 0 ? HomeReason.NoKey
                        : HomeReason.HomeBucket);
                }

                request.NoteOwner(owner);
                request = (block?.For(owner, request) ?? request) with { Drawn = statement.Drawn, MayWrite = statement.MayWrite };
            }

            if (owner?.IsHere != false && ticket is not null)
            {
                reply = await new DirectCall(session, request).RunAsync(bound, ticket, lost).ConfigureAwait(false);
            }
        }
        finally
        {
            session.GiveBack();
        }

        if (owner is null)
        {
            return reply;
        }

        bool commits = block is null && request.MayWrite;
        reply = owner.IsHere ? reply : await places.SendAsync(owner.Address, request, commits).ConfigureAwait(false);
        statement.NoteReply(reply.Answer is null ? reply.Reason : null);
        draws!.Pending.AddRange(reply.Drawn);
        block?.Note(owner, request, reply);
        return reply;
    }

    /// <summary>Draws the value on which the statement's bucket depends, if there is one.</summary>
    private async ValueTask<DirectCall.Bound> DrawKeyAsync(DirectCall call, DirectCall.Bound bound, DirectDraws draws)
    {
        if (bound.Statement.SequenceOid == 0 || places.OwnRows is not { } rows || !bound.Statement.TryRoute())
        {
            return bound;
        }

        bound = await call.DrawAsync(bound, rows).ConfigureAwait(false);
        if (bound.Statement.Drawn is { } value)
        {
            draws.Pending.Add(value);
        }

        return bound;
    }

    /// <summary>A statement without a key goes where that costs least. Returns null for the home.</summary>
    private DirectOwner? OwnerOf(DirectCall.Bound bound, ClientBlock? block) => bound switch
    {
        { Statement.Replicaset: { } placed } when block is not null || bound.Statement.MayUseRows => places.PrimaryOf(placed),
        { Bucket: { } bucket } => places.OwnerOf(bound.Statement.Tables[0].Tier, bucket),
        { Statement.Tables.Length: > 0 } => null,
        _ when block is null => bound.Statement.MayUseRows ? places.Nearest : null,
        _ => places.Nearest is { IsHere: true } here ? here : block.LastOwner ?? places.Nearest,
    };

    /// <summary>This instance coordinates if it has one of the buckets, and otherwise the first one's owner. Null for the home.</summary>
    private DirectOwner? OwnerOf(IReadOnlyList<ShardAccess> accesses)
    {
        DirectOwner?[] owners = [.. accesses.Select(access => access.Table.Replicaset is { } placed
            ? places.PrimaryOf(placed)
            : places.OwnerOf(access.Table.Tier, access.Bucket))];
        return owners.Contains(null) ? null : Array.Find(owners, owner => owner!.IsHere) ?? owners[0];
    }

    private async ValueTask<DirectReply> EndHereAsync(DirectRequest request, CancellationToken lost)
    {
        if (places.OwnRows is not { } rows || places.Sessions?.Rent(request.Profile, block: null) is not { } session)
        {
            return default;
        }

        IDirectBlock? block = null;
        try
        {
            block = rows.Enter(request.Block!.Id, request.Statements, lost);
            if (block is null || request.Commits == false)
            {
                block?.GiveUp();
                return default;
            }

            return new DirectReply(await session.CommitAsync(block, request.Block.Parts).ConfigureAwait(false) ? [] : null);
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
