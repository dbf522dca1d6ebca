using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Users;

/// <summary>What a user learns and changes beside the tables that he was granted.</summary>
public sealed class DisclosureTests
{
    [Theory]
    [InlineData("insert into claim (id, n) values (1, -1)", "Failing row contains (id, n) = (1, -1).")]
    [InlineData("insert into claim (id, n) values (2, 1)", null)]
    [InlineData("insert into claim (id, n, s) values (9, 1, 'mine')", null)]
    public async Task An_error_shows_only_values_that_the_user_has_given_or_may_read(string sql, string? detail)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(
            "create user bob; create table claim (id int primary key, n int check (n > 0), s text unique default 'secret'); "
            + "insert into claim (id, n) values (9, 1); grant insert on claim to bob");
        await using SqlClient bob = server.LogIn("bob");
        Assert.Equal(detail, (await Assert.ThrowsAsync<DbException>(() => bob.RunAsync(sql))).Detail);
        await server.RunAsync("grant select on claim to bob");
        Assert.Matches("secret|9", (await Assert.ThrowsAsync<DbException>(() => bob.RunAsync(sql))).Detail);
    }

    [Theory]
    [InlineData("1\t-1\n", SqlStates.CheckViolation)]
    [InlineData("2\t1\n", SqlStates.UniqueViolation)]
    public async Task An_error_of_COPY_hides_other_columns(string line, string state)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(
            "create user bob; create table claim (id int primary key, n int check (n > 0), s text unique default 'secret'); "
            + "insert into claim (id, n) values (9, 1); grant insert on claim to bob");
        await using SqlClient bob = server.LogIn("bob");
        Assert.DoesNotContain("secret", await ErrorAsync());
        await server.RunAsync("grant select on claim to bob");
        Assert.Contains("secret", await ErrorAsync());

        async Task<string> ErrorAsync()
        {
            bob.CopyInput = line;
            DbException error = await Assert.ThrowsAsync<DbException>(() => bob.RunAsync("copy claim (id, n) from stdin"));
            Assert.Equal(state, error.SqlState);
            return $"{error.Message} {error.Detail}";
        }
    }

    [Theory]
    [InlineData("update _pico_tier set replication_factor = 2")]
    [InlineData("update _pico_replicaset set weight = 0")]
    [InlineData("select auth from _pico_user")]
    [InlineData("select * from _pico_user")]
    [InlineData("select * from _user")]
    public async Task Privileges_on_all_tables_reach_neither_topology_nor_verifiers(string sql)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user app; grant read table to app; grant write table to app");
        await using SqlClient app = server.LogIn("app");
        Assert.Equal("(app)", await app.RunAsync("select name from _pico_user where name = 'app'"));
        Assert.Equal(SqlStates.InsufficientPrivilege, (await Assert.ThrowsAsync<DbException>(() => app.RunAsync(sql))).SqlState);
    }

    [Theory]
    [InlineData("table pg_large_objects.pages")]
    [InlineData("select data from pg_large_objects.pages")]
    [InlineData("delete from pg_large_objects.pages")]
    [InlineData("update pg_large_objects.objects set owner = 0")]
    [InlineData("truncate pg_large_objects.pages")]
    [InlineData("drop table pg_large_objects.pages")]
    [InlineData("alter table pg_large_objects.pages add check (data = '')")]
    [InlineData("create index on pg_large_objects.pages ((encode(data, 'escape')::int))")]
    [InlineData("select setval('pg_large_objects.oids', 100000)")]
    public async Task Privileges_on_all_tables_do_not_reach_large_objects(string sql)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(
            "create user app; grant pg_read_all_data, pg_write_all_data to app; grant write table to app; grant alter table to app; "
            + "grant drop table to app; grant create table to app; alter default privileges grant all on tables to app; "
            + "alter default privileges grant all on sequences to app; alter default privileges grant all on schemas to app; "
            + "select lo_from_bytea(4201, 'secret')");
        await using SqlClient app = server.LogIn("app");
        Assert.Null(await app.TryAsync(sql, SqlStates.InsufficientPrivilege));
        Assert.Equal("(own)", await app.RunAsync("select encode(lo_get(lo_from_bytea(0, 'own')), 'escape')"));
    }

    [Theory]
    [InlineData("checkpoint", "pg_checkpoint")]
    [InlineData("select setval('s', 5)", "UPDATE privilege on the sequence")]
    [InlineData("select nextval('s')", "USAGE or UPDATE")]
    [InlineData("reindex table t", "ownership or the CREATE TABLE privilege")]
    [InlineData("create temp table own (a int)", "TEMPORARY on the database")]
    [InlineData("begin; lock t", "UPDATE, DELETE or TRUNCATE")]
    [InlineData("grant insert on t to public", "grant or admin option")]
    [InlineData("refresh materialized view m", "owner of materialized view m")]
    [InlineData("select pico_table_script('m', 'x')", "denied")]
    [InlineData("set sql_statement_memory_max = 1", "ALTER SYSTEM SET")]
    public async Task A_refusal_says_what_is_missing(string sql, string words)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(
            "create user bob; create table t (a int); grant insert on t to bob; create sequence s; create materialized view m as select 1");
        await server.RunAsync("create index on t ((a + 1))");
        await using SqlClient bob = server.LogIn("bob");
        DbException error = await Assert.ThrowsAsync<DbException>(() => bob.RunAsync(sql));
        Assert.Contains(words, $"{error.Message} {error.Detail} {error.Hint}");
    }

    [Theory]
    [InlineData("insert into p (id) values (1)")]
    [InlineData("insert into p1 (id) values (1)")]
    public async Task An_error_of_a_partition_bound_hides_other_columns(string sql)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(
            "create user bob; create table p (id int, s text default 'secret') partition by list (s); "
            + "create table p1 partition of p for values in ('x'); grant insert on p, p1 to bob");
        await using SqlClient bob = server.LogIn("bob");
        Assert.DoesNotContain("secret", (await Assert.ThrowsAsync<DbException>(() => bob.RunAsync(sql))).Detail ?? "");
        await server.RunAsync("grant select on p, p1 to bob");
        Assert.Contains("secret", (await Assert.ThrowsAsync<DbException>(() => bob.RunAsync(sql))).Detail);
    }

    [Fact]
    public async Task Neither_the_names_nor_the_settings_of_a_database_reach_beyond_its_owner()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user bob; create table \"shop.public.orders\" as select 1 a");
        await server.RunAsync("create database shop owner bob");
        await using var bob = new SqlClient(server.Engine.OpenSession(new Picodata.Sql.SessionOptions("bob", "shop")));
        Assert.Equal("(2)", await bob.RunAsync("create table orders as select 2 a; table orders"));
        Assert.Null(await bob.TryAsync("alter database shop set session_replication_role = replica", SqlStates.InsufficientPrivilege));
    }

    [Theory]
    [InlineData("revoke select on pg_proc, t, pg_stat_activity from public", 2)]
    [InlineData("revoke all on all tables in schema pg_catalog from public", 1)]
    [InlineData("create role r; revoke select on pg_proc from r, public", 1)]
    [InlineData("revoke select on t from public", 0)]
    public async Task A_revoke_that_cannot_hide_a_catalog_warns(string sql, int warnings)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient admin = server.Connect();
        await admin.RunAsync($"create table t (id int primary key); {sql}");
        Assert.Equal(warnings, admin.Notices.Count(notice => notice.StartsWith("no privileges could be", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Sessions_and_databases_of_others_are_hidden()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user bob");
        await server.RunAsync("create database hr");
        await using SqlClient admin = server.LogIn("admin");
        await admin.RunAsync("revoke connect on database hr from public");
        await using SqlClient bob = server.LogIn("bob");
        Assert.Equal(
            "(admin,0) (bob,1)",
            await bob.RunAsync("select usename, count(coalesce(state, query_start::text)) from pg_stat_activity group by 1 order by 1"));
        Assert.Null(await bob.TryAsync("select pg_database_size('hr')", SqlStates.InsufficientPrivilege));
    }

    [Fact]
    public async Task Beside_an_older_member_a_part_of_WRITE_means_the_whole()
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.2.0");
        await using SqlClient admin = server.Connect();
        await admin.RunAsync("create user bob; create table t (a int primary key); grant insert on t to bob");
        Assert.Contains("granted and revoked together", Assert.Single(admin.Notices));
        Assert.Equal("(write)", await admin.RunAsync("select privilege from _pico_privilege where object_id >= 1024"));
        Assert.Null(await admin.TryAsync("grant select (a) on t to bob", SqlStates.FeatureNotSupported));
    }

    [Fact]
    public async Task A_new_large_object_has_no_pages_of_an_earlier_one()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("select lo_create(4201)");
        await using SqlClient late = server.Connect();
        await late.RunAsync("begin isolation level repeatable read; select count(*) from pg_largeobject_metadata");
        await server.RunAsync("select lo_put(4201, 0, 'secret')");
        await late.RunAsync("select lo_unlink(4201); commit");

        Assert.Equal("(0)", await server.RunAsync("select length(lo_get(lo_create(4201)))"));
    }

    [Fact]
    public async Task A_former_owner_cannot_drop_an_extension_with_the_columns_of_its_heir()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user ann; create user bob; grant create on database picodata to ann");
        await using SqlClient ann = server.LogIn("ann"), bob = server.LogIn("bob");
        await ann.RunAsync("create extension citext");

        await server.RunAsync("reassign owned by ann to bob");

        Assert.Null(await ann.TryAsync("drop extension citext cascade", SqlStates.InsufficientPrivilege));
        await bob.RunAsync("drop extension citext");
    }
}
