using Picodata.Unit.Sharding;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A fragment computes nothing that one replicaset would leave out, and nothing twice.</summary>
public sealed class FragmentGuardTests
{
    /// <summary>Each policy hides the row of p whose code is 5. An index can answer some of them.</summary>
    [Theory]
    [InlineData("current_setting('app.role') = 'hr'", false)]
    [InlineData("current_setting('app.role') = 'hr'", true)]
    [InlineData("code <> 5", false)]
    [InlineData("code <> 5", true)]
    [InlineData("current_setting((select 'app.role' from g limit 1)) = 'hr'", true)]
    [InlineData("code::text <> concat((select id from g where id = 5))", true)]
    [InlineData("code::text <> concat((select id from g where id = 5))", false)]
    [InlineData("id > 5", false)]
    [InlineData("id = 7", false)]
    [InlineData("code <> 5", false, "0.2.0")]
    public async Task No_condition_of_a_join_sees_a_row_that_a_policy_hides(string policy, bool isPartitioned, string? version = null)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync(version);
        await twins.RunAsync(!isPartitioned ? "" : """
            drop table p; create table p (id int primary key, code int) partition by range (id);
            create table p0 partition of p default; insert into p select i, i from generate_series(0, 99) i
            """);
        await twins.SpreadAsync();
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
                    $"(select t.id, t.a, code from t left join p on p.id = t.k) s where code >= 0 and {Over(fails)} and {Over(few)}",
                    $"""
                    t o where exists (select from (
                        select t.k, t.a + 1 b from t where {few} and exists (select from p where p.id = t.k and {fails})) s where s.k = o.k)
                    """,
                ])
                {
                    Assert.Matches(@"^\(\d+\)$", await twins.RunAsync($"select count(*) from {from}"));
                }
            }
        }

        static string Over(string condition) => condition.Replace("p.", "s.").Replace("t.", "s.");
    }

    [Fact]
    public async Task A_client_cannot_give_a_table_a_guard()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();

        foreach (string table in (string[])["p", "pg_tables", "w"])
        {
            string sql = $"with w as (select 1) select * from {table} as q guarded by (false)";
            Assert.StartsWith("42601", await twins.RunAsync(sql), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_long_list_is_not_rounded_to_a_real_column()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("create table f (id int primary key, r real); create index on f (r)");
        await twins.RunAsync("insert into f select i, i + 0.1 from generate_series(1, 5000) i");
        await twins.SpreadAsync();
        string list = string.Join(", ", Enumerable.Range(1, 101).Select(i => $"{i}.1::float8"));

        Assert.Equal("(0)", await twins.RunAsync($"select count(*) from f where r in ({list})"));
    }

    [Fact]
    public async Task A_list_for_many_partitions_needs_no_parameter_for_each_value()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("create table h (id int primary key, v int) partition by hash (id);" + string.Concat(Enumerable.Range(0, 4)
            .Select(i => $"create table h{i} partition of h for values with (modulus 4, remainder {i});")));
        await twins.RunAsync("insert into h select i, i from generate_series(1, 200000) i");
        await twins.SpreadAsync();
        string list = string.Join(", ", Enumerable.Range(1, 17_000));

        Assert.Equal("(17000)", await twins.RunAsync(
            $"select sum(n) from (select row_number() over (partition by id order by v) n from h where id in ({list})) s"));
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

    [Theory]
    [InlineData("int", "1", "select sum(a::bigint) from t where a > $1", @"SELECT sum\(CAST\(")]
    [InlineData("bpchar", "'x'", "select count(*) from o where status = $1", @"SELECT count\(\*\) .* WHERE ")]
    [InlineData("numeric", "6.996", "select count(*) from o where price >= $1::numeric(10, 2)", @"SELECT count\(\*\) .* WHERE ")]
    [InlineData("int", "1", "select name::text, count(*) from o group by 1 order by 1 limit $1", "GROUP BY")]
    [InlineData("int", "1", "select id from o group by id having count(*)::numeric(5, 1) = $1 order by 1", "SELECT")]
    [InlineData("text", "' 1'", "select id from o group by id having to_char(count(*), '9') = $1 order by 1", "SELECT")]
    [InlineData("text", "'no day'", "select count(*) from o where case when id > 0 then true else day = $1::date end", "SELECT")]
    [InlineData("text", "''", "select count(*) from o where $1 = '' or day >= $1::date", "SELECT")]
    [InlineData("text", "''", "select count(*) from o where $1 <> '' and day >= $1::date", "SELECT")]
    [InlineData("text", "''", "select (select max(id) from o where id < 0 and day > x::date) from unnest(array[$1]) x", "SELECT")]
    public async Task Casts_leave_the_work_at_the_places(string type, string argument, string query, string fragment)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create table o (id int primary key, status char(3), day date, price numeric, name varchar(9));
            insert into o select i, chr(120 + i % 2), '2020-01-01'::date + i, i - 0.002, i % 3 from generate_series(1, 30) i
            """);
        await twins.SpreadAsync();
        await twins.RunAsync($"prepare q ({type}) as {query}");

        Assert.StartsWith("(", await twins.RunAsync($"execute q ({argument})"), StringComparison.Ordinal);
        Assert.Matches(fragment, await twins.Spread.LinesAsync($"explain (costs off) execute q ({argument})"));
    }

    [Fact]
    public async Task A_function_that_the_transaction_has_dropped_hides_no_other_at_the_places()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("create extension fuzzystrmatch schema pg_catalog");
        await twins.RunAsync("create function public.soundex(text) returns text language plpgsql immutable as 'begin return $1; end'");
        await twins.RunAsync("select count(*) from t where public.soundex(v) = v");

        await twins.RunAsync("begin; drop function public.soundex(text)");

        Assert.Equal("(1200)", await twins.RunAsync("select count(*) from t where soundex(v) <> v"));
    }

    [Theory]
    [InlineData("t where now() > coalesce((select to_timestamp(max(code)) from p), now())", @"SELECT max\(")]
    [InlineData("t join g on g.id = t.a where g.id > random()", @"SELECT count\(\*\) .* JOIN ")]
    public async Task The_guards_leave_the_large_reads_at_the_places(string from, string fragment)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();

        Assert.Matches(fragment, await twins.Spread.LinesAsync($"explain (costs off) select count(*) from {from}"));
    }

    [Theory]
    [InlineData("select distinct on (v) id from r where k = p.id order by v, id")]
    [InlineData("select rank() over (order by v) from r where k = p.id")]
    public async Task Partitions_under_a_correlated_query_are_asked_for_many_rows_at_once(string inner)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create table r (id int primary key, k int, v int) partition by range (id); create index on r (k);
            create table r0 partition of r for values from (0) to (500); create table r1 partition of r default;
            insert into r select i, i % 100, i % 3 from generate_series(1, 1000) i
            """);
        await twins.SpreadAsync();

        Assert.InRange(await twins.CountCallsAsync($"select count(*) from p, lateral ({inner}) x"), 1, 90);
    }

    [Theory]
    [InlineData("select count(*) from p where now() + interval '1 day' * (select max(a) - 1150 from t where k = p.id) > now()")]
    [InlineData("select json_build_object('n', (select count(*) from t where k = p.id)) from p where id < 20 order by id")]
    [InlineData("select id, (select count(*) from t where k = p.id) || ' orders' from p where id < 20 order by id")]
    [InlineData("select count(*) from p where concat(id in (select k from t where a < 9)) = 't'")]
    public async Task A_stable_call_over_a_subquery_that_needs_the_row_is_no_constant(string sql)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();

        Assert.StartsWith("(", await twins.RunAsync(sql), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("select id from p order by id limit nextval('s')")]
    [InlineData("select id from p order by code desc limit 1 offset nextval('s')")]
    [InlineData("select id from p order by id limit (nextval('s') in (select id from g))::int")]
    public async Task A_volatile_limit_is_computed_once(string sql)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("create sequence s start 5");

        await twins.RunAsync(sql);

        Assert.Equal("(5)", await twins.RunAsync("select currval('s')"));
    }

    /// <summary>The planner makes two scans by key of the one EXISTS. They used to stand for the scan of the subquery too.</summary>
    [Theory]
    [InlineData("(select count(*) from t)", "(1200)")]
    [InlineData("(select count(*) from t) in (select 1200)", "(t)")]
    public async Task A_subquery_reads_all_places_although_another_use_of_its_table_has_a_key(string output, string expected)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();

        Assert.Equal(expected, await twins.RunAsync($"""
            select {output}
            from (select id, exists (select 1 from t where t.k = 1 and t.id = g.id) ok from g) s where ok and ok
            """));
    }

    [Fact]
    public async Task Outputs_beyond_the_limit_are_not_computed()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();

        Assert.Equal("(1)", await twins.RunAsync("select 1 / (1 - sign(id)::int) from p order by id limit 1"));
    }

    [Fact]
    public async Task A_partition_that_is_not_spread_yet_is_compared_in_its_own_language()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        Assert.SkipUnless(await twins.RunAsync("select 'a' < 'B' collate \"en-US-x-icu\"") == "(t)", "ICU is not installed");
        await twins.RunAsync("""
            create table n (id int primary key, name text collate "en-US-x-icu") partition by range (id); create index on n (name);
            create table n1 partition of n for values from (0) to (1000); insert into n select i, 'z' || i from generate_series(1, 200) i
            """);
        await twins.SpreadAsync();
        await twins.RunAsync("""
            create table n2 partition of n for values from (1000) to (2000);
            insert into n select i, case when i < 1003 then 'Bob' else 'z' || i end from generate_series(1000, 1500) i
            """);

        Assert.Equal("(3)", await twins.RunAsync("select count(*) from n where name >= 'b' and name < 'c'"));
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

    [Theory]
    [InlineData("isolation level repeatable read")]
    [InlineData("read only")]
    public async Task Explaining_fragments_leaves_the_transaction_usable(string mode)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.Spread.RunAsync($"begin {mode}");

        Assert.Contains("WHOLE STORAGE", await twins.Spread.RunAsync("explain (raw) select count(*) from t"), StringComparison.Ordinal);

        Assert.Equal("(1200)", await twins.Spread.RunAsync("select count(*) from t"));
    }

    [Fact]
    public async Task A_statement_whose_function_has_replaced_a_lost_branch_can_be_repeated()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create function tried() returns bigint language plpgsql as $$ begin
                begin perform count(*) from p; exception when connection_failure then null; end;
                return (select count(*) from p);
            end $$
            """);
        int views = 0;
        twins.Places.FateOf = (owner, call) =>
            (owner, call) == ("owner1", "statement") && Interlocked.Increment(ref views) == 2 ? Fate.IsLost : Fate.Arrives;

        string outcome = await SpreadTwins.OutcomeAsync(twins.Spread, "select tried() union all select count(*) from t");

        Assert.StartsWith(Core.SqlStates.ConnectionFailure, outcome, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("create table c as execute q(nextval('s'))")]
    [InlineData("explain execute q(nextval('s'))")]
    public async Task An_argument_of_EXECUTE_is_computed_in_the_snapshot_of_all_replicasets(string sql)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.Spread.RunAsync("create sequence s; prepare q (bigint) as select * from t where id > $1");

        await twins.Spread.RunAsync($"begin isolation level repeatable read; {sql}");

        Assert.Equal("(1200)", await twins.Spread.RunAsync("select count(*) from t"));
    }
}
