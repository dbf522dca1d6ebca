using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>Where a round is going to run.</summary>
/// <param name="Refusal">Not null when the home has to run it, unless <see cref="Replica"/> does.</param>
internal readonly record struct RoundRoute(HomeReason? Refusal)
{
    /// <summary>Null when the round needs no rows, so that the client's instance runs it.</summary>
    public DirectOwner? Owner { get; init; }

    /// <summary>Is asked first (docs/internals/replica-reads.md). Null for most rounds.</summary>
    public DirectOwner? Replica { get; init; }

    /// <summary>The record of such rounds' failures. Null for a description, and for a round that needs no rows.</summary>
    public DirectBackoff? Backoff { get; init; }

    public bool BeginsBlock { get; init; }

    /// <summary>True when the round should have room for a large answer.</summary>
    public bool MayBeLarge { get; init; }
}

/// <summary>
/// Chooses the instance that runs a round, by its first key (docs/internals/direct.md). A wrong choice costs only time. Thread-safe.
/// </summary>
internal sealed class RoundRouter(IDirectPlaces places, ILogger logger)
{
    /// <summary>Also completes the request. Throws nothing.</summary>
    /// <param name="draws">Gets the value that is drawn for a key, as a pending one.</param>
    /// <param name="ofScripts">The client's own record for rounds without a shared plan: scripts, long texts, CALL and DO.</param>
    /// <param name="settings">The session's, if the round may change it. Only a round that is likely to do so takes them along.</param>
    public async ValueTask<RoundRoute> FindAsync(
        RentedSession session, DirectRound round, DirectRequest request, DirectDraws draws, DirectBackoff ofScripts, byte[]? settings)
    {
        if (round.Messages.Length > SessionLoop.BriefMessage)
        {
            await PoolThread.Reach;
        }

        try
        {
            KeyFinder keys = session.Keys;
            foreach (RoundStep step in round.Steps)
            {
                string? name = step.Name.Length > 0 && step.Name != round.Named?.Name ? step.Name : null;
                if ((await keys.AddAsync(step.Text, name).ConfigureAwait(false) ?? Bind(session, step.Binding.Span)) is { } refusal)
                {
                    return new RoundRoute(refusal);
                }
            }

            // In a failed block, only what follows a ROLLBACK TO can use rows.
            if (request.Block is { IsFailed: true } && !keys.Recovers && (keys.Found.Count > 0 || keys.HasCalls))
            {
                return new RoundRoute(HomeReason.Error);
            }

            if (round.OnlyDescribes)
            {
                return RouteOfDescription(keys, request);
            }

            if (round.IsOpen && request.Block is null && !keys.BeginsBlock)
            {
                return new RoundRoute(HomeReason.Command);
            }

            DirectBackoff BackoffOf(DirectStatement lead) =>
                keys.HasOwnPlan ? ofScripts : IsAlone(keys) ? lead.Backoff : round.IsQuery ? ofScripts : lead.Backoff.InBatches;

            if (settings is not null && request.Block is null && UsesOnlySession(keys) && places.Nearest is { } holder)
            {
                DirectBackoff? ofPlan = keys.Found is [var lead, ..] ? BackoffOf(lead) : null;
                (request.Settings, request.NeedsNoRows) = (settings, true);
                return new RoundRoute(null) { Owner = holder, Backoff = ofPlan };
            }

            request.Settings = keys.ChangesSession || request.Block is { ChangesSession: true } ? settings : null;

            // The bucket may depend on a sequence.
            if (keys.Found is [{ DrawsKey: true, UsesHomeTables: false } insert] && places.OwnRows is { } rows
                && BackoffOf(insert).TryRoute() && (insert.Drawn = await keys.DrawAsync(insert, rows).ConfigureAwait(false)) is { } value)
            {
                draws.Pending.Add(value);
            }

            RoundRoute route = RouteOf(keys, request, round, out DirectStatement? first);
            DirectBackoff? backoff = keys.HasCalls ? ofScripts : first is null ? null : BackoffOf(first);
            bool mayBeLarge = backoff is { MayBeLarge: true }
                || ((!request.MayStream || request.Block is not null) && keys.Found.Exists(static found => found.MayBeLarge));
            return route with { BeginsBlock = keys.BeginsBlock, Backoff = backoff, MayBeLarge = mayBeLarge };
        }
        catch (Exception wrong) when (session.Keys.RefusalAfter(wrong) is { } refusal)
        {
            return new RoundRoute(refusal);
        }
        catch (Exception failure)
        {
            logger.LogError(failure, "internal error while routing a statement");
            return new RoundRoute(HomeReason.Error);
        }
    }

