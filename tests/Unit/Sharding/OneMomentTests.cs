using Picodata.Core;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;
using static Picodata.Unit.Sharding.TestBank;

namespace Picodata.Unit.Sharding;

/// <summary>Statements that come at the worst moment of a commit, each held there on purpose.</summary>
public sealed class OneMomentTests
{
    /// <summary>Who has seen the home's part of a transaction sees the rest by key too, with a cut or with the gate of an upgrade.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task What_was_seen_in_part_is_seen_whole_by_the_next_statement(bool isUpgraded)
    {
        await using TestShards shards = await StartAsync(isUpgraded);
        long atHome = KeyAt(shards, "home"), inEast = KeyAt(shards, "east");
        TaskCompletionSource apply = Hold(shards, "east", "apply", out _);
        Task commit = InTransactionAsync(shards, IsolationLevel.ReadCommitted, async session =>
        {
            await SetAsync(session, atHome, 1);
            await SetAsync(session, inEast, 1);
        });
        using TestSession reader = shards.Begin(IsolationLevel.ReadCommitted);
        await Poll.UntilAsync(async () => await GetAsync(reader, atHome) == 1, pauseMs: 1);
        Task<long> seen = GetAsync(reader, inEast);
        await Task.WhenAny(seen, Task.Delay(50));
        Assert.False(commit.IsCompleted);
        apply.SetResult();
        Assert.Equal(1, await seen);
        await commit;
    }

    /// <summary>A statement has found the place of its row, and the row goes elsewhere before it looks there.</summary>
    [Fact]
    public async Task A_row_that_moves_away_under_a_reader_is_found()
    {
        await using TestShards shards = await StartAsync();
        long key = KeyAt(shards, "east");
        TaskCompletionSource view = Hold(shards, "east", "statement", out Task isHeld);
        using TestSession reader = shards.Begin(IsolationLevel.ReadCommitted);
        Task<long> seen = Task.Run(() => GetAsync(reader, key));
        await isHeld;
        await shards.Coordinator.MoveAsync(TestShards.Spread, [BucketOf(key)], "west", CancellationToken.None);
        view.SetResult();
        Assert.Equal(Balance, await seen);
    }

    /// <summary>Rows are looked for while everybody writes; what was changed, deleted and added meanwhile moves as it is then.</summary>
    [Fact]
    public async Task Writers_go_on_while_rows_that_move_are_looked_for()
    {
        await using TestShards shards = await StartAsync();
        int[] buckets = [.. Enumerable.Range(1, TestShards.Spread.BucketCount)];
        long[] inEast = [.. Enumerable.Range(0, 100).Where(key => BucketOf(key) % 3 == 0).Select(key => (long)key)];
        TaskCompletionSource scan = Hold(shards, "east", "scan", out Task isHeld);
        Task<MovedBuckets> move = shards.Coordinator.MoveAsync(TestShards.Spread, buckets, "west", CancellationToken.None);
        await isHeld;
        await WriteAsync(shards, inEast[0], 7);
        await InTransactionAsync(shards, IsolationLevel.ReadCommitted, session => session.RunAsync(new ShardAccess(TestShards.Spread, default, NeedsView: false), readsHome: false, sharded =>
        {
            TestTables.Done(sharded.Delete(TestShards.Spread, TestTables.Tuple(inEast[1])));
            TestTables.Done(sharded.Insert(TestShards.Spread, TestTables.Tuple(inEast[^1], 8)));
            return null;
        }));
        scan.SetResult();
        Assert.NotEqual(0, (await move).Rows);
        SortedDictionary<long, long> rows = TestTables.Read(shards.Databases["west"], TestShards.Table);
        Assert.Equal((7, false, 8, Accounts), (rows[inEast[0]], rows.ContainsKey(inEast[1]), rows[inEast[^1]], rows.Count));
    }

