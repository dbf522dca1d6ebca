using Picodata.Core;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>What keeps a direct block safe until it ends, or the home has it (docs/internals/direct.md).</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class DirectBlockTests
{
    private static readonly SpreadTable Table = SpreadLists.Spread;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Keys whose rows are at the place "east".</summary>
    private static readonly long[] Keys = [.. Enumerable.Range(1, 100).Where(key => BucketHash.Of(TestTables.Tuple(key), [0], Table.BucketCount) % 3 == 0)];

    [Fact]
    public async Task Who_wants_the_table_waits_for_an_open_block_and_no_new_one_begins()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);
        using Transaction locker = Begin(bank);
        Task granted = locker.LockTable(Table.SpaceId, TableLockMode.Exclusive).Wait!;

        await Poll.UntilAsync(async () => !await bank.TryDirectlyAsync(Table, Keys[1], _ => default), pauseMs: 1);
        using var late = new TestBlock(bank);
        Assert.False(await InsertAsync(late, Keys[2]));
        Assert.False(await Poll.TryUntilAsync(() => granted.IsCompleted, 0.3));

        Assert.True(await block.TryCommitAsync());
        await granted.WaitAsync(Patience);
        Assert.Equal(Keys[..1], RowsOf(bank));
    }

    [Fact]
    public async Task The_home_has_the_table_locks_of_a_block_that_it_has_adopted()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);
        using Transaction home = Begin(bank), other = Begin(bank);
        using IShardedTransaction adopted = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);

        await block.HandOverAsync(adopted);

        Assert.NotNull(other.LockTable(Table.SpaceId, TableLockMode.ShareWrite).Wait);
        Assert.Equal([home], other.Blockers());
        Assert.False(await block.TryCommitAsync());
        await adopted.CommitAsync();
        Assert.Equal(Keys[..1], RowsOf(bank));
    }

    [Fact]
    public async Task An_adopted_block_can_take_a_strong_lock_on_its_own_table()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);
        using Transaction home = Begin(bank);
        using IShardedTransaction adopted = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        await block.HandOverAsync(adopted);

        await (home.LockTable(Table.SpaceId, TableLockMode.Exclusive).Wait ?? Task.CompletedTask).WaitAsync(Patience);

        await adopted.BeginStatementAsync([], readsHome: false, CancellationToken.None);
        TestTables.Done(adopted.Insert(Table, TestTables.Tuple(Keys[1], 0)));
        await adopted.CommitAsync();
        Assert.Equal(Keys[..2], RowsOf(bank));
    }

    [Fact]
    public async Task A_table_is_free_after_a_block_that_was_adopted_from_two_owners()
    {
        await using SpreadBank bank = await StartAsync();
        long west = Enumerable.Range(1, 100).First(key => BucketHash.Of(TestTables.Tuple(key), [0], Table.BucketCount) % 3 == 1);
        using TestBlock block = await OpenAsync(bank);
        await Poll.UntilAsync(() => InsertAsync(block, west), pauseMs: 1);
        using Transaction home = Begin(bank), other = Begin(bank);
        using IShardedTransaction adopted = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);

        await block.HandOverAsync(adopted);
        await adopted.CommitAsync();

        Assert.Equal(2, block.Owners);
        Assert.False(other.IsLockedIn(Table.SpaceId, TableLockMode.Write));
    }

    [Fact]
    public async Task A_circle_that_began_at_the_owner_is_found_at_home()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);
        using Transaction home = Begin(bank), otherHome = Begin(bank);
        using IShardedTransaction adopted = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted), other = bank.Coordinator.Begin(otherHome, IsolationLevel.ReadCommitted);
        await other.BeginStatementAsync([], readsHome: false, CancellationToken.None);
        TestTables.Done(otherHome.LockRow(SpreadLists.Whole, TestTables.Tuple(1)));
        Task<WriteResult> meeting = Task.Run(() => other.Insert(Table, TestTables.Tuple(Keys[0], 0)));

        await block.HandOverAsync(adopted);

        Task waiting = (await meeting.WaitAsync(Patience)).Wait!;
        Assert.False(waiting.IsCompleted);
        DbException circle = await Assert.ThrowsAsync<DbException>(() => home.LockRow(SpreadLists.Whole, TestTables.Tuple(1)).Wait!.WaitAsync(Patience));
        Assert.Equal(SqlStates.DeadlockDetected, circle.SqlState);
        adopted.Rollback();
        await waiting.WaitAsync(Patience);
    }

    [Fact]
    public async Task Rows_behind_one_that_meets_a_block_are_inserted_once()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);
        using Transaction home = Begin(bank), otherHome = Begin(bank);
        using IShardedTransaction adopted = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted), other = bank.Coordinator.Begin(otherHome, IsolationLevel.ReadCommitted);
        long[] keys = [200, 201, Keys[0], .. Enumerable.Range(202, 20)];
        ReadOnlyMemory<byte>[] rows = [.. keys.Select(key => TestTables.Tuple(key, 0))];
        await other.BeginStatementAsync([], readsHome: false, CancellationToken.None);
        await block.HandOverAsync(adopted);

        Task waiting = other.InsertAll(Table, rows, out int done).Wait!;
        adopted.Rollback();
        await waiting.WaitAsync(Patience);
        for (rows = rows[done..]; rows.Length > 0; rows = rows[done..])
        {
            Assert.NotEqual(WriteOutcome.Duplicate, other.InsertAll(Table, rows, out done).Outcome);
        }

        await other.CommitAsync();
        Assert.Equal(keys.Order(), await bank.ReadAsync("at the end", Table, (at, all) => SpreadLists.ReadAll(at, all).Select(list => list.Key)));
    }

    [Fact]
    public async Task A_block_is_adopted_without_the_statement_that_its_client_has_not_heard_of()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);
        await block.TryRunAsync(Table, Keys[1], transaction => transaction.Insert(Table.SpaceId, TestTables.Tuple(Keys[1], 0)), losesAnswer: true);

        using Transaction home = Begin(bank);
        using IShardedTransaction adopted = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        await block.HandOverAsync(adopted);
        await adopted.CommitAsync();

        Assert.Equal([Keys[0]], TestTables.Read(bank.Places["east"].Database, Table.SpaceId).Keys);
    }

    [Fact]
    public async Task A_part_that_has_missed_a_rollback_is_not_committed()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);
        KeyValuePair<string, int>[] savepoint = block.Savepoint();
        Assert.True(await block.TryRunAsync(Table, Keys[1], rows => rows.Insert(Table.SpaceId, TestTables.Tuple(Keys[1], 0))));

        await block.RollbackToAsync(savepoint, isHeard: () => false);

        Assert.False(await block.TryCommitAsync());
        Assert.Empty(TestTables.Read(bank.Places["east"].Database, Table.SpaceId));
    }

    [Fact]
    public async Task A_block_whose_lease_has_run_out_is_neither_committed_nor_adopted()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(0.5));
        using TestBlock block = await OpenAsync(bank);
        IBankPlace east = bank.Places["east"];
        east.Network.Cut("home1:1", east.Address);
        using (Transaction locker = Begin(bank))
        {
            await (locker.LockTable(Table.SpaceId, TableLockMode.Exclusive).Wait ?? Task.CompletedTask).WaitAsync(Patience);
            Assert.False(await block.TryCommitAsync());
        }

        east.Network.Mend("home1:1", east.Address);
        await NotAdoptedAsync(bank, block);
    }

    [Fact]
    public async Task No_block_begins_under_a_lease_that_is_about_to_run_out()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(2));
        using TestBlock open = await OpenAsync(bank);
        bank.Places["east"].Network.Cut("home1:1", bank.Places["east"].Address);

        await Poll.UntilAsync(async () =>
        {
            using var late = new TestBlock(bank);
            return !await late.TryRunAsync(Table, Keys[1], _ => default);
        }, pauseMs: 1);

        Assert.True(await open.TryCommitAsync());
    }

    [Fact]
    public async Task The_locks_of_a_block_whose_instance_has_gone_are_freed()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(20));
        (await OpenAsync(bank)).Dispose();

        await Poll.UntilAsync(() => bank.TryDirectlyAsync(Table, Keys[0], transaction => transaction.Insert(Table.SpaceId, TestTables.Tuple(Keys[0], 1))), pauseMs: 1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Statements_after_a_savepoint_are_never_committed_once_the_client_has_rolled_them_back(bool isHeard)
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);
        KeyValuePair<string, int>[] savepoint = block.Savepoint();
        Assert.True(await InsertAsync(block, Keys[1]) && await InsertAsync(block, Keys[2]));

        await block.RollbackToAsync(savepoint, () => isHeard);

        Assert.Equal(isHeard, await block.TryCommitAsync());
        if (!isHeard)
        {
            using Transaction home = Begin(bank);
            using IShardedTransaction adopted = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
            await block.HandOverAsync(adopted);
            await adopted.CommitAsync();
        }

        Assert.Equal(Keys[..1], RowsOf(bank));
    }

    [Theory]
    [InlineData("joined row")]
    [InlineData("table")]
    [InlineData("size")]
    [InlineData("end")]
    public async Task A_watched_block_may_stay_until_a_waiter_cannot_name_it_or_it_is_large_or_over(string cause)
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);
        using Transaction other = (cause == "joined row" ? bank.Places["east"].Database : bank.Home)
            .BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        Assert.True(cause != "joined row" || await block.TryCoordinateAsync("west", new SpreadStep(
            [new ShardAccess(Table, SpreadTable.AllBuckets, false)], true, rows => rows.Insert(Table, TestTables.Tuple(Keys[1], 0)))));
        Task<bool> mayStay = block.WatchAsync("east");
        Assert.False(mayStay.IsCompleted);

        _ = cause switch
        {
            "joined row" => other.LockRow(Table.SpaceId, TestTables.Tuple(Keys[0])).Wait,
            "table" => other.LockTable(Table.SpaceId, TableLockMode.Exclusive).Wait,
            "size" => block.TryRunAsync(Table, Keys[0], transaction => Enumerable.Range(1, Branch.LargeWrites)
                .Select(value => transaction.Update(Table.SpaceId, TestTables.Tuple(Keys[0]), TestTables.Tuple(Keys[0], value)))
                .ToList()[^1]),
            _ => block.RollbackAsync(),
        };

        Assert.False(await mayStay);
    }

    [Fact]
    public async Task A_fence_does_not_end_a_block()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);

        await bank.Owners.FenceAsync("east", CancellationToken.None);

        Assert.True(await block.TryCommitAsync());
    }

    private static Task<SpreadBank> StartAsync(TimeSpan? failoverTime = null) =>
        SpreadBank.StartAsync(seed: 1, isReplicated: false, failoverTime ?? Patience);

    private static Transaction Begin(SpreadBank bank) => bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);

    private static long[] RowsOf(SpreadBank bank) => [.. TestTables.Read(bank.Places["east"].Database, Table.SpaceId).Keys];

    private static Task<bool> InsertAsync(TestBlock block, long key) => block.TryRunAsync(Table, key, transaction => transaction.Insert(Table.SpaceId, TestTables.Tuple(key, 0)));

    /// <summary>A block that has inserted the first key.</summary>
    private static async Task<TestBlock> OpenAsync(SpreadBank bank)
    {
        var block = new TestBlock(bank);
        await Poll.UntilAsync(() => InsertAsync(block, Keys[0]), pauseMs: 1);
        return block;
    }

    private static async Task NotAdoptedAsync(SpreadBank bank, TestBlock block)
    {
        using Transaction home = Begin(bank);
        using IShardedTransaction sharded = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        Assert.Equal(SqlStates.SerializationFailure, (await Assert.ThrowsAsync<DbException>(() => block.HandOverAsync(sharded))).SqlState);
        Assert.Empty(RowsOf(bank));
    }
}
