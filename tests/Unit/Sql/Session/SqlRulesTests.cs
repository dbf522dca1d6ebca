using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Transactions;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>The settings sql_dialect and sql_int8_results. The corpus compares their answers with PostgreSQL's.</summary>
public sealed class SqlRulesTests
{
    private const string On = "set sql_dialect = postgresql";
    private const string Order = "select v from (values (1), (null)) t(v) order by v";

    [Theory]
    [InlineData("alter system set sql_dialect = 'postgresql'")]
    [InlineData("alter database picodata set sql_dialect = postgresql")]
    [InlineData("alter user admin set sql_dialect = postgresql")]
    public async Task New_sessions_begin_with_the_stored_choice(string choice)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        Assert.Equal("(-) (1)", await server.RunAsync(Order));
        await server.RunAsync(choice);

        Assert.Equal("(1) (-)", await server.RunAsync(Order));
        Assert.Equal("(-) (1)", await server.RunAsync("set sql_dialect = picodata; " + Order));
    }

    [Fact]
    public async Task Sessions_with_other_rules_share_no_plan()
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await s.A.RunAsync("create function twice(a int) returns bigint language plpgsql as $$ begin return a * 2; end $$");
        await s.A.RunAsync("prepare kept as " + Order);
        await s.B.RunAsync(On);
        Assert.Equal("(4000000000)", await s.A.RunAsync("select twice(2000000000)"));
        await Sessions.FailsAsync(s.B, "select twice(2000000000)", SqlStates.NumericValueOutOfRange);
        Assert.Equal(("(-) (1)", "(1) (-)"), (await s.A.RunAsync(Order), await s.B.RunAsync(Order)));

        await s.A.RunAsync(On);
        Assert.Equal("(1) (-)", await s.A.RunAsync("execute kept"));
        await Sessions.FailsAsync(s.A, "select twice(2000000000)", SqlStates.NumericValueOutOfRange);
    }

    [Fact]
    public async Task A_definition_keeps_its_exact_numbers_in_other_sessions()
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await s.A.RunAsync(On);
        await s.A.RunAsync("create view third as select 1e0 / 3 as n");

        Assert.Equal("(0.33333333333333333333,numeric)", await s.B.RunAsync("select n, pg_typeof(n) from third"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Owners_sort_and_compute_by_the_sessions_rules(int replicasets)
    {
        await using Sessions s = await Sessions.OpenAsync(replicasets);
        await s.A.RunAsync("update t set v = null where k in (2, 7); " + On);

        Assert.Equal("(80) (90) (-) (-)", await s.A.RunAsync("select v from t order by v offset 5"));
        Assert.Equal("(-) (-) (90)", await s.A.RunAsync("select v from t order by v desc limit 3"));
        Assert.Equal("(3607)", await s.A.RunAsync("select sum(v * 10 + 1) from t"));
        await Sessions.FailsAsync(s.A, "select count(*) from t where v * 100000000 > 0", SqlStates.NumericValueOutOfRange);
        await Sessions.FailsAsync(s.A, "update t set v = 5000000000", SqlStates.NumericValueOutOfRange);
    }

    [Theory]
    [InlineData("order by v limit 3")]
    [InlineData("order by v desc limit 3")]
    [InlineData("where v > 5 order by v desc limit 3")]
    public async Task An_index_gives_the_order_without_a_sort(string clauses)
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await s.A.RunAsync("insert into t select i, nullif(i % 100, 0) from generate_series(10, 2000) i; " + On);

        string plan = await s.A.LinesAsync("explain (costs off) select * from t " + clauses);
        Assert.Contains("using tv", plan);
        Assert.DoesNotContain("Sort", plan);
    }

    [Theory]
    [InlineData("select 1 from t where k = $1", "int8", "int4")]
    [InlineData("explain select 1 from t where k = $1", "text", "int4")]
    public async Task A_parameter_has_the_type_of_its_column(string sql, string without, string with)
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await using ISqlSession session = s.Places.Bench.Session();
        Assert.Equal(without, (await session.ParseAsync("a", sql, [], CancellationToken.None)).ParameterTypes[0].Name);
        await new SqlClient(session).RunAsync(On);
        Assert.Equal(with, (await session.ParseAsync("b", sql, [], CancellationToken.None)).ParameterTypes[0].Name);
    }

    [Fact]
    public async Task Int8_results_leave_out_only_the_catalogs()
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await using ISqlSession session = s.Places.Bench.Session();
        await new SqlClient(session).RunAsync("set sql_int8_results = on");

        IPreparedStatement statement =
            await session.ParseAsync("", "select k, 1, array[v], relnatts from t, pg_class", [], CancellationToken.None);
        Assert.Equal(["int8", "int8", "_int8", "int2"], statement.Columns!.Select(column => column.Type.Name));
    }

    [Fact]
    public async Task A_cut_name_gives_a_notice()
    {
        await using Sessions s = await Sessions.OpenAsync(1);
        await s.A.RunAsync(On);
        await s.A.RunAsync($"select 1 as {new string('a', 70)}");

        Assert.EndsWith($"truncated to \"{new string('a', 63)}\"", Assert.Single(s.A.Notices));
    }
}
