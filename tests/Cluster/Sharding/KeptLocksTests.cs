using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Harness.Cluster;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// A transaction that has locked a parent keeps that lock until the parent's deleter can see the children. One table stands
/// for both: the parent is in bucket 1, and the children in buckets 2 and 3.
/// </summary>
[Collection(nameof(PlantsBugs))]
public sealed class KeptLocksTests
{
    private static readonly SpreadTable Parents = new(TestOwner.Table, 30, [0], [0]);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_parent_at_the_home_stays_locked_after_the_decision() => Assert.False(await IsFreeAfterDecisionAsync("home", 0.2));

    [Fact]
    public async Task A_parent_stays_locked_through_a_restart_of_its_owner() => Assert.False(await IsFreeAfterDecisionAsync("r2", 1));

    [Fact]
    public async Task The_parent_can_be_deleted_when_locks_are_freed_early()
    {
        PlantedBugs.FreesLocksEarly = true;
        try
        {
            Assert.True(await IsFreeAfterDecisionAsync("home", Patience.TotalSeconds));
        }
        finally
        {
            PlantedBugs.FreesLocksEarly = false;
        }
    }

    private static async Task<bool> IsFreeAfterDecisionAsync(string placeOfParent, double seconds)
    {
        var network = new MemoryNetwork();
        await using TestOwner r2 = await TestOwner.StartAsync("r2", network), r3 = await TestOwner.StartAsync("r3", network);
        await using Database home = await OpenHomeAsync();
        var options = new OwnersOptions
        {
            Cluster = TestOwner.Cluster,
            Name = "home",
            Term = () => 1,
            Process = new Guid(1, 0, 0, new byte[8]),
            AddressOf = name => $"{name}:1",
            Definitions = () => 0,
        };
        await using var owners = new Owners(network.From("home:1"), options, NullLogger.Instance);
        await using var coordinator = new Coordinator(home, "home", owners, new CoordinatorEnvironment { Random = new Random(1) });
        await coordinator.MoveAsync(Parents, [1], placeOfParent, CancellationToken.None);
        await coordinator.MoveAsync(Parents, [2], "r3", CancellationToken.None);
        await coordinator.MoveAsync(Parents, [3], placeOfParent == "home" ? "r2" : "r3", CancellationToken.None);
        byte[] parent = TestTables.Tuple(KeyIn(1));
        await RunAsync(coordinator, rows => TestTables.Done(rows.Insert(Parents, TestTables.Tuple(KeyIn(1), 0))), commits: true);
        await Poll.UntilAsync(() => !DecisionRows.AreIn(home));

        // somebody opens views: the children are decided, and wait to be applied
        await coordinator.Gate.EnterAsync(GateSide.Views, CancellationToken.None);
        Task inserting = Task.Run(() => RunAsync(coordinator, InsertChildren, commits: true));
        await Poll.UntilAsync(() => DecisionRows.AreIn(home));
        await (placeOfParent == "r2" ? r2.LosePowerAsync() : Task.CompletedTask);
        Task deleting = Task.Run(() => Poll.UntilAsync(() => CanDeleteAsync(coordinator, parent), "the parent is free"));

        bool isFree = await Poll.TryUntilAsync(() => deleting.IsCompleted, seconds);
        coordinator.Gate.Leave();
        await Task.WhenAll(inserting, deleting).WaitAsync(Patience);
        Assert.NotEmpty(r3.Rows());
        return isFree;

        void InsertChildren(IShardedTransaction rows)
        {
            Assert.Null(rows.ShareKey(Parents, parent, out _));
            TestTables.Done(rows.InsertAll(Parents, [TestTables.Tuple(KeyIn(2), 0), TestTables.Tuple(KeyIn(3), 0)], out _));
        }
    }

    private static async Task<bool> CanDeleteAsync(Coordinator coordinator, byte[] key)
    {
        bool isDeleted = false;
        try
        {
            await RunAsync(coordinator, rows => isDeleted = rows.Delete(Parents, key).Outcome == WriteOutcome.Done, commits: false);
        }
        catch (DbException away) when (away.SqlState == SqlStates.ConnectionFailure)
        {
            // the stream was one to the owner's earlier process
        }

        return isDeleted;
    }

    private static async Task<Database> OpenHomeAsync()
    {
        Database home = await Database.OpenAsync(new StorageOptions { Directory = "/data" }, new StorageEnvironment(new ModelledDisk()), CancellationToken.None);
        home.BeginReign(1);
        using Transaction setup = home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        TestTables.Create(setup, Parents.SpaceId, withSecondary: true);
        await home.WaitDurableAsync(setup.Commit(), CancellationToken.None);
        return home;
    }

    private static long KeyIn(int bucket) => Enumerable.Range(1, int.MaxValue).First(key => BucketHash.Of(TestTables.Tuple(key), [0], Parents.BucketCount) == bucket);

    private static async Task RunAsync(Coordinator coordinator, Action<IShardedTransaction> statement, bool commits)
    {
        using Transaction transaction = coordinator.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction rows = coordinator.Begin(transaction, IsolationLevel.ReadCommitted);
        transaction.BeginStatement();
        await rows.BeginStatementAsync([new ShardAccess(Parents, default, NeedsView: false)], readsHome: false, CancellationToken.None);
        statement(rows);
        rows.EndStatement();
        transaction.EndStatement();
        await (commits ? rows.CommitAsync() : default);
    }
}
