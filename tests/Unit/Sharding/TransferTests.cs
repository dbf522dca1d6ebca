using Picodata.Core;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Xunit;
using static Picodata.Unit.Sharding.TestBank;

namespace Picodata.Unit.Sharding;

/// <summary>
/// Money goes between accounts in several places, in many sessions at once, while buckets move and owners are slow: whoever adds it up finds the same sum, at every moment, and what was acknowledged before.
/// </summary>
public sealed class TransferTests
{
    private const int Writers = 8;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Sums_never_change(int seed)
    {
        await using TestShards shards = await TestShards.StartAsync(seed, "east", "west");
        await FillAsync(shards);
        await shards.SpreadEvenlyAsync();
        shards.Owners.Delay = Slow(seed);
        using var end = new CancellationTokenSource();
        var running = new List<Task>();
        for (int i = 0; i < Writers; i++)
        {
            int own = (seed * 100) + i;
            running.Add(Task.Run(() => TransferAsync(shards, new Random(own), end.Token)));
        }
        Task<long> moves = Task.Run(() => MoveAsync(shards, new Random(seed), end.Token));
        running.Add(moves);
        Task[] readers = [.. Enumerable.Range(0, 3).Select(i => Task.Run(() => ReadAsync(shards, i == 0 ? IsolationLevel.RepeatableRead : IsolationLevel.ReadCommitted, 60)))];
        await EndAsync(running, readers, end);
        Assert.NotEqual(0, await moves);
        Assert.Equal(Accounts * Balance, shards.Databases.Values.Sum(database => TestTables.Read(database, TestShards.Table).Values.Sum()));
    }

    /// <summary>One writer counts up two rows in different places, one transaction each; readers that begin later see at least what was acknowledged, by key and by scan.</summary>
    [Fact]
    public async Task What_was_acknowledged_is_seen_by_every_later_statement()
    {
        await using TestShards shards = await TestShards.StartAsync(5, "east", "west");
        await FillAsync(shards);
        await shards.SpreadEvenlyAsync();
        shards.Owners.Delay = Slow(5);
        long acknowledged = 0;
        using var end = new CancellationTokenSource();
        Task writer = Task.Run(async () =>
        {
            for (int i = 1; i <= 60; i++)
            {
                foreach (long key in new long[] { 1, 2, 3 })
                    await InTransactionAsync(shards, IsolationLevel.ReadCommitted, async session => await SetAsync(session, key, Balance + i));
                Volatile.Write(ref acknowledged, Balance + i);
            }
        });
        await EndAsync([.. Enumerable.Range(0, 4).Select(reader => Task.Run(async () =>
        {
            while (!end.IsCancellationRequested)
            {
                long least = Volatile.Read(ref acknowledged);
                using TestSession session = shards.Begin(IsolationLevel.ReadCommitted);
                long first = await GetAsync(session, 1), second = await GetAsync(session, 2), third = await GetAsync(session, 3);
                Assert.InRange(first, least, long.MaxValue);
                Assert.True(second >= first - 1 && third >= second - 1, $"{first} was seen before {second}, and that before {third}");
                Dictionary<long, long> all = await ScanAsync(session);
                Assert.True(all[1] >= first && all[2] >= second && all[3] >= third && all[1] >= all[2] && all[2] >= all[3] && all[3] >= all[1] - 1);
            }
        }))], [writer], end);
    }

