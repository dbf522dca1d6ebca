using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;
using static Picodata.Unit.Sharding.OneMomentTests;
using static Picodata.Unit.Sharding.TestBank;

namespace Picodata.Unit.Sharding;

/// <summary>The rules of docs/internals/cuts.md, each in a staged order of events.</summary>
public sealed class CutTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Readers_that_ask_during_a_cut_share_the_next_one()
    {
        await using TestShards shards = await StartAsync();
        TaskCompletionSource answer = Hold(shards, "east", "hold", out Task isHeld);
        Task<IMoment> first = RequestAsync(shards);
        await isHeld;
        Task<IMoment>[] later = [RequestAsync(shards), RequestAsync(shards), RequestAsync(shards)];
        answer.SetResult();

        IMoment[] moments = await Task.WhenAll([first, .. later]);

        Assert.Equal([0, 1, 1, 1], moments.Select(moment => moment.Cut - moments[0].Cut));
        Array.ForEach(moments, moment => moment.Dispose());
    }

    [Fact]
    public async Task A_reader_that_waits_for_a_silent_owner_gets_08006_when_the_reign_ends()
    {
        await using TestShards shards = await StartAsync();
        Owner east = shards.Coordinator.Owner("east");
        long epoch = east.Epoch;
        var fence = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        // The reader gets its branch, but the cut's own branch waits for the fence.
        shards.Owners.Delay = (owner, call) => (owner, call) switch
        {
            ("east", "begin") => Task.Run(() => east.Doubt(epoch)),
            ("east", "fence") => fence.Task,
            _ => Task.CompletedTask,
        };
        using TestSession reader = shards.Begin(IsolationLevel.ReadCommitted);
        Task reading = ScanAsync(reader);
        await Poll.UntilAsync(() => !east.Answering.IsCompleted, pauseMs: 1);

        // Cuts open one at a time, so the reader has its cut after this one.
        (await RequestAsync(shards)).Dispose();
        await shards.BeginAgainAsync();
        fence.SetResult();

        Assert.Equal(SqlStates.ConnectionFailure, (await Assert.ThrowsAsync<DbException>(() => reading)).SqlState);
    }

    [Fact]
    public async Task A_cut_holds_only_the_owners_that_its_readers_need()
    {
        await using TestShards shards = await StartAsync();
        var held = new ConcurrentBag<string>();
        shards.Owners.Delay = (owner, call) => Task.Run(() => held.Add($"{call} {owner}"));

        await ReadTwoAsync(shards, KeyAt(shards, "home"), KeyAt(shards, "east"));

        Assert.Equal(["hold east"], held.Where(call => call.StartsWith("hold", StringComparison.Ordinal)).Distinct());
    }

    [Fact]
    public async Task A_key_is_read_without_a_cut_while_another_bucket_is_prepared()
    {
        await using TestShards shards = await StartAsync();
        long written = KeyAt(shards, "east");
        long other = Enumerable.Range(0, Accounts).First(key => BucketOf(key) % 3 == 0 && BucketOf(key) != BucketOf(written));
        TaskCompletionSource prepare = Hold(shards, "west", "prepare", out Task isHeld);
        Task commit = SetAllAsync(shards, written, KeyAt(shards, "west"));
        await isHeld;
        await Poll.UntilAsync(() => shards.Owners.PartsAt("east") is [{ IsCommitted: false }], pauseMs: 1);
        int holds = 0;
        shards.Owners.Delay = (_, call) => Task.FromResult(Interlocked.Add(ref holds, call == "hold" ? 1 : 0));
        using TestSession reader = shards.Begin(IsolationLevel.ReadCommitted);

        Assert.Equal((Balance, 0), (await GetAsync(reader, other), holds));

        // The part's own bucket needs a cut, and that does not wait for the decision.
        Assert.Equal(Balance, await GetAsync(reader, written).WaitAsync(Patience));
        Assert.NotEqual(0, holds);
        prepare.SetResult();
        await commit;
    }

    [Fact]
    public async Task A_large_part_closes_only_the_tables_that_it_writes()
    {
        await using TestShards shards = await StartAsync();
        Database east = shards.Databases["east"];
        using Transaction large = east.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        large.BeginStatement();
        for (int key = 1000; key < 1300; key++)
        {
            TestTables.Done(large.Insert(TestShards.Table, TestTables.Tuple(key, key)));
        }

        var buckets = new PreparedBuckets(east, TimeProvider.System);
        PreparedBuckets.Entry part = buckets.Add(Guid.Empty, buckets.Of(large, [TestShards.Spread]));

        Assert.True(part.Touches(new ReadScope(TestShards.Table, 7)) && part.Touches(new ReadScope(0, 7)));
        Assert.False(part.Touches(new ReadScope(TestShards.Table + 1)));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task An_owner_that_always_answers_late_is_waited_for_in_the_end()
    {
        await using TestShards shards = await StartAsync();
        shards.Owners.Delay = (_, call) => call == "hold" ? Task.Delay(Owner.AnswerTime * 1.2) : Task.CompletedTask;

        Assert.Equal((Balance, Balance), await ReadTwoAsync(shards, KeyAt(shards, "home"), KeyAt(shards, "east")).WaitAsync(Patience));
    }

    [Fact]
    public async Task A_cut_applies_a_decided_part_that_has_not_been_told()
    {
        await using TestShards shards = await StartAsync();
        (long atHome, long inEast) = (KeyAt(shards, "home"), KeyAt(shards, "east"));
        TaskCompletionSource apply = Hold(shards, "east", "apply", out Task isDecided);
        Task commit = SetAllAsync(shards, atHome, inEast);
        await isDecided;

        Assert.Equal((1, 1), await ReadTwoAsync(shards, atHome, inEast).WaitAsync(Patience));

        apply.SetResult();
        await commit;
    }

    [Fact]
    public async Task A_commit_that_passes_an_expired_hold_makes_the_cut_void()
    {
        await using TestShards shards = await StartAsync();
        (long atHome, long inEast) = (KeyAt(shards, "home"), KeyAt(shards, "east"));
        TaskCompletionSource open = Hold(shards, "east", "open", out Task isHeld);
        Task<(long, long)> read = Task.Run(() => ReadTwoAsync(shards, atHome, inEast));
        await isHeld;

        // The home's view is open already. The east's would have the second of these commits without the first.
        await WriteAsync(shards, atHome, 1);
        await WriteAsync(shards, inEast, 2);
        open.SetResult();

        Assert.Equal((1, 2), await read);
    }

    /// <summary>The owner could get the TRUNCATE before OPEN, while the home's view still has the table's rows and map.</summary>
    [Fact]
    public async Task A_map_that_is_removed_before_OPEN_is_answered_makes_the_cut_void()
    {
        await using TestShards shards = await StartAsync();
        TaskCompletionSource open = Hold(shards, "east", "open", out _);
        using IMoment moment = await RequestAsync(shards);

        using TestSession truncate = shards.Begin(IsolationLevel.ReadCommitted);
        truncate.Home.BeginStatement();
        truncate.Sharded.BringHome(TestShards.Spread, mayDrop: true);
        truncate.Home.EndStatement();
        await truncate.CommitAsync();
        open.SetResult();

        Assert.False(await moment.ConfirmAsync([], [], default));
    }

    /// <summary>HOLD has brought the owners only the earlier definition. An index of theirs may have the id of another one.</summary>
    [Fact]
    public async Task A_definition_that_changes_during_HOLD_gives_the_readers_the_next_cut()
    {
        await using TestShards shards = await StartAsync();
        using IMoment earlier = await RequestAsync(shards);
        TaskCompletionSource answer = Hold(shards, "east", "hold", out Task isHeld);
        Task<IMoment> request = RequestAsync(shards);
        await isHeld;

        using (Transaction ddl = shards.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
        {
            TestTables.Done(ddl.Delete(SystemSpaces.Index, TestTables.Tuple(TestShards.Table, 1)));
            ddl.Commit();
        }

        answer.SetResult();

        using IMoment moment = await request;
        Assert.Equal(earlier.Cut + 2, moment.Cut);
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(99, false)]
    public async Task An_image_has_no_global_rows_that_the_homes_view_lacks(long homeLsn, bool isOpen)
    {
        await using TestShards shards = await StartAsync();
        shards.Databases["east"].ContinueGlobalCopy().Note(new GlobalPosition(1, 100));
        await using IBranch branch = await shards.Owners.BeginAsync("east", IsolationLevel.ReadCommitted, default);
        await branch.HoldAsync(1, Patience, default);

        Assert.Equal(isOpen, (await branch.OpenCutAsync(new OpenOrder(ViewUses.Image, homeLsn, [], []), default)).IsOpen);
    }

    [Fact]
    public async Task Commits_that_waited_for_a_hold_pass_before_the_next_one_is_quiet()
    {
        var turn = new CommitTurn(TimeProvider.System);
        CommitTurn.Hold first = turn.Begin(Patience);
        Task<CommitTurn.Entry> waiting = turn.EnterAsync().AsTask();
        Assert.False(waiting.IsCompleted);

        CommitTurn.Hold second = turn.Begin(Patience);
        using (await waiting)
        {
            Assert.False(second.Quiet.Task.IsCompleted);
        }

        Assert.True(await second.Quiet.Task);
        Assert.Equal((false, true), (turn.Release(first), turn.Release(second)));
    }

    [Fact]
    public async Task An_expired_hold_counts_until_a_commit_comes()
    {
        var turn = new CommitTurn(TimeProvider.System);
        Assert.True(turn.Release(turn.Begin(TimeSpan.Zero)));

        CommitTurn.Hold passed = turn.Begin(TimeSpan.Zero);
        (await turn.EnterAsync()).Dispose();
        Assert.False(turn.Release(passed));
    }

    [Fact]
    public async Task The_gate_stays_until_its_last_reader_has_left()
    {
        await using TestShards shards = await StartAsync(isUpgraded: false);
        UpgradeGate gate = shards.Coordinator.Gate;
        IMoment reader = (await gate.TryOpenMomentAsync(shards.Coordinator, ViewUses.None, default))!;
        shards.IsUpgraded = true;

        Assert.Null(await gate.TryOpenMomentAsync(shards.Coordinator, ViewUses.None, default));
        Task<UpgradeGate.Passage?> commit = gate.EnterAsync([]).AsTask();
        Assert.False(gate.IsGone || commit.IsCompleted);

        reader.Dispose();
        (await commit)!.Dispose();
        Assert.Null(await gate.EnterAsync([]));
    }

    [Fact]
    public async Task An_adopted_view_outlives_the_shared_one_and_conflicts_with_later_commits()
    {
        await using TestShards shards = await StartAsync();
        long key = KeyAt(shards, "home");
        long other = Enumerable.Range(0, Accounts).Last(one => BucketOf(one) % 3 == 1);
        using TestSession late = shards.Begin(IsolationLevel.Serializable);
        using (SharedView shared = shards.Database.OpenSharedView(ViewUses.Serializable))
        {
            using Transaction early = shards.Database.BeginTransaction(IsolationLevel.Serializable, readOnly: false);
            Assert.Equal(Balance, CopyPlusOne(early, from: other, to: key));
            early.Commit();
            late.Home.RenewView(shared);
        }

        // Each has read the row that the other writes.
        Assert.Equal(Balance, CopyPlusOne(late.Home, from: key, to: other));
        Assert.Equal(SqlStates.SerializationFailure, Assert.Throws<DbException>(() => late.Home.Commit()).SqlState);
    }

    private static long CopyPlusOne(Transaction transaction, long from, long to)
    {
        transaction.BeginStatement();
        Assert.True(transaction.TryGet(TestShards.Table, 0, TestTables.Tuple(from), out ReadOnlySpan<byte> row));
        long value = ValueOf(row);
        TestTables.Done(transaction.Update(TestShards.Table, TestTables.Tuple(to), TestTables.Tuple(to, value + 1)));
        transaction.EndStatement();
        return value;
    }

    private static Task<IMoment> RequestAsync(TestShards shards) =>
        shards.Coordinator.Cuts.RequestAsync(["east"], [], ViewUses.None, default);

    private static Task SetAllAsync(TestShards shards, params long[] keys) => InTransactionAsync(
        shards, IsolationLevel.ReadCommitted, async session =>
        {
            foreach (long key in keys)
            {
                await SetAsync(session, key, 1);
            }
        });
}
