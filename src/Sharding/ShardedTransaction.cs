using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// One transaction over its coordinator's replicaset and others (docs/internals/sharding.md, "A statement"): which places it uses, and its statements.
/// <c>home</c> is its part at the coordinator, also when that is an owner.
///
/// T1 Rows and unique keys are locked where the rows are (docs/internals/row-locks.md).
/// T2 A place is read in a view of the statement's moment only. T3 Where a row is written is told by the newest map, which stays while the table's Write lock is held; in REPEATABLE READ it must be that of the view too.
/// </summary>
internal sealed partial class ShardedTransaction(ICoordinator coordinator, Transaction home, IsolationLevel isolation) : IShardedTransaction
{
    /// <summary>How often a statement at one place looks for it before it takes a cut: buckets move, and connections break.</summary>
    private const int Attempts = 3;

    private readonly Dictionary<string, Place> places = [];
    private readonly Dictionary<uint, Reach> reach = [];
    private readonly List<Dictionary<Place, PlaceMark>> savepoints = [[]];
    private readonly LockClient locks = new(coordinator, home);
    private CancellationToken cancel;
    private int statement;
    private bool isRunning;
    private Life life;
    private bool isOver;

    /// <summary>What the running statement may read of a table.</summary>
    /// <param name="Map">The map of its moment.</param>
    /// <param name="Owners">Places with a view, the home among them when it has rows.</param>
    private sealed record Reach(ShardMap Map, HashSet<string> Owners);

    /// <summary>How far a transaction that keeps its views has come in opening them. A late one has a view at the home alone.</summary>
    private enum Life { Untried, Tried, Open, Late }

    public bool HasViewsForLife => life >= Life.Open;

    private bool IsForLife => isolation != IsolationLevel.ReadCommitted;

    public async ValueTask BeginStatementAsync(IReadOnlyList<ShardAccess> accesses, bool readsHome, CancellationToken cancel)
    {
        CheckNotOver();
        locks.StopWaiting();
        EndStatement();
        reach.Clear();
        newest.Clear();
        unheard.Clear();
        locked = null;
        keyPlaces.Clear();
        meters = null;
        statement = ++lastStatement;
        isRunning = true;
        this.cancel = cancel;
        ShardAccess[] reads = [.. accesses.Where(access => access.NeedsView)];
        if (IsForLife)
        {
            if (!HasViewsForLife)
                await OpenForLifeAsync().ConfigureAwait(false);
            Reaches(IsSerializable ? [] : reads);
            return;
        }
        if (reads.Length == 0)
            return;
        ReadScope scope = ScopeOf(reads);
        if (!await TryOpenAloneAsync(reads, readsHome, scope).ConfigureAwait(false))
            await OpenTogetherAsync(() => Reaches(reads), scope).ConfigureAwait(false);
    }

    public void EndStatement() => EndStatement(takesBack: false);

    public void RollbackStatement() => EndStatement(takesBack: true);

    public int Savepoint()
    {
        if (!places.Values.All(place => place.StandsAt(savepoints[^1].GetValueOrDefault(place, PlaceMark.Start))))
            savepoints.Add(places.Values.ToDictionary(place => place, place => place.Savepoint()));
        return savepoints.Count - 1;
    }

    public void RollbackTo(int savepoint)
    {
        locks.StopWaiting();
        savepoints.RemoveRange(savepoint + 1, savepoints.Count - savepoint - 1);
        foreach (Place place in places.Values)
        {
            PlaceMark mark = savepoints[savepoint].GetValueOrDefault(place, PlaceMark.Start);
            if (!place.StandsAt(mark))
                locks.RollbackTo(Entered(place), mark);
        }
    }

    public void Rollback()
    {
        if (isOver)
            return;
        isOver = true;
        EndLoan();
        locks.End();
        foreach (Place place in places.Values)
            _ = place.RollbackAsync();
        home.Rollback();
    }

    public void Dispose() => Rollback();

    /// <summary>Leaves its branches and its part here to the caller. Returns the tables that it may have written in the branches.</summary>
    public SpreadTable[] Detach()
    {
        locks.End();
        EndStatement();
        isOver = true;
        return [.. (usedTables ?? []).Values];
    }

