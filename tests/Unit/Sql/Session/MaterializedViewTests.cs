using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Materialized views beside other sessions. tests/Compare/corpus/materialized-views.sql has the answers of one session.</summary>
public sealed class MaterializedViewTests
{
    private const string Setup = """
        create table t (id int primary key, n int); insert into t select g, 0 from generate_series(1, 100) g;
        create materialized view m as select id, n from t; create unique index on m (id); update t set n = 1 where id = 7
        """;

    [Fact]
    public async Task A_concurrent_refresh_lets_readers_go_on_and_makes_another_refresh_wait()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(Setup);
        await using SqlClient refresher = server.Connect(), other = server.Connect();
        await other.RunAsync("set lock_timeout = 50");
        await refresher.RunAsync("begin; refresh materialized view concurrently m");

        Assert.Equal("(0)", await other.RunAsync("select sum(n) from m"));
        Assert.Null(await other.TryAsync("refresh materialized view concurrently m", SqlStates.LockNotAvailable));
        await refresher.RunAsync("commit");
        Assert.Equal("(1)", await other.RunAsync("select sum(n) from m"));
    }

    [Fact]
    public async Task A_concurrent_refresh_rewrites_only_the_rows_that_differ()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(Setup);
        await server.RunAsync("create table places as select id, ctid::text as place from m");
        await server.RunAsync("refresh materialized view concurrently m");

        Assert.Equal("(7)", await server.RunAsync("select id from m join places using (id) where m.ctid::text <> place"));
    }

    [Fact]
    public async Task A_plain_refresh_never_shows_an_empty_view()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(Setup);
        await using SqlClient refresher = server.Connect(), other = server.Connect();
        await other.RunAsync("set lock_timeout = 50; prepare rows as select count(*) from m; execute rows");
        await refresher.RunAsync("begin; refresh materialized view m with no data");

        Assert.Null(await other.TryAsync("execute rows", SqlStates.LockNotAvailable));
        await refresher.RunAsync("commit");
        Assert.Null(await other.TryAsync("execute rows", SqlStates.ObjectNotInPrerequisiteState));
    }

    [Fact]
    public async Task A_refresh_by_admin_does_not_lend_its_rights()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user eve; grant create table to eve; grant create procedure to eve; create table secret (a int)");
        await using SqlClient eve = server.LogIn("eve");
        await eve.RunAsync("""
            create function peek() returns bigint language plpgsql as $$ begin return (select count(*) from secret); end $$;
            create materialized view by_function as select peek() with no data;
            create materialized view by_query as select * from crosstab2('select a::text, 1, a::text from secret') with no data
            """);
        await using SqlClient admin = server.Connect();

        Assert.Null(await admin.TryAsync("refresh materialized view by_function", SqlStates.InsufficientPrivilege));
        Assert.Null(await admin.TryAsync("refresh materialized view by_query", SqlStates.InsufficientPrivilege));
    }
}
