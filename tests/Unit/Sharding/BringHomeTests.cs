using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;
using static Picodata.Unit.Sharding.OneMomentTests;
using static Picodata.Unit.Sharding.TestBank;

namespace Picodata.Unit.Sharding;

/// <summary>A transaction with a snapshot moves a table to the home only if that snapshot has the table's newest state.</summary>
public sealed class BringHomeTests
{
    [Theory]
    [InlineData("nothing")]
    [InlineData("insert")]
    [InlineData("update")]
    [InlineData("move")]
    public async Task A_change_at_another_replicaset_since_the_snapshot_is_a_conflict(string meanwhile)
    {
        await using TestShards shards = await StartAsync();
        long key = KeyAt(shards, "east");
        long added = Enumerable.Range(Accounts, 10_000).First(one => BucketOf(one) == BucketOf(key));
        using TestSession change = shards.Begin(IsolationLevel.RepeatableRead);
        await GetAsync(change, key);
        await (meanwhile switch
        {
            "insert" => InTransactionAsync(shards, IsolationLevel.ReadCommitted, session => session.RunAsync(
                TestShards.Spread.WriteOf(added), readsHome: false,
                sharded => sharded.Insert(TestShards.Spread, TestTables.Tuple(added, 1)).Wait)),
            "update" => WriteAsync(shards, key, 5),
            "move" => shards.Coordinator.MoveAsync(TestShards.Spread, [BucketOf(key)], "west", CancellationToken.None),
            _ => Task.CompletedTask,
        });

        change.Home.BeginStatement();
        TestTables.Done(change.Home.LockTable(TestShards.Table, TableLockMode.Exclusive));
        await change.Sharded.BeginStatementAsync(
            [new ShardAccess(TestShards.Spread, default, NeedsView: true)], readsHome: true, CancellationToken.None);
        if (meanwhile != "nothing")
        {
            DbException conflict = Assert.Throws<DbException>(() => change.Sharded.BringHome(TestShards.Spread, mayDrop: false));
            Assert.Equal(SqlStates.SerializationFailure, conflict.SqlState);
            return;
        }

        change.Sharded.BringHome(TestShards.Spread, mayDrop: false);
        change.Sharded.EndStatement();
        change.Home.EndStatement();
        await change.CommitAsync();
        Assert.Equal(Accounts, TestTables.Read(shards.Database, TestShards.Table).Count);
    }
}