    private void EndStatement(bool takesBack)
    {
        if (!isRunning)
            return;
        isRunning = false;
        fragments.ForEach(fragment => fragment.Stop());
        fragments.Clear();
        foreach (Place place in places.Values)
        {
            if (place.Statement == statement)
                place.EndStatement(takesBack);
        }
    }

    /// <summary>The table and the bucket that all reads have in common, if any.</summary>
    private static ReadScope ScopeOf(ShardAccess[] reads) => reads
        .Select(read => new ReadScope(read.Table.SpaceId, read.Bucket))
        .Aggregate((one, other) => new ReadScope(one.SpaceId == other.SpaceId ? one.SpaceId : 0, one.Bucket == other.Bucket ? one.Bucket : 0));

    /// <summary>A statement that reads at one place needs no cut. Its buckets must still be there when the view is open.</summary>
    private async ValueTask<bool> TryOpenAloneAsync(ShardAccess[] reads, bool readsHome, ReadScope scope)
    {
        for (int attempt = 1; attempt <= Attempts; attempt++)
        {
            long moves = coordinator.MapChanges;
            home.RenewView();
            string[] owners = [.. Reaches(reads)];
            if (owners.Length == 0)
            {
                await coordinator.OpenHereAsync(scope, home, cancel).ConfigureAwait(false);
                return true;
            }
            if (owners.Length != 1 || readsHome || reach.Values.Any(table => table.Owners.Contains(coordinator.Here)) || (scope.Bucket == 0 && !coordinator.Gate.IsUpgraded))
                return false;
            Place place = Entered(await PlaceAsync(owners[0]).ConfigureAwait(false));
            try
            {
                if (!await (coordinator.Gate.TryOpenAloneAsync(place.Owner, () => place.OpenViewAsync(statement, NoCut.Gated, scope, cancel), cancel)
                    ?? place.OpenViewAsync(statement, NoCut.Alone, scope, cancel).WaitAsync(cancel)).ConfigureAwait(false))
                {
                    return false;
                }
            }
            catch (DbException) when (attempt < Attempts && place.IsLost)
            {
                continue;
            }
            if (coordinator.MapChanges == moves)
                return true;
        }
        return false;
    }

    /// <summary>REPEATABLE READ: views everywhere, of one moment, for the whole transaction.</summary>
    private async ValueTask OpenForLifeAsync()
    {
        if (life == Life.Untried && home.HasView)
        {
            life = Life.Late; // it can still read what was at home in that view
            return;
        }
        life = Life.Tried;
        LeavePlaces(); // of an attempt that was cancelled
        await OpenTogetherAsync(() => coordinator.Maps.Owners(home)).ConfigureAwait(false);
        life = Life.Open;
    }

    /// <summary>
    /// Opens views of one moment, at home and at the owners that the maps of that very moment name. In REPEATABLE READ an owner that is away fails only statements that concern it.
    /// </summary>
    /// <param name="wanted">Tells the owners, from the home's view.</param>
    private async ValueTask OpenTogetherAsync(Func<IEnumerable<string>> wanted, ReadScope scope = default)
    {
        ViewUses uses = !IsSerializable ? ViewUses.None : home.IsDeferrable ? ViewUses.Serializable | ViewUses.Deferrable : ViewUses.Serializable;
        var search = new MomentSearch(coordinator, uses, cancel) { MayLeaveOut = (_, _) => IsForLife, MayLeaveOutAnswering = true };
        while (true)
        {
            home.RenewView();
            earlierCommits = IsSerializable ? coordinator.RequireHome().CertifiedCommits.Running : [];
            string[] owners = [.. wanted().Except(search.Away)];
            if (owners.Length == 0)
                return;
            foreach (string owner in owners)
                await search.ReachAsync(owner, PlaceAsync).ConfigureAwait(false);
            if (await TryOpenTogetherAsync(search, [.. owners.Except(search.Away)], wanted, scope).ConfigureAwait(false))
                return;
            if (IsForLife)
                LeavePlaces();
        }
    }

