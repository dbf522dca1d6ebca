using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The branches of one transaction. Keeps their statements and savepoints in step with those of its local part.
///
/// An owner hears of a suspended statement only when a nested one comes there. So each statement takes back, with its own writes, those
/// that were made inside of it.
/// </summary>
internal sealed class TransactionPlaces(ICoordinator coordinator, Transaction local, IsolationLevel isolation)
{
    private readonly Dictionary<string, Place> places = [];
    private readonly List<PlacesMark> savepoints = [new([])];
    private readonly List<ShardedStatement> suspended = [];
    private int lastStatement;

    public LockClient Locks { get; } = new(coordinator, local);

    /// <summary>The running statement, or the last one.</summary>
    public ShardedStatement Statement { get; private set; } = new(0, default);

    public IReadOnlyCollection<Place> All => places.Values;

    /// <summary>The tables that may be written at owners, and under SERIALIZABLE those that are read.</summary>
    public Dictionary<uint, SpreadTable> UsedTables { get; } = [];

    /// <summary>True when each place has one view for the whole transaction.</summary>
    public bool KeepsViews => isolation != IsolationLevel.ReadCommitted;

    public bool IsSerializable => isolation == IsolationLevel.Serializable;

    public bool HasWrites => places.Values.Any(place => place.Writes > 0);

    public bool MayHaveWritten(uint spaceId) => places.Values.Any(place => place.MayHaveWritten(spaceId));

    public Place? Find(string owner) => places.GetValueOrDefault(owner);

    /// <summary>Returns the branch at an owner, and begins one if there is none. A lost one is replaced if nothing depends on it.</summary>
    public async ValueTask<Place> GetAsync(string owner)
    {
        if (places.TryGetValue(owner, out Place? place))
        {
            if (!place.IsLost)
            {
                return place;
            }

            if (KeepsViews || place.IsNeeded)
            {
                throw Owner.Away(owner, null);
            }

            _ = place.RollbackAsync();
            places.Remove(owner);
        }

        return places[owner] = await coordinator.BeginAsync(owner, isolation, Statement.Cancel).ConfigureAwait(false);
    }

    /// <summary>Call this before a request of a statement that may be nested.</summary>
    public Place Enter(Place place)
    {
        foreach (ShardedStatement outer in suspended.Where(outer => !outer.SuspendedAt.Contains(place)))
        {
            if (place.Statement != outer.Number)
            {
                place.BeginStatement(outer.Number, KeepsViews, outer.Cancel);
            }

            place.Suspend();
            outer.SuspendedAt.Add(place);
        }

        return place;
    }

    public void BeginStatement(CancellationToken cancel)
    {
        Locks.StopWaiting();
        EndStatement();
        Statement = new ShardedStatement(++lastStatement, cancel) { IsRunning = true };
    }

    public void EndStatement(bool takesBack = false)
    {
        if (!Statement.IsRunning)
        {
            return;
        }

        Statement.IsRunning = false;
        foreach (PlaceCursor fragment in Statement.Fragments)
        {
            fragment.Stop();
        }

        Statement.Fragments.Clear();
        Statement.Unsent.Clear();
        foreach (Place place in places.Values)
        {
            if (place.Statement == Statement.Number)
            {
                place.EndStatement(takesBack);
            }
        }
    }

    public void Suspend()
    {
        // A statement that needs no other place gets a number too, because the nested ones may.
        if (!Statement.IsRunning)
        {
            (Statement.Number, Statement.FailedBatch) = (++lastStatement, null);
        }

        suspended.Add(Statement);
        Statement = new ShardedStatement(Statement.Number, Statement.Cancel) { Reach = Statement.Reach };
    }

    public void Resume()
    {
        Locks.StopWaiting();
        EndStatement();
        Statement = suspended[^1];
        suspended.RemoveAt(suspended.Count - 1);
        Statement.SuspendedAt.ForEach(place => place.Resume());
        Statement.SuspendedAt.Clear();
        Statement.IsRunning = true;

        // A nested statement may have changed maps and indexes.
        Statement.NewestMaps.Clear();
        Statement.KeyPositions.Clear();
    }

    /// <inheritdoc cref="IShardedTransaction.Savepoint"/>
    public int Savepoint()
    {
        if (!places.Values.All(place => place.StandsAt(savepoints[^1].Of(place))))
        {
            savepoints.Add(new PlacesMark(places.Values.ToDictionary(place => place, place => place.Savepoint())));
        }

        savepoints[^1].Holders++;
        return savepoints.Count - 1;
    }

    /// <inheritdoc cref="IShardedTransaction.Release"/>
    public void Release(int savepoint)
    {
        int kept = savepoint == 0 || --savepoints[savepoint].Holders > 0 ? savepoint + 1 : savepoint;
        savepoints.RemoveRange(kept, savepoints.Count - kept);
    }

    /// <inheritdoc cref="IShardedTransaction.RollbackTo"/>
    public void RollbackTo(int savepoint)
    {
        Locks.StopWaiting();
        savepoints.RemoveRange(savepoint + 1, savepoints.Count - savepoint - 1);
        foreach (Place place in places.Values)
        {
            PlaceMark mark = savepoints[savepoint].Of(place);
            if (!place.StandsAt(mark))
            {
                Locks.RollbackTo(Enter(place), mark);
            }
        }
    }

    /// <summary>Rolls back the branches that are not committed or prepared. Does not wait.</summary>
    public void EndAll()
    {
        foreach (Place place in places.Values)
        {
            _ = place.RollbackAsync();
        }
    }

    /// <summary>Ends and forgets all branches.</summary>
    public void Clear()
    {
        EndAll();
        places.Clear();
    }

    /// <summary>The state of all places at a savepoint. Savepoints share it when nothing has changed between them.</summary>
    private sealed class PlacesMark(Dictionary<Place, PlaceMark> marks)
    {
        /// <summary>At least as many as may still roll back to it.</summary>
        public int Holders { get; set; }

        public PlaceMark Of(Place place) => marks.GetValueOrDefault(place, PlaceMark.Start);
    }
}
