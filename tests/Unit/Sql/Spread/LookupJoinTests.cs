using Picodata.Sql;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A lookup join that meets far more rows than were estimated does not ask another replicaset for each of them.</summary>
public sealed class LookupJoinTests
{
    /// <summary>The planner expects one row of <c>many</c>, and it has 3,000.</summary>
    private const string Tables = """
        create table n (id int primary key, k int) distributed globally;
        insert into n select i, nullif(i % 120, 7) from generate_series(1, 3000) i;
        create view many as select * from n where id + 0 = id and id * 1 = id and id - 0 = id and abs(id) = id;
        create index on t (a);
        create table tag (name text, id int, primary key (id, name)) distributed by (name);
        create index on tag (name);
        insert into tag select i % 100, i from generate_series(1, 1200) i;
        create table wide (k int, id int, pad text, primary key (k, id)) distributed by (k);
        insert into wide select i % 100, i, repeat('x', 900) from generate_series(1, 1200) i;
        insert into wide select k, -i, repeat('y', 900) from generate_series(1, 200) i, generate_series(10, 15) k
        """;

    [Theory]
    [InlineData("select m.id, t.v from many m left join t on t.k = m.k and t.id = m.id")]
    [InlineData("select m.id, t.id from many m left join t on t.k = m.k and t.id % 5 = m.id % 5")]
    [InlineData("select m.id, t.id from many m left join t on t.a = m.k")]
    [InlineData("select m.id, o.id from many m left join tag o on o.id = m.id")]
    [InlineData("select m.id, o.id from many m left join tag o on o.name = m.k::text")]
    [InlineData("select id from many m where exists (select from t where t.k = m.k and t.a > m.id)")]
    [InlineData("select id from many m where not exists (select from t where t.k = m.k and t.a > m.id)")]
    [InlineData("select m.id from many m left join t on t.k = m.k and t.id = m.id where t.v is null except select 5 order by 1")]
    [InlineData("select m.id, t.v from many m left join t on t.k = m.k and t.id = m.id limit 2500")]
    [InlineData("insert into p select -m.id, t.a from many m left join t on t.k = m.k and t.id = m.id returning *")]
    public async Task Many_keys_share_a_request(string sql)
    {
        await using SpreadTwins twins = await OpenAsync();

        Assert.InRange(await CountCallsAsync(twins, sql), 1, 80);
    }

    /// <summary>The rows are too wide to be brought. So the home joins them, with views only where its condition has keys.</summary>
    [Fact]
    public async Task A_lookup_outside_the_keys_of_the_condition_finds_nothing()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("insert into t select i % 100, i, i, i, 'v' from generate_series(2001, 40000) i; analyze");

        for (int k = 0; k < 14; k++)
        {
            string sql = $"""
                select count(*) from (select k + {k} k, repeat('x', 6000000 + k) pad from (values (0), (1), (2), (3)) v (k) offset 0) m
                join t on t.k = m.k % 100 and t.id = m.k + 100 and t.v < pad where t.k in ({k}, {k + 1})
                """;
            Assert.Equal("(2)", await twins.RunAsync(sql));
        }
    }

    [Fact]
    public async Task A_key_may_have_more_rows_than_fit_into_a_page()
    {
        await using SpreadTwins twins = await OpenAsync();

        await CountCallsAsync(twins, "select m.id, w.id from many m left join wide w on w.k = m.k and w.pad <> '' where m.id < 300");

        Assert.Contains("scan", twins.Places.Calls.Keys);
    }

    /// <summary>The home has buckets but no rows. The maps differ as they do during a move, so the join runs at the home.</summary>
    [Fact]
    public async Task Tables_without_rows_at_the_home_are_not_taken_for_empty()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create table orders (w int, o int, primary key (w, o)) distributed by (w);
            create table line (w int, o int, n int, primary key (w, o, n)) distributed by (w)
            """);
        await twins.SpreadAsync();
        await twins.RunAsync("""
            insert into orders select 1, generate_series(1, 2000);
            insert into line select w, o, generate_series(1, 3) from orders
            """);
        Assert.Equal(0, twins.RowsAtHomeOf("orders", "line"));
        SpreadTable moving = twins.Places.Bench.Engine.SpreadTables.MaxBy(table => table.SpaceId)!;
        await twins.Places.Coordinator.MoveAsync(moving, [3], "owner1", CancellationToken.None);
        const string Join = "select o, n from orders join line using (w, o) order by o, n";

        Assert.Matches(@"At home.*Hash Join[^>]*rows=6000", await twins.Spread.RunAsync($"explain analyze {Join}"));
        Assert.StartsWith("(1,1) (1,2)", await twins.RunAsync(Join), StringComparison.Ordinal);
    }

    /// <summary>The key of the fifth row divides by zero, and the result of the second is the root of -1.</summary>
    [Theory]
    [InlineData("m.id", "22012")]
    [InlineData("sqrt(1 - m.id)", "2201F")]
    public async Task The_error_of_the_earliest_row_is_raised(string result, string state)
    {
        await using SpreadTwins twins = await OpenAsync();
        twins.Places.Calls.Clear();

        string outcome = await twins.RunAsync($"select {result}, t.v from many m left join t on t.k = 100 / (5 - m.id) and t.id = m.id");

        Assert.StartsWith(state, outcome, StringComparison.Ordinal);
        Assert.Contains("look up", twins.Places.Calls.Keys);
    }

    [Fact]
    public async Task Few_rows_are_read_ahead_under_a_limit()
    {
        await using SpreadTwins twins = await OpenAsync();

        string plan = await twins.Spread.RunAsync(
            "explain analyze select t.v from many m left join t on t.k = m.k and t.id = m.id limit 3");

        Assert.Matches(@"Index Lookup.*Seq Scan on n  \([^)]*\) \(actual [^ ]* rows=3 ", plan);
    }

    [Fact]
    public async Task Rows_with_side_effects_are_not_read_ahead()
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync("create sequence s");
        twins.Places.Calls.Clear();

        await twins.RunAsync(
            "select t.v, 1 / (3 - x) from (select *, nextval('s') x from many) m left join t on t.k = m.k and t.id = m.id");

        Assert.Contains("look up", twins.Places.Calls.Keys);
        Assert.Equal("(4)", await twins.RunAsync("select nextval('s')"));
    }

    [Fact]
    public async Task A_member_of_an_older_version_gets_only_calls_that_it_knows()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        places.IsUpgraded = false;
        await using var client = new Execution.SqlClient(places.Bench.Session());
        await client.RunAsync("create table t (k int primary key); insert into t select generate_series(1, 3000)");
        await places.SpreadAsync();
        places.Calls.Clear();

        Assert.Equal("(3)", await client.RunAsync("select count(t.k) from (values (1), (2), (3)) v (k) left join t using (k)"));

        Assert.Contains("get", places.Calls.Keys);
        Assert.DoesNotContain("look up", places.Calls.Keys);
    }

    private static async Task<SpreadTwins> OpenAsync()
    {
        SpreadTwins twins = await SpreadTwins.OpenAsync();
        Assert.Equal("", await twins.RunAsync(Tables));
        await twins.SpreadAsync();
        return twins;
    }

    /// <summary>Compares a lookup join with that of one replicaset, and returns the number of its calls to owners.</summary>
    private static async Task<int> CountCallsAsync(SpreadTwins twins, string sql)
    {
        string plan = await twins.Spread.RunAsync($"explain (costs off) {sql}");
        Assert.True(plan.Contains("asked for the keys", StringComparison.Ordinal), plan);
        return await twins.CountCallsAsync(sql);
    }
}
