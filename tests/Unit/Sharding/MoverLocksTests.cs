using Picodata.Core;
using Picodata.Harness;
using Picodata.Sharding;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Sharding;

public sealed class MoverLocksTests
{
    private readonly ManualTime time = new();

    [Fact]
    public async Task The_wait_grows_while_other_writers_are_in_the_way_each_time()
    {
        await using TestShards shards = await TestShards.StartAsync();
        var locks = new MoverLocks(time);
        var waits = new List<int>();
        for (int attempt = 0; attempt < 6; attempt++)
        {
            using Transaction writer = BeginWriter(shards);
            waits.Add(await MillisecondsUntilRefusalAsync(shards, locks));
        }

        Assert.Equal([100, 200, 400, 800, 1600, 1600], waits);
    }

    [Fact]
    public async Task The_wait_stays_short_behind_one_long_transaction()
    {
        await using TestShards shards = await TestShards.StartAsync();
        var locks = new MoverLocks(time);
        var waits = new List<int>();
        using Transaction longOne = BeginWriter(shards);
        for (int attempt = 0; attempt < 4; attempt++)
        {
            using Transaction shortOne = BeginWriter(shards);
            waits.Add(await MillisecondsUntilRefusalAsync(shards, locks));
        }

        Assert.Equal([100, 200, 100, 100], waits);
    }

    [Fact]
    public async Task A_request_without_a_wait_outlasts_the_mover_but_no_client()
    {
        await using TestShards shards = await TestShards.StartAsync(1, "east");
        using Transaction leader = BeginWriter(shards), first = Begin(shards), second = Begin(shards), third = Begin(shards);
        using var stop = new CancellationTokenSource();
        await using var coordinator = new Coordinator(
            shards.Database, TestShards.Home, shards.Owners.ForNextReign(), new CoordinatorEnvironment { Time = time });
        Task move = coordinator.MoveAsync(TestShards.Spread, [1], "east", stop.Token);

        Task? firstWait = WithoutWait(first, TableLockMode.Shared), secondWait = WithoutWait(second, TableLockMode.Shared);
        Assert.Null(WithoutWait(third, TableLockMode.ShareWrite));
        Assert.False(firstWait!.IsCompleted || secondWait!.IsCompleted);
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => move);
        await Task.WhenAll(firstWait, secondWait).WaitAsync(TimeSpan.FromSeconds(30));
        TestTables.Done(first.LockTable(TestShards.Table, TableLockMode.Shared));
        TestTables.Done(second.LockTable(TestShards.Table, TableLockMode.Shared));

        static Task? WithoutWait(Transaction transaction, TableLockMode mode) =>
            transaction.WaitForServerAlone(transaction.LockTable(TestShards.Table, mode).Wait!);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_cycle_through_a_queued_request_is_a_deadlock_unless_that_is_the_movers(bool isMover)
    {
        const uint other = TestShards.Table + 1;
        await using TestShards shards = await TestShards.StartAsync();
        using (Transaction setup = Begin(shards))
        {
            TestTables.Create(setup, other, withSecondary: false);
            setup.Commit();
        }

        using Transaction first = BeginWriter(shards), second = Begin(shards);
        using Transaction queued = isMover ? shards.Database.BeginInBackground() : Begin(shards);
        TestTables.Done(second.LockTable(other, TableLockMode.Exclusive));
        Assert.NotNull(queued.LockTable(TestShards.Table, TableLockMode.ShareWrite).Wait);
        Task secondWait = second.LockTable(TestShards.Table, TableLockMode.Write).Wait!;

        Task firstWait = first.LockTable(other, TableLockMode.Write).Wait!;

        Assert.Equal(isMover ? null : SqlStates.DeadlockDetected, (firstWait.Exception?.InnerException as DbException)?.SqlState);
        Assert.Equal(isMover, !new LockHolders(null!).Deadlocks.BlockersOf(queued).Any());
        queued.Dispose();
        Assert.True(secondWait.IsCompletedSuccessfully);
        second.Dispose();
        Assert.Equal(isMover, firstWait.IsCompletedSuccessfully);
    }

    private static Transaction Begin(TestShards shards) => shards.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);

    private static Transaction BeginWriter(TestShards shards)
    {
        Transaction writer = Begin(shards);
        TestTables.Done(writer.LockTable(TestShards.Table, TableLockMode.Write));
        return writer;
    }

    private async Task<int> MillisecondsUntilRefusalAsync(TestShards shards, MoverLocks locks)
    {
        using Transaction mover = Begin(shards);
        Task request = locks.LockAsync(mover, TestShards.Table, TableLockMode.ShareWrite, CancellationToken.None);
        int waited = 0;
        for (; time.Timers > 0; waited += 100)
        {
            time.Advance(TimeSpan.FromMilliseconds(100));
        }

        Assert.Equal(SqlStates.LockNotAvailable, (await Assert.ThrowsAsync<DbException>(() => request)).SqlState);
        return waited;
    }
}
