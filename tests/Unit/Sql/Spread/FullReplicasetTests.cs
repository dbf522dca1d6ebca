using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A replicaset whose memory is full refuses new rows by its name, and can be emptied.</summary>
public sealed class FullReplicasetTests
{
    [Theory]
    [InlineData("home")]
    [InlineData("owner1")]
    public async Task Its_rows_can_be_deleted_and_moved(string name)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("create table t (id bigint primary key, v text)");
        await places.SpreadAsync();
        await client.RunAsync("insert into t select g, 'x' from generate_series(1, 600) g");
        Database full = places.Owners.GetValueOrDefault(name) ?? places.Bench.Engine.Database;
        full.NameReplicaset(name);
        full.Reconfigure(options => options with { MemtxMemory = 1024 });

        DbException refused = await Assert.ThrowsAsync<DbException>(() => client.RunAsync("update t set v = 'y'"));
        Assert.Equal(SqlStates.OutOfMemory, refused.SqlState);
        Assert.EndsWith($" at replicaset {name}", refused.Message, StringComparison.Ordinal);

        await client.RunAsync("delete from t where id <= 300");
        SpreadTable table = places.Bench.Engine.SpreadTables.Single();
        Assert.NotEqual(0, full.Statistics(table.SpaceId).Rows);
        await places.Coordinator.MoveAsync(table, [.. Enumerable.Range(1, table.BucketCount)], "owner2", CancellationToken.None);

        Assert.Equal("(300,301)", await client.RunAsync("select count(*), min(id) from t"));
        Assert.Equal(0, full.Statistics(table.SpaceId).Rows);
    }

    [Theory]
    [InlineData("alter system reset memtx_memory")]
    [InlineData("truncate t")]
    [InlineData("delete from t")]
    public async Task A_limit_far_below_the_homes_rows_leaves_a_way_out(string remedy)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("create table t (id bigint primary key, v text)");
        await places.SpreadAsync();
        await client.RunAsync("insert into t select g, repeat('x', 20000) from generate_series(1, 1200) g");
        places.Bench.Database.Engine.Room.SystemMemory = 4 << 20;
        await client.RunAsync("alter system set memtx_memory = 4096");

        await client.RunAsync(remedy);

        await client.RunAsync("alter system reset memtx_memory");
        await client.RunAsync("insert into t select g, 'x' from generate_series(2001, 2100) g");
        Assert.Equal("(100)", await client.RunAsync("select count(*) from t where id > 2000"));
    }
}
