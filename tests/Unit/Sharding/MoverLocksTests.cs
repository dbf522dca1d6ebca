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

    private static Transaction BeginWriter(TestShards shards)
    {
        Transaction writer = shards.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        TestTables.Done(writer.LockTable(TestShards.Table, TableLockMode.Write));
        return writer;
    }

    private async Task<int> MillisecondsUntilRefusalAsync(TestShards shards, MoverLocks locks)
    {
        using Transaction mover = shards.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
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
