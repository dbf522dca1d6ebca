using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>Branches over a stream: every call, and who may call (S5).</summary>
public sealed class RemoteBranchTests
{
    [Fact]
    public async Task Every_call_does_over_the_wire_what_it_does_here()
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        await using Owners owners = owner.Coordinator(new TestDecisions());
        await using IBranch branch = await BeginAsync(owners);
        var rows = new MsgPackWriter();
        for (int key = 1; key <= 20_000; key++)
            rows.WriteRaw(TestTables.Tuple(key, key * 1_000_000L));
        Assert.Equal(WriteOutcome.Done, (await branch.WriteAllAsync(BranchWrite.Insert, TestOwner.Table, rows.WrittenMemory)).Outcome);
        int savepoint = await branch.SavepointAsync();
        Assert.Equal(20_000, savepoint);
        await WriteAsync(branch, BranchWrite.Update, 1, 7);
        await WriteAsync(branch, BranchWrite.Delete, 2, 0);
        await branch.RollbackToAsync(savepoint);
        await branch.EndStatementAsync(takesBack: false);
        await branch.BeginStatementAsync(opensView: false, CancellationToken.None);
        await WriteAsync(branch, BranchWrite.Delete, 3, 0);
        await branch.EndStatementAsync(takesBack: true);
        Assert.Equal(savepoint, await branch.SavepointAsync());

        await branch.BeginStatementAsync(opensView: true, CancellationToken.None);
        Assert.Equal(TestTables.Tuple(3, 3_000_000), (await branch.GetAsync(TestOwner.Table, 0, TestTables.Tuple(3), isLatest: false)).ToArray());
        Assert.Equal(TestTables.Tuple(1, 1_000_000), (await branch.GetAsync(TestOwner.Table, 0, TestTables.Tuple(1), isLatest: true)).ToArray());
        Assert.Equal(0, (await branch.GetAsync(TestOwner.Table, 0, TestTables.Tuple(0), isLatest: false)).Length);
        Assert.Equal(Keys(5, 20_000), await KeysAsync(branch, branch.ScanAsync(TestOwner.Table, 0, new KeyRange(TestTables.Tuple(4), false, default, true), descending: false)));
        Assert.Equal(Keys(1, 19_999).Reverse(), await KeysAsync(branch, branch.ScanAsync(TestOwner.Table, 1, new KeyRange(default, true, TestTables.Tuple(20_000_000_000), false), descending: true)));
        var table = new SpreadTable(TestOwner.Table, 30, [0], [0]);
        Assert.Equal(Keys(1, 20_000).Where(key => BucketHash.Of(TestTables.Tuple(key), [0], 30) is 3 or 7), await KeysAsync(branch, branch.FindAsync(table, [3, 7])));
        BranchRows page = await branch.ScanAsync(TestOwner.Table, 0, KeyRange.All, descending: false);
        Assert.NotEqual(0, page.Scan);
        await branch.EndScanAsync(page.Scan);

