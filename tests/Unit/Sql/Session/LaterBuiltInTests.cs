using Picodata.Core;
using Picodata.Sql.Functions;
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

    [Theory]
    [InlineData("create index on t ((sha224(s::bytea)))", "function sha224 in an index on table t")]
    [InlineData("create index concurrently i on t (a) where hashtext(s) > 0", "function hashtext in an index on table t")]
    [InlineData("create view v as select hashtext('constant')", "function hashtext in view v")]
    [InlineData("create view v as select * from normal_rand(3, 0, 1)", "function normal_rand in view v")]
    [InlineData("create view v as select a from t where exists (select where s::macaddr is null)", "type macaddr in view v")]
    [InlineData("create view v as select s % 'word' as near from t", "operator % in view v")]
    [InlineData("create or replace view seen as select int4pl(a, 1) as a from t", "function int4pl in view seen")]
    [InlineData("alter table t add constraint c check (levenshtein(s, 'x') > 0)", "function levenshtein in constraint c on table t")]
    [InlineData("alter table t alter s set default gen_salt('bf')", "function gen_salt in default value for column s of table t")]
    [InlineData("alter table t add g text generated always as (soundex(s)) stored", "function soundex in column g of table t")]
    [InlineData("create policy p on t using (hashint4(a) > 0)", "function hashint4 in policy p on table t")]
    [InlineData("create domain d as text constraint c check (hashtext(value) > 0)", "function hashtext in constraint c of type d")]
    [InlineData("alter table t add constraint c check (s % any(array['a']))", "operator % in constraint c on table t")]
    [InlineData("create view v as select array[1, 2] + 3 as longer", "operator + in view v")]
    [InlineData("create view v as select # array[a] as n from t", "operator # in view v")]
    [InlineData("create temp view v as select hashtext('x'); create view public.v as select hashtext('x')", "function hashtext in view v")]
    [InlineData(
        "create trigger g before insert on t for each row when (hashint4(new.a) > 0) execute function pass()",
        "function hashint4 in trigger g on table t")]
    public async Task A_stored_text_has_nothing_that_an_older_member_lacks(string sql, string part)
    {
        const string setUp = """
            create table t (a int primary key, s text); create view seen as select a from t;
            create function pass() returns trigger language plpgsql as $$ begin return new; end $$
            """;
        await using SqlServer mixed = await SqlServer.StartAsync(version: "0.2.0"), upgraded = await SqlServer.StartAsync();
        await mixed.RunAsync(setUp);
        await upgraded.RunAsync(setUp);

        DbException error = await Assert.ThrowsAsync<DbException>(() => mixed.RunAsync(sql));

        Assert.Equal(SqlStates.FeatureNotSupported, error.SqlState);
        Assert.StartsWith($"{part} needs all instances to run version 0.3.0", error.Message);
        await upgraded.RunAsync(sql);
    }

    /// <summary>A spread table's rows would have come to the home for that. Here the first row would give 22012.</summary>
    [Theory]
    [InlineData("create index on t ((hashint4(1 / a)))")]
    [InlineData("alter table t add check (hashint4(1 / a) > 0)")]
    [InlineData("alter table t add g int generated always as (hashint4(1 / a)) stored")]
    public async Task Such_a_text_is_refused_before_any_row_is_read(string sql)
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.2.0");
        await server.RunAsync("create table t (a int primary key); insert into t values (0)");

        Assert.Equal(SqlStates.FeatureNotSupported, (await Assert.ThrowsAsync<DbException>(() => server.RunAsync(sql))).SqlState);
    }

    [Fact]
    public async Task A_cluster_with_an_older_member_stores_texts_with_released_and_stored_functions()
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.2.0");
        await using SqlClient client = server.Connect();

        await client.RunAsync("""
            create function textcat(text, text) returns text language sql immutable as $$select $2 || $1$$;
            create table t (a int primary key check (a % 2 = 1), s text default upper('x'), u uuid default uuid_generate_v4());
            create view v as select textcat(s, 'y') as joined from t;
            create temporary view own as select hashtext(s) from t;
            insert into t (a) values (1); alter table t rename to u
            """);

        Assert.Equal("(yX)", await client.RunAsync("select joined from v"));
    }

    [Fact]
    public async Task Every_function_of_the_last_release_still_exists()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();

        Assert.False(ReleasedFunctions.Lack("abs"));
        Assert.Empty(ReleasedFunctions.Names.Except(FunctionTable.BuiltIn.All.Select(function => function.Name)));
    }
}
