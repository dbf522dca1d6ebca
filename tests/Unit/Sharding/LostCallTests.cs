using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;
using static Picodata.Unit.Sharding.TestBank;

namespace Picodata.Unit.Sharding;

/// <summary>
/// Calls to owners are lost on their way, or on the way back, or come late, at any step of any transaction, and now and then another coordinator takes over: every transaction is there wholly or not at all, and who was told
/// something was told the truth.
/// </summary>
public sealed class LostCallTests
{
    private const int Writers = 6, Transactions = 40, FirstMark = 1000, Marks = 3;

    private enum Told { Committed, NotCommitted, NobodyKnows }

    [Theory]
    [InlineData(1, false, true)]
    [InlineData(2, false, false)]
    [InlineData(3, true, true)]
    [InlineData(4, true, false)]
    public Task All_or_nothing_and_the_truth(int seed, bool changesReign, bool isUpgraded) => RunAsync(seed, changesReign, isUpgraded);

    [Fact]
    [Trait("speed", "long")]
    public async Task All_or_nothing_and_the_truth_long()
    {
        for (int seed = 100; seed < 200; seed++)
            await RunAsync(seed, seed % 2 == 0, seed % 3 != 0);
    }

    /// <summary>The home is deposed while its in-sync set has not said whether it has the decision: the owners wait for the next reign's word.</summary>
    [Fact]
    public async Task What_nobody_knows_is_for_the_next_reign_to_say()
    {
        await using TestShards shards = await TestShards.StartAsync(1, "east", "west");
        await FillAsync(shards);
        await shards.SpreadEvenlyAsync();
        await UntilDecidedAsync(shards, 0); // those of the moves before are forgotten
        shards.Database.SetCommitGate(shards.Database.LogLsn);
        Task transaction = InTransactionAsync(shards, IsolationLevel.ReadCommitted, async session =>
        {
            for (int account = 0; account < Accounts; account++)
                await SetAsync(session, account, 1);
        });
        await UntilDecidedAsync(shards, 1);
        shards.Database.FailUnacknowledged("it is deposed");
        Assert.Equal(SqlStates.StatementCompletionUnknown, (await Assert.ThrowsAsync<DbException>(() => transaction)).SqlState);
        Assert.All(new[] { "east", "west" }, owner => Assert.Single(shards.Databases[owner].PreparedTransactions()));

        shards.Database.ReleaseCommitsUpTo(long.MaxValue);
        await shards.BeginAgainAsync();
        using TestSession session = shards.Begin(IsolationLevel.ReadCommitted);
        Assert.All((await ScanAsync(session)).Values, value => Assert.Equal(1, value));
        Assert.All(shards.Databases.Values, database => Assert.Empty(database.PreparedTransactions()));
    }

    /// <summary>The end of another transaction was not heard there, and all branches of before are given up.</summary>
    [Fact]
    public async Task A_view_that_is_lost_before_it_is_read_means_that_its_owner_is_away()
    {
        await using TestShards shards = await TestShards.StartAsync(1, "east");
        await FillAsync(shards);
        await shards.SpreadEvenlyAsync();
        using TestSession session = shards.Begin(IsolationLevel.ReadCommitted);
        DbException away = await Assert.ThrowsAsync<DbException>(() => session.RunAsync(new ShardAccess(TestShards.Spread, default, NeedsView: true), readsHome: false, sharded =>
        {
            Owner east = shards.Coordinator.Owner("east");
            east.Doubt(east.Epoch);
            using IndexCursor cursor = sharded.OpenCursor(TestShards.Spread, 0, KeyRange.All, descending: false);
            return null;
        }));
        Assert.Equal(SqlStates.ConnectionFailure, away.SqlState);
        Assert.Equal(Accounts, (await ScanAsync(session)).Count);
    }

    /// <summary>The transaction has its branch at the owner already when the owner fails to answer, and so gets no view there.</summary>
    [Fact]
    public async Task A_repeatable_transaction_does_not_write_where_it_has_no_view()
    {
        await using TestShards shards = await TestShards.StartAsync(1, "east");
        await FillAsync(shards);
        await shards.SpreadEvenlyAsync();
        shards.Owners.FateOf = (_, call) => call == "statement" ? Fate.IsLost : Fate.Arrives;
        using TestSession early = shards.Begin(IsolationLevel.RepeatableRead);
        await early.RunAsync(new ShardAccess(TestShards.Spread, default, NeedsView: true), readsHome: false, _ => null);
        shards.Owners.FateOf = (_, _) => Fate.Arrives;
        await InTransactionAsync(shards, IsolationLevel.ReadCommitted, async later =>
        {
            for (int account = 0; account < Accounts; account++)
                await SetAsync(later, account, 1);
        });

        var states = new SortedSet<string>();
        for (int account = 0; account < Accounts; account++)
            states.Add((await Assert.ThrowsAsync<DbException>(() => AddAsync(early, account, 1))).SqlState);
        Assert.Equal([SqlStates.ConnectionFailure, SqlStates.SerializationFailure], states);
    }

