using System.Globalization;
using System.Text.RegularExpressions;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Plans are judged by the rows that they touch and expect, not by time. Their answers are compared with PostgreSQL's elsewhere.</summary>
public sealed class PlanWorkTests : IAsyncLifetime
{
    private SqlServer server = null!;

    public async ValueTask InitializeAsync()
    {
        server = await SqlServer.StartAsync();
        await server.RunAsync("create table big (id int primary key, half int, item int, day date, at timestamptz)");
        await server.RunAsync("insert into big select g, g % 2, g / 4, date '2000-01-01' + g, date '2000-01-01' + g from generate_series(1, 6000) g");
        await server.RunAsync("create index on big (half, item); create index on big (day); create index on big (at)");
        await server.RunAsync("create table few (id int primary key, v int); insert into few select g, g * 100 from generate_series(1, 10) g");
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    [Fact]
    public async Task Selective_queries_touch_few_rows()
    {
        string[] queries =
        [
            "big, few where (big.id = v and half = 0 and few.id = 1) or (v = big.id and half = 1)",
            "few left join big on (big.id = v and half = 0) or (big.id = v and few.id = 2)",
            "big, few where (big.id = 7 and v = 100) or (big.id = 9 and v = 200)",
            "big where day >= date '2001-02-01' and day < date '2001-02-01' + interval '1 month'",
            "big where day = timestamptz '2005-01-01'",
            "big where at between date '2005-01-01' and date '2005-01-09'",
            "big where (half, item) > (0, 1400) order by half, item limit 20",
            "big where (half, item) < (1, 100) order by half desc, item desc limit 20",
            "few join big on big.id >= v and big.id < v + 3",
            "few left join big on big.id between v and v + 3",
            "(select id from big union all select id from big) u where id = 77",
            "few join (select day, id, count(*) from big group by day, id) s using (id) where few.id = 3",
            "(select * from big order by item) s where id = 5",
            "big where id = (select max(v) from few)",
            "big where id in (select v from few)",
            "big left join few x on x.id = big.item join few y on y.v = big.id",
            "big x left join big y on y.id = x.item order by x.id desc limit 5",
            "(select id as k from big) s order by k limit 5",
        ];
        Assert.True(await MostRowsAsync("big where id + 0 = 5") > 5000);
        foreach (string query in queries)
        {
            Assert.True(await MostRowsAsync(query) < 100, query);
        }
    }

    [Fact]
    public async Task Estimates_follow_the_rows_without_a_command()
    {
        Assert.InRange(await EstimateAsync("select * from big where half = 1"), 2700, 3300);
        Assert.InRange(await EstimateAsync("select * from big where item between 300 and 449"), 450, 750);
        Assert.InRange(await EstimateAsync("select item from big group by item"), 1200, 2200);
        await server.RunAsync("update big set half = null where id > 100");
        Assert.InRange(await EstimateAsync("select * from big where half = 1"), 10, 120);
        Assert.InRange(await EstimateAsync("select * from big where half is null"), 5700, 6000);
    }

    [Fact]
    public async Task Long_chains_and_doubling_views_are_answered()
    {
        static string Chain(string link, string between) => string.Join(between, Enumerable.Repeat(link, 2000));
        Assert.Equal("(2000)", await server.RunAsync($"select {Chain("id", " + ")} from few where id = 1"));
        Assert.Equal("(2000)", await server.RunAsync($"select length({Chain("id::text", " || ")}) from few where id = 1"));
        Assert.Equal("(2000)", await server.RunAsync($"select count(*) from ({Chain("select 1", " union all ")}) s"));
        await server.RunAsync("create view v0 as select id from few");
        for (int i = 1; i <= 30; i++)
        {
            await server.RunAsync($"create view v{i} as select id from v{i - 1} x join v{i - 1} y using (id)");
        }

        Assert.Equal("(55)", await server.RunAsync("select sum(id) from v30"));
    }

    private static long[] Numbers(string plan, string pattern) =>
        [.. Regex.Matches(plan, pattern).Select(match => long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture))];

    /// <summary>The most rows that a node gave or dropped.</summary>
    private async Task<long> MostRowsAsync(string from) =>
        Numbers(await server.RunAsync("explain analyze select * from " + from), @"(?:actual[^)]*rows=|Removed by Filter: )(\d+)").Max();

    private async Task<long> EstimateAsync(string query) => Numbers(await server.RunAsync("explain (costs) " + query), @"rows=(\d+)")[0];
}
