using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>Rows: reads and writes of one statement, each where the row's bucket is.</summary>
internal sealed partial class ShardedTransaction
{
    /// <summary>Newest maps of tables whose Write lock is held, of the running statement.</summary>
    private readonly Dictionary<uint, ShardMap> newest = [];

    /// <summary>Where keys of indexes have the distribution key, of the running statement.</summary>
    private readonly Dictionary<(uint SpaceId, uint IndexId), int[]?> keyPlaces = [];

    /// <summary>What owners compute for the running statement; they stop when it ends, however it does.</summary>
    private readonly List<PlaceCursor> fragments = [];

    /// <summary>What <see cref="LockAllFound"/> has locked last, and how many of them were changed.</summary>
    private (uint SpaceId, IReadOnlyList<ReadOnlyMemory<byte>> Keys, int Next) locked = (0, [], 0);

    /// <summary>Writes that were sent and not waited for.</summary>
    private readonly List<(SpreadTable Table, Task<BranchAnswer> Answer)> unheard = [];

    /// <summary>The row elsewhere that was locked last, with its key: a change of it needs no second question.</summary>
    private (uint SpaceId, byte[] Key, ReadOnlyMemory<byte> Tuple)? found;

    public bool TryGet(SpreadTable table, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple)
    {
        Reach seen = ReachOf(table);
        string[] owners = PlacesOfKey(table, indexId) is { } places ? [seen.Map.OwnerOf(BucketHash.Of(key, places, table.BucketCount))] : [.. seen.Owners];
        if (!owners.Contains(coordinator.Home) || !home.TryGet(table.SpaceId, indexId, key, out tuple))
            return TryGetElsewhere(owners, table.SpaceId, indexId, key, isLatest: false, out tuple);
        MeterOf(coordinator.Home)?.CountRow(tuple.Length);
        return true;
    }

    public bool TryGetLatest(SpreadTable table, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple)
    {
        ShardMap map = coordinator.Maps.Newest(home, table);
        string[] owners = PlacesOfKey(table, indexId) is { } places ? [map.OwnerOf(BucketHash.Of(key, places, table.BucketCount))] : [.. map.Owners];
        return (owners.Contains(coordinator.Home) && home.TryGetLatest(table.SpaceId, indexId, key, out tuple)) || TryGetElsewhere(owners, table.SpaceId, indexId, key, isLatest: true, out tuple);
    }

    public bool AreTogether(IReadOnlyList<SpreadTable> tables)
    {
        Reach first = ReachOf(tables[0]);
        return tables.Skip(1).Select(ReachOf).All(other => first.Map.IsLike(other.Map) || (first.Owners.Count == 1 && first.Owners.SetEquals(other.Owners)));
    }

    public IReadOnlyList<IndexCursor> Run(IReadOnlyList<SpreadTable> tables, ReadOnlyMemory<byte> fragment, Func<IndexCursor> atHome)
    {
        string[] owners = [.. tables.SelectMany(table => ReachOf(table).Owners).Distinct()];
        PlaceCursor[] elsewhere = [.. owners.Where(owner => owner != coordinator.Home).Select(owner =>
        {
            MeterOf(owner)?.CountSent(fragment.Length);
            return RowsAt(owner, (branch, unwanted) => branch.RunAsync(fragment, unwanted));
        })];
        fragments.AddRange(elsewhere);
        return owners.Contains(coordinator.Home) ? [AtHome(atHome()), .. elsewhere] : elsewhere;
    }

    public IndexCursor OpenCursor(SpreadTable table, uint indexId, in KeyRange range, bool descending)
    {
        Reach seen = ReachOf(table);
        bool isAtHome = seen.Owners.Contains(coordinator.Home);
        if (isAtHome && seen.Owners.Count == 1)
            return AtHome(home.OpenCursor(table.SpaceId, indexId, in range, descending));
        var copy = new KeyRange(range.From.ToArray(), range.FromInclusive, range.To.ToArray(), range.ToInclusive);
        List<IndexCursor> cursors = [.. seen.Owners.Where(owner => owner != coordinator.Home).Select(owner => RowsAt(owner, (branch, _) => branch.ScanAsync(table.SpaceId, indexId, copy, descending)))];
        if (isAtHome)
            cursors.Add(AtHome(home.OpenCursor(table.SpaceId, indexId, in range, descending)));
        return cursors.Count == 1 ? cursors[0] : new PlacesCursor(home.OrderOf(table.SpaceId, indexId), cursors, descending);
    }

    public WriteResult LockRow(SpreadTable table, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> tuple)
    {
        tuple = default;
        WriteResult result = OwnerToWrite(table, primaryKey, table.KeyInPrimary, out string? owner);
        if (owner is null)
            return result;
        return owner == coordinator.Home ? home.LockRow(table.SpaceId, primaryKey, isShown: true, out tuple) : LockElsewhere(table, owner, primaryKey, asFound: false, out tuple);
    }

