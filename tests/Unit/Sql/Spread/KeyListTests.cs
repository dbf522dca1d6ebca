using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>Lists and arrays of values cost no round trip for each value, and the places apply them.</summary>
public sealed class KeyListTests
{
    private const string Tables = """
        create index on t (a);
        create table wide (k int, id int, pad text, primary key (k, id)) distributed by (k);
        create table r (id int primary key, v int) partition by range (id);
        create table r1 partition of r for values from (0) to (500);
        create table r2 partition of r for values from (500) to (9000);
        insert into r select id, a from t;
        insert into wide select k, id, repeat('x', case when k % 9 = 0 then 40000 else 1 end) from t
        """;

    private static readonly string List = string.Join(", ", Enumerable.Range(0, 1100).Select(i => i * 7 % 1301));

    [Theory]
    [InlineData("select * from p where id in ({0}) order by id")]
    [InlineData("select * from p where id = any ('{{0}, null}') order by id desc")]
    [InlineData("select * from t where k in ({0}) order by k, id")]
    [InlineData("select * from t where a = any (array[{0}]) order by a")]
    [InlineData("select array(select t from t where k = i and id in ({0}) order by id desc) from generate_series(1, 6) i")]
    [InlineData("select * from r where id in ({0}) order by id")]
    [InlineData("select * from r where id = any (array(select i from generate_series(300, 900) i)) order by id for update")]
    [InlineData("with c as (delete from r where id in ({0}) returning *) select count(*), sum(v) from c")]
    public async Task Many_keys_share_a_request(string sql)
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync("insert into p select i, i from generate_series(100, 30000) i; analyze");

        int calls = await twins.CountCallsAsync(sql.Replace("{0}", List, StringComparison.Ordinal));

        Assert.InRange(calls - twins.Places.Calls.GetValueOrDefault("writes"), 1, 40);
    }

    [Theory]
    [InlineData("select md5(w::text) from (select * from wide where k in (1, 9, 10, 18, 27, 28, 500) order by k, id offset 0) w")]
    [InlineData("select * from t where k in (3, 1, 2) order by k desc, id desc")]
    [InlineData("select * from t where k = any ('{}')")]
    [InlineData("select g.id, (select array_agg(t order by k, id) from t where k in (g.id, g.id + 1)) from g order by 1")]
    [InlineData("update p set code = -1 where id < 50; delete from p where id = 3; select * from p where id in (1, 2, 3, 70) order by 1")]
    public async Task A_list_gives_the_rows_of_one_replicaset(string sql)
    {
        await using SpreadTwins twins = await OpenAsync();

        Assert.Matches(@"^(\(|$)", await twins.RunAsync(sql));
    }

    [Theory]
    [InlineData("m = any ('{1, 2, null}')", "= ANY (")]
    [InlineData("v = any ('{v1, v2}')", "= ANY (")]
    [InlineData("id <> all ('{1, 2}')", "<> ALL (")]
    [InlineData("(id <> all ('{1, null}')) is null", "<> ALL (")]
    [InlineData("id > all (array[k * 11, 5])", "> ALL (ARRAY[")]
    [InlineData("nullif(id % 7, 3) is null", "NULLIF(")]
    [InlineData("case id % 3 when 0 then k when 1 then 5 end = 5", "CASE (")]
    public async Task The_places_apply_the_condition(string condition, string written)
    {
        await using SpreadTwins twins = await OpenAsync();
        string sql = $"select count(*), sum(id) from t where {condition}";

        Assert.StartsWith("(", await twins.RunAsync(sql), StringComparison.Ordinal);
        string plan = await twins.Spread.LinesAsync($"explain (costs off) {sql}");
        Assert.Contains(written, plan.Split('\n').Single(line => line.Contains("At each place", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("(k, id) in ((1, 101), (2, 202), (1, 7))", "(2)", "by the key")]
    [InlineData("(k = 1 and id = 1) or (k in (2, 3) and a < 200)", "(5)", "by the key")]
    [InlineData("(k = 1 and id = 1) or id = 7", "(2)", "all")]
    [InlineData("(k, id) not in ((1, 101), (2, 202))", "(1198)", "all")]
    public async Task Alternatives_name_their_places_if_each_has_a_key(string condition, string count, string places)
    {
        await using SpreadTwins twins = await OpenAsync();
        string sql = $"select count(*) from t where {condition}";

        Assert.Equal(count, await twins.RunAsync(sql));
        Assert.Contains($"Places: {places}", await twins.Spread.LinesAsync($"explain (costs off) {sql}"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_index_serves_a_long_list_of_pairs_on_one_replicaset()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync("create table o (c int, n int, primary key (c, n))");
        await client.RunAsync("insert into o select i / 2, i from generate_series(1, 40000) i; analyze");
        string pairs = string.Join(", ", Enumerable.Range(1, 400).Select(i => $"({i}, {(2 * i) + (i % 4)})"));
        string sql = $"select count(*) from o where (c, n) in ({pairs})";

        Assert.Equal("(200)", await client.RunAsync(sql));
        Assert.Contains("o_pkey", await client.LinesAsync($"explain (costs off) {sql}"), StringComparison.Ordinal);
    }

    /// <summary>Comparisons with the values on the left are not hashed.</summary>
    [Theory]
    [InlineData("(9, 'v1', 1)")]
    [InlineData("(null, 'v3', 3)")]
    [InlineData("(3, null, null)")]
    public async Task A_hashed_list_of_rows_has_three_values(string more)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync("""
            create table o (id int primary key, a int, b varchar(9), c numeric);
            insert into o select i, nullif(i % 5, 0), nullif('v' || i % 7, 'v0'), (i % 11)::numeric(5, 2) from generate_series(1, 30000) i
            """);
        string[] rows = [.. Enumerable.Range(1, 30).Select(i => $"({i % 5}, 'v{i % 7}', {i % 11})"), more];
        string list = $"(a, b, c) in ({string.Join(", ", rows)})";
        string Counts(string test) => $"select count(*) filter (where {test}), count(*) filter (where not ({test})) from o";

        string expected = await client.RunAsync(Counts(string.Join(" or ", rows.Select(row => $"{row} = (a, b, c)"))));

        Assert.Matches(@"^\([1-9]\d+,[1-9]\d+\)$", expected);
        Assert.Equal(expected, await client.RunAsync(Counts(list)));
        Assert.Equal(expected, await client.RunAsync(
            $"select (select count(*) from o where {list}), (select count(*) from o where ({list}) = false)"));
    }

    /// <summary>A long array is hashed for the second row, and a short one never.</summary>
    [Theory]
    [InlineData(3, "", "(t,f,-)")]
    [InlineData(40, "", "(t,f,-)")]
    [InlineData(3, " || null::int", "(-,f,-)")]
    [InlineData(40, " || null::int", "(-,f,-)")]
    [InlineData(0, "", "(t,t,t)")]
    public async Task Not_equal_to_all_has_three_values(int length, string more, string expected)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();

        string array = $"array(select generate_series(1, {length})){more}";

        Assert.Equal($"{expected} {expected}", await client.RunAsync(
            $"with s (a) as materialized (select {array}) "
            + "select -i <> all (a), i + 1 <> all (a), nullif(i, i) <> all (a) from s, generate_series(1, 2) i"));
    }

    private static async Task<SpreadTwins> OpenAsync()
    {
        SpreadTwins twins = await SpreadTwins.OpenAsync();
        Assert.Equal("", await twins.RunAsync(Tables));
        await twins.SpreadAsync();
        return twins;
    }
}
