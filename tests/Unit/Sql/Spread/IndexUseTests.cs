using System.Globalization;
using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>What an index answers on one replicaset needs no scan of a spread table either.</summary>
public sealed partial class IndexUseTests
{
    private const string Tables = """
        create table o (id int primary key, at timestamptz, v int);
        create table line (o int, n int, q int, primary key (o, n)) distributed by (o);
        create index on o (at);
        create index on line (q);
        insert into o select i, timestamptz '2030-01-01' + i * interval '1 minute', i % 7 from generate_series(1, 20000) i;
        insert into line select case when i > 15000 then 7 else i / 3 end, i, i % 5000 from generate_series(1, 20000) i
        """;

    [Theory]
    [InlineData("select * from o where id = (select max(id) from o)")]
    [InlineData("select * from o where (select max(id) from o) - 1 = id")]
    [InlineData("select * from o where id between (select 5) and coalesce((select min(id) from o where id > 8), 0) order by id")]
    [InlineData("select * from o where at > (select max(at) - interval '5 minutes' from o) order by id")]
    [InlineData("select * from o where id in (select o from line order by q, n limit 5) order by id")]
    [InlineData("select * from o where id = any (array(select o from line where q = 77)) order by id")]
    [InlineData("select * from line where o = 7 and n = (select max(n) from line where o = 7)")]
    [InlineData("select sum(b.id) from o a join o b on b.at between a.at and a.at + interval '2 minutes' where a.id < 5")]
    [InlineData("select i, count(id) from generate_series(1, 9) i left join o on id >= i * 9 and id < i * 10 group by i order by i")]
    [InlineData("select * from g left join (o join line on o.id = line.o) on o.id = g.id where g.id = 5 order by n")]
    [InlineData("select q, count(*) from line group by q order by q limit 5")]
    [InlineData("select id, count(n) from o left join line on line.o = id group by id order by id limit 5")]
    [InlineData("update o set v = 9 where id = (select id from o order by at limit 1 for update skip locked) returning id")]
    public async Task Few_rows_are_read(string sql)
    {
        await using SpreadTwins twins = await OpenAsync();

        Assert.StartsWith("(", await twins.RunAsync(sql), StringComparison.Ordinal);
        string plan = await twins.Spread.RunAsync($"explain analyze {sql}");

        Assert.DoesNotMatch("Seq Scan on (o|line)", plan);
        Assert.True(Rows().Matches(plan).Max(rows => int.Parse(rows.Groups[1].Value, CultureInfo.InvariantCulture)) < 2000, plan);
    }

    /// <summary>Finding the rows of each key or range alone would take many requests.</summary>
    [Theory]
    [InlineData("select count(p.id) from o left join p on p.id between v and v + 1")]
    [InlineData("select count(*) from o where id in (select o from line where q < 300)")]
    [InlineData("select count(*) from o where id in (select o from line join p on p.id = o)")]
    [InlineData("select sum(q) from o join line on o = id and n > v where id < 40")]
    public async Task The_places_still_join_many_rows(string sql)
    {
        await using SpreadTwins twins = await OpenAsync();

        Assert.InRange(await twins.CountCallsAsync($"{sql} option (sql_motion_row_max = 200)"), 1, 30);
    }

    [Fact]
    public async Task A_list_inside_a_correlated_subquery_is_computed_once()
    {
        await using SpreadTwins twins = await OpenAsync();
        const string List = "select o from line group by o having count(*) > 5";

        string plan = await twins.Spread.RunAsync(
            $"explain analyze select (select count(*) from o where v = g.id and id in ({List})) from g where id < 3");

        Assert.Matches("places of line[^>]*loops=1", plan);
        Assert.DoesNotMatch("places of line[^>]*loops=3", plan);
    }

    [Theory]
    [InlineData("select count(*) from o where (select min(v) from o) <> 0 and id = 100 / (select min(v) from o)", "(0)")]
    [InlineData("select count(*) from o where (select max(v) from o) <> 0 and id = 100 / (select max(v) from o)", "(1)")]
    [InlineData("select * from o where id = (select id from o where id < 3)", "21000")]
    [InlineData("select count(*) from o where id > (select id from o where id < 0) + 1", "(0)")]
    [InlineData("select count(*) from o where id in (select nullif(v, 3) from o order by id limit 20)", "(5)")]
    [InlineData("select (select count(*) from o where id between (select g.id) and (select g.id * 2)) from g where id < 3", "(0) (2) (3)")]
    [InlineData("select count(*), sum(c) from (select q, count(*) c from line group by q order by q offset 0) s", "(5000,20000)")]
    public async Task The_answers_stay_the_same(string sql, string start)
    {
        await using SpreadTwins twins = await OpenAsync();

        Assert.StartsWith(start, await twins.RunAsync(sql), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("read committed")]
    [InlineData("repeatable read")]
    public async Task A_fragment_does_not_use_an_index_that_is_newer_than_its_view(string isolation)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await using var builder = new Execution.SqlClient(twins.Places.Bench.Session());
        TaskCompletionSource asked = new(TaskCreationOptions.RunContinuationsAsynchronously), built = new();
        twins.Places.Silence = call => call == "run" ? PauseAsync() : Task.CompletedTask;
        Task<string> query = Task.Run(() => twins.Spread.RunAsync(
            $"begin isolation level {isolation}; select count(*) from t where a between 1 and 30"));
        await asked.Task;

        await builder.RunAsync("create index on t (a)");
        await Task.WhenAll(twins.Places.Owners.Keys.Select(twins.Places.CopyGlobalAsync));
        built.SetResult();

        Assert.Equal("(30)", await query);

        Task PauseAsync()
        {
            asked.TrySetResult();
            return built.Task;
        }
    }

    [GeneratedRegex(@"actual time=\S+ rows=(\d+)")]
    private static partial Regex Rows();

    private static async Task<SpreadTwins> OpenAsync()
    {
        SpreadTwins twins = await SpreadTwins.OpenAsync();
        Assert.Equal("", await twins.RunAsync(Tables));
        await twins.SpreadAsync();
        return twins;
    }
}
