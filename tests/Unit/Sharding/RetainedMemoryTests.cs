using System.Runtime.CompilerServices;
using Picodata.Sharding;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Sharding;

/// <summary>A primary keeps nothing for transactions that have ended and tables that were dropped.</summary>
public sealed class RetainedMemoryTests
{
    [Fact]
    public async Task A_part_in_doubt_does_not_keep_the_parts_that_were_prepared_after_it()
    {
        await using TestShards shards = await TestShards.StartAsync();
        var buckets = new PreparedBuckets(shards.Database, TimeProvider.System);
        PreparedBuckets.Entry inDoubt = buckets.Add(Guid.Empty, []);
        WeakReference[] later = [.. Enumerable.Range(0, 100).Select(_ => PrepareAndEnd(buckets))];

        GC.Collect();

        Assert.InRange(later.Count(entry => entry.IsAlive), 0, 2);
        Assert.Same(inDoubt, Assert.Single(buckets.Now.Open).Value);
    }

    [Fact]
    public async Task The_maps_of_dropped_tables_are_forgotten()
    {
        await using TestShards shards = await TestShards.StartAsync();
        var maps = new ShardMaps(TestShards.Home);
        uint[] tables = [.. Enumerable.Range(3000, 600).Select(id => (uint)id)];
        foreach (uint table in tables)
        {
            using Transaction transaction = shards.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            TestTables.Create(transaction, table, withSecondary: false);
            transaction.BeginStatement();
            TestTables.Done(transaction.Insert(SystemSpaces.Schema, ShardMap.Whole(30, "east").ToRow(table, isGlobal: false)));
            transaction.EndStatement();
            transaction.BeginStatement();
            Assert.NotNull(maps.Find(transaction, table));
            transaction.EndStatement();
            if (table == tables[0])
            {
                transaction.Commit();
            }
        }

        Assert.NotNull(maps.Recent(shards.Database, tables[0]));
        Assert.InRange(tables.Count(table => maps.Recent(shards.Database, table) is not null), 1, 260);
    }

    [Fact]
    public async Task Samples_have_a_limit_and_end_with_their_tables()
    {
        await using TestShards shards = await OneMomentTests.StartAsync();
        OwnerSamples Samples(long bytes) =>
            new(shards.Database, TimeProvider.System, "home", _ => ShardMap.Whole(30, "east"), shards.Coordinator.Owner, default)
            {
                MostBytes = bytes,
            };
        OwnerSamples full = Samples(0);
        await full.AskAsync(TestShards.Table, isForced: true, default);
        Assert.Null(full.SampleOf(TestShards.Table));
        Assert.InRange(full.EstimateRows(TestShards.Table), 1, OwnerSamples.UnknownRows - 1);

        OwnerSamples samples = Samples(1 << 20);
        await samples.AskAsync(TestShards.Table, isForced: true, default);
        Assert.NotEqual(0, samples.Bytes);
        using (Transaction drop = shards.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
        {
            TestTables.Drop(drop, TestShards.Table);
            drop.Commit();
        }

        await samples.AskAsync(TestShards.Table + 1, isForced: false, new CancellationToken(canceled: true));
        Assert.Equal(0, samples.Bytes);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference PrepareAndEnd(PreparedBuckets buckets)
    {
        var id = Guid.NewGuid();
        var entry = new WeakReference(buckets.Add(id, []));
        buckets.Remove(id);
        return entry;
    }
}
