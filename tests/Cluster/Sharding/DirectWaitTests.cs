using Picodata.Core;
using Picodata.Harness;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>Direct transactions wait at their owners, and the home finds their deadlocks (docs/internals/row-locks.md).</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class DirectWaitTests
{
    private static readonly SpreadTable Table = SpreadLists.Spread;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10), Stood = TimeSpan.FromMilliseconds(250);
    private static readonly long East = KeyAt(0), West = KeyAt(1);

    [Fact]
    public async Task The_younger_of_two_blocks_that_wait_at_different_owners_fails()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock first = await OpenAsync(bank, East), second = await OpenAsync(bank, West);
        (Task<bool> ofFirst, Task<bool> ofSecond) = (LockAsync(first, West), LockAsync(second, East));
        (TestBlock victim, Task<bool> failing, Task<bool> waiting) =
            first.Ticket < second.Ticket ? (first, ofFirst, ofSecond) : (second, ofSecond, ofFirst);

        Assert.False(await failing);

        Assert.Equal(SqlStates.DeadlockDetected, victim.Waits!.Error);
        Assert.False(waiting.IsCompleted);
        await victim.RollbackAsync();
        Assert.True(await waiting);
    }

    [Fact]
    public async Task A_block_fails_in_a_cycle_that_passes_through_the_lock_table_of_the_home()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank, East);
        using Transaction holder = Begin(bank), waiter = Begin(bank);
        using IShardedTransaction holding = await BeginAsync(bank, holder), waiting = await BeginAsync(bank, waiter);
        TestTables.Done(holding.Insert(Table, TestTables.Tuple(West, 0)));
        TestTables.Done(waiter.LockRow(SpreadLists.Whole, TestTables.Tuple(1)));
        Task atOwner = waiting.Insert(Table, TestTables.Tuple(East, 0)).Wait!;
        Task atHome = holder.LockRow(SpreadLists.Whole, TestTables.Tuple(1)).Wait!;
        Assert.Equal([block.Ticket], bank.Coordinator.TicketsAwaitedBy(waiter));

        Assert.False(await LockAsync(block, West));

        Assert.Equal(SqlStates.DeadlockDetected, block.Waits!.Error);
        await block.RollbackAsync();
        await atOwner.WaitAsync(Patience);
        Assert.False(atHome.IsCompleted);
    }

    [Fact]
    public async Task A_block_fails_in_a_cycle_in_which_it_waits_for_a_row_of_the_home()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank, East);
        using Transaction session = Begin(bank);
        using IShardedTransaction rows = await BeginAsync(bank, session);
        TestTables.Done(rows.Insert(Table, TestTables.Tuple(HomePartTests.AtHome, 0)));
        Task atOwner = rows.Insert(Table, TestTables.Tuple(East, 0)).Wait!;

        Assert.False(await LockAsync(block, HomePartTests.AtHome));

        Assert.Equal(SqlStates.DeadlockDetected, block.Waits!.Error);
        await block.RollbackAsync();
        await atOwner.WaitAsync(Patience);
    }

    [Fact]
    public async Task A_block_fails_in_a_cycle_in_which_a_session_waits_for_its_part_at_the_home()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank, HomePartTests.AtHome);
        using Transaction session = Begin(bank);
        using IShardedTransaction rows = await BeginAsync(bank, session);
        TestTables.Done(rows.Insert(Table, TestTables.Tuple(East, 0)));
        Task atHome = rows.Insert(Table, TestTables.Tuple(HomePartTests.AtHome, 0)).Wait!;

        Assert.False(await LockAsync(block, East));

        Assert.Equal(SqlStates.DeadlockDetected, block.Waits!.Error);
        await block.RollbackAsync();
        await atHome.WaitAsync(Patience);
    }

    /// <summary>The session waits for up to a second, because the block may have ended at another replicaset.</summary>
    [Fact]
    public async Task A_session_that_skips_locked_rows_is_no_member_of_a_cycle()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank, East);
        Assert.True(await block.TryRunAsync(Table, East, part =>
        {
            part.NoteEndElsewhere();
            return default;
        }));
        using Transaction session = Begin(bank);
        using IShardedTransaction rows = await BeginAsync(bank, session);
        long other = KeyAt(0, after: East);
        TestTables.Done(rows.Insert(Table, TestTables.Tuple(other, 0)));
        await rows.BeginStatementAsync([new ShardAccess(Table, default, NeedsView: true)], readsHome: false, CancellationToken.None);
        Database east = bank.Places["east"].Database;
        Task<WriteOutcome> skipping = Task.Run(
            () => rows.LockFound(Table, TestTables.Tuple(East), RowLockMode.Update, waits: false, out _).Outcome);
        await Poll.UntilAsync(() => east.UnnamedBlockers().Count > 0 || skipping.IsCompleted, pauseMs: 1);
        Assert.Empty(east.DirectWaits());

        Task<bool> waiting = LockAsync(block, other);

        Assert.Equal(WriteOutcome.MustWait, await skipping);
        rows.Dispose();
        Assert.True(await waiting);
    }

    [Fact]
    public async Task A_waiter_that_is_in_the_way_of_a_claim_is_left_to_the_home()
    {
        await using SpreadBank bank = await StartAsync();
        using Transaction home = Begin(bank);
        using IShardedTransaction holding = await BeginAsync(bank, home);
        TestTables.Done(holding.Insert(Table, TestTables.Tuple(East, 0)));
        using var block = new TestBlock(bank) { Waits = new TestWaits(Patience) };
        Task<bool> waiting = LockAsync(block, East);
        await Poll.UntilAsync(() => bank.Places["east"].Database.DirectWaits().Count > 0, seconds: Patience.TotalSeconds);

        Task granted = home.LockTable(Table.SpaceId, TableLockMode.Exclusive).Wait!;

        Assert.False(await waiting);
        Assert.Equal(HomeReason.Unavailable, block.Waits.Obstacle);
        await granted.WaitAsync(Patience);
    }

    [Theory]
    [InlineData(250, true)]
    [InlineData(251, false)]
    public void Only_waits_that_have_stood_together_are_a_deadlock(int milliseconds, bool isDeadlock)
    {
        var time = new ManualTime();
        var search = new DirectDeadlocks(new LockHolders(new LockUpgrade(() => true)), _ => [], time);
        Assert.Empty(search.VictimsAmong("east", Stood, [new(-1, -2)]));

        time.Advance(TimeSpan.FromMilliseconds(milliseconds));

        Assert.Equal(isDeadlock ? [-2] : [], search.VictimsAmong("west", Stood, [new(-2, -1)]));
    }

    [Fact]
    public void A_cycle_has_one_victim_and_its_other_waiters_go_on()
    {
        var search = new DirectDeadlocks(new LockHolders(new LockUpgrade(() => true)), _ => [], new ManualTime());
        List<TicketWait> east = [new(-1, -3), new(-9, -3)], west = [new(-3, -2), new(-2, -1), new(-8, -1)];
        Assert.Empty(search.VictimsAmong("east", Stood, east));

        Assert.Equal([-3], search.VictimsAmong("west", Stood, west));
        Assert.Empty(search.VictimsAmong("east", Stood, east));
    }

    private static long KeyAt(int place, long after = 0) =>
        Enumerable.Range(1, 100).First(key => key > after && BucketHash.Of(TestTables.Tuple(key), [0], Table.BucketCount) % 3 == place);

    private static Task<SpreadBank> StartAsync() => SpreadBank.StartAsync(seed: 1, isReplicated: false, TimeSpan.FromSeconds(2));

    private static Transaction Begin(SpreadBank bank) => bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);

    private static async Task<IShardedTransaction> BeginAsync(SpreadBank bank, Transaction home)
    {
        await Poll.UntilAsync(() => bank.Places.Values.All(place => place.Direct.HasAllTables));
        IShardedTransaction sharded = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        await sharded.BeginStatementAsync([], readsHome: false, CancellationToken.None);
        return sharded;
    }

    private static Task<bool> LockAsync(TestBlock block, long key) =>
        block.TryRunAsync(Table, key, transaction => transaction.Insert(Table.SpaceId, TestTables.Tuple(key, 0)));

    private static async Task<TestBlock> OpenAsync(SpreadBank bank, long key)
    {
        var block = new TestBlock(bank) { Waits = new TestWaits(Patience) };
        await Poll.UntilAsync(() => LockAsync(block, key), pauseMs: 1);
        return block;
    }
}