    /// <summary>To find rows of buckets takes a look at the whole table: one is enough for all that move one after the other, whatever is written meanwhile.</summary>
    [Fact]
    public async Task One_look_at_a_table_serves_many_moves()
    {
        await using TestShards shards = await StartAsync();
        int looks = 0;
        shards.Owners.Delay = (_, call) =>
        {
            Interlocked.Add(ref looks, call == "scan" ? 1 : 0);
            return Task.CompletedTask;
        };
        int[] buckets = [.. Enumerable.Range(1, TestShards.Spread.BucketCount).Where(bucket => bucket % 3 == 0)];
        var expected = Enumerable.Range(0, Accounts).ToDictionary(key => (long)key, _ => (long)Balance);
        for (int trip = 0; trip < 2; trip++)
        {
            for (int i = 0; i < buckets.Length; i++)
            {
                await shards.Coordinator.MoveAsync(TestShards.Spread, [buckets[i]], buckets, trip == 0 ? "west" : "home", CancellationToken.None);
                long changed = expected.Keys.Last(), added = 100 + (trip * 100) + i;
                await InTransactionAsync(shards, IsolationLevel.ReadCommitted, session => session.RunAsync(new ShardAccess(TestShards.Spread, default, NeedsView: false), readsHome: false, sharded =>
                {
                    TestTables.Done(sharded.Insert(TestShards.Spread, TestTables.Tuple(added, i)));
                    TestTables.Done(sharded.Delete(TestShards.Spread, TestTables.Tuple(expected.Keys.First())));
                    return Change(sharded, changed, _ => added);
                }));
                expected.Remove(expected.Keys.First());
                expected[changed] = added;
                expected.Add(added, i);
            }
            Assert.Equal(trip + 1, looks);
        }
        Assert.Equal(expected.OrderBy(row => row.Key), shards.Databases.Values.SelectMany(database => TestTables.Read(database, TestShards.Table)).OrderBy(row => row.Key));
        Assert.All(TestTables.Read(shards.Database, TestShards.Table).Keys, key => Assert.NotEqual(2, BucketOf(key) % 3));
    }

    /// <summary>An owner takes long to open a view, or to apply a commit: what does not concern it goes on, and who needed it sees one moment still.</summary>
    [Theory]
    [InlineData("hold", true)]
    [InlineData("open", true)]
    [InlineData("apply", true)]
    [InlineData("statement", false)]
    [InlineData("commit", false)]
    [InlineData("apply", false)]
    public async Task An_owner_that_does_not_answer_keeps_nobody_from_others(string call, bool isUpgraded)
    {
        await using TestShards shards = await StartAsync(isUpgraded);
        bool isOfView = call is "hold" or "open" or "statement";
        long atHome = KeyAt(shards, "home"), inEast = KeyAt(shards, "east"), inWest = KeyAt(shards, "west");
        var answer = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var isHeld = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        shards.Owners.Delay = (owner, asked) =>
        {
            if (owner == "west" && asked == call)
                isHeld.TrySetResult();
            return owner == "west" && isHeld.Task.IsCompleted ? answer.Task : Task.CompletedTask;
        };
        using TestSession stuck = shards.Begin(IsolationLevel.RepeatableRead);
        Task<Dictionary<long, long>>? scan = isOfView ? Task.Run(() => ScanAsync(stuck)) : null;
        Task commit = scan ?? InTransactionAsync(shards, IsolationLevel.ReadCommitted, async session =>
        {
            await SetAsync(session, inWest, 1);
            if (call == "apply")
                await SetAsync(session, inEast, 1);
        });
        await isHeld.Task;

        if (call != "apply")
            await WriteAsync(shards, inEast, 2);
        await WriteAsync(shards, atHome, 2);
        Assert.Equal((2, call == "apply" ? 1 : 2), await ReadTwoAsync(shards, atHome, inEast));
        Task<Dictionary<long, long>> all = Task.Run(() => ScanAsync(shards.Begin(IsolationLevel.ReadCommitted)));
        await Task.WhenAny(all, Task.Delay(50));
        Assert.False(commit.IsCompleted || all.IsCompleted);
        answer.SetResult();
        await commit;
        Assert.Equal(isOfView ? Balance : 1, (await all)[inWest]);
        if (scan is not null)
            Assert.Equal((2, 2), ((await scan)[atHome], (await scan)[inEast])); // its moment is the one in which all had answered
    }

    /// <summary>Its view is of before the move: the row is read where it was, and cannot be written where it is.</summary>
    [Fact]
    public async Task A_repeatable_view_outlives_moves_and_a_table_that_came_home()
    {
        await using TestShards shards = await StartAsync();
        long key = KeyAt(shards, "east");
        using TestSession reader = shards.Begin(IsolationLevel.RepeatableRead);
        Assert.Equal(Balance, await GetAsync(reader, KeyAt(shards, "home")));
        await shards.Coordinator.MoveAsync(TestShards.Spread, [BucketOf(key)], "west", CancellationToken.None);
        await WriteAsync(shards, key, 5);
        Assert.Equal(Balance, await GetAsync(reader, key));
        Assert.Equal(SqlStates.SerializationFailure, (await Assert.ThrowsAsync<DbException>(() => SetAsync(reader, key, 7))).SqlState);
        Assert.Equal(Accounts * (long)Balance, (await ScanAsync(reader)).Values.Sum());
        reader.Dispose();

        using (TestSession change = shards.Begin(IsolationLevel.ReadCommitted))
        {
            change.Home.BeginStatement();
            TestTables.Done(change.Home.LockTable(TestShards.Table, TableLockMode.Exclusive));
            await change.Sharded.BeginStatementAsync([new ShardAccess(TestShards.Spread, default, NeedsView: true)], readsHome: true, CancellationToken.None);
            change.Sharded.BringHome(TestShards.Spread, mayDrop: false);
            change.Sharded.EndStatement();
            change.Home.EndStatement();
            Assert.Equal(Accounts, (await ScanAsync(change)).Count);
            await SetAsync(change, key, 9);
            await change.CommitAsync();
        }
        Assert.Equal(Accounts, TestTables.Read(shards.Database, TestShards.Table).Count);
        Assert.Empty(Coordinator.OwnersIn(shards.Database, "home"));
        using TestSession after = shards.Begin(IsolationLevel.ReadCommitted);
        Assert.Equal(9, await GetAsync(after, key));
    }

