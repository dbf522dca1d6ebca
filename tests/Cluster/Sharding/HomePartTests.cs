using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>The home runs direct statements on its own rows, and decides the blocks that write there (docs/internals/direct.md).</summary>
public sealed class HomePartTests
{
    private static readonly SpreadTable Table = SpreadLists.Spread;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly long East = KeyWith(remainder: 0);

    /// <summary>A key of the lists' table whose bucket the home has.</summary>
    public static long AtHome { get; } = KeyWith(remainder: 2);

    [Fact]
    public async Task A_block_that_the_home_has_decided_is_whole_after_the_home_has_lost_its_power()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await WriteAsync(bank, East, AtHome);
        bank.Calls.Passes = call => Task.FromResult(call.Kind is not (PartCall.Commit or PartCall.Ask));

        Assert.True(await block.TryCommitAsync());
        await bank.BeginReignAsync(Harness.Disk.Survival.Nothing);
        bank.Calls.Passes = _ => Task.FromResult(true);

        Assert.Equal(new[] { East, AtHome }.Order(), await KeysAsync(bank));
        await Leftovers.CheckAsync(bank, "after the new reign");
    }

    [Fact]
    public async Task A_block_commits_a_row_of_a_table_that_only_the_home_has()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await WriteAsync(bank, East);
        const long whole = SpreadLists.FirstWhole;

        Assert.True(await block.TryRunAsync(null, whole, part => part.Insert(SpreadLists.Whole, TestTables.Tuple(whole, 0))));
        Assert.True(await block.TryCommitAsync());

        Assert.Equal(new[] { East, whole }, await KeysAsync(bank));
    }

    [Fact]
    public async Task No_other_replicaset_decides_a_statement_that_writes_at_the_home()
    {
        await using SpreadBank bank = await StartAsync();
        var step = new SpreadStep([Table.WriteOf(East)], Writes: true, rows =>
        {
            TestTables.Done(rows.Insert(Table, TestTables.Tuple(East, 0)));
            return rows.Insert(Table, TestTables.Tuple(AtHome, 0));
        });

        Assert.False(await bank.TryCoordinateAsync("east", step));

        Assert.True(await bank.TryCoordinateAsync("home", step));
        Assert.Equal(new[] { East, AtHome }.Order(), await KeysAsync(bank));
    }

    [Fact]
    public async Task A_statement_at_the_home_does_not_read_by_the_old_map_while_a_move_ends()
    {
        await using SpreadBank bank = await StartAsync();
        IDirectTicket ticket = bank.DirectAt("home").Begin();
        Assert.True(ticket.Admits(Table, BucketOf(AtHome)));

        // The mover commits between the announcement and its end.
        using IDisposable announced = await bank.Coordinator.Leases.AnnounceAsync(Table.SpaceId);

        Assert.False(ticket.Holds);
    }

    [Fact]
    public async Task The_home_does_not_write_a_bucket_whose_keys_the_mover_keeps()
    {
        await using SpreadBank bank = await StartAsync();
        int other = BucketOf(AtHome) == 2 ? 5 : 2;
        Assert.True(await bank.MoveAsync(Table, "east", bucket => bucket == other, keepsKeys: true, next: [BucketOf(AtHome)]));

        Assert.False(await bank.TryDirectlyAsync(Table, AtHome, Insert(AtHome)));

        bank.Coordinator.EndMoves();
        Assert.True(await bank.TryDirectlyAsync(Table, AtHome, Insert(AtHome)));
    }

    [Fact]
    public async Task A_ticket_of_the_home_does_not_outlast_a_claim_of_buckets()
    {
        await using SpreadBank bank = await StartAsync();
        IDirectTicket ticket = bank.DirectAt("home").Begin();
        using Transaction look = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);

        // The claim of the mover's table lock does not end while a session waits for the same lock.
        ShardMap map = bank.Coordinator.Maps.Newest(look, Table);
        using IDisposable claimed = bank.Coordinator.Leases.ClaimBuckets(Table.SpaceId, map, [BucketOf(AtHome)]);

        Assert.False(ticket.Holds);
    }

    [Fact]
    public async Task A_commit_at_the_home_alone_does_not_end_a_hold()
    {
        await using SpreadBank bank = await StartAsync();
        CommitTurn.Hold hold = bank.Coordinator.Commits.Begin(TimeSpan.FromSeconds(1));

        Assert.True(await bank.TryDirectlyAsync(Table, AtHome, Insert(AtHome)));

        Assert.True(bank.Coordinator.Commits.Release(hold));
    }

    [Fact]
    public async Task A_lock_that_does_not_wait_for_sessions_goes_on_when_a_rollback_has_freed_its_table()
    {
        await using SpreadBank bank = await StartAsync();
        using var block = new TestBlock(bank);
        Assert.True(await block.TryRunAsync(null, 0, part => part.Insert(SpreadLists.Whole, TestTables.Tuple(SpreadLists.FirstWhole, 0))));
        KeyValuePair<string, int>[] savepoint = block.Savepoint();
        Assert.True(await block.TryRunAsync(Table, AtHome, Insert(AtHome)));
        using Transaction locker = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        Task next = locker.WaitForServerAlone(locker.LockTable(Table.SpaceId, TableLockMode.Exclusive).Wait!)!;

        await block.RollbackToAsync(savepoint, isHeard: () => true);

        await next.WaitAsync(Patience);
        Assert.True(await block.TryCommitAsync());
    }

    [Fact]
    public async Task A_lock_that_does_not_wait_for_sessions_waits_until_a_part_at_the_home_is_adopted()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await WriteAsync(bank, AtHome);
        using Transaction locker = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        Task granted = locker.LockTable(Table.SpaceId, TableLockMode.Exclusive).Wait!;
        Task next = locker.WaitForServerAlone(granted)!;
        Assert.False(next.IsCompleted);
        Assert.False(await block.WatchAsync("home"));

        using Transaction adopted = block.BeginAtHome(IsolationLevel.ReadCommitted);

        await next.WaitAsync(Patience);
        Assert.Null(locker.WaitForServerAlone(granted));
        Assert.True(adopted.HasWrites);
    }

    private static Task<SpreadBank> StartAsync() => SpreadBank.StartAsync(1, isReplicated: false, TimeSpan.FromSeconds(2));

    private static int BucketOf(long key) => BucketHash.Of(TestTables.Tuple(key), [0], Table.BucketCount);

    private static long KeyWith(int remainder) => Enumerable.Range(100, 100).First(key => BucketOf(key) % 3 == remainder);

    private static Func<Transaction, WriteResult> Insert(long key) => part => part.Insert(Table.SpaceId, TestTables.Tuple(key, 0));

    private static async Task<TestBlock> WriteAsync(SpreadBank bank, params long[] keys)
    {
        var block = new TestBlock(bank);
        foreach (long key in keys)
        {
            Assert.True(await block.TryRunAsync(Table, key, Insert(key)));
        }

        return block;
    }

    private static async Task<long[]> KeysAsync(SpreadBank bank) =>
        [.. (await bank.ReadAsync("at the end", Table, SpreadLists.ReadAll)).Select(list => list.Key)];
}
