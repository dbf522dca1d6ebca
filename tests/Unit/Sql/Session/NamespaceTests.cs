using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Databases, schemas and temporary tables where it takes several connections, their ends, or a restart.</summary>
public sealed class NamespaceTests
{
    private const string Spaces = "select name from _pico_table where id > 1024 order by 1";

    [Fact]
    public async Task Each_database_has_objects_of_its_own_also_behind_a_restart()
    {
        ModelledDisk disk;
        await using (SqlBench bench = await SqlBench.OpenAsync())
        {
            disk = bench.Disk;
            await RunAsync(bench, "any name", "create table t (a text primary key); insert into t values ('first'); create view v as select * from t");
            await RunAsync(bench, "any name", "create database shop");
            await RunAsync(bench, "shop", "create schema app; create table app.t (id serial primary key, a text); insert into app.t (a) values ('shop'); create view v as select a from app.t");
            await RunAsync(bench, "shop", "create procedure p(text) language sql as $$ delete from app.t where a = $1 $$");
            await RunAsync(bench, "picodata", "alter database shop set search_path = app, public; alter database shop rename to store");
        }

        await using SqlBench again = await SqlBench.OpenAsync(disk);
        Assert.Equal("(store,shop,shop)", await RunAsync(again, "store", "select current_database(), t.a, v.a from t, v"));
        await RunAsync(again, "store", "call p('none')");
        Assert.Equal("(0)", await RunAsync(again, "postgres", "select count(*) from pg_proc where proname = 'p'"));
        Assert.Equal("(first)", await RunAsync(again, "admin", "select * from v"));
        Assert.Equal("(0)", await RunAsync(again, "postgres", "select count(*) from pg_namespace where nspname = 'app'"));
        Assert.Equal("(store.app.t) (t)", await RunAsync(again, "store", Spaces));
        Assert.Equal(SqlStates.InvalidCatalogName, Assert.Throws<DbException>(() => Connect(again, "any name")).SqlState);
        await RunAsync(again, "postgres", "drop database store");
        Assert.Equal("(t)", await RunAsync(again, "postgres", Spaces));
        Assert.Equal(SqlStates.InvalidCatalogName, Assert.Throws<DbException>(() => Connect(again, "store")).SqlState);
    }

    [Fact]
    public async Task Other_replicasets_read_the_table_of_the_right_database()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await RunAsync(places.Bench, "postgres", "create database shop");
        foreach (string database in (string[])["postgres", "shop"])
        {
            await RunAsync(places.Bench, database, $"create table t (id int primary key, v text); insert into t select i, '{database}' from generate_series(1, 50) i");
        }

