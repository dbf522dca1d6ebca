using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>User-defined aggregates in what the comparison with PostgreSQL cannot show: rights, versions, audit and replicasets.</summary>
public sealed class AggregateTests : IAuditLog
{
    private const string Sum = "create aggregate total(int) (sfunc = int4pl, stype = int)";

    private readonly List<string> told = [];

    [Fact]
    public async Task It_is_refused_while_a_member_runs_an_older_version()
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.2.0");
        await using SqlClient client = server.Connect();
        DbException refused = await Assert.ThrowsAsync<DbException>(() => client.RunAsync(Sum));
        Assert.StartsWith("CREATE AGGREGATE needs all instances to run version 0.3.0", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task It_needs_the_right_to_execute_and_runs_with_the_rights_of_the_caller()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient admin = server.Connect();
        await admin.RunAsync(
            $"""
            create user bob password 'T0psecret!'; create table secret (n int); insert into secret values (7); {Sum};
            create function peek(s int, v int) returns int language sql as 'select n from secret';
            create aggregate peeked(int) (sfunc = peek, stype = int); revoke execute on function total(int) from public
            """);
        await using SqlClient bob = server.Connect("bob");
        string[] refused =
        [
            "select total(1)", "select total(1) over ()", "select total(1) where false", "select peeked(1)", "drop aggregate total(int)",
            "alter aggregate total(int) rename to t", "comment on aggregate total(int) is ''", Sum.Replace("total", "own"),
        ];
        foreach (string statement in refused)
        {
            await RefusedAsync(bob, statement);
        }

        await admin.RunAsync("grant execute on function total(int) to bob; grant select on secret to bob; grant create procedure to bob");
        Assert.Equal("(1)", await bob.RunAsync("select total(1)"));
        Assert.Equal("(7)", await bob.RunAsync("select peeked(1)"));

        await admin.RunAsync("revoke execute on function peek from public");
        await RefusedAsync(bob, "select peeked(1)");
        await RefusedAsync(bob, "create aggregate own(int) (sfunc = peek, stype = int)");
    }

    [Fact]
    public async Task Its_changes_are_audited()
    {
        await using SqlServer server = await SqlServer.StartAsync(this);
        await using SqlClient client = server.Connect();
        await client.RunAsync("create role r");
        told.Clear();
        await client.RunAsync($"{Sum}; alter aggregate total(int) rename to t; alter aggregate t(int) owner to r; drop aggregate t(int)");
        Assert.Equal(["create_aggregate", "rename_aggregate", "change_owner", "change_aggregate", "drop_aggregate"], told);
    }

    [Theory]
    [InlineData("int8pl")]
    [InlineData("plus")]
    public async Task It_can_be_cancelled(string function)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync(
            $"""
            create function plus(s bigint, v bigint) returns bigint language plpgsql strict as 'begin return s + v; end';
            create aggregate total(bigint) (sfunc = {function}, stype = bigint); set statement_timeout = 100
            """);
        const string Quadratic = "total(g) over (rows between current row and unbounded following)";
        DbException ended =
            await Assert.ThrowsAsync<DbException>(() => client.RunAsync($"select {Quadratic} from generate_series(1, 50000) g"));
        Assert.Equal(SqlStates.QueryCanceled, ended.SqlState);
    }

    [Fact]
    public async Task It_sees_all_rows_of_a_spread_table_even_under_the_name_of_a_built_in_aggregate()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3, leastExchanged: 0);
        await using var client = new SqlClient(places.Bench.Session("admin"));
        await client.RunAsync(
            """
            create table m (id int primary key, g int); insert into m select i, i % 2 from generate_series(1, 40) i;
            create function one_more(s int, v int) returns int language sql as 'select s + 1';
            create aggregate public.max(int) (sfunc = one_more, stype = int, initcond = 100);
            create aggregate list(int) (sfunc = array_append, stype = int[])
            """);
        await places.SpreadAsync();
        Assert.True(places.RowsElsewhere > 0);
        Assert.Equal("(140)", await client.RunAsync("select public.max(id) from m"));
        Assert.Equal("(40)", await client.RunAsync("select pg_catalog.max(id) from m"));
        const string Groups = "select sum(n) from (select pg_catalog.max(id) n from m group by id % 20) q";
        Assert.Equal("(610)", await client.RunAsync(Groups));
        Assert.Equal("(120) (120)", await client.RunAsync("select public.max(id) from m group by g"));
        Assert.Equal("(102)", await client.RunAsync("select public.max(distinct g) from m"));
        Assert.Equal(
            await client.RunAsync("select array_agg(id order by id desc) from m group by g order by g"),
            await client.RunAsync("select list(id order by id desc) from m group by g order by g"));
    }

    [Fact]
    public async Task Views_and_checks_keep_their_functions_when_a_column_is_widened()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync(
            """
            create function twice(v int) returns int language plpgsql immutable as 'begin return v * 2; end';
            create aggregate added(int) (sfunc = int4pl, stype = int);
            create table t (id int primary key, n int check (id > 5 or twice(n) > 0));
            create view v as select added(n) as a, max(twice(n)) as b from t where id < 5; create view whole as select twice(n) from t;
            insert into t values (1, 2), (2, 3)
            """);
        await client.RunAsync("insert into t values (9, 5000000000)");

        await client.RunAsync("insert into t values (3, 4)");
        Assert.Equal("(9,8)", await client.RunAsync("select * from v"));
        Assert.Null(await client.TryAsync("insert into t values (4, -1)", SqlStates.CheckViolation));
        Assert.Null(await client.TryAsync("select * from whole", SqlStates.NumericValueOutOfRange));
        Assert.Null(await client.TryAsync("select twice(n) from t", SqlStates.UndefinedFunction));
    }

    void IAuditLog.Tell(AuditEvent what) => told.Add(what.Title);

    void IAuditLog.TellEverywhere(IReadOnlyList<AuditEvent> changes) => told.AddRange(changes.Select(change => change.Title));

    private static async Task RefusedAsync(SqlClient client, string statement)
    {
        var refused = await Record.ExceptionAsync(() => client.RunAsync(statement)) as DbException;
        Assert.Equal((statement, SqlStates.InsufficientPrivilege), (statement, refused?.SqlState));
    }
}
