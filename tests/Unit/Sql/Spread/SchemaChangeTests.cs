using Picodata.Unit.Sharding;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>The rules of docs/internals/schema-changes.md. Each change must end as it does on one replicaset.</summary>
[Trait("speed", "slow")]
public sealed class SchemaChangeTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData("alter table t add z int default 7")]
    [InlineData("alter table t add z text not null default 'x' check (z <> '')")]
    [InlineData("alter table t add z bigserial, add unique (k, z)")]
    [InlineData("alter table t add z int generated always as (a * 2) stored")]
    [InlineData("alter table t add z int not null default 5 references p")]
    [InlineData("alter table t alter a set not null")]
    [InlineData("alter table t add check (a > 0)")]
    [InlineData("alter table t add constraint c check (a > 0) not valid; alter table t validate constraint c")]
    [InlineData("alter table t rename a to b; create index on t (b); alter table t add check (not b = -1)")]
    [InlineData("alter table t alter v type varchar(5)")]
    [InlineData("alter table t alter a type smallint")]
    [InlineData("alter table t alter a type bigint using a::bigint, alter v type varchar(50) using v::varchar(50)")]
    [InlineData("create unique index on t (k, upper(v)) where a > 9; commit; alter table t add z int; alter table t add y text")]
    [InlineData("create index i on t (upper(v)); commit; drop index i; commit; alter table t add z int not null default 1")]
    [InlineData("create index on t (upper(v)); alter table t add z int default 1")]
    [InlineData("alter table t add z bool default is_small(1)")]
    [InlineData("create index on t (upper(v)); commit; alter table t add z int default 1")]
    [InlineData("create unique index on t (k, upper(v)) nulls not distinct; commit; alter table t add z int")]
    [InlineData("alter domain amount add check (value > 0)")]
    [InlineData("alter table t add foreign key (k) references p")]
    [InlineData("alter table t add foreign key (k) references g")]
    [InlineData("alter table t add foreign key (k, id) references t")]
    [InlineData("create unique index on t (a, k)")]
    [InlineData("create index on t (upper(v)); create unique index on t (k, lower(v)) where a > 9")]
    [InlineData("update t set a = null where id = 7; update t set a = 0 where a is null; alter table t alter a set not null")]
    [InlineData("update t set a = 1; update t set a = id; create unique index on t (k, a); alter table t add z int default 1")]
    [InlineData("begin; savepoint s; alter table t add z text default 'x'; rollback to s; alter table t add z int; commit")]
    [InlineData("do $$ begin alter table t add z int not null default 1; end $$")]
    [InlineData("alter table t add check (is_small(a))")]
    [InlineData("alter table t add z bool generated always as (is_small(a)) stored")]
    [InlineData("create index on t (is_small(a))")]
    [InlineData("create domain small as int check (is_small(value)); alter table t add z small default 1")]
    [InlineData("alter table t alter v type varchar(2) using v::varchar(2)")]
    [InlineData("alter table t add z int default 1; update t set z = 2 where id < 9")]
    [InlineData("create unique index on t (k, id, is_small(a)) where is_small(id)")]
    [InlineData("create index on t (a); commit; alter table t alter a type int using a * 2")]
    [InlineData("create index on t ((a + 1)); commit; alter table t alter a type int using -a")]
    [InlineData("create unique index on t (k, (a + 1)); commit; alter table t alter a type bigint")]
    [InlineData("create unique index on t (k, upper(v)) where a > 9; commit; reindex table t")]
    [InlineData("alter table t add z numeric(6, 2) default 1.25; commit; alter table t alter z type numeric(6, 1)")]
    [InlineData("alter table t add z json default '{\"b\":1,\"a\":2}'; commit; alter table t alter z type jsonb")]
    [InlineData("alter table t add z timestamp default '2020-01-01'; set timezone = 'Asia/Tokyo'; alter table t alter z type timestamptz")]
    [InlineData("alter table t alter v type text using concat(v, bucket_id, tableoid::regclass, t)")]
    [InlineData("alter table t add z text generated always as (v) stored, add unique (k, z); commit; alter table t alter z type varchar")]
    public async Task Rows_stay_at_their_replicasets(string change)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        long before = twins.Places.RowsElsewhere;

        Assert.Equal("", await twins.RunAsync(change));

        await twins.CompareAsync();
        Assert.Equal(before, twins.Places.RowsElsewhere);
    }

    [Theory]
    [InlineData("a = null", "alter table t alter a set not null", "23502")]
    [InlineData("a = null", "alter table t add z int not null generated always as (a) stored", "23502")]
    [InlineData("a = -1", "alter table t add check (a > 0)", "23514")]
    [InlineData("a = -1", "alter table t add z int default 0 check (a > z)", "23514")]
    [InlineData("a = 0", "alter table t add z int generated always as (1 / a) stored", "22012")]
    [InlineData("m = -1", "alter domain amount add check (value > 0)", "23514")]
    [InlineData("a = 0", "create unique index on t (k, a)", "23505")]
    [InlineData("a = null", "create unique index on t (k, a) nulls not distinct", "23505")]
    [InlineData("v = 'x'", "create unique index on t (k, upper(v))", "23505")]
    [InlineData("a = -1", "alter table t add z int generated always as (least(a, k)) stored references p", "23503")]
    [InlineData("a = -1", "alter table t add z int generated always as (least(a, k)) stored references g", "23503")]
    [InlineData("a = 9999", "alter table t add check (is_small(a))", "23514")]
    [InlineData("a = 0", "alter table t alter a set not null; alter table t alter a type int using nullif(a, 0)", "23502")]
    [InlineData("a = -1", "alter table t add z int; create index on t (z); update t set z = 1 / (a + 1)", "22012")]
    [InlineData("a = null", "alter table t add z int not null default 1; update t set z = a", "23502")]
    [InlineData("a = -1", "alter table t add z unsigned; update t set z = a", "42804")]
    [InlineData("a = -1", "alter table t add z unsigned generated always as (a) stored", "42804")]
    public async Task A_row_that_does_not_fit_is_found_at_every_replicaset(string damage, string change, string state)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        long before = twins.Places.RowsElsewhere;
        for (int place = 0; place < 3; place++)
        {
            string key = await twins.Spread.LinesAsync($"select min(k) from t where bucket_id % 3 = {place}");
            await twins.RunAsync($"update t set {damage} where k = {key}");

            Assert.StartsWith(state, await twins.RunAsync(change), StringComparison.Ordinal);

            await twins.CompareAsync();
            await twins.RunAsync("update t set a = id, m = id, v = 'v' || id");
        }

        Assert.Equal(before, twins.Places.RowsElsewhere);
    }

    [Theory]
    [InlineData("alter table t alter a type text")]
    [InlineData("create unique index on t (a)")]
    [InlineData("alter table t add unique (k, a) deferrable")]
    [InlineData("alter table t add exclude using gist (k with =, int8range(id, id + 1) with &&)")]
    [InlineData("alter table t add z int default 1, add unique (id)")]
    [InlineData("create unique index on t (k, a); alter table t add foreign key (k, id) references t (k, a)")]
    [InlineData("create unique index on t (k, a); commit; alter table t alter a type int using a + 100")]
    [InlineData("alter table t alter a type int using (select a + 1)")]
    [InlineData("alter table t alter a type int using is_small(a)::int")]
    [InlineData("create unique index i on t (k, (a + 1)); drop index i; create index on t (length(v))")]
    [InlineData("create index i on t (upper(v)); drop index i; create index on t ((a + 1))")]
    [InlineData("alter table t add z int not null default 1; alter table t drop z; create index on t (upper(v))")]
    [InlineData("alter table t add z int not null default 1; commit; alter table t drop z, add y serial")]
    public async Task Other_changes_move_the_table_to_the_home(string change)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();

        Assert.Equal("", await twins.RunAsync(change));

        await twins.CompareAsync();
        Assert.Equal(1200, twins.RowsAtHome);
    }

    [Fact]
    public async Task A_column_before_the_key_is_converted_at_its_replicasets()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("create table u (price numeric(6, 2), id int primary key); insert into u select id / 4.0, id from t");
        await twins.SpreadAsync();

        Assert.Equal("", await twins.RunAsync("alter table u alter price type numeric(6, 1)"));

        Assert.Equal("(0.3) (0.5) (0.8)", await twins.RunAsync("select price from u where id < 4 order by id"));
        Assert.InRange(twins.RowsAtHomeOf("u"), 1, 700);
    }

    /// <summary>The rows are rewritten. Unlike that of a system row, their first field is not an object id.</summary>
    [Theory]
    [InlineData("uuid", "md5(id::text)::uuid")]
    [InlineData("int", "-id")]
    [InlineData("date", "date '2000-01-01' + id")]
    public async Task A_primary_key_comes_and_goes_whatever_the_first_column_holds(string type, string value)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        Assert.Equal("", await twins.RunAsync($"create table heap (k {type}); insert into heap select {value} from t"));
        await twins.Places.SpreadAsync();

        Assert.Equal("", await twins.RunAsync("update heap set k = k; alter table heap add primary key (k)"));
        Assert.StartsWith("23505", await twins.RunAsync("insert into heap select k from heap limit 1"), StringComparison.Ordinal);
        Assert.Equal("", await twins.RunAsync("alter table heap drop constraint heap_pkey"));

        Assert.Equal("1200", await twins.Spread.LinesAsync("select count(distinct k) from heap"));
    }

    [Theory]
    [InlineData("alter table pt add z int not null default 3")]
    [InlineData("alter table pt alter a set not null")]
    [InlineData("alter table pt add check (a > 0)")]
    [InlineData("create unique index on pt (k, id, a)")]
    public async Task Rows_of_a_partitioned_table_stay_too(string change)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create table pt (k int, id int, a int, primary key (k, id)) partition by range (id);
            create table pt1 partition of pt for values from (0) to (500);
            create table pt2 partition of pt default;
            insert into pt select k, id, a from t
            """);
        await twins.SpreadAsync();
        long before = twins.Places.RowsElsewhere;

        Assert.Equal("", await twins.RunAsync(change));

        await twins.RunAsync("select * from pt2 order by k, id");
        Assert.InRange(before, 1200, 2400);
        Assert.Equal(before, twins.Places.RowsElsewhere);
    }

    [Theory]
    [InlineData("alter table pt attach partition loose for values from (2000) to (4000)", "", 2)]
    [InlineData("alter table pt attach partition loose for values from (2000) to (2100)", "23514", 2)]
    [InlineData("alter table pt detach partition pt1", "", 2)]
    [InlineData("create table pt3 partition of pt for values from (5000) to (6000)", "", 2)]
    [InlineData("create table pt3 partition of pt for values from (600) to (700)", "23514", 2)]
    [InlineData("alter table pt1 add check (a >= 0), add unique (k, id, a)", "", 2)]
    [InlineData("alter table c add z int; alter table pt detach partition pt1", "", 2)]
    [InlineData("create index on pt (a); create index on c (r, k); alter table pt detach partition pt2", "23503", 2)]
    [InlineData("create index on pt (id); create table pt3 partition of pt for values from (5000) to (6000)", "", 2)]
    [InlineData("truncate pt1", "", 1)]
    [InlineData("drop table pt1", "", 1)]
    public async Task A_change_of_partitions_brings_no_rows_to_the_home(string change, string state, int fullPartitions)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("""
            create table pt (k int, id int, a int, primary key (k, id)) partition by range (id);
            create table pt1 partition of pt for values from (0) to (600);
            create table pt2 partition of pt default;
            create table loose (like pt including all);
            insert into pt select g % 100, g, g from generate_series(0, 1199) g;
            insert into loose select k, id + 2000, a from pt
            """);
        await twins.RunAsync(!change.Contains(" c ", StringComparison.Ordinal) ? "" : """
            create table c (id int primary key, k int, r int, foreign key (k, r) references pt);
            insert into c select id, k, id from pt2
            """);
        await twins.SpreadAsync();
        long before = twins.RowsAtHomeOf("pt1", "pt2", "loose", "c"), first = twins.RowsAtHomeOf("pt1");

        Assert.Equal(state, (await twins.RunAsync(change)).Split(' ')[0]);

        await twins.RunAsync("select tableoid::regclass::text, * from pt order by k, id");
        Assert.InRange(before, 1, 1400);
        Assert.Equal(fullPartitions == 2 ? before : before - first, twins.RowsAtHomeOf("pt", "pt1", "pt2", "pt3", "loose", "c"));
    }

    [Fact]
    public async Task A_field_that_a_dropped_index_still_orders_at_the_owners_is_not_refilled_there()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("create unique index old on t (k, (a + 1))");

        Assert.Equal("", await twins.RunAsync("drop index old; create index on t (left(v, 1))"));

        await twins.CompareAsync();
    }

    [Fact]
    public async Task Tables_move_to_the_home_while_a_member_is_older()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync(version: "0.2.0");
        twins.Places.IsUpgraded = false;

        await twins.RunAsync("alter table t alter a set not null");

        Assert.Equal(1200, twins.RowsAtHome);
    }

    [Theory]
    [InlineData("alter table t alter a set not null")]
    [InlineData("alter table t add check (a > 0)")]
    [InlineData("create unique index on t (k, a)")]
    public async Task A_check_of_an_unchanged_table_sends_no_rows(string change)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        twins.Places.Calls.Clear();

        await twins.Spread.RunAsync(change);

        Assert.Equal(0, twins.Places.Calls.GetValueOrDefault("scan") + twins.Places.Calls.GetValueOrDefault("continue"));
    }

    [Theory]
    [InlineData("alter table t add z int generated always as (a * 2) stored")]
    [InlineData("alter table t alter a type text")]
    public async Task A_definition_waits_for_the_rows_that_it_was_committed_with(string change)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        twins.Places.FateOf = (owner, call) => owner == "owner1" && call is "apply" or "ask" or "tell" ? Fate.IsLost : Fate.Arrives;
        await twins.RunAsync(change);

        Task copying = twins.Places.Owners["owner1"].ContinueGlobalCopy().WaitForPreparedAsync(TimeProvider.System, default).AsTask();
        Assert.False(copying.IsCompleted);
        twins.Places.FateOf = (_, _) => Fate.Arrives;

        await copying.WaitAsync(Patience);
        await twins.CompareAsync();
    }

    [Theory]
    [InlineData("update t set v = 'w'", 1200)]
    [InlineData("create unique index on t (k, a); commit; update t set v = 'w'", 1200)]
    [InlineData("delete from t where id > 500", 500)]
    public async Task Changes_of_many_rows_go_to_an_owner_in_batches(string change, int rows)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        twins.Places.Calls.Clear();

        await twins.RunAsync(change);

        Assert.Contains("writes", twins.Places.Calls.Keys);
        Assert.DoesNotContain("write", twins.Places.Calls.Keys);
        Assert.Equal($"({rows})", await twins.RunAsync("select count(*) from t"));
        await twins.CompareAsync();
    }

    [Fact]
    public async Task Wide_rows_are_locked_in_small_batches()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("alter table t add wide text; commit; update t set wide = repeat('x', 8000)");
        twins.Places.Calls.Clear();

        await twins.RunAsync("update t set a = 0");

        // 9.6 MB make about 37 batches, and a third of the rows is at the home
        Assert.InRange(twins.Places.Calls["lock"], 20, 100);
    }

    [Fact]
    public async Task A_bulk_update_that_changes_a_unique_key_reports_its_duplicate()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("create unique index on t (k, a)");
        string key = await twins.Spread.LinesAsync("select min(k) from t where bucket_id % 3 = 1");

        string outcome = await twins.RunAsync($"update t set a = case when k = {key} then 0 else a end");

        Assert.StartsWith("23505", outcome, StringComparison.Ordinal);
    }
}
