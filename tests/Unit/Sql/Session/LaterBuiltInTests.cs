using Picodata.Core;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Programs for release 0.2.0 may have their own function, type or role with the name of a later built-in one.</summary>
public sealed class LaterBuiltInTests
{
    [Fact]
    public async Task A_users_hashtext_comes_first()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync("create function hashtext(text) returns int language sql immutable as 'select length($1)'");
        await client.RunAsync("create view hashed as select hashtext('queue') as n");

        Assert.Equal("(5,5)", await client.RunAsync("select hashtext('queue'), n from hashed"));
        Assert.NotEqual("(5)", await client.RunAsync("select pg_catalog.hashtext('queue')"));
    }

    [Fact]
    public async Task A_users_types_and_functions_come_first()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("""
            create domain money as numeric; create type point as (x int, y int);
            create function point(float8, float8) returns text language sql as $$select 'own'$$;
            create function crosstab(text) returns int language sql as 'select 7';
            create table t (price money, place point, builtin pg_catalog.point); insert into t values (1.234, row(1, 2), '(3,4)');
            create table copied as select builtin from t
            """);

        Assert.Equal("(1.234,2,own,7)", await server.RunAsync("select price, (place).y, point(1, 2), n from t, crosstab('') n"));
        Assert.Equal("(4)", await server.RunAsync("select builtin[1] from copied"));
        Assert.Equal(
            "(pg_catalog.point)",
            await server.RunAsync("select format_type(atttypid, -1) from pg_attribute where attrelid = 'copied'::regclass and attnum = 1"));
    }

    [Fact]
    public async Task A_script_may_create_a_predefined_role_without_becoming_its_owner()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user bob; grant create role to bob");
        await using SqlClient bob = server.LogIn("bob");
        await bob.RunAsync("create role pg_read_all_data");

        Assert.Null(await bob.TryAsync("grant pg_read_all_data to bob", SqlStates.InsufficientPrivilege));
    }

    [Theory]
    [InlineData("create materialized view m as select 1")]
    [InlineData("create table prices (price money)")]
    [InlineData("grant select on t to pg_monitor")]
    [InlineData("grant pg_monitor to bob")]
    [InlineData("create policy seen on t to pg_monitor using (true)")]
    [InlineData("create table shapes (outline box)")]
    [InlineData("create domain price as money")]
    [InlineData("create type span as range (subtype = float8)")]
    [InlineData("create function width(r anyrange) returns anyelement language sql as 'select upper(r) - lower(r)'")]
    [InlineData("create operator === (leftarg = int, rightarg = int, function = int4eq)")]
    [InlineData("create type mood as enum ('sad'); create cast (text as mood) with inout")]
    [InlineData("create table words (w text collate \"ru-x-icu\")")]
    [InlineData("select lo_create(0)")]
    [InlineData("create plugin weather 0.1.0")]
    [InlineData("alter table t owner to pg_monitor")]
    [InlineData("create trigger same before update on t for each row execute function suppress_redundant_updates_trigger()")]
    public async Task A_cluster_with_an_older_member_stores_nothing_that_it_does_not_know(string sql)
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.2.0");
        await server.RunAsync("create table t (a int primary key); create user bob");

        DbException error = await Assert.ThrowsAsync<DbException>(() => server.RunAsync(sql));
        Assert.Equal(SqlStates.FeatureNotSupported, error.SqlState);
        Assert.Contains("0.3.0", error.Message + error.Hint + error.Detail, StringComparison.Ordinal);
    }
}