    /// <summary>Readers and backups use the gate at first, and cuts after the last member is upgraded.</summary>
    [Fact]
    public async Task Transactions_are_seen_whole_before_during_and_after_an_upgrade()
    {
        await using TestShards shards = await StartAsync(isUpgraded: false);
        using var end = new CancellationTokenSource();
        Task[] writers = [.. Enumerable.Range(0, 4).Select(writer => Task.Run(async () =>
        {
            var random = new Random(writer);
            while (!end.IsCancellationRequested)
            {
                await InTransactionAsync(shards, IsolationLevel.ReadCommitted, async session =>
                {
                    await AddAsync(session, random.Next(Accounts), -1);
                    await AddAsync(session, random.Next(Accounts), 1);
                });
            }
        }))];
        await Task.WhenAll(Enumerable.Range(0, 2).Select(reader => Task.Run(async () =>
        {
            for (int round = 0; round < 40; round++)
            {
                if (round == 20 && reader == 0)
                    shards.IsUpgraded = true;
                using TestSession session = shards.Begin(round % 2 == 0 ? IsolationLevel.ReadCommitted : IsolationLevel.RepeatableRead);
                Assert.Equal(Accounts * (long)Balance, (await ScanAsync(session)).Values.Sum());
                using ClusterCut cut = await shards.Coordinator.CutAsync(new CutOrder(), CancellationToken.None);
                if (!cut.HasParts)
                    Assert.Equal(Accounts * (long)Balance, await Task.Run(() => SumOf(cut)));
            }
        })));
        Assert.True(shards.Coordinator.Gate.IsGone);
        await end.CancelAsync();
        await Task.WhenAll(writers);
    }

    private static long SumOf(ClusterCut cut)
    {
        cut.MergeRows();
        cut.Image.Restrict(space => space == TestShards.Table);
        long sum = 0;
        while (cut.Image.MoveNext())
            sum += ValueOf(cut.Image.Tuple);
        return sum;
    }

    internal static async Task<TestShards> StartAsync(bool isUpgraded = true)
    {
        TestShards shards = await TestShards.StartAsync(1, "east", "west");
        shards.IsUpgraded = isUpgraded;
        await FillAsync(shards);
        await shards.SpreadEvenlyAsync();
        return shards;
    }

    /// <summary>Two keys in one moment, without a question to the owners of others.</summary>
    internal static async Task<(long First, long Second)> ReadTwoAsync(TestShards shards, long first, long second)
    {
        using TestSession session = shards.Begin(IsolationLevel.ReadCommitted);
        session.Home.BeginStatement();
        ShardAccess[] accesses = [.. new[] { first, second }.Select(key => TestShards.Spread.ReadOf(key))];
        await session.Sharded.BeginStatementAsync(accesses, readsHome: false, CancellationToken.None);
        Assert.True(session.Sharded.TryGet(TestShards.Spread, 0, TestTables.Tuple(first), out ReadOnlySpan<byte> one));
        long value = ValueOf(one);
        Assert.True(session.Sharded.TryGet(TestShards.Spread, 0, TestTables.Tuple(second), out ReadOnlySpan<byte> other));
        return (value, ValueOf(other));
    }

    internal static Task WriteAsync(TestShards shards, long key, long value) => InTransactionAsync(shards, IsolationLevel.ReadCommitted, session => SetAsync(session, key, value));

    internal static int BucketOf(long key) => BucketHash.Of(TestTables.Tuple(key), [0], TestShards.Spread.BucketCount);

    internal static long KeyAt(TestShards shards, string place) =>
        Enumerable.Range(0, Accounts).First(key => shards.Coordinator.RangesOf(TestShards.Spread).First(range => range.Last >= BucketOf(key)).Owner == place);

    /// <summary>The next call of this name at an owner waits for the result.</summary>
    internal static TaskCompletionSource Hold(TestShards shards, string owner, string call, out Task isHeld)
    {
        var go = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        isHeld = held.Task;
        shards.Owners.Delay = (where, what) => where == owner && what == call && held.TrySetResult() ? go.Task : Task.CompletedTask;
        return go;
    }
}
