using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A query over spread tables works after its transaction has made or renamed them. Fragments know only committed names.</summary>
public sealed class UncommittedNameTests
{
    [Theory]
    [InlineData("create table s.t2 partition of s.t for values from (100) to (200)", "s.t")]
    [InlineData("create table s.t2 (id int primary key); alter table s.t attach partition s.t2 for values from (100) to (200)", "s.t")]
    [InlineData("alter table s.t1 rename to other", "s.t")]
    [InlineData("alter table s.t1 set schema public", "s.t")]
    [InlineData("alter table s.t rename to other", "s.other")]
    [InlineData("alter schema s rename to r", "r.t")]
    [InlineData("alter schema s rename to r", "r.t1")]
    [InlineData("alter table s.t detach partition s.t1", "s.t1")]
    [InlineData("alter table s.t1 set schema public", "t1")]
    public async Task Aggregates_and_first_rows_are_right(string change, string table)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("""
            create schema s;
            create table s.t (id int primary key) partition by range (id);
            create table s.t1 partition of s.t for values from (0) to (100);
            insert into s.t select generate_series(1, 60)
            """);
        await places.SpreadAsync();
        Assert.NotEqual(0, places.RowsElsewhere);

        await client.RunAsync($"begin; {change}");

        Assert.Equal("(60,1830)", await client.RunAsync($"select count(*), sum(id) from {table}"));
        Assert.Equal("(60) (59)", await client.RunAsync($"select id from {table} order by id + 0 desc limit 2"));
        Assert.Equal("(0) (1)", await client.RunAsync($"select distinct id % 2 from {table} order by 1"));
    }
}
