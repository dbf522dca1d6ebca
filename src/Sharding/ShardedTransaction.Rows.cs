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

    /// <summary>Writes that were sent and not waited for.</summary>
    private readonly List<Task<BranchAnswer>> unheard = [];

    /// <summary>What <see cref="LockAllFound"/> has locked last.</summary>
    private LockBatch? locked;

    public bool TryGet(SpreadTable table, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple)
    {
        Reach seen = ReachOf(table);
        string[] owners = PlacesOfKey(table, indexId) is { } places ? [seen.Map.OwnerOf(BucketHash.Of(key, places, table.BucketCount))] : [.. seen.Owners];
        if (!owners.Contains(coordinator.Here) || !home.TryGet(table.SpaceId, indexId, key, out tuple))
            return TryGetElsewhere(owners, table.SpaceId, indexId, key, isLatest: false, out tuple);
        MeterOf(coordinator.Here)?.CountRow(tuple.Length);
        return true;
    }

    public bool TryGetLatest(SpreadTable table, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple)
    {
        ShardMap map = coordinator.Maps.Newest(home, table);
        int bucket = PlacesOfKey(table, indexId) is { } places ? BucketHash.Of(key, places, table.BucketCount) : SpreadTable.AllBuckets;
        string[] owners = bucket == SpreadTable.AllBuckets ? [.. map.Owners] : [map.OwnerOf(bucket)];
        Array.ForEach(owners, WaitApplied);
        if (owners.Contains(coordinator.Here))
            WaitForParts(table, bucket);
        return (owners.Contains(coordinator.Here) && home.TryGetLatest(table.SpaceId, indexId, key, out tuple)) || TryGetElsewhere(owners, table.SpaceId, indexId, key, isLatest: true, out tuple);
    }

    public bool AreTogether(IReadOnlyList<SpreadTable> tables)
    {
        Reach first = ReachOf(tables[0]);
        return IsAtOnePlace(tables) || (!AnyPlaced(tables) && tables.All(table => first.Map.IsLike(ReachOf(table).Map)));
    }

    public IReadOnlyList<IndexCursor> Run(IReadOnlyList<SpreadTable> tables, ReadOnlyMemory<byte> fragment, Func<IndexCursor> atHome)
    {
        string[] owners = [.. tables.SelectMany(table => ReachOf(table).Owners).Distinct()];
        PlaceCursor[] elsewhere = [.. owners.Where(owner => owner != coordinator.Here).Select(owner =>
        {
            MeterOf(owner)?.CountSent(fragment.Length);
            return RowsAt(owner, (branch, unwanted) => branch.RunAsync(fragment, unwanted));
        })];
        fragments.AddRange(elsewhere);
        return owners.Contains(coordinator.Here) ? [AtHome(atHome()), .. elsewhere] : elsewhere;
    }

    public IndexCursor OpenCursor(SpreadTable table, uint indexId, in KeyRange range, bool descending)
    {
        Reach seen = ReachOf(table);
        bool isAtHome = seen.Owners.Contains(coordinator.Here);
        if (isAtHome && seen.Owners.Count == 1)
            return AtHome(home.OpenCursor(table.SpaceId, indexId, in range, descending));
        var copy = new KeyRange(range.From.ToArray(), range.FromInclusive, range.To.ToArray(), range.ToInclusive);
        List<IndexCursor> cursors = [.. seen.Owners.Where(owner => owner != coordinator.Here).Select(owner => RowsAt(owner, (branch, _) => branch.ScanAsync(table.SpaceId, indexId, copy, descending)))];
        if (isAtHome)
            cursors.Add(AtHome(home.OpenCursor(table.SpaceId, indexId, in range, descending)));
        return cursors.Count == 1 ? cursors[0] : new PlacesCursor(home.OrderOf(table.SpaceId, indexId), cursors, descending);
    }

    public int FindMissing(SpreadTable table, uint indexId, IReadOnlyList<ReadOnlyMemory<byte>> keys) =>
        Wait(new KeySearch(home, table.SpaceId, indexId).FindMissingAsync(keys, key =>
            ReachOf(table).Map.OwnerOf(BucketHash.Of(key.Span, PlacesOfKey(table, indexId)!, table.BucketCount)) is var owner
            && owner != coordinator.Here ? PlaceOf(owner, needsView: true) : null));

    public void TryDefinition(SpreadTable table)
    {
        byte[] description = DefinitionTrial.Describe(home, table.SpaceId);
        Wait(Task.WhenAll(ReachOf(table).Owners.Where(owner => owner != coordinator.Here)
            .Select(owner => PlaceOf(owner, needsView: true).AskAsync(branch => branch.TryDefinitionAsync(description)))));
    }

    public WriteResult LockRow(SpreadTable table, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> tuple) =>
        Lock(table, primaryKey, new RowLocking(RowLockMode.NoKeyUpdate, AsFound: false), waits: true, out tuple);

    public WriteResult LockFound(
        SpreadTable table, ReadOnlySpan<byte> primaryKey, RowLockMode mode, bool waits, out ReadOnlySpan<byte> tuple) =>
        Lock(table, primaryKey, new RowLocking(mode, AsFound: true), waits, out tuple);

    public Task? ShareKey(SpreadTable table, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> latest) =>
        Lock(table, primaryKey, RowLocking.ForKey, waits: true, out latest).Wait;

    public Task? ShareKeys(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys) => new LockBatch(
        home, table.SpaceId, keys, RowLocking.ForKey).Run(locks, RouterOf(table, isTuple: false, RowLocking.ForKey), cancel).Wait;

    public WriteResult LockAllFound(
        SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, RowLockMode mode, out IReadOnlyList<ReadOnlyMemory<byte>> tuples)
    {
        var locking = new RowLocking(mode, AsFound: true);
        var batch = new LockBatch(home, table.SpaceId, [.. keys], locking);
        WriteResult result = batch.Run(locks, RouterOf(table, isTuple: false, locking), cancel);
        (tuples, locked) = (batch.Tuples, result.Outcome == WriteOutcome.Done ? batch : null);
        return result;
    }

    public void Settle()
    {
        Task<BranchAnswer>[] all = [.. unheard];
        unheard.Clear();
        foreach (Task<BranchAnswer> write in all)
        {
            if (Wait(write).Outcome is not WriteOutcome.Done and var outcome)
                throw new DbException(SqlStates.InternalError, $"unexpected result of writing a locked row: {outcome}");
        }
    }

    public WriteResult Insert(SpreadTable table, ReadOnlySpan<byte> tuple)
    {
        WriteResult result = OwnerToWrite(table, tuple, isTuple: true, out string? owner);
        if (owner is null)
            return result;
        if (owner == coordinator.Here)
            return home.Insert(table.SpaceId, tuple);
        using LockClient.Operation operation = locks.Begin(table.SpaceId);
        result = locks.AtHome.LockKeys(tuple, default);
        return result.Outcome == WriteOutcome.Done ? Write(table, owner, BranchWrite.Insert, default, tuple) : result;
    }

    public WriteResult Update(SpreadTable table, ReadOnlySpan<byte> oldPrimaryKey, ReadOnlySpan<byte> newTuple)
    {
        WriteResult result = OwnerToWrite(table, oldPrimaryKey, isTuple: false, out string? from);
        if (from is null)
            return result;
        result = OwnerToWrite(table, newTuple, isTuple: true, out string? to);
        if (to is null)
            return result;
        if (from == coordinator.Here && to == from)
            return home.Update(table.SpaceId, oldPrimaryKey, newTuple);
        if (from == to)
            return Change(table, from, BranchWrite.Update, oldPrimaryKey, newTuple);
        result = Lock(table, oldPrimaryKey, new RowLocking(RowLockMode.Update, AsFound: false), waits: true, out _);
        result = result.Outcome == WriteOutcome.Done ? Insert(table, newTuple) : result;
        return result.Outcome == WriteOutcome.Done ? Remove(table, BranchWrite.MoveOut, oldPrimaryKey) : result;
    }

    public WriteResult Delete(SpreadTable table, ReadOnlySpan<byte> primaryKey) => Remove(table, BranchWrite.Delete, primaryKey);

    private static bool AnyPlaced(IReadOnlyList<SpreadTable> tables) => tables.Any(table => table.Replicaset is not null);

    private bool IsAtOnePlace(IReadOnlyList<SpreadTable> tables) =>
        tables.SelectMany(table => ReachOf(table).Owners).Distinct().Count() == 1;

    private WriteResult Remove(SpreadTable table, BranchWrite write, ReadOnlySpan<byte> primaryKey)
    {
        WriteResult result = OwnerToWrite(table, primaryKey, isTuple: false, out string? owner);
        if (owner is null)
            return result;
        return owner == coordinator.Here ? home.Delete(table.SpaceId, primaryKey) : Change(table, owner, write, primaryKey, default);
    }

    /// <summary>
    /// Who has the row now (T3); null when the answer is the result: to wait for the table's lock, or that the row is no longer where the view has it.
    /// </summary>
    /// <param name="row">A tuple or a primary key.</param>
    /// <param name="locking">How the row is to be locked; the default for a write.</param>
    private WriteResult OwnerToWrite(
        SpreadTable table, ReadOnlySpan<byte> row, bool isTuple, out string? owner, RowLocking locking = default)
    {
        owner = null;
        if (!newest.TryGetValue(table.SpaceId, out ShardMap? map))
        {
            WriteResult locked = home.LockTable(table.SpaceId, TableLockMode.Write);
            if (locked.Outcome != WriteOutcome.Done)
                return locked;
            newest.Add(table.SpaceId, map = coordinator.Maps.Newest(home, table));
        }
        int bucket = BucketHash.Of(row, isTuple ? table.KeyFields : table.KeyInPrimary, table.BucketCount);
        if (map.IsUnplaced)
            throw Unplaced(table, bucket);
        if (isTuple)
            coordinator.KeysOf(table.SpaceId)?.Note(bucket, row);
        string now = map.OwnerOf(bucket);
        if ((locking.AsFound || (IsForLife && locking != RowLocking.ForKey)) && ReachOf(table).Map.OwnerOf(bucket) != now)
            return new WriteResult(IsForLife ? WriteOutcome.Conflict : WriteOutcome.Gone);
        if (now != coordinator.Here && locking != RowLocking.ForKey)
            (usedTables ??= [])[table.SpaceId] = table;
        if (now == coordinator.Here)
            WaitForParts(table, bucket);
        owner = now;
        return default;
    }

    /// <summary>
    /// Call this before a local row is locked, or read without a view. A prepared part may belong to a commit that its client has
    /// heard of. The statement must neither miss its rows nor take it for a concurrent holder, whose deleted rows it would skip.
    /// </summary>
    private void WaitForParts(SpreadTable table, int bucket) =>
        coordinator.WaitForPartsAsync(new ReadScope(table.SpaceId, bucket), cancel).GetAwaiter().GetResult();

    private static DbException Unplaced(SpreadTable table, int bucket) => new(
        SqlStates.ObjectNotInPrerequisiteState, $"Failed to get replicaset from bucket {bucket}: no replicaset of tier '{table.Tier}' is filled yet",
        hint: $"a tier's first replicaset gets the buckets when it has replication_factor instances: start them with --tier {table.Tier}; `picodata status` shows how many there are");

    private RowRouter RouterOf(SpreadTable table, bool isTuple, RowLocking locking) => (row, out place) =>
    {
        WriteResult result = OwnerToWrite(table, row, isTuple, out string? owner, locking);
        place = owner is null || owner == coordinator.Here ? null : locks.Admit(PlaceOf(owner, locking.AsFound));
        return result;
    };

    private WriteResult Lock(SpreadTable table, ReadOnlySpan<byte> primaryKey, RowLocking locking, bool waits, out ReadOnlySpan<byte> tuple)
    {
        tuple = default;
        WriteResult result = OwnerToWrite(table, primaryKey, isTuple: false, out string? owner, locking);
        if (owner is null)
            return result;
        if (owner == coordinator.Here)
            return locking.Apply(home, table.SpaceId, primaryKey, out tuple);
        using LockClient.Operation operation = locks.Begin(table.SpaceId);
        result = locks.AtHome.LockRow(primaryKey, locking.Mode);
        return result.Outcome == WriteOutcome.Done ? LockAt(owner, table, primaryKey.ToArray(), locking, waits, out tuple) : result;
    }

    private WriteResult LockAt(string owner, SpreadTable table, byte[] key, RowLocking locking, bool waits, out ReadOnlySpan<byte> tuple)
    {
        Place place = locks.Admit(PlaceOf(owner, needsView: locking.AsFound));
        Func<IBranch, ValueTask<BranchAnswer>> call = place.Ticket == 0 && locking.Mode < RowLockMode.NoKeyUpdate
            ? branch => LockUpgrade.ReadSharedAsync(branch, table.SpaceId, key, locking.AsFound, IsForLife)
            : branch => branch.LockAsync(table.SpaceId, key, locking.AsFound, locking.Mode);
        if (locking == RowLocking.ForKey)
            WaitApplied(owner);
        WriteResult result = Ask(place, table, call, waits, out tuple);
        if (result.Outcome == WriteOutcome.Done)
            place.NoteLocked();
        return result;
    }

    /// <summary>Before a read that has no view and waits for no writer. An owner of 0.2.0 does not look whether one of the home's parts is decided.</summary>
    private void WaitApplied(string owner)
    {
        if (owner != coordinator.Here && !coordinator.Gate.IsUpgraded)
            coordinator.Gate.AppliedAsync(coordinator.Owner(owner)).Wait(cancel);
    }

    /// <summary>Updates a row at its owner, or deletes it when the tuple is empty.</summary>
    private WriteResult Change(SpreadTable table, string owner, BranchWrite write, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        using LockClient.Operation operation = locks.Begin(table.SpaceId);
        if (locks.AtHome.AreAsked && LockChangeAtHome(table, owner, key, tuple) is { Outcome: not WriteOutcome.Done } obstacle)
            return obstacle;
        return Write(table, owner, write, key, tuple);
    }

    private WriteResult LockChangeAtHome(SpreadTable table, string owner, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        RowLockMode mode = !tuple.IsEmpty && KeepsKey(table, key, tuple) ? RowLockMode.NoKeyUpdate : RowLockMode.Update;
        WriteResult result = locks.AtHome.LockRow(key, mode);
        ReadOnlySpan<byte> old = default;
        if (result.Outcome == WriteOutcome.Done && HasOtherUniqueKeys(table))
            result = LockAt(owner, table, key.ToArray(), new RowLocking(mode, AsFound: false), waits: true, out old);
        return result.Outcome == WriteOutcome.Done ? locks.AtHome.LockKeys(tuple, old) : result;
    }

    private WriteResult Write(SpreadTable table, string owner, BranchWrite write, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        Place place = locks.Admit(PlaceOf(owner, needsView: false));
        if (write == BranchWrite.MoveOut && place.Ticket == 0)
            write = BranchWrite.Delete; // the owner may run 0.2.0, and waiters are at the home
        WriteResult result = default;
        if (!IsCertain(table, write, key, tuple))
            result = Ask(place, table, CallOf(write, table, key.ToArray(), tuple.ToArray()), waits: true, out _);
        else if (place.Ticket == 0)
            unheard.Add(place.AskAsync(CallOf(write, table, key.ToArray(), tuple.ToArray()))); // 0.2.0 takes updates one by one
        else if (place.Queue(write, table.SpaceId, key, tuple) is { } call)
            unheard.Add(call);
        if (result.Outcome == WriteOutcome.Done)
            place.CountWrites(1);
        if (unheard.Count >= coordinator.MostUnheardWrites)
            Settle();
        return result;
    }

    private static Func<IBranch, ValueTask<BranchAnswer>> CallOf(BranchWrite write, SpreadTable table, byte[] key, byte[] tuple) =>
        branch => branch.WriteAsync(write, table.SpaceId, key, tuple);

    /// <summary>Sends a request for one row, again after each brief wait for a lock.</summary>
    private WriteResult Ask(
        Place place, SpreadTable table, Func<IBranch, ValueTask<BranchAnswer>> call, bool waits, out ReadOnlySpan<byte> tuple)
    {
        while (true)
        {
            BranchAnswer answer = Wait(place.AnswerAsync(call));
            tuple = answer.Outcome == WriteOutcome.Done ? answer.Tuple.Span : default;
            if (locks.ResultOf(answer, place, table.SpaceId, waits, cancel) is { } result)
                return result;
        }
    }

    /// <summary>The row is locked, and the write needs no other lock: only an error can come of it.</summary>
    private bool IsCertain(SpreadTable table, BranchWrite write, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple) =>
        write != BranchWrite.Insert && locked?.SpaceId == table.SpaceId
        && (write == BranchWrite.Update ? locked.CoversUpdate(key, tuple)
            : !HasOtherUniqueKeys(table) && locked.Covers(key, RowLockMode.Update));

    private static bool KeepsKey(SpreadTable table, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple)
    {
        var own = new MsgPackWriter(32);
        BucketKeys.WriteKey(own, table, tuple);
        return key.SequenceEqual(own.WrittenSpan);
    }

    private bool HasOtherUniqueKeys(SpreadTable table) => home.Schema.Space(table.SpaceId)!.Indexes.Any(index => index.IsUnique && index.Id != 0);

    private bool TryGetElsewhere(string[] owners, uint spaceId, uint indexId, ReadOnlySpan<byte> fullKey, bool isLatest, out ReadOnlySpan<byte> tuple)
    {
        byte[] key = fullKey.ToArray();
        Task<byte[]>[] answers = [.. owners.Where(owner => owner != coordinator.Here).Select(owner => RowAtAsync(owner, spaceId, indexId, key, isLatest))];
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
            IEnumerable<KeyPart> parts = home.Schema.Space(table.SpaceId)?.Index(indexId)?.Parts ?? [];
            keyPlaces.Add((table.SpaceId, indexId), places = table.KeyInIndex(parts.Select(part => part.Path is null ? (int)part.Field : -1)));
        }
        return places;
    }
}
