using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Opens the views that one transaction's statements read (docs/internals/cuts.md). A place is read only in a view of the statement's
/// moment, and by the maps of that moment.
/// </summary>
internal sealed class StatementViews(ICoordinator coordinator, Transaction local, TransactionPlaces places)
{
    /// <summary>How often a statement at one place looks for it before it takes a cut. Buckets move, and connections break.</summary>
    private const int Attempts = 3;

    private Life life;

    /// <summary>The cut of a direct block in REPEATABLE READ; else null. Each place gets its view when it is first used.</summary>
    private long? snapshot;

    /// <summary>How far a transaction that keeps its views has come in opening them. A late one has only its local view.</summary>
    private enum Life { Untried, Tried, Open, Late }

    /// <inheritdoc cref="IShardedTransaction.HasViewsForLife"/>
    public bool AreOpenForLife => life >= Life.Open;

    /// <summary>Those of <see cref="CertifiedCommits"/> that were running when the views were opened.</summary>
    public IReadOnlyList<Task<bool>> EarlierCommits { get; private set; } = [];

    private ShardedStatement Statement => places.Statement;

    /// <summary>Makes a confirmed cut the transaction's snapshot. The local part must have its view.</summary>
    public void UseSnapshot(long cut) => (snapshot, life) = (cut, Life.Open);

