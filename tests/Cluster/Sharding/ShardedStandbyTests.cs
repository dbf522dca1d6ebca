using Picodata.Backup;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A standby of replicasets that gain and lose all their buckets, which <see cref="SpreadChaos"/> seldom brings about.</summary>
public sealed class ShardedStandbyTests
{
    private static readonly SpreadTable Table = SpreadBank.Tables[0];

    [Fact]
    public Task A_standby_follows_replicasets_that_come_and_go() => WalkAsync(seeds: 4);

    [Fact]
    [Trait("speed", "long")]
    public Task So_it_does_under_many_seeds() => WalkAsync(Soak.Count(200));

    [Fact]
    public async Task A_promotion_names_a_missing_archive_and_commits_after_the_last_mark()
    {
        await using SpreadBank bank = await StartAsync(1);
        await using var standby = new BankStandby(bank.Backups);
        await WriteAsync(bank, new Random(1));
        await bank.Coordinator.Marks.MarkAsync();
        Assert.Contains("no archive has a log of replicaset west", await LeftOutAsync("west"));
        Assert.Null(await LeftOutAsync());

        await WriteAsync(bank, new Random(2));
        Assert.Contains("no mark that all archives reach includes them", await LeftOutAsync());

        async Task<string?> LeftOutAsync(params string[] unarchived)
        {
            await bank.Backups.ShipAsync(unarchived);
            await standby.FollowAsync("");
            return StandbyTarget.Find(standby.Replay, RecoveryTarget.Newest, DateTimeOffset.UtcNow).LeftOut();
        }
    }

    /// <summary>The row of the new term takes the LSN of the commit that was lost.</summary>
    [Fact]
    public async Task A_standby_stops_when_an_owner_has_discarded_its_last_commit()
    {
        await using SpreadBank bank = await StartAsync(1);
        await using var standby = new BankStandby(bank.Backups);
        await WriteAsync(bank, new Random(1));
        TestOwner west = ((SinglePlace)bank.Places["west"]).Owner;
        await Poll.UntilAsync(() => west.Database.PreparedTransactions().Count == 0);
        await bank.Coordinator.Marks.MarkAsync();
        ModelledDisk copy = west.Disk.AfterKill();
        using (Transaction lost = west.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
        {
            lost.BeginStatement();
            TestTables.Put(lost, Table.SpaceId, west.Rows(Table.SpaceId).Keys.First(), 77);
            lost.EndStatement();
            await west.Database.WaitDurableAsync(lost.Commit(), CancellationToken.None);
        }

        ClusterMark? before = await bank.Coordinator.Marks.MarkAsync();
        await bank.Backups.ShipAsync();
        await standby.FollowAsync("before");
        await west.GoBackToAsync(copy);
        bank.Home.MarkRestorePoint("a commit at the home");
        await Poll.UntilAsync(async () => await bank.Coordinator.Marks.MarkAsync() is { } mark && mark != before);
        await bank.Backups.ShipAsync();

        Assert.Equal(0, await standby.FollowAsync("after", restarts: true));
        Assert.Contains("has discarded the commit", standby.Replay.Obstacle());
    }

    [Fact]
    public async Task A_mark_that_the_archive_of_a_lost_replicaset_never_reaches_is_passed_over()
    {
        await using SpreadBank bank = await StartAsync(1);
        await using var standby = new BankStandby(bank.Backups);
        await WriteAsync(bank, new Random(1));
        await bank.Coordinator.Marks.MarkAsync();
        await bank.Backups.ShipAsync();
        await standby.FollowAsync("before");
        await WriteAsync(bank, new Random(2));
        await bank.Coordinator.Marks.MarkAsync();

        // Its buckets go to the home, as in a settlement, and nothing more of its log is archived.
        foreach (SpreadTable table in SpreadBank.Tables)
        {
            await bank.MoveAsync(table, "home", bucket => bucket % 3 == 1);
        }

        await bank.Coordinator.Marks.MarkAsync();
        await bank.Backups.ShipAsync(except: "west");

        Assert.Equal(1, await standby.FollowAsync("after"));
        Assert.Equal(await RowsAsync(bank), BankBackups.Pairs(standby.Read(Table.SpaceId)));
    }

    private static async Task<SpreadBank> StartAsync(int seed)
    {
        SpreadBank bank = await SpreadBank.StartAsync(seed, isReplicated: false, failoverTime: TimeSpan.Zero);
        await bank.Backups.BackUpAsync(new CutOrder(), false, () => { }, CancellationToken.None);
        return bank;
    }

    private static async Task WalkAsync(int seeds)
    {
        for (int seed = 1; seed <= seeds; seed++)
        {
            var chance = new Random(seed);
            await using SpreadBank bank = await StartAsync(seed);
            await using var standby = new BankStandby(bank.Backups);
            await bank.MoveAsync(SpreadBank.Tables[1], "home", _ => true);
            for (int round = 0; round < 10; round++)
            {
                for (int moves = chance.Next(1, 4); moves > 0; moves--)
                {
                    int every = chance.Next(1, 3);
                    await WriteAsync(bank, chance);
                    await bank.MoveAsync(Table, chance.GetItems(["home", .. bank.Places.Keys], 1)[0], bucket => bucket % every == 0);
                }

                await bank.Coordinator.Marks.MarkAsync();
                await bank.Backups.ShipAsync();
                Assert.NotEqual(0, await standby.FollowAsync($"seed {seed}, round {round}", restarts: chance.Next(3) == 0));
                Assert.Equal(await RowsAsync(bank), BankBackups.Pairs(standby.Read(Table.SpaceId)));
            }
        }
    }

    private static Task<SortedDictionary<long, long>> RowsAsync(SpreadBank bank) => bank.ReadAsync("at rest", Table, (_, _) =>
        new SortedDictionary<long, long>(bank.Places.Values.Select(place => place.Database).Append(bank.Home)
            .SelectMany(place => TestTables.Read(place, Table.SpaceId)).ToDictionary()));

    /// <summary>Inserts or deletes some of thirty keys.</summary>
    private static async Task WriteAsync(SpreadBank bank, Random chance)
    {
        using Transaction home = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction sharded = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        SortedDictionary<long, long> present = await RowsAsync(bank);
        home.BeginStatement();
        Assert.Null(home.LockTable(Table.SpaceId, TableLockMode.Write).Wait);
        await sharded.BeginStatementAsync([new ShardAccess(Table, default, NeedsView: true)], readsHome: true, CancellationToken.None);
        foreach (int key in chance.GetItems([.. Enumerable.Range(1000, 30)], 10).Distinct())
        {
            TestTables.Done(present.ContainsKey(key)
                ? sharded.Delete(Table, TestTables.Tuple(key))
                : sharded.Insert(Table, TestTables.Tuple(key, chance.Next())));
        }

        sharded.EndStatement();
        home.EndStatement();
        await bank.Home.WaitDurableAsync(await sharded.CommitAsync(), CancellationToken.None);
    }
}
