using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>The search of an exclusion constraint, and where one is allowed. <c>Golden/sql/exclusions.txt</c> has the messages.</summary>
public sealed class ExclusionTests
{
    /// <summary>The lengths are powers of random sizes, so that a group has ranges of many levels.</summary>
    [Theory]
    [InlineData("int8range", "&&", "int8range(a, a + n)")]
    [InlineData("int8range", "-|-", "int8range(a / 200, (a + n) / 200)")]
    [InlineData("numrange", "&&", "numrange(case when n % 97 > 0 then a / 7.0 end, (a + n) / 7.0, '(]')")]
    [InlineData("daterange", "&&", "daterange(date '2000-01-01' + a, case when n % 89 > 0 then date '2000-01-01' + a + n end, '[]')")]
    [InlineData("int4multirange", "&&", "int4multirange(int4range(a, a + n), int4range(a + 900, a + 900 + n))")]
    [InlineData("int", "<>", "n % 3")]
    public async Task The_tree_finds_the_conflicts_that_a_scan_finds(string type, string symbol, string value)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync($"""
            create table checked (id int primary key, g int, v {type}, exclude using gist (v with {symbol}, g with =));
            create table scanned (id int primary key, g int, v {type});
            select setseed(0.5);
            create table wanted as select id, id % 3 as g, {value} as v from (
                select id, (random() * 8000)::int - 4000 as a, (2 ^ (random() * 10))::int as n from generate_series(1, 400) as id) as r;
            insert into checked select * from wanted where id <= 200 order by id on conflict do nothing
            """);
        await server.RunAsync($"""
            insert into checked select * from wanted where id > 200 order by id on conflict do nothing;
            do $$ declare w record; begin for w in select * from wanted order by id loop
                insert into scanned select w.id, w.g, w.v where not exists (select from scanned s where s.g = w.g and s.v {symbol} w.v);
            end loop; end $$
            """);
        Assert.Equal("(t)", await server.RunAsync("select count(*) between 10 and 390 from scanned"));
        string expected = await server.RunAsync("select id from scanned order by 1");
        Assert.Equal(expected, await server.RunAsync("select id from checked order by 1"));
    }

    /// <summary>A scan for each row would compare 450 million pairs.</summary>
    [Theory]
    [InlineData("r with &&")]
    [InlineData("kind with <>")]
    public async Task Loading_one_group_in_one_transaction_takes_linear_time(string element)
    {
        const string load = "insert into t select g, 1, 1, int4range(g, g + 1) from generate_series(1, 30000) as g";
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync($"""
            create table t (id int primary key, room int, kind int, r int4range, exclude using gist (room with =, {element}));
            set statement_timeout = '40s';
            {load}
            """);
        Assert.Equal("(30000)", await server.RunAsync($"set statement_timeout = '40s'; delete from t; {load}; select count(*) from t"));
    }

    [Fact]
    public async Task Queries_search_the_ranges_of_the_constraint()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create table t (room int, a int, b int, exclude using gist (int4range(a, b) with &&, room with =))");
        string plan = await server.RunAsync("explain (costs off) select room from t where int4range(a, b) @> 15");
        Assert.Contains("Index Lookup: t_int4range_room_excl", plan, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_table_outside_the_home_tier_cannot_have_the_constraint()
    {
        const string exclude = "exclude using gist (id with =, r with &&)", columns = "id int primary key, r int4range";
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(1, settle: options => options with
        {
            Tiers = () => [new TableTier("default", 3000, IsDefault: false, true), new TableTier("hot", 3000, IsDefault: true, true)],
        });
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync($"create table away ({columns})");
        Assert.Null(await client.TryAsync($"alter table away add {exclude}", SqlStates.FeatureNotSupported));
        Assert.Null(
            await client.TryAsync($"create table t ({columns}, {exclude}) distributed by (id) in tier hot", SqlStates.FeatureNotSupported));

        // Without IN TIER, the new table goes to the home's tier instead of the default one.
        await client.RunAsync($"create table t ({columns}, exclude using gist (r with &&)); insert into t values (1, '[1,5)')");
        Assert.Null(await client.TryAsync("insert into t values (2, '[4,6)')", SqlStates.ExclusionViolation));
    }

    [Fact]
    public async Task A_cluster_with_an_older_member_refuses_the_constraint()
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.2.0");
        DbException error = await Assert.ThrowsAsync<DbException>(() => server.RunAsync("create table t (a int, exclude (a with =))"));
        Assert.Contains("an exclusion constraint", error.Message, StringComparison.Ordinal);
    }
}