    /// <param name="commits">The round may commit writes, so its coordinator decides.</param>
    private static DirectOwner? Choose(DirectOwner? first, DirectOwner? second, bool commits) =>
        commits ? DirectOwner.ToDecide(first, second) : DirectOwner.ToRead(first, second);

    private static bool IsAlone(KeyFinder keys) => keys is { Found: [{ ReadsClient: false }], HasCommands: false };

    /// <summary>
    /// Such a round still runs at the holder of a lease, because rights and functions must be current. A command that needs more says so
    /// when it runs.
    /// </summary>
    private static bool UsesOnlySession(KeyFinder keys) => keys is { BeginsBlock: false, HasCalls: false }
        && keys.Found.TrueForAll(statement => !statement.MayUseRows && !statement.Draws);

    /// <summary>Gives the statement that was found last its parameters.</summary>
    private static HomeReason? Bind(RentedSession session, ReadOnlySpan<byte> binding)
    {
        try
        {
            if (session.Keys.Found is [.., { Parameters: null } statement] && !binding.IsEmpty)
            {
                var message = new MessageParser(binding);
                statement.Parameters = BindMessage.Read(ref message, statement, session.Sql.Types).Parameters;
            }

            return null;
        }
        catch (DbException)
        {
            return HomeReason.Error;
        }
    }

    /// <summary>Only the holder of a lease answers, because only its definitions are known to be current.</summary>
    private RoundRoute RouteOfDescription(KeyFinder keys, DirectRequest request)
    {
        // The home keeps a literal such as 'now' from Parse until Bind.
        if (keys.Found is [{ IsOfMoment: true }])
        {
            return new RoundRoute(HomeReason.Function);
        }

        string? placed = keys.Found is [{ Tables: [var table, ..] }] ? table.Replicaset : keys.DatabasePlace;
        DirectOwner? holder = places.Nearest is { IsHere: true } here ? here
            : placed is not null ? places.PrimaryOf(placed)
            : LastOwnerOf(request.Block) ?? places.Nearest;
        return new RoundRoute(holder is null ? HomeReason.Unavailable : null) { Owner = holder };
    }