    public WriteResult LockFound(SpreadTable table, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> tuple)
    {
        tuple = default;
        WriteResult result = OwnerToWrite(table, primaryKey, table.KeyInPrimary, out string? owner);
        if (owner is null)
            return result;
        if (owner != coordinator.Home)
            return LockElsewhere(table, owner, primaryKey, asFound: true, out tuple);
        result = home.LockRow(table.SpaceId, primaryKey, isShown: true, out tuple);
        return result.Outcome != WriteOutcome.Done || (home.TryGet(table.SpaceId, 0, primaryKey, out ReadOnlySpan<byte> seen) && tuple.SequenceEqual(seen)) ? result : new WriteResult(WriteOutcome.Gone);
    }

    public WriteResult LockAllFound(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> primaryKeys, out IReadOnlyList<ReadOnlyMemory<byte>> tuples)
    {
        var newest = new ReadOnlyMemory<byte>[primaryKeys.Count];
        tuples = newest;
        var elsewhere = new Dictionary<string, List<int>>();
        for (int i = 0; i < newest.Length; i++)
        {
            ReadOnlySpan<byte> key = primaryKeys[i].Span, tuple = default;
            WriteResult result = OwnerToWrite(table, key, table.KeyInPrimary, out string? owner);
            if (owner is not null)
                result = owner == coordinator.Home ? LockFound(table, key, out tuple) : home.LockRow(table.SpaceId, key);
            if (result.Outcome != WriteOutcome.Done)
                return result;
            newest[i] = tuple.ToArray();
            if (owner == coordinator.Home)
                continue;
            if (!elsewhere.TryGetValue(owner!, out List<int>? rows))
                elsewhere.Add(owner!, rows = []);
            rows.Add(i);
        }
        foreach ((List<int> rows, Task<BranchAnswer> asked) in elsewhere.Select(pair => (pair.Value, LockAllAsync(table, pair.Key, pair.Value, primaryKeys))).ToList())
        {
            BranchAnswer answer = Wait(asked);
            if (answer.Outcome != WriteOutcome.Done)
                return ResultOf(answer, table);
            List<Range> found = RowsOf(answer.Tuple.Span);
            for (int i = 0; i < rows.Count; i++)
                newest[rows[i]] = answer.Tuple[found[i]];
        }
        locked = (table.SpaceId, primaryKeys, 0);
        return default;
    }

    public Task? Settle()
    {
        List<(SpreadTable Table, Task<BranchAnswer> Answer)> all = [.. unheard];
        unheard.Clear();
        foreach ((SpreadTable table, Task<BranchAnswer> write) in all)
        {
            if (ResultOf(Wait(write), table) is { Outcome: not WriteOutcome.Done } result)
                return result.Wait ?? throw new DbException(SqlStates.InternalError, $"unexpected result of writing a locked row: {result.Outcome}");
        }
        return null;
    }

    private Task<BranchAnswer> LockAllAsync(SpreadTable table, string owner, List<int> rows, IReadOnlyList<ReadOnlyMemory<byte>> primaryKeys)
    {
        var keys = new MsgPackWriter();
        foreach (int row in rows)
            keys.WriteRaw(primaryKeys[row].Span);
        return PlaceOf(owner, needsView: true).AskAsync(async branch =>
        {
            BranchAnswer answer = await branch.LockAllAsync(table.SpaceId, keys.WrittenMemory).ConfigureAwait(false);
            return answer with { Tuple = answer.Tuple.ToArray() };
        });
    }

    public WriteResult Insert(SpreadTable table, ReadOnlySpan<byte> tuple)
    {
        WriteResult result = OwnerToWrite(table, tuple, table.KeyFields, out string? owner);
        if (owner is null)
            return result;
        return InsertAt(owner, table, tuple);
    }

    public WriteResult Update(SpreadTable table, ReadOnlySpan<byte> oldPrimaryKey, ReadOnlySpan<byte> newTuple)
    {
        WriteResult result = OwnerToWrite(table, oldPrimaryKey, table.KeyInPrimary, out string? from);
        if (from is null)
            return result;
        result = OwnerToWrite(table, newTuple, table.KeyFields, out string? to);
        if (to is null)
            return result;
        if (from == coordinator.Home && to == from)
            return home.Update(table.SpaceId, oldPrimaryKey, newTuple);
        if (!KeepsKey(table, oldPrimaryKey, newTuple) && (result = home.LockRow(table.SpaceId, oldPrimaryKey, RowLockMode.Update)).Outcome != WriteOutcome.Done)
            return result;
        result = LockToChange(table, from, oldPrimaryKey, isMoved: from != to, out ReadOnlySpan<byte> old);
        if (result.Outcome != WriteOutcome.Done || (result = home.LockKeys(table.SpaceId, newTuple, old)).Outcome != WriteOutcome.Done)
            return result;
        if (from == to)
            return Write(table, from, BranchWrite.Update, oldPrimaryKey, newTuple);
        result = InsertAt(to, table, newTuple);
        return result.Outcome == WriteOutcome.Done ? DeleteAt(from, table, oldPrimaryKey) : result;
    }

