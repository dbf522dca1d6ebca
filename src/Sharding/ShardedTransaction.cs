using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// One transaction over the home and other replicasets (docs/internals/sharding.md, "A statement"): which places it uses, and its statements.
///
/// T1 Rows and unique keys are locked where the rows are (docs/internals/row-locks.md).
/// T2 A place is read in a view of the statement's moment only. T3 Where a row is written is told by the newest map, which stays while the table's Write lock is held; in REPEATABLE READ it must be that of the view too.
/// </summary>
internal sealed partial class ShardedTransaction(Coordinator coordinator, Transaction home, IsolationLevel isolation) : IShardedTransaction
{
    /// <summary>How often a statement that has not read yet looks for its places: they move, and connections break.</summary>
    private const int Attempts = 3;

    private readonly Dictionary<string, Place> places = [];
    private readonly Dictionary<uint, Reach> reach = [];
    private readonly List<Dictionary<Place, PlaceMark>> savepoints = [[]];
    private readonly LockClient locks = new(coordinator, home);
    private CancellationToken cancel;
    private int statement;
    private bool isRunning;
    private bool hasLifeViews;
    private bool hasTriedLife;
    private bool isLate;
    private bool isOver;

    /// <summary>What the running statement may read of a table.</summary>
    /// <param name="Map">The map of its moment.</param>
    /// <param name="Owners">Places with a view, the home among them when it has rows.</param>
    private sealed record Reach(ShardMap Map, HashSet<string> Owners);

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
        if (IsForLife)
        {
            if (!hasLifeViews)
                await OpenForLifeAsync().ConfigureAwait(false);
            return;
        }
        ShardAccess[] reads = [.. accesses.Where(access => access.NeedsView)];
        if (reads.Length == 0 || (reads.Length == 1 && !readsHome && !reads[0].Key.IsEmpty && await TryOpenOneAsync(reads[0]).ConfigureAwait(false)))
            return;
        uint space = reads[0].Table.SpaceId;
        await OpenTogetherAsync(() => Reaches(reads), Array.TrueForAll(reads, read => read.Table.SpaceId == space) ? new ReadScope(space) : default).ConfigureAwait(false);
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
        locks.End();
        foreach (Place place in places.Values)
            _ = place.RollbackAsync();
        home.Rollback();
    }

    public void Dispose() => Rollback();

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

    /// <summary>
    /// One distribution key is all that is read: its owner's view is enough. It needs no gate, but must not be older than what the session may have seen of a commit elsewhere, and the bucket must still be there.
    /// </summary>
    private async ValueTask<bool> TryOpenOneAsync(ShardAccess access)
    {
        for (int attempt = 1; attempt <= Attempts; attempt++)
        {
            long moves = coordinator.MapChanges;
            home.RenewView();
            Reach one = ReachOf(access);
            if (one.Owners.Contains(coordinator.Home))
            {
                reach[access.Table.SpaceId] = one;
                return true;
            }
            Place place = await PlaceAsync(one.Owners.Single()).ConfigureAwait(false);
#if PLANTED_BUGS
            if (!PlantedBugs.ReadsKeysAtOnce)
#endif
            await place.Owner.AppliedAsync().WaitAsync(cancel).ConfigureAwait(false);
            try
            {
                await Entered(place).OpenViewAsync(statement, cancel, new ReadScope(access.Table.SpaceId, ShardMap.BucketOf(access))).ConfigureAwait(false);
            }
            catch (DbException) when (attempt < Attempts && place.IsLost)
            {
                continue;
            }
            if (coordinator.MapChanges == moves)
            {
                reach[access.Table.SpaceId] = one;
                return true;
            }
        }
        return false;
    }

    /// <summary>REPEATABLE READ: views everywhere, of one moment, for the whole transaction.</summary>
    private async ValueTask OpenForLifeAsync()
    {
        if (!hasTriedLife && home.HasView)
        {
            (isLate, hasLifeViews) = (true, true); // it can still read what was at home in that view
            return;
        }
        hasTriedLife = true;
        LeavePlaces(); // of an attempt that was cancelled
        await OpenTogetherAsync(() => coordinator.Maps.Owners(home)).ConfigureAwait(false);

        // a branch without a view would open one at its first write, and miss the conflicts with all that was committed until then
        foreach ((string owner, Place place) in places.Where(pair => !pair.Value.HasOpenedView).ToArray())
        {
            _ = place.RollbackAsync();
            places.Remove(owner);
        }
        hasLifeViews = true;
    }

    /// <summary>
    /// Opens views of one moment, at home and at the owners that the maps of that very moment name. In REPEATABLE READ an owner that is away fails only statements that concern it.
    /// </summary>
    /// <param name="wanted">Tells the owners, from the home's view.</param>
    private async ValueTask OpenTogetherAsync(Func<IEnumerable<string>> wanted, ReadScope scope = default)
    {
        var away = new HashSet<string>();
        int failures = 0;
        home.RenewView();
        for (int attempt = 1; ; attempt++)
        {
            // outside of the gate: a handshake may take long, and so may definitions
            foreach (string owner in wanted().Except(away).ToList())
                await ReachAsync(owner, away, scope).ConfigureAwait(false);
            Task late = Task.CompletedTask;
            await coordinator.Gate.EnterAsync(GateSide.Views, cancel).ConfigureAwait(false);
            try
            {
#if PLANTED_BUGS
                if (!PlantedBugs.ReadsMapEarly)
#endif
                home.RenewView();
                earlierCommits = IsSerializable ? coordinator.CertifiedCommits.Running : [];
                List<string> owners = [.. wanted().Except(away)];
                if (owners.TrueForAll(places.ContainsKey))
                {
                    Place[] all = [.. owners.Select(owner => places[owner])];
                    if (Array.Find(all, place => place.Owner.IsApplying) is { } waiting)
                        late = waiting.Owner.AppliedAsync();
                    else if (await OpenViewsAsync(all, scope, failures++).ConfigureAwait(false))
                        return;
                }
            }
            catch (DbException) when ((IsForLife || attempt < Attempts) && places.Values.Any(place => place.IsLost))
            {
                // a connection of before broke: it is made anew. In REPEATABLE READ the other views are open for ever by now: what concerns the lost one fails
                if (IsForLife)
                    return;
            }
            finally
            {
                coordinator.Gate.Leave();
            }
            await late.WaitAsync(cancel).ConfigureAwait(false);
        }
    }

    /// <summary>In the gate. False when an owner takes long to answer, or has applied a direct commit meanwhile: then everything begins anew.</summary>
    /// <param name="failures">Tries before this one.</param>
    private async ValueTask<bool> OpenViewsAsync(Place[] all, ReadScope scope, int failures)
    {
        var hold = new CommitHold(coordinator, all, failures);
        Task[] views = Array.ConvertAll(all, place => Entered(place).OpenViewAsync(statement, cancel, scope));
        Task together = Task.WhenAll(views);
        // an owner that is there and waits for a decider is asked again outside of the gate, as a silent one is
        bool IsStuck(int i) => !views[i].IsCompleted || (views[i].Exception?.InnerException is DbException { SqlState: SqlStates.ConnectionFailure } && !all[i].IsLost);
        if (await coordinator.EndsSoonAsync(together).ConfigureAwait(false) && !(together.IsFaulted && Enumerable.Range(0, all.Length).Any(IsStuck)))
        {
#if PLANTED_BUGS
            if (!PlantedBugs.OpensHomeFirst && !PlantedBugs.ReadsMapEarly)
#endif
            home.RenewView(); // nothing holds the home's own commits, so its view is the last
            if (await hold.ConfirmAsync().ConfigureAwait(false))
            {
                await together.ConfigureAwait(false);
                return true;
            }
        }
        hold.Release();
        for (int i = 0; i < all.Length; i++)
        {
            if (IsStuck(i))
                all[i].Owner.FallSilent();
        }
        if (IsForLife)
            LeavePlaces();
        return false;
    }

    /// <summary>Views for life are not opened twice in one branch.</summary>
    private void LeavePlaces()
    {
        foreach (Place place in places.Values)
            _ = place.RollbackAsync();
        places.Clear();
    }

    private async ValueTask ReachAsync(string owner, HashSet<string> away, ReadScope scope)
    {
        try
        {
            Place place = await PlaceAsync(owner).ConfigureAwait(false);
            await place.Owner.CatchUpAsync(coordinator.Database.DefinitionsLsn, scope, cancel).ConfigureAwait(false);
        }
        catch (DbException) when (IsForLife)
        {
            away.Add(owner);
        }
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
        return reach.Values.SelectMany(one => one.Owners).Distinct().Where(owner => owner != coordinator.Home);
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
        return places[owner] = await coordinator.Owner(owner).BeginAsync(isolation, cancel).ConfigureAwait(false);
    }

    /// <summary>The branch at an owner, in the running statement.</summary>
    private Place PlaceOf(string owner, bool needsView)
    {
        locks.StopWaiting();
        if (IsForLife && !places.ContainsKey(owner))
        {
            throw isLate
                ? new DbException(SqlStates.SerializationFailure, "the transaction took its snapshot before it first used a table that is sharded over several replicasets", hint: "run the transaction again")
                : Owner.Away(owner, null);
        }
        if (places.TryGetValue(owner, out Place? known) && known.IsLost && known.Statement == statement)
            throw Owner.Away(owner, null); // another view would be of another moment, and another transaction may have changed what this one had locked
        Place place = known is { IsLost: false } ? known : PlaceAsync(owner).AsTask().GetAwaiter().GetResult();
        place.IsUsed = true;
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
