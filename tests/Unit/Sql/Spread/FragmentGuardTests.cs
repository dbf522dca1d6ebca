using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A fragment computes nothing that one replicaset would leave out, and nothing twice.</summary>
public sealed class FragmentGuardTests
{
    /// <summary>The first policy hides all rows of p. The second hides the row whose code is 5.</summary>
    [Theory]
    [InlineData("current_setting('app.role') = 'hr'")]
    [InlineData("code <> 5")]
    public async Task No_condition_of_a_join_sees_a_row_that_a_policy_hides(string policy)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync($"""
            create user reader with password 'Long-Passw0rd'; grant select on t, p, g to reader;
            alter table p enable row level security; create policy some_rows on p using ({policy})
            """);
        await twins.RunAsync("set app.role = 'clerk'; set role reader");

        foreach (string fails in (string[])["100 / (p.code - 5) <> 999", "100 / (p.code - 5 + t.a - t.id) <> 999"])
        {
            foreach (string few in (string[])["true", "t.id < 9"])
            {
                foreach (string from in (string[])
                [
                    $"t join p on p.id = t.k where {fails} and {few}", $"p join t on p.id = t.k where {fails} and {few}",
                    $"t left join p on p.id = t.k and {fails} where {few}",
                    $"t where {few} and exists (select from p where p.id = t.k and {fails})",
                    $"t where {few} and not exists (select from p where p.id = t.k and {fails})",
                    $"t join g on g.id = t.k join p on p.id = t.k where ({fails} and t.a > 0 or p.code = 7 and t.a = 7) and {few}",
                ])
                {
                    Assert.Matches(@"^\(\d+\)$", await twins.RunAsync($"select count(*) from {from}"));
                }
            }
        }
    }

    [Fact]
    public async Task A_function_with_more_rows_than_may_be_brought_runs_once()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create table queue (id int primary key) distributed globally; insert into queue select generate_series(1, 6000);
            create function take() returns setof int language sql as 'delete from queue returning id'; create sequence s
            """);

        Assert.Equal("(1200)", await twins.RunAsync("select count(*) from t join take() j on j = t.a"));
        await twins.RunAsync("select count(*) from t join (select nextval('s') n from unnest(array_fill(1, array[6000]))) q on n = t.a");
        Assert.Equal("(6000)", await twins.RunAsync("select currval('s')"));
    }

    [Theory]
    [InlineData("case when current_setting('app.t', true) is null then true else v = current_setting('app.t') end")]
    [InlineData("case when a > 0 then true when v = current_setting('app.t') then false end")]
    [InlineData("coalesce(v, current_setting('app.t')) <> ''")]
    [InlineData("v <> coalesce(current_setting('search_path'), current_setting('app.t'))")]
    public async Task A_branch_that_no_row_takes_raises_no_error(string condition)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();

        Assert.Equal("(1200)", await twins.RunAsync($"select count(*) from t where {condition}"));
    }

    [Theory]
    [InlineData("v = coalesce(current_setting('app.t', true), current_setting('search_path'))")]
    [InlineData("case when a = 1 then now() else now() - interval '7 days' end > '2020-01-01 00:00+00'")]
    public async Task Branches_with_safe_values_still_run_at_the_places(string condition)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync($"select count(*) from t where {condition}");

        string plan = await twins.Spread.LinesAsync($"explain (costs off) select count(*) from t where {condition}");
        Assert.Matches(@"SELECT count\(\*\) .* WHERE ", plan);
    }

    /// <summary>The time of planning used to double with each join, so this took days.</summary>
    [Fact]
    public async Task Many_global_tables_are_joined_to_a_spread_one()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        int[] numbers = [.. Enumerable.Range(1, 30)];
        string joins = string.Join(' ', numbers.Select(n => $"left join g g{n} on g{n}.id = t.a + {n}"));
        string sql = $"select sum({string.Join(" + ", numbers.Select(n => $"g{n}.id"))}) from t {joins}";

        Assert.StartsWith("(", await twins.RunAsync(sql), StringComparison.Ordinal);
        Assert.Contains("\"r29\"", await twins.Spread.LinesAsync("explain (costs off) " + sql), StringComparison.Ordinal);
    }
}
