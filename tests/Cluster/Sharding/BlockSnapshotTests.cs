using Picodata.Core;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A direct block in REPEATABLE READ reads one cut at all replicasets (docs/internals/direct.md).</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class BlockSnapshotTests
{
    private static readonly SpreadTable Table = SpreadLists.Spread;
    private static readonly long East = KeyAt(0), West = KeyAt(1), Home = KeyAt(2);

    [Fact]
    public async Task Rows_of_later_commits_are_missing_at_every_place()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await BeginAtEastAsync(bank);
        await InsertAsync(bank, East, West, Home);

        Assert.False(await FindsAsync(block, East));
        Assert.False(await FindsAsync(block, West));
        Assert.Empty(await AdoptAsync(bank, block, East, West, Home));
        await Leftovers.CheckAsync(bank, "after the block");
    }

    [Fact]
    public async Task The_cut_is_returned_with_the_commit()
    {
        await using SpreadBank bank = await StartAsync();
        using TestBlock block = await BeginAtEastAsync(bank);
        Assert.False(bank.Coordinator.Loans.IsEmpty);

        Assert.True(await block.TryCommitAsync());

        // The loan would run out only after 40 seconds.
        await Leftovers.CheckAsync(bank, "after the commit");
    }

    [Fact]
    public async Task A_bucket_that_has_moved_is_read_where_the_snapshot_has_it()
    {
        await using SpreadBank bank = await StartAsync();
        await InsertAsync(bank, Home);
        using TestBlock block = await BeginAtEastAsync(bank);

        await bank.MoveAsync(Table, "west", bucket => bucket % 3 == 2);
        await Poll.UntilAsync(() => bank.TryDirectlyAsync(Table, Home, _ => default), "the new owner serves the bucket", pauseMs: 1);

        Assert.Null(await FindsAsync(block, Home));
        Assert.Equal([Home], await AdoptAsync(bank, block, Home));
    }

    [Fact]
    public async Task A_copy_that_was_behind_at_the_cut_is_not_read_in_it()
    {
        await using SpreadBank bank = await StartAsync();
        (var copies, var arrival) = (new SpreadCopies(bank), new TaskCompletionSource());
        var east = (SinglePlace)bank.Places["east"];
        east.Owner.GlobalRowsCome = arrival.Task;
        await copies.RaiseAsync();
        using TestBlock block = await BeginAtEastAsync(bank);

        arrival.SetResult();
        await Poll.UntilAsync(() => copies.ReadAsync(east.Direct, () => Task.CompletedTask), "the announcement ends", pauseMs: 1);

        Assert.True(await block.TryRunAsync(Table, East, _ => default, copy: SystemSpaces.Space));
        Assert.False(await block.TryRunAsync(Table, East, _ => default, copy: SystemSpaces.Schema));
    }

    [Fact]
    public async Task A_block_outlives_the_stream_to_its_keeper()
    {
        await using SpreadBank bank = await StartAsync();
        await InsertAsync(bank, East);
        TestBlock block = await BeginAtEastAsync(bank);
        await InsertAsync(bank, West);

        block.Dispose();
        Assert.False(await block.WatchAsync("east"));

        using Transaction home = bank.Home.BeginTransaction(IsolationLevel.RepeatableRead, readOnly: false);
        using IShardedTransaction rows = bank.Coordinator.Begin(home, IsolationLevel.RepeatableRead);
        Assert.False(await Poll.TryUntilAsync(() => bank.Coordinator.Loans.IsEmpty, 0.2));
        Assert.True(rows.TryAdoptSnapshot(block.Snapshot!.Cut!.Value));
        home.BeginStatement();
        await rows.BeginStatementAsync([Table.ReadOf(East), Table.ReadOf(West)], readsHome: false, CancellationToken.None);
        Assert.Equal([East], new[] { East, West }.Where(key => rows.TryGet(Table, 0, TestTables.Tuple(key), out _)));
    }

    [Fact]
    public async Task A_block_whose_loan_has_run_out_is_not_adopted()
    {
        await using SpreadBank bank = await SpreadBank.StartAsync(seed: 1, isReplicated: false, TimeSpan.FromMilliseconds(200));
        using TestBlock block = await BeginAtEastAsync(bank);
        while (await block.WatchAsync("east"))
        {
            Assert.False(bank.Coordinator.Loans.IsEmpty, "the owner has asked for the home too late");
        }

        await Poll.UntilAsync(() => bank.Coordinator.Loans.IsEmpty, pauseMs: 5);

        Assert.Equal(SqlStates.SerializationFailure, (await Assert.ThrowsAsync<DbException>(() => AdoptAsync(bank, block))).SqlState);
    }

    private static long KeyAt(int place) =>
        Enumerable.Range(1, 100).First(key => BucketHash.Of(TestTables.Tuple(key), [0], Table.BucketCount) % 3 == place);

    /// <summary>Returns when the claims of the first moves have ended at both owners.</summary>
    private static async Task<SpreadBank> StartAsync()
    {
        SpreadBank bank = await SpreadBank.StartAsync(seed: 1, isReplicated: false, TimeSpan.FromSeconds(4));
        var copies = new SpreadCopies(bank);
        await copies.RaiseAsync();
        foreach (IBankPlace place in bank.Places.Values)
        {
            await Poll.UntilAsync(() => copies.ReadAsync(place.Direct, () => Task.CompletedTask), pauseMs: 1);
        }

        return bank;
    }

    /// <summary>Its first statement locks no table, so that buckets can move.</summary>
    private static async Task<TestBlock> BeginAtEastAsync(SpreadBank bank)
    {
        var block = new TestBlock(bank) { Snapshot = new TestSnapshot() };
        await Poll.UntilAsync(() => block.TryRunAsync(Table, East, _ => default), "the block has a snapshot", pauseMs: 1);
        return block;
    }

    /// <summary>Returns null when no owner runs the statement.</summary>
    private static async Task<bool?> FindsAsync(TestBlock block, long key)
    {
        bool isFound = false;
        return await block.TryRunAsync(Table, key, Find) ? isFound : null;

        WriteResult Find(Transaction rows)
        {
            isFound = rows.TryGet(Table.SpaceId, 0, TestTables.Tuple(key), out _);
            return default;
        }
    }

    private static async Task InsertAsync(SpreadBank bank, params long[] keys)
    {
        using Transaction home = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction rows = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        foreach (long key in keys)
        {
            await SpreadBank.RunAsync(home, rows, CancellationToken.None, () => rows.Insert(Table, TestTables.Tuple(key, 0)));
        }

        await bank.Home.WaitDurableAsync(await rows.CommitAsync(), CancellationToken.None);

        // The owners hear of the decision later. Until then they leave statements in these buckets to the home.
        foreach (long key in keys.Where(key => key != Home))
        {
            await Poll.UntilAsync(() => bank.TryDirectlyAsync(Table, key, _ => default), "the owner has committed", pauseMs: 1);
        }
    }

    /// <summary>Returns those of the keys that the block finds at the home.</summary>
    private static async Task<long[]> AdoptAsync(SpreadBank bank, TestBlock block, params long[] keys)
    {
        using Transaction home = bank.Home.BeginTransaction(IsolationLevel.RepeatableRead, readOnly: false);
        using IShardedTransaction rows = bank.Coordinator.Begin(home, IsolationLevel.RepeatableRead);
        await block.HandOverAsync(rows);
        home.BeginStatement();
        await rows.BeginStatementAsync([.. keys.Select(key => Table.ReadOf(key))], readsHome: false, CancellationToken.None);
        return Array.FindAll(keys, key => rows.TryGet(Table, 0, TestTables.Tuple(key), out _));
    }
}