    /// <summary>BACKUP's cut over all places: the sum is right in each, and what was acknowledged before it began is in it, at home and elsewhere; rows come in the order of a snapshot.</summary>
    [Fact]
    public async Task A_cut_of_all_places_is_one_moment()
    {
        await using TestShards shards = await TestShards.StartAsync(7, "east", "west");
        await FillAsync(shards);
        await shards.SpreadEvenlyAsync();
        shards.Owners.Delay = Slow(7);
        using var end = new CancellationTokenSource();
        List<Task> running = [.. Enumerable.Range(0, Writers).Select(i => Task.Run(() => TransferAsync(shards, new Random(700 + i), end.Token)))];
        running.Add(Task.Run(() => MoveAsync(shards, new Random(7), end.Token)));
        Task cuts = Task.Run(async () =>
        {
            for (int i = 1; i <= 60; i++)
            {
                const long Extra = 1_000; // a row of its own, whose value says how far the acknowledged writes have got
                await InTransactionAsync(shards, IsolationLevel.ReadCommitted, session => session.RunAsync(
                    TestShards.Spread.WriteOf(Extra + i),
                    readsHome: false,
                    sharded =>
                    {
                        TestTables.Done(sharded.Insert(TestShards.Spread, TestTables.Tuple(Extra + i, 0)));
                        return null;
                    }));
                shards.IsUpgraded = false; // so that the home reads all rows; the coordinator goes on with cuts
                using ClusterCut cut = await shards.Coordinator.CutAsync(new CutOrder(), CancellationToken.None);
                cut.MergeRows();
                List<(long Key, long Value)> rows = Read(cut);
                Assert.Equal(rows.OrderBy(row => row.Key), rows);
                Assert.Equal(Accounts + i, rows.Count);
                Assert.Equal(Accounts * Balance, rows.Sum(row => row.Value));
            }
        });
        await EndAsync(running, [cuts], end);
    }

    private static List<(long Key, long Value)> Read(ClusterCut cut)
    {
        var rows = new List<(long Key, long Value)>();
        while (cut.Image.MoveNext())
        {
            if (cut.Image.SpaceId != TestShards.Table)
                continue;
            var row = new MsgPackReader(cut.Image.Tuple);
            row.ReadArrayHead();
            rows.Add((row.ReadInt64(), row.ReadInt64()));
        }
        return rows;
    }

    /// <summary>Lets the second group work to its end, and the first until then; whoever fails ends all.</summary>
    private static async Task EndAsync(List<Task> running, Task[] awaited, CancellationTokenSource end)
    {
        await Task.WhenAny(Task.WhenAll(awaited), Task.WhenAny(running));
        await end.CancelAsync();
        await Task.WhenAll([.. running, .. awaited]);
    }

    private static Func<string, string, Task> Slow(int seed)
    {
        var random = new Random(seed);
        return async (_, _) =>
        {
            int turns;
            lock (random)
                turns = random.Next(4) == 0 ? random.Next(20) : 0;
            for (; turns > 0; turns--)
                await Task.Yield();
        };
    }

    private static async Task TransferAsync(TestShards shards, Random random, CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            long from = random.Next(Accounts), to = random.Next(Accounts), amount = random.Next(1, 10);
            IsolationLevel isolation = random.Next(2) == 0 ? IsolationLevel.ReadCommitted : IsolationLevel.RepeatableRead;
            await InTransactionAsync(shards, isolation, async session =>
            {
                await AddAsync(session, from, -amount);
                await AddAsync(session, to, amount);
            });
        }
    }

    private static async Task<long> MoveAsync(TestShards shards, Random random, CancellationToken end)
    {
        long moved = 0;
        while (!end.IsCancellationRequested)
        {
            try
            {
                moved += (await shards.Coordinator.MoveAsync(TestShards.Spread, random.GetItems(Enumerable.Range(1, 30).ToArray(), 5), random.GetItems(["home", "east", "west"], 1)[0], CancellationToken.None)).Rows;
            }
            catch (DbException busy) when (busy.SqlState is SqlStates.LockNotAvailable or SqlStates.DeadlockDetected)
            {
                // writers are long: another time
            }
            await Task.Delay(random.Next(5), CancellationToken.None);
        }
        return moved;
    }

    private static async Task ReadAsync(TestShards shards, IsolationLevel isolation, int times)
    {
        for (int i = 0; i < times; i++)
        {
            using TestSession session = shards.Begin(isolation);
            Assert.Equal(Accounts * Balance, (await ScanAsync(session)).Values.Sum());
            long sum = 0;
            for (int key = 0; key < Accounts && isolation == IsolationLevel.RepeatableRead; key++)
                sum += await GetAsync(session, key);
            Assert.Equal(Accounts * Balance, isolation == IsolationLevel.RepeatableRead ? sum : (await ScanAsync(session)).Values.Sum());
        }
    }
}
