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
/// A decided transaction keeps its locks at the home until the owners have applied it. Writers would do without: they meet the prepared branch's lock at the owner.
/// The check of a foreign key does not. It locks the parent's key at the home alone, and then reads the newest row at the owner.
/// </summary>
[Collection(nameof(PlantsBugs))]
public sealed class KeptLocksTests
{
    private static readonly SpreadTable Parents = new(TestOwner.Table, 30, [0], [0]);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_foreign_key_does_not_find_a_parent_whose_deletion_is_decided() => Assert.False(await FindsParentAsync());

    [Fact]
    public async Task It_finds_the_parent_when_locks_are_freed_early()
    {
        PlantedBugs.FreesLocksEarly = true;
        try
        {
            Assert.True(await FindsParentAsync());
        }
        finally
        {
            PlantedBugs.FreesLocksEarly = false;
        }
    }

    private static async Task<bool> FindsParentAsync()
    {
        var network = new MemoryNetwork();
        await using TestOwner r2 = await TestOwner.StartAsync("r2", network), r3 = await TestOwner.StartAsync("r3", network);
        await using Database home = await OpenHomeAsync();
        var options = new OwnersOptions { Cluster = TestOwner.Cluster, Name = "home", Term = () => 1, Process = new Guid(1, 0, 0, new byte[8]), AddressOf = name => $"{name}:1", Definitions = () => 0 };
        await using var owners = new Owners(network.From("home:1"), options, NullLogger.Instance);
        await using var coordinator = new Coordinator(home, "home", owners, new CoordinatorEnvironment { Random = new Random(1) });
        await coordinator.MoveAsync(Parents, [.. Enumerable.Range(1, 15)], "r2", CancellationToken.None);
        await coordinator.MoveAsync(Parents, [.. Enumerable.Range(16, 15)], "r3", CancellationToken.None);
        long[] keys = [KeyIn(bucket: 1), KeyIn(bucket: 16)];
        await WriteAsync(coordinator, keys, (rows, key) => rows.Insert(Parents, TestTables.Tuple(key, 0)));
        await Poll.UntilAsync(() => !DecisionRows.AreIn(home));

        // somebody opens views: the deletion is decided, and waits to be applied
        await coordinator.Gate.EnterAsync(GateSide.Views, CancellationToken.None);
        Task deleting = Task.Run(() => WriteAsync(coordinator, keys, (rows, key) => rows.Delete(Parents, TestTables.Tuple(key))));
        await Poll.UntilAsync(() => DecisionRows.AreIn(home));

        bool isFound = await CheckKeyAsync(coordinator, TestTables.Tuple(keys[0]));
        await deleting.WaitAsync(Patience);
        Assert.Empty(r2.Rows());
        return isFound;
    }

    /// <summary>Does what the check of a foreign key does. Leaves the gate when the check has to wait for that, else behind it.</summary>
    private static async Task<bool> CheckKeyAsync(Coordinator coordinator, byte[] key)
    {
        using Transaction child = coordinator.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction rows = coordinator.Begin(child, IsolationLevel.ReadCommitted);
        child.BeginStatement();
        await rows.BeginStatementAsync([new ShardAccess(Parents, default, NeedsView: false)], readsHome: false, CancellationToken.None);
        bool isInGate = true;
        while (child.ShareKey(Parents.SpaceId, key) is { } wait)
        {
            // a lock that is freed early goes an instant behind the decision
            if (isInGate && !PlantedBugs.FreesLocksEarly)
            {
                isInGate = false;
                coordinator.Gate.Leave();
            }

            await wait.WaitAsync(Patience);
        }

        bool isFound = rows.TryGetLatest(Parents, 0, key, out _);
        if (isInGate)
        {
            coordinator.Gate.Leave();
        }

        return isFound;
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

    private static async Task WriteAsync(Coordinator coordinator, long[] keys, Func<IShardedTransaction, long, WriteResult> write)
    {
        using Transaction transaction = coordinator.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction rows = coordinator.Begin(transaction, IsolationLevel.ReadCommitted);
        transaction.BeginStatement();
        await rows.BeginStatementAsync([new ShardAccess(Parents, default, NeedsView: false)], readsHome: false, CancellationToken.None);
        foreach (long key in keys)
        {
            TestTables.Done(write(rows, key));
        }

        rows.EndStatement();
        transaction.EndStatement();
        await rows.CommitAsync();
    }
}