    private static async Task UntilDecidedAsync(TestShards shards, int count)
    {
        await Poll.UntilAsync(() => Count() == count, pauseMs: 1);

        int Count()
        {
            using Transaction transaction = shards.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
            using IndexCursor rows = transaction.OpenCursor(SystemSpaces.Schema, 0, KeyRange.All, descending: false);
            int found = 0;
            while (rows.MoveNext())
                found += rows.Current.IndexOf("pico:decided:"u8) >= 0 ? 1 : 0;
            return found;
        }
    }

    private static async Task RunAsync(int seed, bool changesReign, bool isUpgraded)
    {
        await using TestShards shards = await TestShards.StartAsync(seed, "east", "west");
        shards.IsUpgraded = isUpgraded;
        await FillAsync(shards);
        await shards.SpreadEvenlyAsync();
        var random = new Random(seed);
        shards.Owners.FateOf = (_, call) =>
        {
            lock (random)
                return random.Next(call is "prepare" or "apply" or "commit" ? 12 : 60) == 0 ? (Fate)random.Next(1, 4) : Fate.Arrives;
        };
        var told = new ConcurrentDictionary<int, Told>();
        Task[] writers = [.. Enumerable.Range(0, Writers).Select(writer => Task.Run(async () =>
        {
            var own = new Random((seed * 100) + writer);
            for (int i = 0; i < Transactions; i++)
            {
                int number = (writer * Transactions) + i;
                told[number] = await TryAsync(shards, number, own);
            }
        }))];
        for (int committed = 0; changesReign && !Task.WhenAll(writers).IsCompleted;)
        {
            await Task.Delay(30);
            if (told.Values.Count(answer => answer == Told.Committed) is var now && now < committed + 10)
                continue; // each reign gets something done, however slow the machine is
            committed = now;
            await shards.BeginAgainAsync();
        }
        await Task.WhenAll(writers);
        shards.Owners.FateOf = (_, _) => Fate.Arrives;
        try
        {
            await CheckAsync(shards, told, $"seed {seed}");
        }
        catch (DbException away) when (away.SqlState == SqlStates.ConnectionFailure)
        {
            // a fence in the background had drawn its fate before
            await CheckAsync(shards, told, $"seed {seed}");
        }
    }

    /// <summary>One transaction: money goes from one account to another, and three marks tell that it did.</summary>
    private static async Task<Told> TryAsync(TestShards shards, int number, Random random)
    {
        using TestSession session = shards.Begin(random.Next(2) == 0 ? IsolationLevel.ReadCommitted : IsolationLevel.RepeatableRead);
        try
        {
            long amount = random.Next(1, 10);
            await AddAsync(session, random.Next(Accounts), -amount);
            await session.RunAsync(new ShardAccess(TestShards.Spread, default, NeedsView: false), readsHome: false, sharded =>
            {
                for (int mark = 0; mark < Marks; mark++)
                {
                    WriteResult result = sharded.Insert(TestShards.Spread, TestTables.Tuple(FirstMark + (number * Marks) + mark, 0));
                    if (result.Outcome != WriteOutcome.Done)
                        return result.Wait ?? throw new InvalidOperationException($"mark {mark} of {number}: {result.Outcome}");
                }
                return null;
            });
            await AddAsync(session, random.Next(Accounts), amount);
            await session.CommitAsync();
            return Told.Committed;
        }
        catch (DbException failure)
        {
            Assert.Contains(failure.SqlState, new[] { SqlStates.ConnectionFailure, SqlStates.StatementCompletionUnknown, SqlStates.SerializationFailure, SqlStates.DeadlockDetected });
            return failure.SqlState == SqlStates.StatementCompletionUnknown ? Told.NobodyKnows : Told.NotCommitted;
        }
    }

    private static async Task CheckAsync(TestShards shards, IReadOnlyDictionary<int, Told> told, string what)
    {
        // the first statement everywhere finds everything settled
        using TestSession session = shards.Begin(IsolationLevel.ReadCommitted);
        Dictionary<long, long> rows = await ScanAsync(session);
        Assert.Equal((long)Accounts * Balance, rows.Where(row => row.Key < FirstMark).Sum(row => row.Value));
        foreach ((int number, Told answer) in told)
        {
            int marks = Enumerable.Range(0, Marks).Count(mark => rows.ContainsKey(FirstMark + (number * Marks) + mark));
            Assert.True(answer == Told.NobodyKnows ? marks is 0 or Marks : marks == (answer == Told.Committed ? Marks : 0), $"{what}: transaction {number} was told {answer}, and has {marks} marks");
        }
        // while one coordinator follows another everything fails at once: on a slow machine that is most of it
        Assert.True(told.Values.Count(answer => answer == Told.Committed) > Writers && told.Values.Any(answer => answer == Told.NotCommitted), $"{what}: nothing was tried");
        Assert.Equal(rows.Count, shards.Databases.Values.Sum(database => TestTables.Read(database, TestShards.Table).Count));
    }
}
