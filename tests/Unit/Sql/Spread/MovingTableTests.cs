using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>Open transactions whose tables are spread, moved or dropped meanwhile.</summary>
public sealed class MovingTableTests
{
    private const string Tree = """
        create table e (k int, id int, primary key (k, id)) partition by list (k);
        create table e1 partition of e for values in (1);
        create table e2 partition of e for values in (2) partition by range (id);
        create table e3 partition of e2 default;
        insert into e select 1 + i % 2, i from generate_series(1, 100) i
        """;

    [Theory]
    [InlineData("e")]
    [InlineData("e1")]
    [InlineData("e2")]
    public async Task No_partition_gets_its_first_map_under_a_reader_of_its_tree(string read)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var reader = new SqlClient(places.Bench.Session());
        await reader.RunAsync(Tree);
        await reader.RunAsync($"begin; select count(*) from {read}");

        await places.SpreadAsync();
        Assert.Equal(0, places.RowsElsewhere);

        await reader.RunAsync("commit");
        await places.SpreadAsync();
        Assert.NotEqual(0, places.RowsElsewhere);
        Assert.Equal("(100)", await reader.RunAsync("select count(*) from e"));
    }

    [Theory]
    [InlineData("select 1")]
    [InlineData("execute counted")]
    public async Task An_old_snapshot_reads_a_spread_partition_that_is_dropped(string before)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using SqlClient reader = new(places.Bench.Session()), other = new(places.Bench.Session());
        await reader.RunAsync($"{Tree}; prepare counted as select count(*) from e");
        await places.SpreadAsync();
        await reader.RunAsync("begin isolation level repeatable read; select 1");
        await other.RunAsync("create table unrelated (id int primary key)");
        await reader.RunAsync($"savepoint s; {before}; rollback to s");

        await other.RunAsync("drop table e1");

        Assert.Equal("(100)", await reader.RunAsync("execute counted"));
        Assert.Equal("(50)", await reader.RunAsync("select count(*) from e where k = 2"));
        await reader.RunAsync("create table own (id int primary key)");
        Assert.Null(await reader.TryAsync("select count(*) from e", "40001"));
    }

    [Fact]
    public async Task An_old_snapshot_may_try_again_after_its_parent_has_moved_to_a_new_replicaset()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("""
            create table parent (id int primary key);
            insert into parent values (7);
            create table child (id int primary key, parent int references parent) distributed globally
            """);
        SpreadTable parent = places.Bench.Engine.SpreadTables.Single();
        int[] all = [.. Enumerable.Range(1, parent.BucketCount)];
        await places.Coordinator.MoveAsync(parent, all, places.Owners.Keys.First(), CancellationToken.None);
        await client.RunAsync("begin isolation level repeatable read; select count(*) from parent");

        await places.Coordinator.MoveAsync(parent, all, places.Owners.Keys.Last(), CancellationToken.None);

        Assert.Null(await client.TryAsync("insert into child values (1, 7)", "40001"));
        await client.RunAsync("rollback; begin isolation level repeatable read; insert into child values (1, 7); commit");
    }
}
