using Picodata.Core;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;
using static Picodata.ClusterUnit.Sharding.StagedCluster;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// A transaction that has locked a parent keeps that lock until the parent's deleter can see the children. One table stands
/// for both: the parent is in bucket 1, and the children in buckets 2 and 3.
/// </summary>
[Collection(nameof(PlantsBugs))]
public sealed class KeptLocksTests
{
    private static readonly byte[] Parent = TestTables.Tuple(KeyIn(1));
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
        await using StagedCluster cluster = await StartWithParentAsync("r2");
        CommitTurn.Hold undecided = cluster.Coordinator.Commits.Begin(Patience);
        Task inserting = InsertChildrenAsync(cluster);
        await Poll.UntilAsync(() => undecided.Waiters == 1, "all parts are prepared");
        var answers = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.R2.AskHome = async question =>
        {
            await answers.Task;
            return await cluster.Coordinator.AnswerPartAsync(question);
        };
        await cluster.R2.LosePowerAsync();
        Task deleting = UntilParentIsFreeAsync(cluster);

        bool wasFree = await Poll.TryUntilAsync(() => deleting.IsCompleted, 0.5);
        answers.SetResult();
        await deleting.WaitAsync(Patience);
        cluster.Coordinator.Commits.Release(undecided);

        Exception? refusal = await Record.ExceptionAsync(() => inserting);
        Assert.False(wasFree);
        Assert.Equal(SqlStates.ConnectionFailure, Assert.IsType<DbException>(refusal).SqlState);
        Assert.Empty(cluster.R3.Rows());
    }

    private static async Task<bool> IsFreeAfterDecisionAsync(double seconds)
    {
        await using StagedCluster cluster = await StartWithParentAsync("home");
        var applies = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        cluster.BeforeSending = () => DecisionRows.AreIn(cluster.Coordinator.Database) ? applies.Task : Task.CompletedTask;
        Task inserting = InsertChildrenAsync(cluster);
        await Poll.UntilAsync(() => DecisionRows.AreIn(cluster.Coordinator.Database));
        Task deleting = UntilParentIsFreeAsync(cluster);

        bool isFree = await Poll.TryUntilAsync(() => deleting.IsCompleted, seconds);
        applies.SetResult();
        await Task.WhenAll(inserting, deleting).WaitAsync(Patience);
        Assert.NotEmpty(cluster.R3.Rows());
        return isFree;
    }

    private static async Task<StagedCluster> StartWithParentAsync(string place)
    {
        StagedCluster cluster = await StartAsync(place, "r3", place == "home" ? "r2" : "r3");
        await cluster.RunAsync(rows => TestTables.Done(rows.Insert(Table, TestTables.Tuple(KeyIn(1), 0))), commits: true);
        await Poll.UntilAsync(() => !DecisionRows.AreIn(cluster.Coordinator.Database));
        return cluster;
    }

    private static Task InsertChildrenAsync(StagedCluster cluster) => Task.Run(() => cluster.RunAsync(InsertChildren, commits: true));

    private static void InsertChildren(IShardedTransaction rows)
    {
        Assert.Null(rows.ShareKey(Table, Parent, out _));
        TestTables.Done(rows.InsertAll(Table, [TestTables.Tuple(KeyIn(2), 0), TestTables.Tuple(KeyIn(3), 0)], out _));
    }

    private static Task UntilParentIsFreeAsync(StagedCluster cluster) =>
        Task.Run(() => Poll.UntilAsync(() => CanDeleteParentAsync(cluster), "the parent is free"));

    private static async Task<bool> CanDeleteParentAsync(StagedCluster cluster)
    {
        bool isDeleted = false;
        try
        {
            await cluster.RunAsync(rows => isDeleted = rows.Delete(Table, Parent).Outcome == WriteOutcome.Done, commits: false);
        }
        catch (DbException away) when (away.SqlState == SqlStates.ConnectionFailure)
        {
            // the stream was one to the owner's earlier process
        }

        return isDeleted;
    }
}
