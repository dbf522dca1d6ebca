using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>Windows, DISTINCT ON, grouping sets and NOT IN run where the rows are, and give the answers of one replicaset.</summary>
public sealed class SpreadReportTests
{
    /// <summary>Each query with a part of its fragment. Many have peers, which the order of the scan decides between.</summary>
    private static readonly (string Sql, string Fragment)[] AtPlaces =
    [
        ("select k, id, row_number() over (partition by k order by a % 3) from t", "row_number() OVER (PARTITION BY "),
        ("select * from (select id, rank() over (partition by k order by a desc) r from t) q where r <= 2", " WHERE (t2.\"c"),
        ("select k, lead(id) over (partition by k) from (select * from t where a > 9 order by a desc) q", "lead("),
        ("select id, lag(id) over (partition by a % 5) from t where v <> 'v9'", " ORDER BY "),
        ("select id, sum(a) filter (where a > 7) over (partition by k order by id rows 2 preceding) from t", "ROWS BETWEEN $"),
        ("select id, lag(v) over (order by a) from t where k = 7", "lag("),
        ("select p.id, t.id, count(t.a) over (partition by p.id order by t.id) from p left join t on t.k = p.id", "count(t"),
        ("select id, row_number() over () from (select t.id from t join p on p.id = t.k where t.k = 7 order by t.id desc) q", " OVER ("),
        ("select (select max(r) from (select rank() over (partition by k order by a) r from t where m > x) q) from unnest(array[5, 9]) x",
            "rank() OVER ("),
        ("select distinct on (k) k, id from t order by k, a % 3 desc", "SELECT DISTINCT ON (1) "),
        ("select distinct on (a % 7) id from t", "SELECT DISTINCT ON (2) "),
        ("select a % 2, a % 3, count(*), avg(a) from t group by rollup (1, 2) order by 1, 2", " GROUP BY 1, 2"),
        ("select a % 2, count(*), sum(a) from t where v = 'none' group by rollup (1)", " GROUP BY 1"),
        ("select count(*) from t where a not in (select id * 3 from g)", " NOT IN (SELECT "),
        ("select count(*) from t where a not in (select nullif(id, 5) from g)", " NOT IN (SELECT "),
        ("select count(*) from p where id not in (select k from t where a > 1150)", "NOT EXISTS (SELECT "),
    ];

