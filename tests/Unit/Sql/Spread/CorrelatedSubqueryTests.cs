using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A subquery that reads a spread table by a key of its outer row asks the places for many keys at once.</summary>
public sealed class CorrelatedSubqueryTests
{
    private const string Tables = """
        create table n (id int primary key, k int, x int) distributed globally;
        create table o (id int primary key, k int, x int);
        create table line (o int, n int, q int, s text, primary key (o, n)) distributed by (o);
        create index on line (q, s desc);
        create index on t (a);
        insert into o select i, nullif(i % 120, 7) from generate_series(1, 2000) i;
        insert into n select * from o;
        insert into line select o, n, (o * 7 + n) % 1500, nullif(n, 2) from generate_series(1, 1800) o, generate_series(1, o % 5) n
        """;

    private const string FailsAtFive = "length(current_setting(case when id = 5 then 'unknown' else 'timezone' end)) / 3";

    [Theory]
    [InlineData("select id, (select v from t where t.k = o.k and t.id = o.id) from o order by id")]
    [InlineData("select id, (select sum(q) from line where line.o = o.id), (select v from t where a = o.id + 1) from o order by id")]
    [InlineData("select sum((select count(*) from line where q = n.id)) from n")]
    [InlineData("select id, array(select n from line where line.o = o.id and n > 1 and n <= 3 order by n desc) from o order by id")]
    [InlineData("select id, array(select s from line where q = o.id and s < '4' order by s) from o order by id")]
    [InlineData("select id, array(select s from line where q = o.id order by s nulls last) from o order by id")]
    [InlineData("select id, array(select q from line where line.o = o.id and n in (1, 4)) from o order by id")]
    [InlineData("select id from o where k = 1 or exists (select from line where line.o = o.id and q > 700) order by id")]
    [InlineData("select id from n where k = 1 or not exists (select from line where line.o = n.id)")]
    [InlineData("select id from o where k > all (select q from line where line.o = o.id) order by id")]
    [InlineData("select * from o left join lateral (select * from line where o = id order by n desc limit 2) l on true order by id, n")]
    [InlineData("select id, (select max(q) from line where line.o = n.id) from n limit 1500")]
    [InlineData("select id from o order by (select max(q) from line where line.o = o.id), id")]
    [InlineData("select (select max(n) from line where line.o = n.id), count(*) from n group by 1 order by 1")]
    [InlineData("select o.id from o join p on p.id = o.k where p.code < (select max(q) from line where line.o = o.id + p.id) order by 1")]
    [InlineData("with u as (update o set x = (select sum(q) from line where line.o = o.id) returning *) select * from u order by id")]
    [InlineData("with u as (update o set x = (select b.k from o b where b.id = o.id + 1), k = 0 returning *) select * from u order by id")]
    [InlineData("with u as (update n set x = (select sum(q) from line where line.o = n.id) returning *) select * from u order by id")]
    public async Task Many_keys_share_a_request(string sql)
    {
        await using SpreadTwins twins = await OpenAsync();

        await twins.CountCallsAsync(sql);

        Assert.InRange(ReadsOf(twins), 1, 60);
        Assert.Contains("look up", twins.Places.Calls.Keys);
    }

    /// <summary>Each key has 600 rows. Counting them at their place moves one row, and a fetch would move all.</summary>
    [Fact]
    public async Task Keys_with_many_rows_are_left_to_their_places()
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync("insert into line select o, n, 0 from generate_series(2001, 2060) o, generate_series(1, 600) n");

        await twins.CountCallsAsync("select id, (select count(*) from line where line.o = id + 2000) from n where id <= 60");

