using System.Diagnostics;
using Picodata.Core;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>"east" coordinates statements that use rows of "west" (docs/internals/direct.md).</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class OwnerCoordinatorTests
{
    private static readonly SpreadTable Table = SpreadLists.Spread;
    private static readonly long[] East = KeysAt(0), West = KeysAt(1), Home = KeysAt(2);

    [Fact]
    public async Task A_statement_is_committed_at_both_owners_and_read_by_either()
    {
        await using SpreadBank bank = await StartAsync();
        await CommitAsync(bank, Insert(East[0], West[0]));

        foreach (string reader in (string[])["east", "west"])
        {
            List<long> found = [];
            await Poll.UntilAsync(() => bank.Places[reader].Direct.TryCoordinateAsync(Read(found, East[0], West[0], West[1])), pauseMs: 1);
            Assert.Equal([East[0], West[0]], found);
        }

        await Leftovers.CheckAsync(bank, "after the reads");
    }

    [Fact]
    public async Task A_statement_with_a_row_of_the_home_leaves_nothing()
    {
        await using SpreadBank bank = await StartAsync();

        Assert.False(await bank.Places["east"].Direct.TryCoordinateAsync(Insert(East[0], West[0], Home[0])));

        await Leftovers.CheckAsync(bank, "after the refusal");
        Assert.Empty(await RowsAsync(bank));
    }

    [Fact]
    public async Task A_statement_sees_what_its_block_has_written_at_another_owner_and_the_home_adopts_both()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await BeginAtWestAsync(bank);
        List<long> found = [];

        Assert.True(await block.TryCoordinateAsync("east", Read(found, West[0])));
        Assert.True(await block.TryCoordinateAsync("east", Insert(East[0], West[1])));

        Assert.Equal([West[0]], found);
        Assert.Equal(new[] { East[0], West[0], West[1] }.Order(), await AdoptAsync(bank, block));
    }

    [Fact]
    public async Task A_rollback_inside_a_statement_keeps_the_earlier_ones_of_its_block()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await BeginAtWestAsync(bank);

        Assert.True(await block.TryCoordinateAsync("east", Insert(West[1]) with
        {
            Body = rows =>
            {
                int savepoint = rows.Savepoint();
                TestTables.Done(Insert(West[1]).Body(rows));
                rows.RollbackTo(savepoint);
                return Insert(West[2]).Body(rows);
            },
        }));

        Assert.Equal([West[0], West[2]], await AdoptAsync(bank, block));
    }

    [Fact]
    public async Task A_statement_that_its_coordinator_cannot_keep_is_taken_back_where_it_was_kept()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await BeginAtWestAsync(bank);
        SpreadStep outlasting = Insert(East[0], West[1]) with
        {
            BeforeEnd = () =>
            {
                OwnerOf(bank, "east").Time.Skip(LeaseWire.LifeOf(bank.FailoverTime));
                return Task.CompletedTask;
            },
        };

        Assert.False(await block.TryCoordinateAsync("east", outlasting));

        Assert.True(await block.TryCommitAsync());
        Assert.Equal([West[0]], await RowsAsync(bank));
    }

    [Fact]
    public async Task A_block_reaches_the_home_when_its_owners_cannot_hear_each_other()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(2));
        using TestBlock block = await BeginAtWestAsync(bank);
        var silence = new TaskCompletionSource();
        List<long> found = [];
        Assert.True(await block.TryCoordinateAsync("east", Read(found, West[0])));
        bank.Calls.BeforeBranchCall = () => silence.Task;

        Assert.False(await block.TryCoordinateAsync("east", Insert(West[1]) with { Limit = TimeSpan.FromMilliseconds(100) }));

        Assert.Equal([West[0]], await AdoptAsync(bank, block));
        silence.SetResult();
        await Leftovers.CheckAsync(bank, "after the late calls");
    }

    [Fact]
    public async Task A_parent_stays_locked_through_a_restart_of_its_owner()
    {
        await using SpreadBank bank = await StartAsync();
        await CommitAsync(bank, Insert(West[0]));
        await Leftovers.CheckAsync(bank, "with the parent");
        byte[] parent = TestTables.Tuple(West[0]);
        TaskCompletionSource prepared = new(TaskCreationOptions.RunContinuationsAsynchronously), goOn = new();
        bank.Calls.Passes = async call =>
        {
            await (call is { Kind: PartCall.Prepare, IsAnswer: true } && prepared.TrySetResult() ? goOn.Task : Task.CompletedTask);
            return call.Kind != PartCall.Ask;
        };
        Task<bool> child = bank.Places["east"].Direct.TryCoordinateAsync(Insert(East[0]) with
        {
            Body = rows => rows.ShareKey(Table, parent, out _) is null ? Insert(East[0]).Body(rows) : new WriteResult(WriteOutcome.Gone),
        });
        await prepared.Task.WaitAsync(bank.FailoverTime);

        await OwnerOf(bank, "west").LosePowerAsync();

        (WriteOutcome Outcome, bool MayHaveEnded) met;
        using (Transaction deleting = bank.Places["west"].Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
        {
            deleting.BeginStatement();
            WriteResult result = deleting.Delete(Table.SpaceId, parent);
            met = (result.Outcome, result.Wait is { } wait && deleting.MayWaitForEnded(wait));
        }

        goOn.SetResult();
        Assert.Equal((true, (WriteOutcome.MustWait, true)), (await child, met));
    }

    [Fact]
    public async Task A_block_whose_row_locks_fit_in_no_record_is_committed_by_the_home()
    {
        await using SpreadBank bank = await StartAsync();
        using var block = new TestBlock(bank);
        Assert.True(await block.TryRunAsync(Table, East[0], InsertHere(East[0])));
        Assert.True(await block.TryRunAsync(Table, West[0], part =>
        {
            Assert.All(Enumerable.Range(1000, 100_000), key => TestTables.Done(part.LockRow(Table.SpaceId, TestTables.Tuple(key))));
            return InsertHere(West[0])(part);
        }));

        Assert.False(await block.TryCommitAsync());

        Assert.Equal(new[] { East[0], West[0] }.Order(), await AdoptAsync(bank, block));
    }

    [Fact]
    public async Task A_block_keeps_no_child_away_from_the_lock_of_its_global_parent()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await BeginAtWestAsync(bank);

        Assert.True(await block.TryCoordinateAsync("east", Insert(East[0]) with { GlobalParent = SpreadLists.Whole }));
        Assert.False(await block.TryCoordinateAsync("east", Insert(West[1]) with { GlobalParent = SpreadLists.Whole }));
    }

    /// <summary>The hold at "east" runs out while "west" is slow to answer its own, so a commit passes and the cut is void.</summary>
    [Fact]
    public async Task A_cut_whose_hold_has_run_out_is_not_lent()
    {
        await using SpreadBank bank = await StartAsync();
        TestOwner west = OwnerOf(bank, "west");
        List<long> found = [];
        await Poll.UntilAsync(() => bank.Places["east"].Direct.TryCoordinateAsync(Read(found, East[0], West[0])), pauseMs: 1);
        int holds = 0;

        // HOLD reaches "east" late, so that an insert which does not wait for it would come first.
        TestOwner east = OwnerOf(bank, "east");
        east.Lag = TimeSpan.FromMilliseconds(30);
        west.BeforeDefinitions = async () =>
        {
            // The reader's own branch asks too, so a second hold makes three.
            if (Interlocked.Increment(ref holds) == 1)
            {
                // If this process stalls past the hold, the cut leaves "west" out, and is not lent either.
                var waited = Stopwatch.StartNew();
                await Poll.UntilAsync(() => Task.FromResult(east.IsHeld || waited.Elapsed.TotalSeconds > 2), pauseMs: 1);
                await Poll.UntilAsync(() => bank.TryDirectlyAsync(Table, East[1], InsertHere(East[1])), pauseMs: 1);
            }
        };

        await Poll.UntilAsync(() => bank.Places["east"].Direct.TryCoordinateAsync(Read(found, East[0], West[0])), pauseMs: 1);

        Assert.True(holds >= 3, "the statement has read in the first cut");
    }

    [Fact]
    public async Task A_part_that_is_lost_refuses_every_call_of_the_statement()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await BeginAtWestAsync(bank);
        await block.RollbackAsync();
        var states = new List<string>();

        await block.TryCoordinateAsync("east", Insert(West[1]) with
        {
            Body = rows =>
            {
                states.AddRange(West[1..3].Select(key => Assert.Throws<DbException>(() => Insert(key).Body(rows)).SqlState));
                return new WriteResult(WriteOutcome.Gone);
            },
        });

        Assert.Equal([SqlStates.ConnectionFailure, SqlStates.ConnectionFailure], states);
    }

    [Fact]
    public async Task A_coordinator_does_not_miss_a_decided_part_of_its_own_rows()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(4));
        bank.Calls.Passes = call => Task.FromResult(call.Kind == PartCall.Prepare);
        await CommitAsync(bank, Insert(East[0], West[0]));
        List<long> found = [];

        Assert.False(await bank.Places["west"].Direct.TryCoordinateAsync(Read(found, West[0])));

        bank.Calls.Passes = _ => Task.FromResult(true);
        await Poll.UntilAsync(() => bank.Places["west"].Direct.TryCoordinateAsync(Read(found, West[0])), pauseMs: 1);
        Assert.Equal([West[0]], found);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_statement_without_a_view_waits_for_a_decided_part_of_its_own_rows(bool locks)
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(4));
        bank.Calls.Passes = call => Task.FromResult(call.Kind == PartCall.Prepare);
        await CommitAsync(bank, Insert(East[0], West[0]));
        byte[] key = TestTables.Tuple(West[0]);
        var outcomes = new List<WriteOutcome>();
        var step = new SpreadStep([Table.WriteOf(West[0])], Writes: true, rows =>
        {
            outcomes.Add(locks ? rows.LockRow(Table, key, out _).Outcome
                : rows.TryGetLatest(Table, 0, key, out _) ? WriteOutcome.Done : WriteOutcome.Gone);
            return default;
        });

        Assert.False(await bank.Places["west"].Direct.TryCoordinateAsync(step));

        bank.Calls.Passes = _ => Task.FromResult(true);
        await Poll.UntilAsync(() => bank.Places["west"].Direct.TryCoordinateAsync(step), pauseMs: 1);
        Assert.Equal([WriteOutcome.Done], outcomes.Distinct());
    }

    /// <summary>The coordinator answers its client without waiting for that part to end.</summary>
    [Fact]
    public async Task The_lock_of_a_joined_part_is_not_taken_for_that_of_an_open_transaction()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await BeginAtWestAsync(bank);
        Assert.False(MayHaveEnded());

        Assert.True(await block.TryCoordinateAsync("east", Insert(West[1])));

        Assert.True(MayHaveEnded());

        bool MayHaveEnded()
        {
            using Transaction other = bank.Places["west"].Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            return other.MayWaitForEnded(other.LockRow(Table.SpaceId, TestTables.Tuple(West[0])).Wait!);
        }
    }

    [Fact]
    public async Task A_coordinator_does_not_read_by_its_old_map()
    {
        await using SpreadBank bank = await StartAsync();
        await CommitAsync(bank, Insert(West[0]));
        var globalRows = new TaskCompletionSource();
        List<long> found = [];
        SpreadStep late = Read(found, West[0]) with
        {
            BeforeViews = async () =>
            {
                OwnerOf(bank, "east").GlobalRowsCome = globalRows.Task;
                await bank.Coordinator.MoveAsync(Table, [Table.ReadOf(West[0]).Bucket], "home", CancellationToken.None);
                await Poll.UntilAsync(() => bank.Places["west"].Direct.HasVersion, "west has the new map", pauseMs: 1);
            },
        };

        bool isShown = await bank.Places["east"].Direct.TryCoordinateAsync(late);

        globalRows.SetResult();
        Assert.False(isShown, $"it has shown {found.Count} rows of a bucket that has moved");
    }

    [Fact]
    public async Task An_owner_without_buckets_decides_nothing()
    {
        await using SpreadBank bank = await StartAsync();
        await bank.MoveAsync(Table, "west", bucket => bucket % 3 == 0);
        List<long> found = [];
        await Poll.UntilAsync(() => bank.Places.Values.All(place => place.Direct.HasAllTables), pauseMs: 1);
        await Poll.UntilAsync(() => bank.Places["east"].Direct.TryCoordinateAsync(Read(found, East[0])), pauseMs: 1);

        Assert.False(await bank.Places["east"].Direct.TryCoordinateAsync(Insert(East[0], West[0])));

        Assert.Empty(await RowsAsync(bank));
    }

    private static Task<SpreadBank> StartAsync(TimeSpan? failoverTime = null) =>
        SpreadBank.StartAsync(1, isReplicated: false, failoverTime ?? TimeSpan.FromSeconds(20));

    internal static long[] KeysAt(int remainder) =>
        [.. Enumerable.Range(100, 60).Select(key => (long)key).Where(key => Table.ReadOf(key).Bucket % 3 == remainder)];

    private static TestOwner OwnerOf(SpreadBank bank, string name) => ((SinglePlace)bank.Places[name]).Owner;

    private static SpreadStep Insert(params long[] keys) => new([.. keys.Select(key => Table.WriteOf(key))], Writes: true, rows =>
        keys.Select(key => rows.Insert(Table, TestTables.Tuple(key, 0))).FirstOrDefault(result => result.Outcome != WriteOutcome.Done));

    private static Func<Transaction, WriteResult> InsertHere(long key) => part => part.Insert(Table.SpaceId, TestTables.Tuple(key, 0));

    private static SpreadStep Read(List<long> found, params long[] keys) => new([.. keys.Select(key => Table.ReadOf(key))], false, rows =>
    {
        found.Clear();
        found.AddRange(keys.Where(key => rows.TryGet(Table, 0, TestTables.Tuple(key), out _)));
        return default;
    });

    /// <summary>The claims of the set-up's moves may still be ending.</summary>
    private static Task CommitAsync(SpreadBank bank, SpreadStep step) =>
        Poll.UntilAsync(() => bank.Places["east"].Direct.TryCoordinateAsync(step), pauseMs: 1);

    private static async Task<TestBlock> BeginAtWestAsync(SpreadBank bank)
    {
        var block = new TestBlock(bank);
        Assert.True(await block.TryRunAsync(Table, West[0], InsertHere(West[0])));
        return block;
    }

    /// <summary>Has the home commit the block, and returns the table's keys.</summary>
    private static async Task<long[]> AdoptAsync(SpreadBank bank, TestBlock block)
    {
        using (Transaction home = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
        {
            using IShardedTransaction adopted = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
            await block.HandOverAsync(adopted);
            await adopted.CommitAsync();
        }

        return await RowsAsync(bank);
    }

    private static async Task<long[]> RowsAsync(SpreadBank bank) =>
        [.. (await bank.ReadAsync("the check", Table, SpreadLists.ReadAll)).Select(list => list.Key)];
}