        Assert.Equal(TestTables.Tuple(9, 9_000_000), (await branch.LockAsync(TestOwner.Table, TestTables.Tuple(9), asFound: true)).Tuple.ToArray());
        BranchAnswer duplicate = await branch.WriteAsync(BranchWrite.Insert, TestOwner.Table, default, TestTables.Tuple(9, 1));
        Assert.Equal((WriteOutcome.Duplicate, 0u), (duplicate.Outcome, duplicate.IndexId));
        Assert.Equal(WriteOutcome.Gone, (await branch.WriteAsync(BranchWrite.Delete, TestOwner.Table, TestTables.Tuple(0), default)).Outcome);
        DbException unknown = await Assert.ThrowsAsync<DbException>(async () => await branch.GetAsync(9999, 0, TestTables.Tuple(1), isLatest: false));
        Assert.Equal((SqlStates.UndefinedTable, "table 9999 does not exist"), (unknown.SqlState, unknown.Message));
        await await branch.CommitAsync();
        Assert.Equal(20_000, owner.Rows().Count);
        Assert.All(owner.Waited, lsn => Assert.Equal(42, lsn));
        Assert.Equal(3, owner.Waited.Count);
        await TakeAllAsync(await BeginAsync(owners), owner);
    }

    [Fact]
    public async Task A_lookup_answers_keys_in_their_order_until_its_page_is_full()
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        await using Owners owners = owner.Coordinator(new TestDecisions());
        await using IBranch branch = await BeginAsync(owners);
        byte[] rows = [.. Keys(1, 20_000).SelectMany(key => TestTables.Tuple(key, key * 1_000_000))];
        await branch.WriteAllAsync(BranchWrite.Insert, TestOwner.Table, rows);
        await branch.EndStatementAsync(takesBack: false);
        await branch.BeginStatementAsync(opensView: false, CancellationToken.None);
        const byte Nil = 0xc0;
        byte[] few = [.. TestTables.Tuple(7), .. TestTables.Tuple(0), .. TestTables.Tuple(2)];
        byte[] all = [.. Keys(1, 20_000).SelectMany(key => TestTables.Tuple(key))];

        byte[] found = (await branch.LookUpAsync(TestOwner.Table, 0, few)).ToArray();
        byte[] page = (await branch.LookUpAsync(TestOwner.Table, 0, all)).ToArray();

        Assert.Equal([.. TestTables.Tuple(7, 7_000_000), Nil, Nil, .. TestTables.Tuple(2, 2_000_000), Nil], found);
        Assert.InRange(page.Length, 1000, rows.Length - 1);
        Assert.Equal(Keys(1, 20_000).SelectMany(key => TestTables.Tuple(key, key * 1_000_000).Append(Nil)).Take(page.Length), page);
    }

    /// <summary>Rows that move, in pages; a key without a row is passed over.</summary>
    private static async Task TakeAllAsync(IBranch branch, TestOwner owner)
    {
        var keys = new MsgPackWriter();
        for (int key = 0; key <= 20_000; key++)
            keys.WriteRaw(TestTables.Tuple(key));
        var taken = new List<long>();
        int start = 0, pages = 0;
        do
        {
            BranchRows page = await branch.TakeAsync(TestOwner.Table, keys.WrittenMemory[start..]);
            Read(page.Rows.Span, taken);
            start = page.Scan == 0 ? keys.Length : start + page.Scan;
            pages++;
        }
        while (start < keys.Length);
        Assert.Equal(Keys(1, 20_000), taken);
        Assert.InRange(pages, 2, 20);
        await await branch.CommitAsync();
        await branch.DisposeAsync();
        Assert.Empty(owner.Rows());
    }

    [Fact]
    public async Task One_stream_serves_one_branch_after_the_other()
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        await using Owners owners = owner.Coordinator(new TestDecisions());
        for (int key = 0; key < 10; key++)
        {
            await using IBranch branch = await BeginAsync(owners);
            await WriteAsync(branch, BranchWrite.Insert, key, key);
            if (key % 2 == 0)
                await await branch.CommitAsync();
        }
        Assert.Equal(1, owner.Streams);
        Assert.Equal([0, 2, 4, 6, 8], owner.Rows().Keys);
    }

    [Theory]
    [InlineData(10, 10)]
    [InlineData(15_000, 12)]
    public async Task Only_a_few_idle_streams_keep_large_buffers(int count, int streams)
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        await using Owners owners = owner.Coordinator(new TestDecisions());
        foreach (int rowsEach in (int[])[count, 0])
        {
            var branches = new List<IBranch>();
            while (branches.Count < 10)
            {
                branches.Add(await BeginAsync(owners));
                var rows = new MsgPackWriter();
                for (int key = 0; key < rowsEach; key++)
                    rows.WriteRaw(TestTables.Tuple((branches.Count * 100_000) + key, (branches.Count * 100_000) + key));
                if (rowsEach > 0)
                    await branches[^1].WriteAllAsync(BranchWrite.Insert, TestOwner.Table, rows.WrittenMemory);
            }
            foreach (IBranch branch in branches)
                await branch.DisposeAsync();
        }
        Assert.Equal(streams, owner.Streams);
        Assert.Empty(owner.Rows());
    }

    [Fact]
    public async Task Rows_that_nobody_wants_any_more_are_not_made_to_their_end_and_the_branch_goes_on()
    {
        var endless = new EndlessRows();
        await using TestOwner owner = await TestOwner.StartAsync();
        owner.Fragments = endless;
        await using Owners owners = owner.Coordinator(new TestDecisions());
        await using IBranch branch = await BeginAsync(owners);
        await WriteAsync(branch, BranchWrite.Insert, 1, 10);
        for (int i = 0; i < 3; i++)
        {
            using var stop = new CancellationTokenSource();
            Task<BranchRows> rows = branch.RunAsync(new byte[] { 0x90 }, stop.Token).AsTask();
            await endless.Begun.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
            await stop.CancelAsync();
            Assert.Equal(SqlStates.QueryCanceled, (await Assert.ThrowsAsync<DbException>(() => rows.WaitAsync(TimeSpan.FromSeconds(30)))).SqlState);
        }
        Assert.Equal(TestTables.Tuple(1, 10), (await branch.GetAsync(TestOwner.Table, 0, TestTables.Tuple(1), isLatest: true)).ToArray());
        await await branch.CommitAsync();
        Assert.Equal([new(1, 10)], owner.Rows());
    }

    [Fact]
    public async Task A_branch_that_began_before_the_engine_opened_runs_its_fragments()
    {
        var endless = new EndlessRows();
        await using TestOwner owner = await TestOwner.StartAsync();
        await using Owners owners = owner.Coordinator(new TestDecisions());
        await using IBranch branch = await BeginAsync(owners);
        await WriteAsync(branch, BranchWrite.Insert, 1, 10);
        using var stop = new CancellationTokenSource();

        Task<BranchRows> rows = branch.RunAsync(new byte[] { 0x90 }, stop.Token).AsTask();
        await Poll.UntilAsync(() => owner.LooksForFragments > 1, "the fragment waits");
        owner.Fragments = endless;

        await Task.WhenAny(endless.Begun.WaitAsync(TestContext.Current.CancellationToken), rows);
        await stop.CancelAsync();
        Assert.Equal(SqlStates.QueryCanceled, (await Assert.ThrowsAsync<DbException>(() => rows)).SqlState);
    }

    [Fact]
    public async Task An_owner_that_is_starting_gives_an_error_that_drivers_retry()
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        await using Owners owners = owner.Coordinator(new TestDecisions());
        await using IBranch branch = await BeginAsync(owners);
        DbException starting = await Assert.ThrowsAsync<DbException>(() => branch.RunAsync(new byte[] { 0x90 }).AsTask());
        Assert.Equal((SqlStates.ConnectionFailure, "try again"), (starting.SqlState, starting.Hint));
    }

    /// <summary>Fragments whose first row never comes.</summary>
    private sealed class EndlessRows : IFragments
    {
        public SemaphoreSlim Begun { get; } = new(0);

        public IndexCursor Open(Transaction transaction, ReadOnlyMemory<byte> fragment, CancellationToken cancel) => new Endless(Begun, cancel);

        public ValueTask<bool> ComputeAsync(Func<bool> read) => new(Task.Run(read));

        private sealed class Endless(SemaphoreSlim begun, CancellationToken cancel) : IndexCursor
        {
            public override ReadOnlySpan<byte> Current => [];

            public override bool MoveNext()
            {
                begun.Release();
                cancel.WaitHandle.WaitOne();
                throw new DbException(SqlStates.QueryCanceled, "the rows are not wanted");
            }
        }
    }

    /// <summary>The statement's beginning has no answer: the write behind it is on its way while definitions are waited for.</summary>
    [Fact]
    public async Task Definitions_that_come_late_are_waited_for()
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        await using Owners owners = owner.Coordinator(new TestDecisions());
        owner.Lag = TimeSpan.FromMilliseconds(100);
        await using IBranch branch = await BeginAsync(owners);
        await WriteAsync(branch, BranchWrite.Insert, 1, 10);
        await await branch.CommitAsync();
        Assert.Equal([new(1, 10)], owner.Rows());
    }

    [Fact]
    public Task What_waits_for_a_lock_ends_when_its_coordinator_gives_up_and_another_gets_the_lock() => WaitAndGiveUpAsync(TimeSpan.FromMilliseconds(100));

    [Fact]
    [Trait("speed", "long")]
    public Task Who_waits_long_is_not_taken_for_lost() => WaitAndGiveUpAsync(BranchWire.Silence * 2);

    private static async Task WaitAndGiveUpAsync(TimeSpan after)
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        await using Owners owners = owner.Coordinator(new TestDecisions());
        await using IBranch holding = await BeginAsync(owners);
        await WriteAsync(holding, BranchWrite.Insert, 1, 10);
        using var cancel = new CancellationTokenSource();
        await using IBranch waiting = await owners.BeginAsync(TestOwner.Name, IsolationLevel.ReadCommitted, CancellationToken.None);
        await waiting.BeginStatementAsync(opensView: true, cancel.Token);
        Task<BranchAnswer> given = waiting.LockAsync(TestOwner.Table, TestTables.Tuple(1), asFound: false).AsTask();
        await Assert.ThrowsAsync<TimeoutException>(() => given.WaitAsync(after));
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => given);
        Task ReadAsync() => waiting.GetAsync(TestOwner.Table, 0, TestTables.Tuple(1), isLatest: false).AsTask();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(ReadAsync); // the cancelled statement reports no outage
        await waiting.BeginStatementAsync(opensView: false, CancellationToken.None);
        await Assert.ThrowsAsync<PeerException>(ReadAsync);
        await await holding.CommitAsync();
        await using IBranch next = await BeginAsync(owners);
        Assert.Equal(TestTables.Tuple(1, 10), (await next.LockAsync(TestOwner.Table, TestTables.Tuple(1), asFound: true)).Tuple.ToArray());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_later_coordinator_ends_the_branches_of_an_older_one_who_is_refused_from_then_on(bool isUpgraded)
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        owner.IsUpgraded = isUpgraded;
        var decisions = new TestDecisions();
        await using Owners old = owner.Coordinator(decisions), later = owner.Coordinator(decisions, term: 2);
        await using IBranch writing = await BeginAsync(old), preparing = await BeginAsync(old), decided = await BeginAsync(old);
        await WriteAsync(writing, BranchWrite.Insert, 1, 1);
        await WriteAsync(preparing, BranchWrite.Insert, 2, 2);
        await WriteAsync(decided, BranchWrite.Insert, 3, 3);
        Guid undecided = Id(2), committed = Id(3);
        await preparing.PrepareAsync(new PartPromise(undecided));
        await decided.PrepareAsync(new PartPromise(committed));
        decisions.Decide(committed);

        await using IBranch next = await BeginAsync(later);
        await next.ProgressAsync();
        Assert.Equal([undecided, committed], decisions.Asked.Order());
        Assert.Equal([new(3, 3)], owner.Rows());
        await WriteAsync(next, BranchWrite.Insert, 1, 11);
        await WriteAsync(next, BranchWrite.Insert, 2, 22);
        foreach (Func<Task> call in (Func<Task>[])[async () => await await writing.CommitAsync(), async () => await await decided.CommitPreparedAsync(), async () => await preparing.RollbackAsync()])
            await Assert.ThrowsAsync<PeerException>(call);
        Assert.Equal(SqlStates.ConnectionFailure, (await Assert.ThrowsAsync<DbException>(() => BeginAsync(old))).SqlState);
        Assert.Equal(SqlStates.ConnectionFailure, (await Assert.ThrowsAsync<DbException>(async () => await old.FenceAsync(TestOwner.Name, CancellationToken.None))).SqlState);
        await await next.CommitAsync();
        Assert.Equal([new(1, 11), new(2, 22), new(3, 3)], owner.Rows());
    }

    [Fact]
    public async Task A_branch_that_was_lost_with_an_earlier_primary_does_not_end_those_at_the_next()
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        await using Owners owners = owner.Coordinator(new TestDecisions());
        await using IBranch idle = await BeginAsync(owners);
        await WriteAsync(idle, BranchWrite.Insert, 1, 1);
        await owner.LosePowerAsync();
        await using IBranch later = await BeginAsync(owners);
        await WriteAsync(later, BranchWrite.Insert, 2, 2);

        await Assert.ThrowsAsync<PeerException>(() => WriteAsync(idle, BranchWrite.Insert, 3, 3));

        await await later.CommitAsync();
        Assert.Equal([new(2, 2)], owner.Rows());
    }

    /// <summary>The rows of the home say that there is a new coordinator, and he has not come yet.</summary>
    /// <summary>The database is closed by then: nothing of it may be looked at.</summary>
    [Fact]
    public async Task A_coordinator_that_comes_when_the_owner_has_stopped_is_refused()
    {
        Database database = await Database.OpenAsync(new StorageOptions { Directory = "/data" }, new StorageEnvironment(new ModelledDisk()), CancellationToken.None);
        var service = new BranchService(database, TestOwner.Cluster, (_, _) => default, null, TimeProvider.System, NullLogger.Instance);
        await service.DisposeAsync();
        await database.DisposeAsync();
        byte[] opening = new BranchOpening(TestOwner.Cluster, "home", 1, Guid.Empty, 1, StreamKind.First).Encode();
        PeerException refused = await Assert.ThrowsAsync<PeerException>(() => service.ServeAsync(opening, Stream.Null, CancellationToken.None));
        Assert.Equal("the instance is no longer primary", refused.Message);
    }

    [Fact]
    public async Task What_the_home_wrote_later_keeps_an_older_coordinator_from_committing()
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        await using Owners owners = owner.Coordinator(new TestDecisions());
        await using IBranch branch = await BeginAsync(owners);
        owner.Database.ContinueGlobalCopy().Note(new GlobalPosition(2, 100));
        await WriteAsync(branch, BranchWrite.Insert, 1, 1);
        Assert.Equal(SqlStates.SerializationFailure, (await Assert.ThrowsAsync<DbException>(async () => await branch.CommitAsync())).SqlState);
        await branch.DisposeAsync();
        await using IBranch another = await BeginAsync(owners);
        await WriteAsync(another, BranchWrite.Insert, 1, 1);
        await Assert.ThrowsAsync<DbException>(async () => await another.PrepareAsync(new PartPromise(Id(1))));
        Assert.Empty(owner.Rows());
        await Assert.ThrowsAsync<DbException>(async () => await owners.FenceAsync(TestOwner.Name, CancellationToken.None));
    }

    [Fact]
    public async Task A_coordinator_whose_reign_gets_a_new_term_goes_on()
    {
        long term = 1;
        await using TestOwner owner = await TestOwner.StartAsync();
        await using Owners owners = owner.Coordinator(new TestDecisions(), now: () => Volatile.Read(ref term));
        await using IBranch before = await BeginAsync(owners), over = await BeginAsync(owners);
        await WriteAsync(over, BranchWrite.Insert, 1, 1);
        Volatile.Write(ref term, 2);
        owner.Database.ContinueGlobalCopy().Note(new GlobalPosition(2, 100));
        Assert.Equal(SqlStates.SerializationFailure, (await Assert.ThrowsAsync<DbException>(async () => await over.CommitAsync())).SqlState);
        await over.DisposeAsync();
        for (int key = 1; key < 4; key++)
        {
            await using IBranch branch = await BeginAsync(owners);
            await WriteAsync(branch, BranchWrite.Insert, key, key);
            await await branch.CommitAsync();
        }
        Assert.Equal([1, 2, 3], owner.Rows().Keys);
        Assert.Equal(2, owner.Streams);
        await using Owners older = owner.Coordinator(new TestDecisions(), now: () => 1);
        await Assert.ThrowsAsync<DbException>(() => BeginAsync(older));
    }

    [Fact]
    public async Task A_certified_branch_guards_its_reads_until_it_ends()
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        await using Owners owners = owner.Coordinator(new TestDecisions());
        await using IBranch reader = await ReadAsync(), late = await ReadAsync(), refused = await ReadAsync(), writer = await ReadAsync();
        await reader.CertifyAsync();
        await WriteAsync(refused, BranchWrite.Insert, 1, 10);
        Assert.Equal(SqlStates.SerializationFailure, (await Assert.ThrowsAsync<DbException>(() => refused.CertifyAsync().AsTask())).SqlState);
        await refused.RollbackAsync();
        await await reader.CommitAsync();
        await WriteAsync(writer, BranchWrite.Insert, 1, 20);
        await writer.CertifyAsync();
        await writer.PrepareAsync(new PartPromise(Id(1)));
        await await writer.CommitPreparedAsync();
        Assert.Equal(SqlStates.SerializationFailure, (await Assert.ThrowsAsync<DbException>(() => late.CertifyAsync().AsTask())).SqlState);
        await using IBranch next = await ReadAsync();
        await next.CertifyAsync();

        async Task<IBranch> ReadAsync()
        {
            IBranch branch = await owners.BeginAsync(TestOwner.Name, IsolationLevel.Serializable, CancellationToken.None);
            await branch.BeginStatementAsync(opensView: true, CancellationToken.None);
            await branch.GetAsync(TestOwner.Table, 0, TestTables.Tuple(1), isLatest: false);
            return branch;
        }
    }

    [Fact]
    public async Task A_rollback_to_a_savepoint_frees_locks_without_another_call()
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        await using Owners owners = owner.Coordinator(new TestDecisions());
        await using IBranch holding = await BeginAsync(owners), waiting = await BeginAsync(owners);
        await WriteAsync(holding, BranchWrite.Insert, 1, 10);
        Task write = WriteAsync(waiting, BranchWrite.Insert, 1, 20);
        await holding.RollbackToAsync(0);
        await write.WaitAsync(TimeSpan.FromMinutes(1));
    }

    internal static Guid Id(int number) => new(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, (byte)number);

    internal static async Task<IBranch> BeginAsync(Owners owners)
    {
        IBranch branch = await owners.BeginAsync(TestOwner.Name, IsolationLevel.ReadCommitted, CancellationToken.None);
        await branch.BeginStatementAsync(opensView: false, CancellationToken.None);
        return branch;
    }

    internal static async Task WriteAsync(IBranch branch, BranchWrite write, long key, long value, uint table = TestOwner.Table) =>
        Assert.Equal(WriteOutcome.Done, (await branch.WriteAsync(write, table, TestTables.Tuple(key), TestTables.Tuple(key, value))).Outcome);

    private static IEnumerable<long> Keys(int first, int last) => Enumerable.Range(first, last - first + 1).Select(key => (long)key);

    private static async Task<List<long>> KeysAsync(IBranch branch, ValueTask<BranchRows> first)
    {
        var keys = new List<long>();
        for (BranchRows page = await first; ; page = await branch.ContinueAsync(page.Scan))
        {
            Read(page.Rows.Span, keys);
            if (page.Scan == 0)
                return keys;
        }
    }

    private static void Read(ReadOnlySpan<byte> rows, List<long> keys)
    {
        var reader = new MsgPackReader(rows);
        while (!reader.AtEnd)
        {
            int fields = reader.ReadArrayHead();
            keys.Add(reader.ReadInt64());
            for (; fields > 1; fields--)
                reader.ReadInt64();
        }
    }
}
