using Picodata.ClusterUnit.Replication;
using Picodata.Core;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A block with a row at "east", which decides it, and one at "west", while each step of its commit goes wrong (docs/internals/direct.md).</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class WideBlockTests
{
    private static readonly SpreadTable Table = SpreadLists.Spread;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30), FailoverTime = TimeSpan.FromSeconds(4);
    private static readonly long East = KeysAt(0).First(), West = KeysAt(1).First();
    private static readonly long[] Both = [.. new[] { East, West }.Order()];

    [Theory]
    [InlineData("")]
    [InlineData("east")]
    [InlineData("west")]
    [InlineData("east west")]
    public async Task A_decided_block_is_whole_whoever_loses_its_power_before_the_part_has_heard_of_it(string lost)
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);
        bank.Calls.Passes = call => Task.FromResult(call.Kind == PartCall.Prepare);
        Assert.True(await block.TryCommitAsync());
        Assert.False(await bank.TryDirectlyAsync(Table, West, _ => default));

        foreach (string name in lost.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            await OwnerOf(bank, name).LosePowerAsync();
        }

        bank.Calls.Passes = call => Task.FromResult(call.Kind == PartCall.Ask);
        Assert.Equal(Both, await RowsAsync(bank));

        bank.Calls.Passes = _ => Task.FromResult(true);
        await Poll.UntilAsync(() => !DecisionRows.AreIn(bank.Places["east"].Database), "the decision is forgotten");
    }

    [Fact]
    public async Task A_part_that_has_promised_keeps_that_when_its_power_goes()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);
        TestOwner west = OwnerOf(bank, "west");
        west.Disk.PowerLossAt = west.Disk.Operations + 1;
        bank.Calls.Passes = call => Task.FromResult(call.Kind == PartCall.Prepare);

        bool isCommitted = await block.TryCommitAsync();

        await west.LosePowerAsync();
        await block.RollbackAsync();
        bank.Calls.Passes = _ => Task.FromResult(true);
        Assert.False(isCommitted);
        Assert.Empty(await RowsAsync(bank));
    }

    [Fact]
    public async Task A_block_whose_decider_is_lost_before_it_has_decided_is_rolled_back_and_frees_its_row()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);
        TestOwner east = OwnerOf(bank, "east");
        east.Disk.PowerLossAt = east.Disk.Operations + 1;

        await Assert.ThrowsAsync<DbException>(block.TryCommitAsync);
        await east.LosePowerAsync();

        Assert.Empty(await RowsAsync(bank));
        await Poll.UntilAsync(() => bank.TryDirectlyAsync(Table, West, transaction => transaction.Insert(Table.SpaceId, TestTables.Tuple(West, 0))), pauseMs: 1);
        Assert.Equal([West], await RowsAsync(bank));
    }

    [Fact]
    public async Task The_home_commits_a_block_whose_promise_was_not_heard()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);
        bank.Calls.Passes = call => Task.FromResult(call is not { Kind: PartCall.Prepare, IsAnswer: true });

        Assert.False(await block.TryCommitAsync());

        using Transaction home = Begin(bank);
        using IShardedTransaction adopted = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        await block.HandOverAsync(adopted);
        await adopted.CommitAsync();
        Assert.Equal(Both, await RowsAsync(bank));
    }

    [Fact]
    public async Task A_block_is_not_decided_behind_a_view_that_its_lease_has_not_kept_away()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(20));
        using TestBlock block = await OpenAsync(bank);
        (Task<bool> commit, TaskCompletionSource goOn) = await CommitUntilPreparedAsync(bank, block);

        OwnerOf(bank, "west").Time.Skip(LeaseWire.LifeOf(bank.FailoverTime));
        await using IBranch cut = await BeginAsync(bank.Owners, "west"), reader = await BeginAsync(bank.Owners, "west");
        await cut.HoldAsync(1, Patience, default);
        await cut.OpenCutAsync(new OpenOrder(ViewUses.None, null, [], []), default);
        await reader.TryBeginStatementAsync(1, default, default);
        goOn.SetResult();

        Assert.False(await commit);
    }

    [Fact]
    public async Task A_cut_with_closed_buckets_at_another_owner_is_no_snapshot()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(20));
        using TestBlock block = await OpenAsync(bank);
        (Task<bool> commit, TaskCompletionSource goOn) = await CommitUntilPreparedAsync(bank, block);
        await Poll.UntilAsync(TryBeginAsync, "an undecided part closes nothing", pauseMs: 1);

        bank.Calls.Passes = call => Task.FromResult(call.Kind != PartCall.Ask);
        OwnerOf(bank, "west").Time.Skip(LeaseWire.LifeOf(bank.FailoverTime));

        Assert.False(await TryBeginAsync());
        goOn.SetResult();
        await commit;

        async Task<bool> TryBeginAsync()
        {
            using var reader = new TestBlock(bank) { Snapshot = new TestSnapshot() };
            return await reader.TryRunAsync(Table, East, _ => default);
        }
    }

    [Fact]
    public async Task A_hold_keeps_a_decider_from_deciding()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(20));
        using TestBlock block = await OpenAsync(bank);
        (Task<bool> commit, TaskCompletionSource goOn) = await CommitUntilPreparedAsync(bank, block);
        await using IBranch east = await BeginAsync(bank.Owners, "east");
        Assert.Empty((await east.HoldAsync(1, Patience, default)).Decided);

        goOn.SetResult();
        Assert.False(await Poll.TryUntilAsync(() => commit.IsCompleted, 0.3));

        Assert.True((await east.OpenCutAsync(new OpenOrder(ViewUses.None, null, [], []), default)).IsOpen);
        Assert.True(await commit);
    }

    [Fact]
    public async Task A_cut_without_the_decider_does_not_serve_the_buckets_of_its_block()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(0.4));
        using TestBlock block = await OpenAsync(bank);
        bank.Calls.Passes = call => Task.FromResult(call.Kind == PartCall.Prepare);
        Assert.True(await block.TryCommitAsync());

        // The first cut holds "west" alone. A later one includes the decider, and so learns the outcome.
        Assert.True(await ReadKeyAsync(bank, West));
    }

    [Fact]
    public async Task While_the_decider_is_away_its_block_is_not_guessed_at_and_other_rows_are_served()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(0.4));
        using TestBlock block = await OpenAsync(bank);
        bank.Calls.Passes = call => Task.FromResult(call.Kind == PartCall.Prepare);
        Assert.True(await block.TryCommitAsync());
        IBankPlace east = bank.Places["east"];
        east.Network.Cut("home1:1", east.Address);
        long other = KeysAt(1).First(key => BucketOf(key) != BucketOf(West));

        Assert.False(await ReadKeyAsync(bank, other));
        await Poll.UntilAsync(() => bank.TryDirectlyAsync(Table, other, _ => default), pauseMs: 1);
        DbException closed = await Assert.ThrowsAsync<DbException>(() => ReadKeyAsync(bank, West));
        Assert.Equal((SqlStates.ConnectionFailure, "replicaset east cannot be reached"), (closed.SqlState, closed.Message));

        // a partial backup must not take the answering "west" for absent
        await Assert.ThrowsAsync<DbException>(() => bank.Coordinator.CutAsync(new CutOrder { IsPartial = true }, CancellationToken.None));

        east.Network.Mend("home1:1", east.Address);
        Assert.True(await bank.MoveAsync(SpreadBank.Tables[0], "home", bucket => bucket == 1, tries: 1));

        // it would be expelled without its rows
        Assert.False(await bank.MoveAsync(SpreadBank.Tables[0], "home", bucket => bucket % 3 == 0, tries: 1));

        bank.Calls.Passes = _ => Task.FromResult(true);
        Assert.True(await ReadKeyAsync(bank, West));
    }

    [Fact]
    public async Task A_block_goes_on_through_a_change_of_the_home()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await OpenAsync(bank);

        await bank.BeginReignAsync(Picodata.Harness.Disk.Survival.Everything);
        Assert.Empty(await RowsAsync(bank));

        Assert.True(await block.TryCommitAsync());
        Assert.Equal(Both, await RowsAsync(bank));
    }

    private static int BucketOf(long key) => BucketHash.Of(TestTables.Tuple(key), [0], Table.BucketCount);

    private static IEnumerable<long> KeysAt(int place) => Enumerable.Range(1, 100).Select(key => (long)key).Where(key => BucketOf(key) % 3 == place);

    private static Task<SpreadBank> StartAsync(TimeSpan? failoverTime = null) =>
        SpreadBank.StartAsync(seed: 1, isReplicated: false, failoverTime ?? FailoverTime);

    private static TestOwner OwnerOf(SpreadBank bank, string name) => ((SinglePlace)bank.Places[name]).Owner;

    private static Transaction Begin(SpreadBank bank) => bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);

    private static Task<long[]> RowsAsync(SpreadBank bank) => bank.ReadAsync("at the end", Table, (home, all) => SpreadLists.ReadAll(home, all).Select(list => list.Key).ToArray());

    private static async Task<bool> ReadKeyAsync(SpreadBank bank, long key)
    {
        using Transaction home = Begin(bank);
        using IShardedTransaction sharded = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        await sharded.BeginStatementAsync([Table.ReadOf(key)], readsHome: false, CancellationToken.None);
        return sharded.TryGet(Table, 0, TestTables.Tuple(key), out _);
    }

    private static ValueTask<IBranch> BeginAsync(Owners owners, string place) =>
        owners.BeginAsync(place, IsolationLevel.ReadCommitted, CancellationToken.None);

    /// <summary>The decider hears of the promise when the test says so.</summary>
    private static async Task<(Task<bool> Commit, TaskCompletionSource GoOn)> CommitUntilPreparedAsync(SpreadBank bank, TestBlock block)
    {
        TaskCompletionSource prepared = new(TaskCreationOptions.RunContinuationsAsynchronously), goOn = new();
        bank.Calls.Passes = async call =>
        {
            await (call is { Kind: PartCall.Prepare, IsAnswer: true } && prepared.TrySetResult() ? goOn.Task : Task.CompletedTask);
            return true;
        };
        Task<bool> commit = block.TryCommitAsync();
        await prepared.Task.WaitAsync(Patience);
        return (commit, goOn);
    }

    private static async Task<TestBlock> OpenAsync(SpreadBank bank)
    {
        var block = new TestBlock(bank);
        foreach (long key in (long[])[East, West])
        {
            await Poll.UntilAsync(() => block.TryRunAsync(Table, key, transaction => transaction.Insert(Table.SpaceId, TestTables.Tuple(key, 0))), pauseMs: 1);
        }

        return block;
    }
}