        await places.SpreadAsync();
        Assert.True(places.RowsElsewhere > 0);
        const string count = "select v, count(*) from t where lower(v) = v group by v";
        Assert.Equal("(postgres,50)", await RunAsync(places.Bench, "postgres", count));
        Assert.Equal("(shop,50)", await RunAsync(places.Bench, "shop", count));
        await RunAsync(places.Bench, "postgres", "alter database shop rename to store");
        Assert.Equal("(shop,50)", await RunAsync(places.Bench, "store", count));
        await RunAsync(places.Bench, "postgres", "drop database store");
        Assert.Equal("(postgres,50)", await RunAsync(places.Bench, "postgres", count));
    }

    [Fact]
    public async Task A_join_of_exchanged_rows_finds_the_types_of_its_database()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2, leastExchanged: 0);
        await RunAsync(places.Bench, "postgres", "create database shop");
        await RunAsync(places.Bench, "shop", """
            create type span as range (subtype = float8); create table t (id int primary key, g int, x float8);
            insert into t select i, i, i from generate_series(1, 6000) i
            """);
        await places.SpreadAsync();
        await RunAsync(places.Bench, "shop", "analyze t");
        const string count = "select count(*) from t a join t b on a.g = b.g where span(a.x, a.x + 1) @> b.x";

        Assert.Matches("span.*brought|brought.*span", await RunAsync(places.Bench, "shop", $"explain (costs off) {count}"));
        Assert.Equal("(6000)", await RunAsync(places.Bench, "shop", count));
    }

    [Fact]
    public async Task A_database_is_dropped_when_its_sessions_have_left()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await RunAsync(bench, "postgres", "create database test");
        await using SqlClient inside = Connect(bench, "test"), outside = Connect(bench, "postgres");
        await inside.RunAsync("create table t (a int); create temp table u (a int); select pg_advisory_lock(1)");
        Assert.Equal("(t)", await outside.RunAsync("select pg_try_advisory_lock(1)"));
        Assert.Null(await inside.TryAsync("drop database test", SqlStates.ObjectInUse));
        Task<string> drop = outside.RunAsync("drop database test");
        Assert.Equal("(0)", await inside.RunAsync("select count(*) from t"));
        Assert.False(drop.IsCompleted);
        await inside.DisposeAsync();
        await drop;
        Assert.Equal("", await outside.RunAsync(Spaces));
    }

    [Fact]
    public async Task The_owner_of_a_database_needs_no_further_right_and_decides_who_connects()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await RunAsync(bench, "postgres", "create user app createdb; create user other");
        await RunAsync(bench, "postgres", "create database own", "app");
        await RunAsync(bench, "own", "create table t (a int); create schema s; create table s.t (a int); drop schema public cascade; create schema public", "app");
        Assert.Equal(SqlStates.InsufficientPrivilege, (await Assert.ThrowsAsync<DbException>(() => RunAsync(bench, "own", "create table public.u (a int)", "other"))).SqlState);
        await RunAsync(bench, "own", "revoke connect on database own from public", "app");
        Assert.Equal(SqlStates.InsufficientPrivilege, Assert.Throws<DbException>(() => Connect(bench, "own", "other")).SqlState);
        await RunAsync(bench, "own", "grant connect on database own to other", "app");
        Assert.Equal("(own)", await RunAsync(bench, "own", "select current_database()", "other"));
    }

    [Fact]
    public async Task Temporary_objects_end_with_their_session_also_behind_a_lock()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        const string make = "create temp table t (a serial primary key); create temp view v as select * from t; create temp sequence s";
        await RunAsync(bench, "postgres", make);
        Assert.Equal("", await RunAsync(bench, "postgres", Spaces));

        await using SqlClient first = Connect(bench, "postgres"), second = Connect(bench, "postgres");
        await first.RunAsync(make);
        string name = (await second.RunAsync(Spaces)).Trim('(', ')');
        Assert.Null(await second.TryAsync("select * from t", SqlStates.UndefinedTable));
        Assert.Null(await second.TryAsync($"select * from {name}", SqlStates.FeatureNotSupported));
        await second.RunAsync("begin; create table holds_the_catalog (a int)");
        await first.DisposeAsync();
        await second.RunAsync("rollback");
        await Poll.UntilAsync(
            async () => await second.RunAsync("select count(*) from pg_namespace where nspname like 'pg_temp%'") == "(0)",
            pauseMs: 1);

        Assert.Equal("", await second.RunAsync(Spaces));
    }

    [Fact]
    public async Task Temporary_objects_of_an_engine_that_has_ended_are_gone_in_the_next()
    {
        ModelledDisk disk;
        await using (SqlBench bench = await SqlBench.OpenAsync())
        {
            disk = bench.Disk;
            await Connect(bench, "postgres").RunAsync("create temp table t (a serial primary key); insert into t default values");
        }

        await using SqlBench again = await SqlBench.OpenAsync(disk);
        Assert.Equal("(0,0)", await RunAsync(again, "postgres", "select count(*), (select count(*) from pg_sequences) from _pico_table where id > 1024"));
    }

    [Fact]
    public async Task A_table_is_not_made_in_a_schema_that_was_dropped_while_it_waited()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using SqlClient first = Connect(bench, "postgres"), second = Connect(bench, "postgres");
        await first.RunAsync("create schema app");
        await first.RunAsync("begin; drop schema app");
        Task<string> made = second.RunAsync("create table app.t (a int)");
        await first.RunAsync("commit");
        Assert.Equal(SqlStates.InvalidSchemaName, (await Assert.ThrowsAsync<DbException>(() => made)).SqlState);
    }

    [Fact]
    public async Task A_program_that_knows_schemas_by_name_only_finds_its_tables()
    {
        const string start = "create schema app; set search_path = app; create table if not exists t (a int primary key); select count(*) from t";
        await using SqlBench bench = await SqlBench.OpenAsync();
        await RunAsync(bench, "postgres", "alter system set sql_strict_schemas = false; create table t (a int primary key); insert into t values (1)");
        Assert.Equal("(1)", await RunAsync(bench, "postgres", start));
        Assert.Equal("(1)", await RunAsync(bench, "postgres", "drop schema never_made; " + start));
        await RunAsync(bench, "postgres", "drop schema app; alter system set sql_strict_schemas = true");
        Assert.Equal("(0)", await RunAsync(bench, "postgres", start));
    }

    [Fact]
    public async Task Beside_an_older_member_nothing_is_written_that_it_would_not_know()
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.1.0");
        await server.RunAsync("begin; create temp table x (a int) on commit drop; commit");
        await server.RunAsync("create schema app; create temp table t (a int); drop schema app");
        Assert.Equal("(t)", await server.RunAsync(Spaces));
        Assert.Equal(SqlStates.FeatureNotSupported, (await Assert.ThrowsAsync<DbException>(() => server.RunAsync("create database shop"))).SqlState);
    }

    private static SqlClient Connect(SqlBench bench, string database, string user = "admin") => new(bench.Engine.OpenSession(new SessionOptions(user, database)));

    private static async Task<string> RunAsync(SqlBench bench, string database, string sql, string user = "admin")
    {
        await using SqlClient client = Connect(bench, database, user);
        return await client.RunAsync(sql);
    }
}