    /// <param name="lead">The statement that has decided the place; null when none has a plan.</param>
    private RoundRoute RouteOf(KeyFinder keys, DirectRequest request, DirectRound round, out DirectStatement? lead)
    {
        lead = null;
        bool inBlock = request.Block is not null || keys.BeginsBlock, mayTravel = false;
        bool commits = !inBlock && (keys.HasCalls || keys.Found.Exists(static statement => statement.MayWrite));
        if (keys is { Found: [], HasCalls: false })
        {
            DirectOwner? holder = keys.SetsRole ? OwnerWithoutKey(keys, request.Block) : null;
            return new RoundRoute(inBlock ? null : HomeReason.Command) { Owner = holder };
        }

        (DirectOwner? owner, int? bucket, HomeReason? refusal, bool isWide) = (null, null, null, false);
        foreach (DirectStatement statement in keys.Found)
        {
            if (statement.Tables.Length == 0)
            {
                continue;
            }

            int? its = keys.BucketOf(statement);
            DirectOwner? found = its is null && keys.AccessesOf(statement) is [_, ..] several
                ? several.Select(access => OwnerOf(keys, access.Table, access.Bucket, commits))
                    .Aggregate((one, next) => Choose(one, next, commits))
                : OwnerOf(keys, statement.Tables[0], its ?? SpreadTable.AllBuckets, commits);
            refusal ??= found is null ? HomeReason.HomeBucket : null;
            isWide |= its is null || (lead is not null && found != owner);
            DirectOwner? chosen = lead is null ? found : Choose(owner, found, commits);
            (lead, owner, bucket) = lead is null || chosen != owner ? (statement, chosen, its) : (lead, owner, bucket);
        }

        // The home would coordinate this anyway. Its session needs fewer messages than joined parts do, and has no limits.
        bool suitsSession = commits || (!inBlock && keys.Found.Exists(static statement => statement.IsUnkeyed));
        refusal ??= isWide && suitsSession && owner is { IsHome: true } ? HomeReason.HomeBucket : null;
        if (lead is null)
        {
            lead = keys.Found.Find(statement => statement.MayUseRows) ?? keys.Found.FirstOrDefault();
            owner = inBlock || keys.HasCalls || lead!.MayUseRows ? OwnerWithoutKey(keys, request.Block) : null;
            (refusal, mayTravel) = (owner is null ? HomeReason.NoTable : null, true);
        }

        // Outside a block the client's session runs such a round as well, and has no limits.
        if (keys.Found.Find(static statement => statement.UsesHomeTables) is { } atHome)
        {
            (lead, owner, bucket, mayTravel) = (atHome, places.Home, null, false);
            refusal = !inBlock ? HomeReason.HomeTable : owner is null ? HomeReason.Unavailable : null;
        }

        uint[] spaces = keys.Found is [var single] ? single.Spaces : [.. keys.Found.SelectMany(statement => statement.Spaces).Distinct()];
        (request.Expected, request.Drawn, request.MayTravel) = ((spaces, bucket), lead?.Drawn, mayTravel);
        request.MayCommit = commits && (round.HasCopyData || keys.Found is not [{ ReadsClient: true }, ..]);
        request.Receiver = keys.MayStream && round.EndsWithRun ? request.Receiver : null;
        return new RoundRoute(refusal)
        {
            Owner = owner,

            // A block stays at primaries, because it may write later.
            Replica = inBlock || bucket is null ? null : ReplicaOf(keys, request, round, bucket.Value),
        };
    }

    /// <summary>
    /// Null when a primary has to read. A command before the statement might ask for the primary, and a new prepared statement needs
    /// current definitions.
    /// </summary>
    private DirectOwner? ReplicaOf(KeyFinder keys, DirectRequest request, DirectRound round, int bucket) =>
        IsAlone(keys) && request.Describes is null && (request.Profile.MayPreferReplica || round.Steps[^1].Text.MayPreferReplica)
        && keys.ReaderOf(keys.Found[0]) is not Reader.Leader and var reader
            ? places.ReplicaOf(keys.Found[0].Tables[0], bucket, reader)
            : null;

    /// <summary>A round that names no spread tables goes where that costs least. It travels on if its rows are elsewhere.</summary>
    private DirectOwner? OwnerWithoutKey(KeyFinder keys, BlockState? block) =>
        keys.DatabasePlace is { } placed ? places.PrimaryOf(placed)
        : places.Nearest is { IsHere: true } here ? here
        : LastOwnerOf(block) ?? places.Nearest;

    /// <summary>Null when the bucket has no known owner.</summary>
    private DirectOwner? OwnerOf(KeyFinder keys, SpreadTable table, int bucket, bool commits) =>
        table.Replicaset is { } placed ? places.PrimaryOf(placed)
        : bucket == SpreadTable.AllBuckets ? places.CoordinatorOf(table.Tier, prefersHome: commits)
        : places.OwnerOf(table, bucket, keys);

    private DirectOwner? LastOwnerOf(BlockState? block) => block?.Parts is [.., var last] ? places.Find(last.Owner) : null;
}
