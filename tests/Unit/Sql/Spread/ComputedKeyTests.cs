using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A read goes to one place even if its distribution key is computed while the statement runs.</summary>
public sealed class ComputedKeyTests
{
    private const string Tables = """
        create table two (a text, b int, id int, k int, primary key (b, a, id)) distributed by (a, b);
        create index on t (a);
        insert into two select 'a' || i % 3, i % 100, i, i % 100 from generate_series(1, 1200) i
        """;

    /// <summary>The planner cannot compute this.</summary>
    private const string Five = "length(left(current_setting('datestyle'), 5))";

    /// <summary>The home has a third of the 30 keys. Asking all places would take 60 calls.</summary>
    [Theory]
    [InlineData("select sum(a) from t where k = current_setting('my.key')::int")]
    [InlineData("select * from t where k = current_setting('my.key')::int and id > 300 order by id desc")]
    [InlineData("select (select max(id) from t where a = {0} + 100 and k = g.id) from g where id = {0}")]
    [InlineData("with c as materialized (select * from t where k = {0}) select * from c order by id")]
    [InlineData("select count(*) from two where a = 'a' || current_setting('my.key')::int % 3 and b = {0}::int8")]
    [InlineData("select (select count(*) from t join t u using (k) where t.k = g.id) from g where id = {0}")]
    [InlineData("select (select count(*) from t left join p on p.id = t.k where t.k = g.id) from g where id = {0}")]
    public async Task One_place_is_asked(string sql)
    {
        await using SpreadTwins twins = await OpenAsync();
        int reads = 0;

        for (int key = 1; key <= 30; key++)
        {
            await twins.RunAsync($"set my.key = {key}");
            await twins.CountCallsAsync(sql.Replace("{0}", $"{key}", StringComparison.Ordinal));
            reads += twins.Places.Calls.GetValueOrDefault("run") + twins.Places.Calls.GetValueOrDefault("scan");
        }

        Assert.InRange(reads, 10, 30);
    }

    [Theory]
    [InlineData("select exists (select from t where k = {0})")]
    [InlineData("select (select max(a) from t where k = {0}), {0} in (select id from p where id = {0})", 2)]
    [InlineData("do $$ declare key int := {0}; begin assert exists (select from t where k = key); end $$")]
    public async Task A_subquery_with_a_key_opens_a_view_at_one_place(string sql, int tables = 1)
    {
        await using SpreadTwins twins = await OpenAsync();
        (int calls, int plain) = (0, 0);

        for (int key = 1; key <= 30; key++)
        {
            calls += await twins.CountCallsAsync(sql.Replace("{0}", $"{key}", StringComparison.Ordinal));
            plain += await twins.CountCallsAsync($"select a from t where k = {key} limit 1");
        }

        Assert.InRange(calls, 1, plain * tables);
    }

    [Theory]
    [InlineData("do $$ declare x int; begin select 100 / (1100 / a) into x from t where a > 0; assert x = 0; end $$", "")]
    [InlineData("do $$ declare x int; begin execute 'select id from t order by id desc offset 2' into x; assert x = 1198; end $$", "")]
    [InlineData("do $$ declare x int; begin execute 'declare c cursor for select id from t; fetch c' into x; "
        + "execute 'fetch c' into strict x; end $$", "")]
    [InlineData("do $$ declare x int; begin select id into strict x from t where a > 0; end $$", "P0003")]
    [InlineData("create function f() returns int language sql as 'select 100 / (1100 / a) from t where a > 0'; select f()", "(0)")]
    public async Task A_routine_computes_only_the_rows_that_it_takes(string sql, string expected)
    {
        await using SpreadTwins twins = await OpenAsync();

        Assert.Equal(expected, (await twins.RunAsync(sql)).Split(' ', ':')[0]);
    }

    /// <summary>Each of these has a key, which does not hold for all its rows.</summary>
    [Theory]
    [InlineData($"select count(*), count(t.id) from p left join t on t.k = p.id and t.k = {Five}")]
    [InlineData($"select count(*) from p full join (select * from t where k = {Five}) t on t.k = p.id")]
    [InlineData($"select count(*) from p where not exists (select from t where t.k = p.id and t.k = {Five})")]
    [InlineData($"select count(*) from t where k = {Five} or a = 7")]
    [InlineData("select count(*) from t where k = any (array(select generate_series(1, 9)))")]
    [InlineData($"select * from t where k between {Five} and {Five} + 4 order by k, id")]
    [InlineData($"select * from two where b = {Five} order by a, id")]
    [InlineData($"select count(*) from t where k = nullif({Five}, 5)")]
    [InlineData($"select count(*) from t where k = {Five} * 10000000000")]
    [InlineData($"select count(*) from t where k = {Five} * 1.0")]
    [InlineData($"select count(*) from t join two on two.k = t.a where t.k = {Five}")]
    public async Task No_row_is_missed(string sql)
    {
        await using SpreadTwins twins = await OpenAsync();

        Assert.StartsWith("(", await twins.RunAsync(sql), StringComparison.Ordinal);
    }

    private static async Task<SpreadTwins> OpenAsync()
    {
        SpreadTwins twins = await SpreadTwins.OpenAsync();
        Assert.Equal("", await twins.RunAsync(Tables));
        await twins.SpreadAsync();
        return twins;
    }
}
