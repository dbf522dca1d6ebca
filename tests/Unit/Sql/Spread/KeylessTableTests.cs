using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A table with DISTRIBUTED BY and no primary key is spread, and answers as a plain table on one replicaset.</summary>
public sealed class KeylessTableTests
{
    private const string Plain = "create table t (k int not null, n int, v text) @";

    private const string Partitioned = """
        create table t (k int not null, n int, v text) partition by list (n) @;
        create table t1 partition of t for values in (0, 1);
        create table t2 partition of t default
        """;

    /// <summary>Each row is there twice.</summary>
    private const string Fill = "insert into t select 60 - i % 60, i % 4, 'v' || i % 60 from generate_series(1, 120) i";

    private static readonly string[] Statements =
    [
        "select * from t",
        "select ctid, * from t where k = 7",
        "select * from t where ctid = (select ctid from t where k = 9 limit 1)",
        "select k, n from t group by k",
        "select (select count(*) from pg_indexes where tablename = 't'), count(*) from pg_constraint where conrelid = 't'::regclass",
        "insert into t values (7, 1, 'v53') on conflict do nothing returning *",
        "insert into t values (7, 1, 'x') on conflict (k) do nothing",
        "update t set k = k + 100 where k < 20",
        "update t set n = 3 - n, v = upper(v) where k = 30 returning *",
        "update t set k = null where k = 31",
        "merge into t using (values (32), (500)) s (k) on t.k = s.k when matched then delete when not matched then insert values (s.k)",
        "begin; declare c cursor for select * from t where k = 33 for update; move c; update t set k = 34 where current of c; commit",
        "delete from t a using t b where a.k = b.k and a.ctid > b.ctid",
        "create table u (like t including all); insert into u select * from t; insert into u select * from t; select count(*) from u",
        "select * from t order by k, n, v",
    ];

    [Theory]
    [InlineData(Plain)]
    [InlineData(Partitioned)]
    public async Task Statements_give_the_same_answers(string definition)
    {
        await using Pair pair = await Pair.OpenAsync(definition);
        Assert.InRange(pair.Places.RowsElsewhere, 50, 110);
        foreach (string statement in Statements)
        {
            await pair.RunAsync(statement);
        }

        Assert.Equal("60", await pair.Spread.LinesAsync("select count(*) from t"));
    }

    [Theory]
    [InlineData(Plain, "alter table t alter k drop not null; insert into t values (null, 1)", false)]
    [InlineData(Plain, "alter table t alter k drop not null; commit; alter table t alter k set not null", true)]
    [InlineData(Plain, "begin; update t set k = -k; alter table t alter k drop not null, alter k set not null; commit", true)]
    [InlineData(Plain, "begin; alter table t alter k drop not null; rollback", true)]
    [InlineData(Plain, "alter table t drop k", true)]
    [InlineData(Partitioned, "alter table t drop k", true)]
    [InlineData(Plain, "alter table t alter k type bigint, drop v, add z serial; alter table t rename k to j", true)]
    [InlineData(Plain, "alter table t add z serial, add primary key (k, z)", true)]
    [InlineData(Plain, "alter table t add z serial, add primary key (k, z); commit; alter table t drop constraint t_pkey", true)]
    [InlineData(Plain, "alter table t add z serial, add primary key (k, z); commit; alter table t drop z", true)]
    [InlineData(Plain, "alter table t add z serial, add primary key (k, z); commit; alter table t alter z type text", true)]
    [InlineData(Plain, "alter table t add z serial, add unique (z)", false)]
    [InlineData(Partitioned, "alter table t alter k drop not null; insert into t values (null, 1)", false)]
    [InlineData(Partitioned, "alter table t alter k drop not null; commit; alter table t alter k set not null", true)]
    [InlineData(Partitioned, "alter table t detach partition t1; commit; alter table t attach partition t1 for values in (0, 1)", true)]
    [Trait("speed", "slow")]
    public async Task It_is_spread_while_its_distribution_key_is_not_null(string definition, string change, bool isSpread)
    {
        await using Pair pair = await Pair.OpenAsync(definition);

        Assert.Equal("", await pair.RunAsync(change));

        await pair.Places.SpreadAsync();
        Assert.Equal("", await pair.RunAsync("insert into t values (1, 1)"));
        await pair.RunAsync("select t::text from t order by 1");
        Assert.Equal(isSpread, pair.Places.RowsElsewhere > 0);
    }