    /// <inheritdoc cref="IShardedTransaction.ExportViews"/>
    public ExportedViews Export(long cut)
    {
        if (life != Life.Open || snapshot is not null)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "this transaction has no views of all replicasets to export",
                hint: "call pg_export_snapshot in the first query of a transaction");
        }

        Place[] open = [.. places.All.Where(place => place.HasView)];
        return new ExportedViews(
            cut, [.. open.Select(place => place.Owner.Name)],
            Task.WhenAll(open.Select(place => place.AskAsync(branch => branch.ExportViewAsync(cut)))));
    }

    /// <inheritdoc cref="IShardedTransaction.ImportViewsAsync"/>
    public async ValueTask ImportAsync(ExportedViews exported)
    {
        life = Life.Tried;
        await exported.Ready.WaitAsync(Statement.Cancel).ConfigureAwait(false);
        foreach (string owner in exported.Owners)
        {
            Place place = places.Enter(await places.GetAsync(owner).ConfigureAwait(false));
            if (!await OpenAt(place, exported.Cut, default).WaitAsync(Statement.Cancel).ConfigureAwait(false))
            {
                throw new DbException(
                    SqlStates.InvalidParameterValue, $"replicaset {owner} no longer has the snapshot",
                    "The transaction that exported it has ended, or the replicaset has a new primary.");
            }
        }

        life = Life.Open;
    }

    /// <summary>Opens what the statement that has just begun is going to read.</summary>
    /// <param name="readsLocal">It also reads tables that are not spread.</param>
    public async ValueTask OpenAsync(ShardAccess[] reads, bool readsLocal)
    {
        if (places.KeepsViews)
        {
            await (AreOpenForLife ? default : OpenForLifeAsync()).ConfigureAwait(false);
            NoteReach(places.IsSerializable ? [] : reads);
        }
        else if (reads.Length > 0 && ScopeOf(reads) is var scope
            && !await TryOpenAloneAsync(reads, readsLocal, scope).ConfigureAwait(false))
        {
            await OpenTogetherAsync(() => NoteReach(reads), scope).ConfigureAwait(false);
        }
    }

    /// <summary>What the running statement may read of a table.</summary>
    public TableReach ReachOf(SpreadTable table)
    {
        if (Statement.Reach.TryGetValue(table.SpaceId, out TableReach? known))
        {
            return known;
        }

        if (!places.KeepsViews)
        {
            throw new DbException(SqlStates.InternalError, $"a statement reads table {table.SpaceId} without having declared it");
        }

        if (places.IsSerializable)
        {
            places.UsedTables[table.SpaceId] = table;
        }

        return Statement.Reach[table.SpaceId] = ReachOf(new ShardAccess(table, default, NeedsView: true));
    }

    /// <summary>Returns the branch at an owner, with the running statement begun there. May block.</summary>
    public Place PlaceOf(string owner, bool needsView)
    {
        places.Locks.StopWaiting();
        Place? known = places.Find(owner);
        if (places.KeepsViews && snapshot is null && known is null)
        {
            throw WhyNoView(owner);
        }

        // A new branch would have a view of another moment, and would lack the statement's locks.
        if (known is { IsLost: true } && known.Statement == Statement.Number)
        {
            throw Owner.Away(owner, null);
        }

        Place place = known is { IsLost: false } ? known : places.GetAsync(owner).AsTask().GetAwaiter().GetResult();
        place.IsUsed = true;
        if (snapshot is { } cut && !place.HasView)
        {
            place.OpenSnapshot(cut);
        }

        if (place.Statement != Statement.Number)
        {
            places.Enter(place).BeginStatement(Statement.Number, places.KeepsViews, Statement.Cancel);
        }

        // A branch without the declared view has replaced a lost one, perhaps in a function.
        return !needsView || place.HasView ? place
            : place.IsLost || Statement.Reach.Values.Any(table => table.Owners.Contains(owner)) ? throw Owner.Away(owner, null)
            : throw new DbException(SqlStates.InternalError, $"a statement reads from replicaset {owner} without having declared it");
    }

    /// <summary>The table and the bucket that all reads have in common, if any.</summary>
    private static ReadScope ScopeOf(ShardAccess[] reads) => reads
        .Select(read => new ReadScope(read.Table.SpaceId, read.Bucket))
        .Aggregate((one, other) =>
            new ReadScope(one.SpaceId == other.SpaceId ? one.SpaceId : 0, one.Bucket == other.Bucket ? one.Bucket : 0));

    /// <summary>The error for an owner at which a transaction that keeps its views has none.</summary>
    private DbException WhyNoView(string owner)
    {
        string? reason = life == Life.Late
            ? "the transaction took its snapshot before it first used a table that is sharded over several replicasets"
            : coordinator.Maps.Owners(local).Contains(owner) ? null
            : $"rows have moved to replicaset {owner} since the transaction's snapshot";
        return reason is null
            ? Owner.Away(owner, null)
            : new DbException(SqlStates.SerializationFailure, reason, hint: "run the transaction again");
    }

    /// <summary>A statement that reads at one place needs no cut. Its buckets must still be there when the view is open.</summary>
    private async ValueTask<bool> TryOpenAloneAsync(ShardAccess[] reads, bool readsLocal, ReadScope scope)
    {
        for (int attempt = 1; attempt <= Attempts; attempt++)
        {
            long moves = coordinator.MapChanges;
            local.RenewView();
            string[] owners = [.. NoteReach(reads)];
            if (owners.Length == 0)
            {
                await coordinator.OpenHereAsync(scope, local, Statement.Cancel).ConfigureAwait(false);
                return true;
            }

            if (owners.Length != 1 || readsLocal || Statement.Reach.Values.Any(table => table.Owners.Contains(coordinator.Here))
                || (scope.Bucket == 0 && !coordinator.Gate.IsUpgraded))
            {
                return false;
            }

            Place place = places.Enter(await places.GetAsync(owners[0]).ConfigureAwait(false));
            try
            {
                if (!await (coordinator.Gate.TryOpenAloneAsync(place.Owner, () => OpenAt(place, NoCut.Gated, scope), Statement.Cancel)
                    ?? OpenAt(place, NoCut.Alone, scope).WaitAsync(Statement.Cancel)).ConfigureAwait(false))
                {
                    return false;
                }
            }
            catch (DbException) when (attempt < Attempts && place.IsLost)
            {
                continue;
            }

            if (coordinator.MapChanges == moves)
            {
                return true;
            }
        }

        return false;
    }

    private async ValueTask OpenForLifeAsync()
    {
        if (life == Life.Untried && local.HasView)
        {
            life = Life.Late;
            return;
        }

        life = Life.Tried;
        places.Clear(); // of an attempt that was cancelled
        await OpenTogetherAsync(() => coordinator.Maps.Owners(local)).ConfigureAwait(false);
        life = Life.Open;
    }

    /// <summary>
    /// Opens views of one moment, here and at the owners that the maps of that moment name. Views for the whole transaction leave out an
    /// owner that is away, which then fails only the statements that need it.
    /// </summary>
    /// <param name="wanted">Gives the owners by the local view.</param>
    private async ValueTask OpenTogetherAsync(Func<IEnumerable<string>> wanted, ReadScope scope = default)
    {
        ViewUses uses = !places.IsSerializable ? ViewUses.None
            : local.IsDeferrable ? ViewUses.Serializable | ViewUses.Deferrable
            : ViewUses.Serializable;
        var search = new MomentSearch(coordinator, uses, Statement.Cancel)
        {
            MayLeaveOut = (_, _) => places.KeepsViews,
            MayLeaveOutAnswering = true,
        };
        while (true)
        {
            local.RenewView();
            EarlierCommits = places.IsSerializable ? coordinator.RequireHome().CertifiedCommits.Running : [];
            string[] owners = [.. wanted().Except(search.Away)];
            foreach (string owner in owners)
            {
                await search.ReachAsync(owner, places.GetAsync).ConfigureAwait(false);
            }

            if (owners.Length == 0
                || await TryOpenTogetherAsync(search, [.. owners.Except(search.Away)], wanted, scope).ConfigureAwait(false))
            {
                return;
            }

            // A branch opens its view for life only once.
            if (places.KeepsViews)
            {
                places.Clear();
            }
        }
    }

    private async ValueTask<bool> TryOpenTogetherAsync(
        MomentSearch search, string[] reached, Func<IEnumerable<string>> wanted, ReadScope scope)
    {
        using IMoment moment = await search.NextAsync(reached).ConfigureAwait(false);
        bool hasViewHere = await coordinator.TryUseAsync(moment, scope, local, Statement.Cancel).ConfigureAwait(false);
        EarlierCommits = places.IsSerializable ? moment.Home!.EarlierCommits : [];

        // All that were reached get views, because a branch for life without one would miss conflicts.
        Place[] all = Array.ConvertAll(reached, owner => places.Find(owner)!);
        return wanted().Except(search.Away).All(reached.Contains)
            && await search.TryOpenAsync(moment, all, (place, cut) => OpenAt(places.Enter(place), cut, scope)).ConfigureAwait(false)
            && hasViewHere;
    }

    private Task<bool> OpenAt(Place place, long cut, ReadScope scope) =>
        place.OpenViewAsync(Statement.Number, cut, scope, Statement.Cancel);

    /// <summary>Notes what the statement may read, by the maps of the local view. Returns the other places among these.</summary>
    private IEnumerable<string> NoteReach(ShardAccess[] reads)
    {
        Dictionary<uint, TableReach> reach = Statement.Reach;
        reach.Clear();
        foreach (ShardAccess access in reads)
        {
            TableReach one = ReachOf(access);
            if (!reach.TryAdd(access.Table.SpaceId, one))
            {
                reach[access.Table.SpaceId].Owners.UnionWith(one.Owners);
            }
        }

        return reach.Values.SelectMany(one => one.Owners).Distinct().Where(owner => owner != coordinator.Here);
    }

    private TableReach ReachOf(ShardAccess access)
    {
        ShardMap map = coordinator.Maps.Seen(local, access.Table);
        return new TableReach(map, [.. map.OwnersOf(access)]);
    }
}
