using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>The catalog's sizes of a table that has no rows at the home.</summary>
public sealed class PlacedSizeTests
{
    [Fact]
    public async Task They_come_from_its_replicaset_and_not_from_the_guess_of_the_planner()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.Spread.RunAsync("create schema s; alter schema s set replicaset owner1");
        await twins.Spread.RunAsync("create table s.e (k int primary key, body text)");
        Assert.Equal("(0)", await twins.Spread.RunAsync("select pg_relation_size('s.e')"));

        await twins.Spread.RunAsync("insert into s.e select g, repeat('x', 10000) from generate_series(1, 100) g");
        await twins.Spread.RunAsync("analyze s.e");

        Assert.Equal("(t)", await twins.Spread.RunAsync("select pg_relation_size('s.e') between 1000000 and 1100000"));
    }

    [Fact]
    public async Task Analyzing_a_partitioned_table_counts_its_partitions()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.Spread.RunAsync("create schema s; alter schema s set replicaset owner1");
        await twins.Spread.RunAsync("create table s.e (k int primary key) partition by range (k)");
        await twins.Spread.RunAsync("create table s.e1 partition of s.e default");
        await twins.Spread.RunAsync("insert into s.e select generate_series(1, 100)");

        await twins.Spread.RunAsync("analyze s.e");

        Assert.Equal("(100)", await twins.Spread.RunAsync("select reltuples from pg_class where relname = 'e1'"));
    }
}
