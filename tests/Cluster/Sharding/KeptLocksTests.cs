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
    public async Task A_parent_at_the_home_stays_locked_after_the_decision() => Assert.False(await IsFreeAfterDecisionAsync(0.2));

    [Fact]
    public async Task The_parent_can_be_deleted_when_locks_are_freed_early()
    {
        PlantedBugs.FreesLocksEarly = true;
        try
        {
            Assert.True(await IsFreeAfterDecisionAsync(Patience.TotalSeconds));
        }
        finally
        {
            PlantedBugs.FreesLocksEarly = false;
        }
    }

    /// <summary>The owner has lost the lock, so it serves nobody until the transaction cannot commit any more.</summary>
    [Fact]
    public async Task A_parent_stays_locked_through_a_restart_of_its_owner()
    {
        await using Family family = await Family.StartAsync("r2");
        CommitTurn.Hold undecided = family.Coordinator.Commits.Begin(Patience);
        Task inserting = family.InsertChildrenAsync();
        await Poll.UntilAsync(() => undecided.Waiters == 1, "all parts are prepared");
        var answers = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        family.R2.AskHome = async question =>
        {
            await answers.Task;
            return await family.Coordinator.AnswerPartAsync(question);
        };
        await family.R2.LosePowerAsync();
        Task deleting = family.UntilParentIsFreeAsync();

        bool wasFree = await Poll.TryUntilAsync(() => deleting.IsCompleted, 0.5);
        answers.SetResult();
        await deleting.WaitAsync(Patience);
        family.Coordinator.Commits.Release(undecided);

        Exception? refusal = await Record.ExceptionAsync(() => inserting);
        Assert.False(wasFree);
        Assert.Equal(SqlStates.ConnectionFailure, Assert.IsType<DbException>(refusal).SqlState);
        Assert.Empty(family.R3.Rows());
    }

    private static async Task<bool> IsFreeAfterDecisionAsync(double seconds)
    {
        await using Family family = await Family.StartAsync("home");
        var applies = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        family.BeforeSending = () => DecisionRows.AreIn(family.Coordinator.Database) ? applies.Task : Task.CompletedTask;
        Task inserting = family.InsertChildrenAsync();
        await Poll.UntilAsync(() => DecisionRows.AreIn(family.Coordinator.Database));
        Task deleting = family.UntilParentIsFreeAsync();

        bool isFree = await Poll.TryUntilAsync(() => deleting.IsCompleted, seconds);
        applies.SetResult();
        await Task.WhenAll(inserting, deleting).WaitAsync(Patience);
        Assert.NotEmpty(family.R3.Rows());
        return isFree;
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

    /// <summary>A home and two owners, with the parent in place.</summary>
    private sealed class Family : IAsyncDisposable
    {
        private static readonly byte[] Parent = TestTables.Tuple(KeyIn(1));

        private readonly Owners owners;

        private Family(MemoryNetwork network, Database home, TestOwner r2, TestOwner r3)
        {
            var options = new OwnersOptions
            {
                Cluster = TestOwner.Cluster,
                Name = "home",
                Term = () => 1,
                Process = new Guid(1, 0, 0, new byte[8]),
                AddressOf = name => $"{name}:1",
                Definitions = () => 0,
            };
            owners = new Owners(new CuttingNetwork(network.From("home:1")) { Pause = () => BeforeSending() }, options, NullLogger.Instance);
            (Coordinator, R2, R3) = (new Coordinator(home, "home", owners, new CoordinatorEnvironment { Random = new Random(1) }), r2, r3);
            r2.AskHome = r3.AskHome = Coordinator.AnswerPartAsync;
        }

        public Coordinator Coordinator { get; }

        public TestOwner R2 { get; }

        public TestOwner R3 { get; }

        public Func<Task> BeforeSending { get; set; } = () => Task.CompletedTask;

        public static async Task<Family> StartAsync(string placeOfParent)
        {
            var network = new MemoryNetwork();
            var family = new Family(
                network, await OpenHomeAsync(), await TestOwner.StartAsync("r2", network), await TestOwner.StartAsync("r3", network));
            Coordinator coordinator = family.Coordinator;
            await coordinator.MoveAsync(Parents, [1], placeOfParent, CancellationToken.None);
            await coordinator.MoveAsync(Parents, [2], "r3", CancellationToken.None);
            await coordinator.MoveAsync(Parents, [3], placeOfParent == "home" ? "r2" : "r3", CancellationToken.None);
            await RunAsync(coordinator, rows => TestTables.Done(rows.Insert(Parents, TestTables.Tuple(KeyIn(1), 0))), commits: true);
            await Poll.UntilAsync(() => !DecisionRows.AreIn(coordinator.Database));
            return family;
        }

        public Task InsertChildrenAsync() => Task.Run(() => RunAsync(Coordinator, InsertChildren, commits: true));

        public Task UntilParentIsFreeAsync() =>
            Task.Run(() => Poll.UntilAsync(() => CanDeleteAsync(Coordinator, Parent), "the parent is free"));

        public async ValueTask DisposeAsync()
        {
            await Coordinator.DisposeAsync();
            await owners.DisposeAsync();
            await R2.DisposeAsync();
            await R3.DisposeAsync();
            await Coordinator.Database.DisposeAsync();
        }

        private static void InsertChildren(IShardedTransaction rows)
        {
            Assert.Null(rows.ShareKey(Parents, Parent, out _));
            TestTables.Done(rows.InsertAll(Parents, [TestTables.Tuple(KeyIn(2), 0), TestTables.Tuple(KeyIn(3), 0)], out _));
        }
    }
}
