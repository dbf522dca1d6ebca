using Picodata.ClusterUnit.Replication;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A block has a row at "east", "west" and "north". Its decider "east" is lost for good (docs/internals/settling.md).</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
[Trait("speed", "slow")]
public sealed class SettlementTests
{
    private static readonly SpreadTable Table = SpreadLists.Spread;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30), FailoverTime = TimeSpan.FromSeconds(1.5);
    private static readonly long East = KeyIn(bucket => bucket % 3 == 0), West = KeyIn(bucket => bucket % 3 == 1);
    private static readonly long North = KeyIn(bucket => bucket % 6 == 2);

    [Fact]
    public async Task A_part_that_another_place_has_applied_is_committed_and_cannot_be_rolled_back()
    {
        await using SpreadBank bank = await StartAsync();
        await CommitAsync(bank, call => call.Kind == PartCall.Prepare || call is { Kind: PartCall.Commit, To: "north" });
        await Poll.UntilAsync(() => bank.Places["north"].Database.PreparedTransactions().Count == 0, "north has applied its part");

        // The part is applied in memory first. A power loss before the log has it would leave it prepared.
        await bank.Places["north"].Database.WaitDurableAsync(bank.Places["north"].Database.AppliedLsn, default);
        await ((SinglePlace)bank.Places["north"]).Owner.LosePowerAsync(Survival.Everything);
        await using LostPlace lost = await LoseAsync(bank);

        SettledTransaction planned = Assert.Single(await lost.PlanAsync());
        DbException refused = await Assert.ThrowsAsync<DbException>(() => lost.EndTransactionsAsync([], planned.Id));
        await lost.EndTransactionsAsync([]);

        Assert.Equal((true, SettlementReason.Applied, "west", "t3001"),
            (planned.IsCommitted, planned.Reason, planned.WaitsAt.Single(), planned.Tables.Single()));
        Assert.Contains("known to be committed", refused.Message, StringComparison.Ordinal);
        await FinishAsync(bank, lost, givesUp: false, East, West, North);
    }

    [Fact]
    public async Task The_home_decides_no_direct_transaction_with_a_part_at_a_settled_replicaset()
    {
        await using SpreadBank bank = await StartAsync();
        Decision stalled = bank.Coordinator.Decisions.Begin(Guid.NewGuid(), ["east"]);
        await using LostPlace lost = await LoseAsync(bank);

        await lost.EndTransactionsAsync([]);

        Assert.False(bank.Coordinator.Decisions.TryDecide(stalled));
    }

    [Fact]
    public async Task A_part_is_rolled_back_when_another_place_was_never_prepared()
    {
        await using SpreadBank bank = await StartAsync();
        await CommitAsync(bank, call => call is { Kind: PartCall.Prepare, To: "west" });
        await using LostPlace lost = await LoseAsync(bank);

        Assert.Equal(SettlementReason.Unprepared, Assert.Single(await lost.EndTransactionsAsync([])).Reason);
        await FinishAsync(bank, lost, givesUp: false);
    }

    [Fact]
    public async Task A_place_that_has_only_locked_rows_does_not_count_as_unprepared()
    {
        await using SpreadBank bank = await StartAsync();
        await CommitAsync(bank, call => call.Kind == PartCall.Prepare, northWrites: false);
        await ((SinglePlace)bank.Places["north"]).Owner.LosePowerAsync();
        await using LostPlace lost = await LoseAsync(bank);

        Assert.Equal(SettlementReason.Presumed, Assert.Single(await lost.PlanAsync()).Reason);
        Assert.Equal(SettlementReason.Archived, Assert.Single(await lost.EndTransactionsAsync(lost.Decided)).Reason);
        await FinishAsync(bank, lost, givesUp: false, East, West);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_logged_outcome_holds_when_a_run_is_interrupted_and_the_home_changes(bool rollsBack)
    {
        await using SpreadBank bank = await StartAsync();
        await CommitAsync(bank, call => call.Kind == PartCall.Prepare);
        await using LostPlace lost = await LoseAsync(bank);
        Guid id = Assert.Single(await lost.PlanAsync()).Id;

        bank.Calls.Passes = call => Task.FromResult(call.Kind != PartCall.Settle);
        await Assert.ThrowsAsync<DbException>(() => lost.EndTransactionsAsync([], rollsBack ? [id] : []));
        await bank.BeginReignAsync(Survival.Nothing);
        bank.Calls.Passes = _ => Task.FromResult(true);
        SettledTransaction again = Assert.Single(await lost.EndTransactionsAsync([]));

        Assert.Equal((!rollsBack, SettlementReason.Logged), (again.IsCommitted, again.Reason));
        await FinishAsync(bank, lost, givesUp: true, rollsBack ? [] : [West, North]);
    }

    [Fact]
    public async Task Nothing_is_decided_while_a_survivor_is_silent_and_lost_buckets_never_look_empty()
    {
        await using SpreadBank bank = await StartAsync();
        await CommitAsync(bank, call => call.Kind == PartCall.Prepare);
        await using LostPlace lost = await LoseAsync(bank);

        bank.Calls.Passes = call => Task.FromResult(call.To != "north");
        DbException silent = await Assert.ThrowsAsync<DbException>(() => lost.EndTransactionsAsync([]));
        Assert.Contains("north", silent.Message, StringComparison.Ordinal);
        Assert.Single(bank.Places["west"].Database.PreparedTransactions());
        bank.Calls.Passes = _ => Task.FromResult(true);
        await lost.EndTransactionsAsync([]);

        Assert.True(await HasAsync(bank, West));
        DbException closed = await Assert.ThrowsAsync<DbException>(() => HasAsync(bank, East));
        Assert.Equal((SqlStates.ConnectionFailure, "replicaset east is lost, and its buckets are not filled yet"),
            (closed.SqlState, closed.Message));
    }

    [Fact]
    public async Task An_expelled_decider_that_still_runs_ends_no_part()
    {
        await using SpreadBank bank = await StartAsync();
        await CommitAsync(bank, call => call.Kind == PartCall.Prepare);
        bank.Calls.Fates["east"] = ReplicasetFate.Lost;
        int commits = 0;

        bank.Calls.Passes = call =>
            Task.FromResult(call is not { Kind: PartCall.Commit, To: "west", IsAnswer: true } || Interlocked.Increment(ref commits) > 0);
        await Poll.UntilAsync(() => Volatile.Read(ref commits) >= 2, "west has answered the decider twice");

        Assert.Single(bank.Places["west"].Database.PreparedTransactions());
    }

    [Fact]
    public async Task A_decision_of_a_survivor_commits_the_archived_part_of_the_lost_place()
    {
        await using SpreadBank bank = await StartAsync();
        await CommitAsync(bank, call => call.Kind == PartCall.Prepare);
        await using LostPlace lost = await LoseAsync(bank, "west");

        Assert.Equal(SettlementReason.DecidedElsewhere, Assert.Single(await lost.EndTransactionsAsync([])).Reason);
        await FinishAsync(bank, lost, givesUp: false, East, West, North);
    }

    [Fact]
    public async Task An_archived_decision_commits_the_part_of_a_second_lost_place_that_is_filled_first()
    {
        await using SpreadBank bank = await StartAsync();
        await CommitAsync(bank, call => call.Kind == PartCall.Prepare);
        await using LostPlace east = await LostPlace.LoseAsync(bank, "east"), west = await LostPlace.LoseAsync(bank, "west");
        east.Expel();
        bank.Calls.Passes = _ => Task.FromResult(true);

        await Assert.ThrowsAsync<DbException>(() => east.EndTransactionsAsync(east.Decided));
        west.Expel();
        await west.EndTransactionsAsync([]);
        await west.FillAsync();
        await east.EndTransactionsAsync(east.Decided);

        await FinishAsync(bank, east, givesUp: false, East, West, North);
    }

    /// <summary>A rescue expels all at once, so no silent survivor stops the first settlement.</summary>
    [Fact]
    public async Task No_place_is_filled_before_the_decisions_of_all_lost_ones_are_recorded()
    {
        await using SpreadBank bank = await StartAsync();
        await CommitAsync(bank, call => call.Kind == PartCall.Prepare);
        await using LostPlace east = await LoseAsync(bank, "east"), west = await LoseAsync(bank, "west");

        DbException refused = await Assert.ThrowsAsync<DbException>(() => west.EndTransactionsAsync([]));
        Assert.Contains("east is lost too", refused.Message, StringComparison.Ordinal);
        await east.EndTransactionsAsync(east.Decided);
        await west.EndTransactionsAsync([]);
        await west.FillAsync();

        await FinishAsync(bank, east, givesUp: false, East, West, North);
    }

    private static long KeyIn(Func<int, bool> bucket) =>
        Enumerable.Range(1, 100).First(key => bucket(BucketHash.Of(TestTables.Tuple(key), [0], Table.BucketCount)));

    private static Task<SpreadBank> StartAsync() => SpreadBank.StartAsync(seed: 1, isReplicated: false, FailoverTime, hasNorth: true);

    /// <summary>Tries to commit the block, so that "west" is left with a prepared part. Only some calls between the owners pass.</summary>
    private static async Task CommitAsync(SpreadBank bank, Func<OwnerCall, bool> passes, bool northWrites = true)
    {
        bank.Calls.Passes = call => Task.FromResult(passes(call));
        using var block = new TestBlock(bank);
        foreach (long key in (long[])[East, West, North])
        {
            WriteResult Run(Transaction part) => key != North || northWrites
                ? part.Insert(Table.SpaceId, TestTables.Tuple(key, 0))
                : part.LockRow(Table.SpaceId, TestTables.Tuple(key));
            await Poll.UntilAsync(() => block.TryRunAsync(Table, key, Run), "a lease comes", pauseMs: 1);
        }

        await block.TryCommitAsync();
        Assert.Single(bank.Places["west"].Database.PreparedTransactions());
    }

    private static async Task<LostPlace> LoseAsync(SpreadBank bank, string name = "east")
    {
        LostPlace lost = await LostPlace.LoseAsync(bank, name);
        lost.Expel();
        bank.Calls.Passes = _ => Task.FromResult(true);
        return lost;
    }

    private static async Task<bool> HasAsync(SpreadBank bank, long key)
    {
        using Transaction home = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction sharded = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        await sharded.BeginStatementAsync(
            [Table.ReadOf(key)], readsHome: false, CancellationToken.None);
        return sharded.TryGet(Table, 0, TestTables.Tuple(key), out _);
    }

    private static async Task FinishAsync(SpreadBank bank, LostPlace lost, bool givesUp, params long[] expected)
    {
        await lost.FillAsync(givesUp);
        long[] keys =
            await bank.ReadAsync("at the end", Table, (home, all) => SpreadLists.ReadAll(home, all).Select(list => list.Key).ToArray());
        Assert.Equal(expected.Order(), keys);
        await Leftovers.CheckAsync(bank, "at the end");
    }
}