    [Fact]
    public async Task Places_compute_them_and_keep_the_order_of_one_replicaset()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("create index on t (a)");
        foreach ((string sql, string fragment) in AtPlaces)
        {
            Assert.StartsWith("(", await twins.RunAsync(sql), StringComparison.Ordinal);
            string plan = await twins.Spread.LinesAsync("explain (analyze, costs off) " + sql);
            Assert.True(plan.Contains(fragment, StringComparison.Ordinal) && !plan.Contains("At home", StringComparison.Ordinal), plan);
        }
    }

    [Fact]
    public async Task Placed_tables_give_the_same_answers()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.Spread.RunAsync("alter schema public set replicaset owner1");
        await twins.SpreadAsync();
        Assert.Equal(0, twins.RowsAtHomeOf("t", "p"));

        foreach ((string sql, _) in AtPlaces)
        {
            Assert.StartsWith("(", await twins.RunAsync(sql), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_member_of_the_last_release_gets_none_of_the_new_fragments()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync("0.2.0");
        foreach ((string sql, _) in AtPlaces)
        {
            await twins.RunAsync(sql);
            Assert.DoesNotMatch(@"OVER \(|DISTINCT ON|NOT IN \(SELECT", await twins.Spread.LinesAsync("explain (costs off) " + sql));
        }
    }

    /// <summary>A hidden row would make each query divide by zero.</summary>
    [Theory]
    [InlineData("select max(n) from (select k, count(*) over (partition by k) n from t) q where 100 / (k - 7) <> 12345", "count(*) OVER (")]
    [InlineData("select distinct on (k) k, 100 / (k - 7) from t order by k, a", "DISTINCT ON")]
    [InlineData("select a % 2, sum(100 / (k - 7)) from t group by rollup (1) order by 1", " GROUP BY 1")]
    [InlineData("select count(*) from t where 100 / (k - 7) not in (select nullif(id, -1) from g)", " NOT IN (SELECT ")]
    public async Task A_fragment_sees_only_the_rows_that_a_policy_shows(string sql, string fragment)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create user reader with password 'Long-Passw0rd'; grant select on t, g to reader;
            alter table t enable row level security; create policy low on t using (k <> 7 and a < 600)
            """);
        Assert.StartsWith("22012", await twins.RunAsync(sql), StringComparison.Ordinal);
        await twins.RunAsync("set role reader");

        Assert.StartsWith("(", await twins.RunAsync(sql), StringComparison.Ordinal);
        Assert.Contains(fragment, await twins.Spread.LinesAsync("explain (costs off) " + sql), StringComparison.Ordinal);
    }

    /// <summary>The second row is 23.5 hours after the first, and more than a day later by the clocks of Berlin.</summary>
    [Fact]
    public async Task A_range_of_days_follows_the_sessions_time_zone()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create table e (k int, at timestamptz, primary key (k, at)) distributed by (k);
            insert into e select id, unnest(array['2026-03-28 11:30+01', '2026-03-29 12:00+02']::timestamptz[]) from p
            """);
        await twins.SpreadAsync();
        const string Query =
            "select max(n) from (select count(*) over (partition by k order by at range interval '1 day' preceding) n from e) q";

        Assert.Equal("(2)", await twins.RunAsync(Query));
        await twins.RunAsync("set timezone = 'Europe/Berlin'");
        Assert.Equal("(1)", await twins.RunAsync(Query));
        Assert.Contains(" RANGE BETWEEN ", await twins.Spread.LinesAsync("explain (costs off) " + Query), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("select row_number() over (order by a desc) n from t where k = p.id")]
    [InlineData("select distinct on (a % 3) id n from t where k = p.id order by a % 3, id")]
    public async Task A_correlated_one_needs_no_round_trip_for_each_outer_row(string inner)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();

        Assert.InRange(await twins.CountCallsAsync($"select sum(n) from p, lateral ({inner}) x"), 1, 25);
    }

    /// <summary>A row of the low partition has n = 10, so reading that partition fails.</summary>
    [Theory]
    [InlineData("select k * rank() over (partition by k order by v) k from parted where 9 / (n - 10) < 99 and n > $1")]
    [InlineData("select k from parted where 9 / (n - 10) < 99 and n > $1 and v not in (select nullif(id, 0) from g where id = 2)")]
    [InlineData("select k from parted join p on p.id = k where 9 / (n - 10) < 99 and n > $1")]
    public async Task Places_do_not_read_partitions_that_a_run_rules_out(string sql)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync(ReportQueries.Setup);
        await twins.SpreadAsync();
        await twins.RunAsync($"prepare q (int) as select count(*), sum(k) from ({sql}) q");

        Assert.Matches(@"^\(\d+,\d+\)$", await twins.RunAsync("execute q (70)"));
        Assert.StartsWith("22012", await twins.RunAsync("execute q (5)"), StringComparison.Ordinal);
        Assert.StartsWith("(0,", await twins.RunAsync("execute q (null)"), StringComparison.Ordinal);
        Assert.Contains("UNION ALL", await twins.Spread.LinesAsync("explain (costs off) execute q (70)"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(0.0)]
    public Task Generated_queries_give_the_same_rows(double? leastExchanged) => CompareAsync(3, seed: 1, queries: 150, leastExchanged);

    [Theory]
    [InlineData(null)]
    [InlineData(0.0)]
    [Trait("speed", "long")]
    public async Task So_they_do_under_more_seeds(double? leastExchanged)
    {
        for (int seed = 2; seed < 6; seed++)
        {
            await CompareAsync(2 + (seed % 3), seed, queries: 1000, leastExchanged);
        }
    }

    private static async Task CompareAsync(int count, int seed, int queries, double? leastExchanged)
    {
        await using SpreadPlaces one = await SpreadPlaces.OpenAsync(1);
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(count, leastExchanged: leastExchanged);
        await using SqlClient here = new(one.Bench.Session()), spread = new(places.Bench.Session());
        await here.RunAsync(ReportQueries.Setup);
        await spread.RunAsync(ReportQueries.Setup);
        await places.SpreadAsync();
        var made = new ReportQueries(new Random(seed));
        int windows = 0;
        for (int i = 0; i < queries; i++)
        {
            if (i == queries * 2 / 3)
            {
                // The maps differ from here on, and the transaction reads its own writes.
                await places.Coordinator.MoveAsync(
                    places.Bench.Engine.SpreadTables.First(), [.. Enumerable.Range(1, 500)], "home", CancellationToken.None);
                string writes = $"begin; {string.Join(';', JoinQueries.Writes)}";
                await here.RunAsync(writes);
                await spread.RunAsync(writes);
            }

            string sql = made.Next(), expected = await RowsAsync(here, sql), plan = await spread.LinesAsync("explain (costs off) " + sql);
            string actual = await RowsAsync(spread, sql);
            Assert.True(expected == actual, $"seed {seed}: {sql}\nexpected {expected}\nactual   {actual}\n{plan}");
            windows += plan.Contains(" OVER (", StringComparison.Ordinal) ? 1 : 0;
        }

        Assert.InRange(windows, queries / 10, queries);
    }

    private static async Task<string> RowsAsync(SqlClient client, string sql)
    {
        IEnumerable<string> lines = (await client.LinesAsync(sql)).Split('\n');
        bool isOrdered = sql.StartsWith("select distinct", StringComparison.Ordinal);
        return string.Join(" / ", isOrdered ? lines : lines.Order(StringComparer.Ordinal));
    }
}
