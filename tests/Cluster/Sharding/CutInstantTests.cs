using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;
using static Picodata.ClusterUnit.Sharding.StagedCluster;

namespace Picodata.ClusterUnit.Sharding;

public sealed class CutInstantTests
{
    /// <summary>Nothing holds the home's own commits, so its view must be the last thing that happens before OPEN.</summary>
    [Fact]
    public async Task A_cut_with_an_owners_commit_has_the_homes_commit_before_it()
    {
        await using StagedCluster cluster = await StartAsync("home", "r2");
        long[] keys = [KeyIn(1), KeyIn(2)];
        await cluster.Coordinator.Owner("r2").TrustAsync(CancellationToken.None);
        cluster.BeforeSending = () =>
        {
            // the owner is fenced already, so the first frame is HOLD
            cluster.BeforeSending = () => Task.CompletedTask;
            Insert(cluster.Coordinator.Database, keys[0]);
            Insert(cluster.R2.Database, keys[1]);
            return Task.CompletedTask;
        };

        long[] seen = [];
        await cluster.RunAsync(Read, commits: false, needsView: true);

        Assert.Equal(keys, seen);

        void Read(IShardedTransaction rows) => seen = Array.FindAll(keys, key => rows.TryGet(Table, 0, TestTables.Tuple(key), out _));
    }

    private static void Insert(Database database, long key)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        TestTables.Put(transaction, Table.SpaceId, key, key);
        transaction.Commit();
    }
}
