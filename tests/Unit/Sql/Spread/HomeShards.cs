using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>Spread tables whose rows are all at home: the engine goes every way that it goes for rows elsewhere, and the coordinator is next to nothing. It insists on the contract's protocol.</summary>
internal sealed class HomeShards(Database database) : IShards
{
    public bool HasSpread { get; private set; }

    public string Home => "home";

    /// <summary>Calls that reached rows.</summary>
    public int Calls { get; private set; }

    public int Announcements { get; private set; }

    public bool IsSpread(uint spaceId)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, true);
        return transaction.TryGet(SystemSpaces.Schema, 0, Key(spaceId), out _);
    }

    /// <summary>Called while a statement is planned.</summary>
    public Action Planning { get; set; } = () => { };

    public long RowsElsewhere { get; set; }

    public long EstimateRows(uint spaceId)
    {
        long rows = RowsElsewhere;
        Planning();
        return rows;
    }

    public IReadOnlyList<byte[]>? SampleOf(uint spaceId) => null;

    public Task SampleAsync(uint spaceId, CancellationToken cancel) => Task.CompletedTask;

    public IReadOnlyCollection<string> PlacesOf(Transaction? home, IReadOnlyList<ShardAccess> accesses) => ["home"];

    /// <summary>The table gets no map, so it stays at the home.</summary>
    public bool TryPlace(Transaction home, SpreadTable table) => true;

    public ValueTask ClaimAsync(SpreadTable table, CancellationToken cancel) => throw new NotSupportedException("there is one tier");

    public IOwnPart AdoptOwn(Guid block, int statements) => throw new NotSupportedException("no direct statements run here");

    /// <summary>Any name will do, because no row moves.</summary>
    public void CheckPlace(string replicaset)
    {
    }

    /// <summary>Never: all statements are to go the coordinator's way.</summary>
    public bool IsHere(Transaction home, SpreadTable table, int bucket, bool writes) => false;

    public bool IsHereNow(Transaction home, SpreadTable table, int bucket) => false;

    public ValueTask<IDisposable> AnnounceChangeAsync()
    {
        Announcements++;
        return new(Stream.Null);
    }

    /// <summary>The global tables of each announcement of rows.</summary>
    public List<IReadOnlyList<uint>> AnnouncedRows { get; } = [];

    public ValueTask<IDisposable> AnnounceRowsAsync(IReadOnlyList<uint> globalTables)
    {
        AnnouncedRows.Add(globalTables);
        return new(Stream.Null);
    }

    public IShardedTransaction Begin(Transaction home, IsolationLevel isolation) => new Part(this, home);

    /// <summary>Makes tables spread ones. Leaves out those that somebody has locked.</summary>
    public void Spread(IEnumerable<SpreadTable> tables)
    {
        foreach (SpreadTable table in tables.Where(table => !IsSpread(table.SpaceId)))
        {
            using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, false);
            transaction.BeginStatement();
            if (transaction.LockTable(table.SpaceId, TableLockMode.ShareWrite).Outcome == WriteOutcome.Done)
            {
                var row = new MsgPackWriter();
                row.WriteArrayHead(3);
                row.WriteString(SpreadTable.MapKey(table.SpaceId));
                row.WriteInt64(table.BucketCount);
                row.WriteArrayHead(1);
                row.WriteString("home");
                Assert.Equal(WriteOutcome.Done, transaction.Insert(SystemSpaces.Schema, row.WrittenSpan).Outcome);
                transaction.Commit();
                HasSpread = true;
            }
        }
    }

    private static byte[] Key(uint spaceId)
    {
        var key = new MsgPackWriter();
        key.WriteArrayHead(1);
        key.WriteString(SpreadTable.MapKey(spaceId));
        return key.ToArray();
    }

    private sealed class Part(HomeShards owner, Transaction home) : IShardedTransaction
    {
        public ExportedViews ExportViews(long number) => new(number, [], Task.CompletedTask);

        public ValueTask ImportViewsAsync(ExportedViews views, CancellationToken cancel) => default;

        public bool HasWrites => false;

        private readonly Stack<(IReadOnlyList<ShardAccess>?, List<IUnsentRows>)> suspended = [];
        private IReadOnlyList<ShardAccess>? running;

        public ValueTask BeginStatementAsync(IReadOnlyList<ShardAccess> accesses, bool readsHome, CancellationToken cancel)
        {
            running = accesses;
            home.OpenView();
            return ValueTask.CompletedTask;
        }

        public List<IUnsentRows> Unsent { get; private set; } = [];

        public void EndStatement() => (running, Unsent) = (null, []);

        public void RollbackStatement() => EndStatement();

        public void Suspend()
        {
            suspended.Push((running, Unsent));
            Unsent = [];
        }

        public void Resume() => (running, Unsent) = suspended.Pop();

        public bool TryGet(SpreadTable table, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple) => Use(table, true).TryGet(table.SpaceId, indexId, key, out tuple);

        public bool AreTogether(IReadOnlyList<SpreadTable> tables) => true;

        public IReadOnlyList<IndexCursor> Run(
            IReadOnlyList<SpreadTable> tables, ShardAccess? only, ReadOnlyMemory<byte> fragment, Func<IndexCursor> atHome)
        {
            Assert.All(tables, table => Use(table, true));
            return [atHome()];
        }

        public ExchangePlaces? PlacesOfExchange(IReadOnlyList<SpreadTable> tables)
        {
            Assert.All(tables, table => Use(table, true));
            return new ExchangePlaces(["home"], new ushort[tables[0].BucketCount]);
        }

        public IReadOnlyList<IndexCursor> Run(ExchangePlaces places, Func<int, byte[]> fragmentFor, Func<byte[], IndexCursor> atHome, bool isHeld) => [atHome(fragmentFor(0))];

        public void Measure()
        {
        }

        public IReadOnlyList<PlaceFigures> Figures => [];

        public IndexCursor OpenCursor(SpreadTable table, uint indexId, in KeyRange range, bool descending) => Use(table, true).OpenCursor(table.SpaceId, indexId, in range, descending);

        public WriteResult LockRow(SpreadTable table, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> tuple) => Use(table, false).LockRow(table.SpaceId, primaryKey, true, out tuple);

        public WriteResult LockFound(
            SpreadTable table, ReadOnlySpan<byte> primaryKey, RowLockMode mode, bool waits, out ReadOnlySpan<byte> tuple) =>
            Use(table, true).LockFound(table.SpaceId, primaryKey, mode, out tuple);

        public WriteResult LockAllFound(
            SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, RowLockMode mode, out IReadOnlyList<ReadOnlyMemory<byte>> tuples,
            bool deletes)
        {
            var newest = new List<ReadOnlyMemory<byte>>();
            tuples = newest;
            foreach (ReadOnlyMemory<byte> key in keys)
            {
                if (LockFound(table, key.Span, mode, true, out ReadOnlySpan<byte> tuple) is { Outcome: not WriteOutcome.Done } result)
                {
                    return result;
                }

                newest.Add(tuple.ToArray());
            }

            return default;
        }

        public Task? ShareKey(SpreadTable table, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> latest) =>
            Use(table, false).ShareKey(table.SpaceId, primaryKey, out latest);

        public Task? ShareKeys(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, out bool[] exist)
        {
            exist = new bool[keys.Count];
            return keys.Select(key => ShareKey(table, key.Span, out _)).FirstOrDefault(wait => wait is not null);
        }

        public Task? UpsertAll(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> tuples, UpsertRule rule, out UpsertOutcome[] outcomes)
        {
            outcomes = []; // the caller writes each row alone
            return null;
        }

        public WriteResult UpdateAll(
            SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, IReadOnlyList<ReadOnlyMemory<byte>> tuples, out int done)
        {
            for (done = 0; done < keys.Count; done++)
            {
                if (Update(table, keys[done].Span, tuples[done].Span) is { Outcome: not WriteOutcome.Done } result)
                {
                    return result;
                }
            }

            return default;
        }

        public Task<IAdoptedPart> AdoptAsync(
            string owner, Guid block, int statements, IReadOnlyList<int> savepoints, CancellationToken cancel) =>
            throw new NotSupportedException();

        public Task GiveUpWritesAsync(Action<ReadOnlyMemory<byte>> take, CancellationToken cancel) => Task.CompletedTask;

        public void Settle()
        {
            // every write is done at once here
        }

        public bool TryGetLatest(SpreadTable table, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple) => Use(table, false).TryGetLatest(table.SpaceId, indexId, key, out tuple);

        public WriteResult Insert(SpreadTable table, ReadOnlySpan<byte> tuple) => Use(table, false).Insert(table.SpaceId, tuple);

        public WriteResult InsertAll(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> tuples, out int done)
        {
            WriteResult result = default;
            for (done = 0; done < tuples.Count && (result = Insert(table, tuples[done].Span)).Outcome == WriteOutcome.Done; done++)
            {
            }

            return result;
        }

        public WriteResult Update(SpreadTable table, ReadOnlySpan<byte> oldPrimaryKey, ReadOnlySpan<byte> newTuple) => Use(table, false).Update(table.SpaceId, oldPrimaryKey, newTuple);

        public WriteResult Delete(SpreadTable table, ReadOnlySpan<byte> primaryKey, bool isMove) => Use(table, false).Delete(table.SpaceId, primaryKey);

        public bool CanLookUp(SpreadTable table) => false;

        public IKeyedRows LookUp(SpreadTable table, uint indexId, IReadOnlyList<ReadOnlyMemory<byte>> keys) =>
            throw new NotSupportedException();

        public int FindMissing(SpreadTable table, uint indexId, IReadOnlyList<ReadOnlyMemory<byte>> keys) =>
            keys.ToList().FindIndex(key => !TryGet(table, indexId, key.Span, out _));

        public void ConfirmViews(IReadOnlyList<SpreadTable> tables) => Use(tables[0], true);

        public void TryDefinition(SpreadTable table) => Use(table, true);

        public void DraftIndex(SpreadTable table, ReadOnlyMemory<byte> indexRow) => Use(table, true);

        public bool BringHome(SpreadTable table, bool mayDrop)
        {
            Assert.Equal(WriteOutcome.Done, Use(table, true).Delete(SystemSpaces.Schema, Key(table.SpaceId)).Outcome);
            return mayDrop;
        }

        public int Savepoint() => 0;

        public void Release(int savepoint)
        {
        }

        public void RollbackTo(int savepoint)
        {
        }

        public ValueTask<long> CommitAsync() => new(home.Commit());

        public void Rollback() => home.Rollback();

        public void Dispose() => Rollback();

        /// <summary>The call is one that the statement has announced, and may wait.</summary>
        private Transaction Use(SpreadTable table, bool reads)
        {
            Assert.False(Thread.CurrentThread.IsThreadPoolThread, "a call that may wait for an owner came on a thread of the pool");
            Assert.NotNull(running);
            Assert.Contains(running, access => access.Table.SpaceId == table.SpaceId && (access.NeedsView || !reads));
            owner.Calls++;
            return home;
        }
    }
}