    public WriteResult Delete(SpreadTable table, ReadOnlySpan<byte> primaryKey)
    {
        WriteResult result = OwnerToWrite(table, primaryKey, table.KeyInPrimary, out string? owner);
        if (owner is null)
            return result;
        if (owner == coordinator.Home)
            return home.Delete(table.SpaceId, primaryKey);
        if ((result = home.LockRow(table.SpaceId, primaryKey, RowLockMode.Update)).Outcome != WriteOutcome.Done)
            return result;
        result = LockToChange(table, owner, primaryKey, isMoved: false, out ReadOnlySpan<byte> old);
        if (result.Outcome != WriteOutcome.Done || (!old.IsEmpty && (result = home.LockKeys(table.SpaceId, default, old)).Outcome != WriteOutcome.Done))
            return result;
        return DeleteAt(owner, table, primaryKey);
    }

    /// <summary>
    /// Who has the row now (T3); null when the answer is the result: to wait for the table's lock, or, in REPEATABLE READ, that the row is no longer where the view has it.
    /// </summary>
    /// <param name="row">A tuple or a primary key.</param>
    /// <param name="places">Where in it the distribution key is; of a tuple the table's <see cref="SpreadTable.KeyFields"/> themselves.</param>
    private WriteResult OwnerToWrite(SpreadTable table, ReadOnlySpan<byte> row, IReadOnlyList<int> places, out string? owner)
    {
        owner = null;
        if (!newest.TryGetValue(table.SpaceId, out ShardMap? map))
        {
            WriteResult locked = home.LockTable(table.SpaceId, TableLockMode.Write);
            if (locked.Outcome != WriteOutcome.Done)
                return locked;
            newest.Add(table.SpaceId, map = coordinator.Maps.Newest(home, table));
        }
        if (map.IsUnplaced)
            throw Unplaced(table, BucketHash.Of(row, places, table.BucketCount));
        int bucket = BucketHash.Of(row, places, table.BucketCount);
        if (ReferenceEquals(places, table.KeyFields))
            coordinator.KeysOf(table.SpaceId)?.Note(bucket, row);
        string now = map.OwnerOf(bucket);
        if (IsForLife && ReachOf(table).Map.OwnerOf(bucket) != now)
            return new WriteResult(WriteOutcome.Conflict);
        owner = now;
        return default;
    }

    private static DbException Unplaced(SpreadTable table, int bucket) => new(
        SqlStates.ObjectNotInPrerequisiteState, $"Failed to get replicaset from bucket {bucket}: no replicaset of tier '{table.Tier}' is filled yet",
        hint: $"a tier's first replicaset gets the buckets when it has replication_factor instances: start them with --tier {table.Tier}; `picodata status` shows how many there are");

    private WriteResult InsertAt(string owner, SpreadTable table, ReadOnlySpan<byte> tuple)
    {
        if (owner == coordinator.Home)
            return home.Insert(table.SpaceId, tuple);
        WriteResult result = home.LockKeys(table.SpaceId, tuple, default);
        return result.Outcome == WriteOutcome.Done ? Write(table, owner, BranchWrite.Insert, default, tuple) : result;
    }

    private WriteResult DeleteAt(string owner, SpreadTable table, ReadOnlySpan<byte> primaryKey) =>
        owner == coordinator.Home ? home.Delete(table.SpaceId, primaryKey) : Write(table, owner, BranchWrite.Delete, primaryKey, default);

    /// <summary>Locks a row that is going to be changed. Gives it when unique keys of its own are given up with it, or it goes elsewhere; else it stays where it is, unseen.</summary>
    private WriteResult LockToChange(SpreadTable table, string owner, ReadOnlySpan<byte> primaryKey, bool isMoved, out ReadOnlySpan<byte> old)
    {
        old = default;
        if (owner == coordinator.Home)
            return home.LockRow(table.SpaceId, primaryKey, isShown: false, out old);
        if (!isMoved && !HasOtherUniqueKeys(table))
            return home.LockRow(table.SpaceId, primaryKey);
        if (found is { } known && known.SpaceId == table.SpaceId && primaryKey.SequenceEqual(known.Key))
        {
            old = known.Tuple.Span;
            return default;
        }
        return LockElsewhere(table, owner, primaryKey, asFound: false, out old);
    }

