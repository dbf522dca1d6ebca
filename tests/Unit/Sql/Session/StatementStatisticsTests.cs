using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.SystemViews;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>What pg_stat_statements counts, and who may see it.</summary>
public sealed class StatementStatisticsTests
{
    private const string Table = "CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t SELECT g, 'a' FROM generate_series(1, 10) g";
    private const string Counts = "SELECT query, calls, rows FROM pg_stat_statements WHERE query !~ 'pg_stat' ORDER BY query";

    [Fact]
    public async Task Statements_that_differ_in_literals_share_a_row_that_shows_none()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync($"{Table}; CREATE EXTENSION pg_stat_statements; SELECT pg_stat_statements_reset()");
        await client.RunAsync("SELECT v FROM t WHERE id < 3");
        await client.RunAsync("SELECT v FROM t /* a secret */ WHERE id < 5");
        await client.RunAsync("BEGIN; UPDATE t SET v = 'a secret' WHERE id > 7; SELECT v FROM t WHERE id < 2; COMMIT");
        await client.RunAsync("CREATE USER ann PASSWORD 'Secret123'; WITH w AS (SELECT 1) TABLE w; (SELECT 1) UNION SELECT 2");
        Assert.Null(await client.TryAsync("SELECT 1 / (id - 1) FROM t", SqlStates.DivisionByZero));

        Assert.Equal(
            """
            (SELECT $1) UNION SELECT $2|1|2
            BEGIN|1|0
            COMMIT|1|0
            CREATE ROLE|1|0
            SELECT v FROM t WHERE id < $1|3|7
            UPDATE t SET v = $1 WHERE id > $2|1|3
            WITH w AS (SELECT $1) TABLE w|1|1
            """,
            await client.LinesAsync(Counts));
    }

    [Fact]
    public async Task Column_positions_are_part_of_the_statement_and_other_integers_are_not()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync($"{Table}; SELECT pg_stat_statements_reset()");
        await client.RunAsync("SELECT id, v FROM t ORDER BY 1");
        await client.RunAsync("SELECT id, v FROM t ORDER BY 2");
        await client.RunAsync("SELECT id, v FROM t GROUP BY 1, 2 ORDER BY 7 + id, ARRAY[id, 7, 7], greatest(id, 7), 2 DESC LIMIT 3");
        await client.RunAsync("SELECT (SELECT id FROM t ORDER BY 1 LIMIT 1), (v, 7, 7) IS NULL FROM t");
        await client.RunAsync("SELECT id, 7 FROM t GROUP BY 1 UNION SELECT 7, 7");

        Assert.Equal(
            """
            SELECT (SELECT id FROM t ORDER BY 1 LIMIT $1), (v, $2, $3) IS NULL FROM t|1|10
            SELECT id, $1 FROM t GROUP BY 1 UNION SELECT $2, $3|1|10
            SELECT id, v FROM t GROUP BY 1, 2 ORDER BY $1 + id, ARRAY[id, $2, $3], greatest(id, $4), 2 DESC LIMIT $5|1|3
            SELECT id, v FROM t ORDER BY 1|1|10
            SELECT id, v FROM t ORDER BY 2|1|10
            """,
            await client.LinesAsync(Counts));
    }

    [Fact]
    public async Task A_portal_that_is_read_in_parts_counts_once_with_all_its_rows()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await using ISqlSession session = bench.Session();
        await client.RunAsync($"{Table}; SELECT pg_stat_statements_reset()");
        var output = new TextOutput(session);
        await session.ParseAsync("", "SELECT id FROM t WHERE v = 'a'", [], default);
        IPortal portal = await session.BindAsync("", "", [], [], default);
        output.Describe(portal.Columns);
        for (int i = 0; i < 5; i++)
        {
            await session.ExecuteAsync(portal, 4, output, default);
        }

        await session.ParseAsync("", "COMMIT", [], default);
        await session.ExecuteAsync(await session.BindAsync("", "", [], [], default), 0, output, default);
        await session.SyncAsync(output, default);
        Assert.Equal("COMMIT|1|0\nSELECT id FROM t WHERE v = $1|1|10", await client.LinesAsync(Counts));
    }

    [Fact]
    public async Task Each_statement_of_a_script_has_its_own_time()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("SELECT pg_sleep(0.3); SELECT 1; SELECT pg_sleep(0)");
        Assert.Equal("(2,t,t,t)", await server.RunAsync("""
            SELECT calls, max_exec_time >= 290, min_exec_time < max_exec_time - 100, total_exec_time = min_exec_time + max_exec_time
            FROM pg_stat_statements WHERE query = 'SELECT pg_sleep($1)'
            """));
    }

    [Fact]
    public async Task Only_admin_sees_the_texts_of_others_and_resets()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("CREATE USER ann PASSWORD 'Secret123'");
        await using SqlClient ann = server.Connect("ann");
        await ann.RunAsync("SELECT 1");
        const string seen = "SELECT DISTINCT userid::regrole::text, query, queryid IS NULL FROM pg_stat_statements ORDER BY 1";
        Assert.Equal("(admin,<insufficient privilege>,t) (ann,SELECT $1,f)", await ann.RunAsync(seen));
        Assert.Null(await ann.TryAsync("SELECT pg_stat_statements_reset()", SqlStates.InsufficientPrivilege));

        await server.RunAsync("SELECT pg_stat_statements_reset(userid, dbid, queryid) FROM pg_stat_statements WHERE query = 'SELECT $1'");
        Assert.Equal("(CREATE ROLE,1,0)", await server.RunAsync(Counts));
    }

    [Theory]
    [InlineData("postgres")]
    [InlineData("picodata")]
    public async Task Statements_belong_to_the_current_database_under_each_of_its_names(string database)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Engine.OpenSession(new SessionOptions("admin", database, IsAdminSocket: true)));
        const string own = "(SELECT oid FROM pg_database WHERE datname = current_database())";
        const string calls = $"SELECT calls FROM pg_stat_statements WHERE dbid = {own} AND query = 'SELECT $1'";
        await client.RunAsync("SELECT 1");
        Assert.Equal("(1)", await client.RunAsync(calls));

        await client.RunAsync($"SELECT pg_stat_statements_reset(0, {own})");
        Assert.Equal("", await client.RunAsync(calls));
    }

    [Fact]
    public void The_sums_of_instances_give_the_deviation_of_all_runs()
    {
        static StatementRuns Of(params int[] times) =>
            times.Aggregate(default(StatementRuns), (sum, time) => sum.Plus(StatementRuns.One(TimeSpan.FromMilliseconds(time), 1)));

        StatementRuns all = Of(2, 4, 4).Plus(Of(4, 5, 5, 7, 9));
        Assert.Equal((8, 5, 2, 9), (all.Calls, all.Mean, all.Least, all.Most));
        Assert.Equal(2, all.Deviation, precision: 9);
    }

    [Fact]
    public void A_full_table_keeps_the_costliest_statements()
    {
        var totals = new StatementTotals();
        totals.Add(new StatementKey(1, 1, -1), "costly", StatementRuns.One(TimeSpan.FromSeconds(1), 0));
        for (int i = 0; i < 3 * StatementTotals.MostStatements; i++)
        {
            totals.Add(new StatementKey(1, 1, i), "cheap", StatementRuns.One(TimeSpan.FromMilliseconds(1), 0));
        }

        Assert.InRange(totals.All.Count, StatementTotals.MostStatements / 2, StatementTotals.MostStatements);
        Assert.Contains(totals.All, total => total.Text == "costly");
    }
}