        Assert.InRange(twins.Places.Calls["run"], 20, 120);
        Assert.InRange(twins.Places.Calls["look up"], 1, 12);
    }

    [Fact]
    public async Task A_subquery_that_is_never_evaluated_fetches_nothing()
    {
        await using SpreadTwins twins = await OpenAsync();

        await twins.CountCallsAsync("select case when id < 0 then (select max(q) from line where line.o = n.id) end from n");

        Assert.Equal(0, ReadsOf(twins));
    }

    /// <summary>The fifth row divides by zero, in its key or in the outer query.</summary>
    [Theory]
    [InlineData("select case when id <> 5 then (select max(q) from line where o = 100 / (5 - id)) end from n", "(")]
    [InlineData("select (select max(q) from line where o = 100 / (5 - id)) from n", "22012")]
    [InlineData("select (select q from line where o = id) from n where 1 / (5 - id) < 9", "21000")]
    [InlineData("select (select max(q) from line where o = id) from n where 1 / (5 - id) < 9 limit 4", "(")]
    [InlineData($"select case when id <> 5 then (select max(q) from line where o = id + {FailsAtFive}) end from n", "(")]
    [InlineData($"select (select max(q) from line where o = id + {FailsAtFive}) from n", "42704")]
    [InlineData($"select from n where {FailsAtFive} > 0 and (select max(q) from line where o = id) = 32 limit 1", "(")]
    public async Task Only_the_rows_that_are_reached_raise_errors(string sql, string start)
    {
        await using SpreadTwins twins = await OpenAsync();

        Assert.StartsWith(start, await twins.RunAsync(sql), StringComparison.Ordinal);
    }

    /// <summary>A further outer row would never come.</summary>
    [Theory]
    [InlineData("select (select max(q) from line where o = i) from (select generate_series(1, 9e17::int8) i) s where i <= 5 limit 5")]
    [InlineData("with recursive r (i) as (select 1::int8 union all select i + 1 from r) "
        + "select from (select i from r where i <= 5 offset 0) s where (select max(n) from line where o = i) = 4 limit 1")]
    public async Task A_limit_does_not_wait_for_rows_that_it_does_not_need(string sql)
    {
        await using SpreadTwins twins = await OpenAsync();

        await twins.CountCallsAsync(sql);
    }

    [Theory]
    [InlineData("select (select max(q) from line where o = id), 1 / (3 - y) from (select *, nextval('s') y from n) m")]
    [InlineData("with m as (select *, nextval('s') y from n) select (select max(q) from line where o = id), 1 / (3 - y) from m")]
    public async Task Outer_rows_with_side_effects_are_not_read_ahead(string sql)
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync("create sequence s");

        await twins.RunAsync(sql);

        Assert.Equal("(4)", await twins.RunAsync("select nextval('s')"));
    }

    [Fact]
    public async Task A_fetch_sees_earlier_statements_but_not_the_functions_of_its_own()
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync("""
            create function bump(k int) returns int language sql as 'update line set q = q + 1 where o = k + 1; select 1';
            begin;
            delete from line where n = 1
            """);

        await twins.CountCallsAsync("select bump(id), (select sum(q) from line where o = id) from n where id < 50");

        Assert.Contains("look up", twins.Places.Calls.Keys);
    }

    [Fact]
    public async Task A_policy_with_a_subquery_still_comes_before_other_conditions()
    {
        await using SpreadTwins twins = await OpenAsync();
        Assert.Equal("", await twins.RunAsync("""
            create role reader;
            grant select on o, line to reader;
            alter table o enable row level security;
            create policy few on o using (k = 1 or (select count(*) from line where line.o = o.id) > 0);
            set role reader
            """));

        await twins.CountCallsAsync("select id from o where 1 / (id - 5) < 9 order by id");

        Assert.Contains("look up", twins.Places.Calls.Keys);

        const string Probing = $"select id from o where (select max(q) from line where line.o = id + {FailsAtFive}) > 0 order by id";
        await twins.CountCallsAsync(Probing);
        Assert.Equal(2, (await twins.Spread.RunAsync($"explain (costs off) {Probing}")).Split("->  Filter").Length - 1);
    }

    [Fact]
    public async Task A_limit_of_moved_rows_does_not_count_fetches()
    {
        await using SpreadTwins twins = await OpenAsync();

        await twins.CountCallsAsync("select (select count(*) from t where t.k = n.id) from n where id < 5 option (sql_motion_row_max = 5)");

        Assert.DoesNotContain("look up", twins.Places.Calls.Keys);
    }

    [Fact]
    public async Task Explain_analyze_shows_the_plan_that_has_run()
    {
        await using SpreadTwins twins = await OpenAsync();

        string plan = await twins.Spread.RunAsync("explain analyze select (select sum(q) from line where line.o = n.id) from n");

        Assert.Matches("fetched for many keys.*Aggregate[^>]*loops=2000", plan);
    }

    private static int ReadsOf(SpreadTwins twins) =>
        twins.Places.Calls.Where(call => call.Key is "get" or "scan" or "run" or "look up").Sum(call => call.Value);

    private static async Task<SpreadTwins> OpenAsync()
    {
        SpreadTwins twins = await SpreadTwins.OpenAsync();
        Assert.Equal("", await twins.RunAsync(Tables));
        await twins.SpreadAsync();
        return twins;
    }
}