    private WriteResult LockElsewhere(SpreadTable table, string owner, ReadOnlySpan<byte> primaryKey, bool asFound, out ReadOnlySpan<byte> tuple)
    {
        tuple = default;
        WriteResult locked = home.LockRow(table.SpaceId, primaryKey);
        if (locked.Outcome != WriteOutcome.Done)
            return locked;
        byte[] key = primaryKey.ToArray();
        Place place = PlaceOf(owner, needsView: asFound);
        place.HasNewLocks = true;
        BranchAnswer answer = Wait(place.AskAsync(async branch =>
        {
            BranchAnswer given = await branch.LockAsync(table.SpaceId, key, asFound).ConfigureAwait(false);
            return given with { Tuple = given.Tuple.ToArray() };
        }));
        if (answer.Outcome == WriteOutcome.Done)
        {
            tuple = answer.Tuple.Span;
            found = (table.SpaceId, key, answer.Tuple);
        }
        return ResultOf(answer, table);
    }

    private WriteResult Write(SpreadTable table, string owner, BranchWrite write, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        (byte[] keyCopy, byte[] tupleCopy) = (key.ToArray(), tuple.ToArray());
        found = null;
        Place place = PlaceOf(owner, needsView: false);
        Task<BranchAnswer> asked = place.AskAsync(branch => branch.WriteAsync(write, table.SpaceId, keyCopy, tupleCopy));
        if (IsCertain(table, write, key, tuple))
        {
            place.CountWrites(1);
            unheard.Add((table, asked));
            return unheard.Count >= coordinator.MostUnheardWrites && Settle() is { } wait
                ? new WriteResult(WriteOutcome.MustWait, Wait: wait) : default;
        }
        BranchAnswer answer = Wait(asked);
        if (answer.Outcome == WriteOutcome.Done)
            place.CountWrites(1);
        return ResultOf(answer, table);
    }

    /// <summary>The row is locked, and no unique key changes: only an error can come of it, or the lock of an adopted block.</summary>
    private bool IsCertain(SpreadTable table, BranchWrite write, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple) =>
        write != BranchWrite.Insert && WasLockedAsFound(table, key) && (write == BranchWrite.Delete || (!HasOtherUniqueKeys(table) && KeepsKey(table, key, tuple)));

    private static bool KeepsKey(SpreadTable table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        var own = new MsgPackWriter(32);
        BucketKeys.WriteKey(own, table, tuple);
        return key.SequenceEqual(own.WrittenSpan);
    }

    /// <summary>Changes come in the order in which their rows were locked.</summary>
    private bool WasLockedAsFound(SpreadTable table, ReadOnlySpan<byte> key)
    {
        for (int i = locked.Next; locked.SpaceId == table.SpaceId && i < locked.Keys.Count; i++)
        {
            if (!key.SequenceEqual(locked.Keys[i].Span))
                continue;
            locked.Next = i + 1;
            return true;
        }
        return false;
    }

    private bool HasOtherUniqueKeys(SpreadTable table) => home.Schema.Space(table.SpaceId)!.Indexes.Any(index => index.IsUnique && index.Id != 0);

    private IndexDef? IndexOf(SpreadTable table, uint indexId) => home.Schema.Space(table.SpaceId)?.Indexes.FirstOrDefault(index => index.Id == indexId);

    private bool TryGetElsewhere(string[] owners, uint spaceId, uint indexId, ReadOnlySpan<byte> fullKey, bool isLatest, out ReadOnlySpan<byte> tuple)
    {
        byte[] key = fullKey.ToArray();
        Task<byte[]>[] answers = [.. owners.Where(owner => owner != coordinator.Home).Select(owner => RowAtAsync(owner, spaceId, indexId, key, isLatest))];
        tuple = default;
        foreach (Task<byte[]> answer in answers)
        {
            if (Wait(answer) is { Length: > 0 } row)
                tuple = row;
        }
        return !tuple.IsEmpty;
    }

    /// <summary>Places of the distribution key in a full key of an index; null when the index does not have all of it.</summary>
    private IReadOnlyList<int>? PlacesOfKey(SpreadTable table, uint indexId)
    {
        if (indexId == 0)
            return table.KeyInPrimary;
        if (!keyPlaces.TryGetValue((table.SpaceId, indexId), out int[]? places))
        {
            List<KeyPart> parts = [.. IndexOf(table, indexId)?.Parts ?? []];
            places = [.. table.KeyFields.Select(field => parts.FindIndex(part => part.Field == field && part.Path is null))];
            keyPlaces.Add((table.SpaceId, indexId), places = places.Contains(-1) ? null : places);
        }
        return places;
    }
}