    private async ValueTask<bool> TryOpenTogetherAsync(MomentSearch search, string[] reached, Func<IEnumerable<string>> wanted, ReadScope scope)
    {
        using IMoment moment = await search.NextAsync(reached).ConfigureAwait(false);
        bool hasViewHere = await coordinator.TryUseAsync(moment, scope, home, cancel).ConfigureAwait(false);
        earlierCommits = IsSerializable ? moment.Home!.EarlierCommits : [];

        // all that were reached get views: a branch for life without one would miss conflicts
        return wanted().Except(search.Away).All(reached.Contains)
            && await search.TryOpenAsync(moment, Array.ConvertAll(reached, owner => places[owner]), (place, cut) => Entered(place).OpenViewAsync(statement, cut, scope, cancel)).ConfigureAwait(false)
            && hasViewHere;
    }

    /// <summary>Views for life are not opened twice in one branch.</summary>
    private void LeavePlaces()
    {
        EndLoan();
        foreach (Place place in places.Values)
            _ = place.RollbackAsync();
        places.Clear();
    }

    /// <summary>Notes what the statement may read, by the maps of the home's view; gives the owners.</summary>
    private IEnumerable<string> Reaches(ShardAccess[] reads)
    {
        reach.Clear();
        foreach (ShardAccess access in reads)
        {
            Reach one = ReachOf(access);
            if (reach.TryGetValue(access.Table.SpaceId, out Reach? other))
                other.Owners.UnionWith(one.Owners);
            else
                reach.Add(access.Table.SpaceId, one);
        }
        return reach.Values.SelectMany(one => one.Owners).Distinct().Where(owner => owner != coordinator.Here);
    }

    private Reach ReachOf(ShardAccess access)
    {
        ShardMap map = coordinator.Maps.Seen(home, access.Table);
        return new Reach(map, [.. map.OwnersOf(access)]);
    }

    /// <summary>What the running statement may read of a table.</summary>
    private Reach ReachOf(SpreadTable table)
    {
        if (reach.TryGetValue(table.SpaceId, out Reach? known))
            return known;
        if (!IsForLife)
            throw new DbException(SqlStates.InternalError, $"a statement reads table {table.SpaceId} without having declared it");
        Reach all = ReachOf(new ShardAccess(table, default, NeedsView: true));
        reach.Add(table.SpaceId, all);
        if (IsSerializable)
            (usedTables ??= [])[table.SpaceId] = table;
        return all;
    }

    /// <summary>The branch at an owner, begun when there is none.</summary>
    private async ValueTask<Place> PlaceAsync(string owner)
    {
        if (places.TryGetValue(owner, out Place? place))
        {
            if (!place.IsLost)
                return place;
            if (IsForLife || place.IsNeeded)
                throw Owner.Away(owner, null);
            _ = place.RollbackAsync();
            places.Remove(owner);
        }
        return places[owner] = await coordinator.BeginAsync(owner, isolation, cancel).ConfigureAwait(false);
    }

    /// <summary>The branch at an owner, in the running statement.</summary>
    private Place PlaceOf(string owner, bool needsView)
    {
        locks.StopWaiting();
        if (IsForLife && snapshot is null && !places.ContainsKey(owner))
        {
            throw life == Life.Late
                ? new DbException(SqlStates.SerializationFailure, "the transaction took its snapshot before it first used a table that is sharded over several replicasets", hint: "run the transaction again")
                : Owner.Away(owner, null);
        }
        if (places.TryGetValue(owner, out Place? known) && known.IsLost && known.Statement == statement)
            throw Owner.Away(owner, null); // another view would be of another moment, and another transaction may have changed what this one had locked
        Place place = known is { IsLost: false } ? known : PlaceAsync(owner).AsTask().GetAwaiter().GetResult();
        place.IsUsed = true;
        if (snapshot is { } cut && !place.HasView)
            place.OpenSnapshot(cut);
        if (place.Statement != statement)
            Entered(place).BeginStatement(statement, IsForLife, cancel);
        return !needsView || place.HasView ? place
            : place.IsLost || (known is not null && known != place) ? throw Owner.Away(owner, null)
            : throw new DbException(SqlStates.InternalError, $"a statement reads from replicaset {owner} without having declared it");
    }

    /// <summary>Waits for an owner, on the statement's own thread.</summary>
    private T Wait<T>(Task<T> task) => (task.IsCompleted ? task : task.WaitAsync(cancel)).GetAwaiter().GetResult();

    private void CheckNotOver()
    {
        if (isOver)
            throw new InvalidOperationException("the transaction is over");
    }
}