    [Fact]
    public async Task It_stays_at_the_home_while_a_member_is_older()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2, version: "0.2.0");
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync($"{Plain.Replace("@", "distributed by (k)")}; alter table t alter k set not null");
        places.SpreadsTier = true;

        Assert.EndsWith(
            "its row ids do not include the distribution key (k) yet", Assert.Single(places.Bench.Engine.SpreadObstacles).Message);
    }

    [Theory]
    [InlineData("text", "repeat('x', 100000)", "''")]
    [InlineData("float8", "'NaN'", "'-0'")]
    [InlineData("timestamptz", "'infinity'", "'2020-01-01 00:00+00'")]
    [InlineData("bytea", "'\\x00'", "''")]
    [InlineData("bool", "true", "false")]
    public async Task Any_value_of_its_distribution_key_is_stored(string type, string one, string other)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync($"create table t (k {type} not null) distributed by (k); insert into t values ({one}), ({other}), ({one})");

        Assert.Equal("2", await client.LinesAsync($"select count(*) from t where k = {one}"));
        await client.RunAsync($"update t set k = {other}");
        Assert.Equal("3", await client.LinesAsync($"select count(*) from t where k = {other}"));
    }

    [Theory]
    [InlineData("alter sequence t__rowid_seq restart")]
    [InlineData("alter sequence t__rowid_seq cycle")]
    [InlineData("alter sequence t__rowid_seq increment -1")]
    [InlineData("select setval('t__rowid_seq', 2, false)")]
    [InlineData("select setval('t__rowid_seq', 1)")]
    [InlineData("alter sequence t__rowid_seq owned by t.k")]
    [InlineData("alter sequence t__rowid_seq cache 5; select setval('t__rowid_seq', 1)")]
    public async Task Its_row_ids_cannot_be_repeated(string change)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync("create table t (k int not null) distributed by (k); insert into t values (1), (2)");

        Assert.Null(await client.TryAsync(change, "0A000"));

        await client.RunAsync("alter sequence t__rowid_seq cache 10; insert into t values (3)");
        Assert.Equal("3", await client.LinesAsync("select count(distinct ctid) from t"));
        await client.RunAsync("truncate t restart identity; insert into t values (4)");
        Assert.Equal("(0,1)", await client.LinesAsync("select ctid from t"));
    }

    [Theory]
    [InlineData("alter sequence t__rowid_seq restart 3", "(0,3)")]
    [InlineData("select setval('t__rowid_seq', 2)", "(0,3)")]
    [InlineData("select setval('t__rowid_seq', 9, false)", "(0,9)")]
    public async Task Its_row_ids_can_move_forward(string change, string next)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync("create table t (k int not null) distributed by (k); insert into t values (1), (2)");

        await client.RunAsync(change);

        Assert.Equal(next, await client.LinesAsync("insert into t values (3) returning ctid"));
    }

    [Theory]
    [InlineData("alter sequence t__rowid_seq restart")]
    [InlineData("select setval('t__rowid_seq', 2, false)")]
    [InlineData("alter sequence t__rowid_seq increment -1")]
    [InlineData("alter sequence t__rowid_seq maxvalue 2 cycle")]
    public async Task Its_row_ids_stop_repeating_when_it_can_be_spread(string change)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync($"create table t (k int) distributed by (k); insert into t values (1), (2); {change}");

        await client.RunAsync("alter table t alter k set not null");

        await client.RunAsync("insert into t values (3), (4), (5)");
        Assert.Equal("5", await client.LinesAsync("select count(distinct ctid) from t"));
    }

    [Fact]
    public async Task A_waiting_update_follows_a_row_whose_distribution_key_has_changed()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient first = server.Connect(), second = server.Connect();
        await first.RunAsync("create table t (k int not null, n int) distributed by (k); insert into t values (1, 0)");
        await first.RunAsync("begin; update t set k = 2, n = n + 1");
        Task waiting = second.RunAsync("update t set n = n + 1");
        await server.UntilBlockedAsync(second);

        await first.RunAsync("commit");
        await waiting;

        Assert.Equal("(2,2)", await first.LinesAsync("select t::text from t"));
    }

    private sealed class Pair(SpreadPlaces places, SqlServer single) : IAsyncDisposable
    {
        private readonly SqlClient alone = single.Connect();

        public SpreadPlaces Places => places;

        public SqlClient Spread { get; } = new(places.Bench.Session());

        /// <param name="definition">DISTRIBUTED BY replaces its <c>@</c> on the spread side.</param>
        public static async Task<Pair> OpenAsync(string definition)
        {
            var pair = new Pair(await SpreadPlaces.OpenAsync(3), await SqlServer.StartAsync());
            pair.Places.CopiesByLog = true;
            await pair.alone.RunAsync($"{definition.Replace("@", "")}; {Fill}");
            await pair.Spread.RunAsync($"{definition.Replace("@", "distributed by (k)")}; {Fill}");
            await pair.Places.SpreadAsync();
            return pair;
        }

        public async Task<string> RunAsync(string sql)
        {
            string expected = await SpreadTwins.OutcomeAsync(alone, sql);
            Assert.Equal($"{sql}: {expected}", $"{sql}: {await SpreadTwins.OutcomeAsync(Spread, sql)}");
            return expected;
        }

        public async ValueTask DisposeAsync()
        {
            await alone.DisposeAsync();
            await Spread.DisposeAsync();
            await single.DisposeAsync();
            await places.DisposeAsync();
        }
    }
}
