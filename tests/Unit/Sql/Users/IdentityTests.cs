using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Users;

/// <summary>Who a session is, and until when: names, ids and rights are those of the moment of each statement.</summary>
public sealed class IdentityTests
{
    private const string Password = "password 'T0psecret!'";

    [Fact]
    public async Task An_id_is_never_given_again()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient admin = server.Connect();
        var seen = new HashSet<string>();
        for (int i = 0; i < 5; i++)
        {
            await admin.RunAsync($"create user u {Password}");
            Assert.True(seen.Add(await admin.RunAsync("select id from _pico_user where name = 'u'")));
            await admin.RunAsync("drop user u");
        }

        await admin.RunAsync("create role r");
        Assert.True(seen.Add(await admin.RunAsync("select id from _pico_user where name = 'r'")));
    }

    [Theory]
    [InlineData("drop user u", "create user u " + Password)]
    [InlineData("alter user u nologin", "alter user u login")]
    [InlineData("alter user u valid until '2001-01-01'", "alter user u valid until 'infinity'")]
    public async Task A_session_ends_with_its_users_right_to_be_logged_in(string ends, string returns)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient admin = server.Connect();
        await admin.RunAsync($"create user u {Password}");
        var told = new List<string>();
        await using SqlClient idle = server.LogIn("u", reason => told.Add(reason.SqlState));
        await using SqlClient busy = server.LogIn("u");
        await busy.RunAsync("select 1");
        await admin.RunAsync(ends);
        Assert.Equal([SqlStates.AdminShutdown], told);
        Assert.Null(await busy.TryAsync("select 1", SqlStates.AdminShutdown));
        await Assert.ThrowsAsync<DbException>(async () => await server.LogIn("u").RunAsync("select 1"));

        // nobody lets himself in again, and a new user of this name is somebody else
        Assert.Null(await busy.TryAsync("alter user u login", SqlStates.AdminShutdown));
        await admin.RunAsync(returns);
        await using SqlClient back = server.LogIn("u");
        Assert.Equal("(u)", await back.RunAsync("select current_user"));
        Assert.Equal(ends.StartsWith("drop", StringComparison.Ordinal), await idle.TryAsync("select 1", SqlStates.AdminShutdown) is null);
    }

    [Fact]
    public async Task A_user_who_blocks_himself_gets_his_answer_first()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync($"create user boss {Password}; grant alter user to boss; create user u {Password}");
        await using SqlClient boss = server.LogIn("boss");
        await boss.RunAsync("alter user u nologin");
        await boss.RunAsync("alter user boss nologin");
        Assert.Equal("ALTER ROLE", boss.Tag);
        Assert.Null(await boss.TryAsync("select 1", SqlStates.AdminShutdown));
        await using SqlClient admin = server.Connect();
        await admin.RunAsync("alter user boss login; grant drop user to boss");
        await using SqlClient again = server.LogIn("boss");
        Assert.Null(await again.TryAsync("drop user boss", SqlStates.ObjectInUse));
    }

    [Fact]
    public async Task Rights_and_names_are_those_of_the_moment_also_in_an_old_transaction()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient admin = server.Connect();
        await admin.RunAsync($"create table t (a int primary key); create user u {Password}; grant read on table t to u");
        await using SqlClient old = server.LogIn("u");
        await old.RunAsync("begin isolation level repeatable read; select * from t");
        await admin.RunAsync("create table other (a int primary key); alter user u rename to v");
        Assert.Equal("(v)", await old.RunAsync("select current_user"));
        await admin.RunAsync("revoke read on table t from v");
        Assert.Null(await old.TryAsync("select * from t", SqlStates.InsufficientPrivilege));
    }

    [Fact]
    public async Task Set_role_takes_the_rights_of_a_role_and_gives_them_back()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync($"create table t (a int primary key); create role reader; grant read on table t to reader; create user u {Password} in role reader; create user other {Password}");
        await using SqlClient admin = server.Connect();
        await admin.RunAsync("set role other");
        Assert.Equal("(other,admin,off)", await admin.RunAsync("select current_user, session_user, current_setting('is_superuser')"));
        Assert.Null(await admin.TryAsync("select * from t", SqlStates.InsufficientPrivilege));
        Assert.Null(await admin.TryAsync("alter user u nologin", SqlStates.InsufficientPrivilege));
        await admin.RunAsync("begin; set local role reader; select * from t; commit");
        Assert.Equal("(other)", await admin.RunAsync("show role"));
        await admin.RunAsync("begin; reset role; select * from t; rollback");
        Assert.Equal("(other)", await admin.RunAsync("select current_user"));
        await admin.RunAsync("set role none");
        Assert.Equal("(admin,none)", await admin.RunAsync("select current_user, current_setting('role')"));

        await using SqlClient user = server.LogIn("u");
        Assert.Null(await user.TryAsync("set role admin", SqlStates.InsufficientPrivilege));
        Assert.Null(await user.TryAsync("select set_config('role', 'other', false)", SqlStates.InsufficientPrivilege));
        Assert.Null(await user.TryAsync("set role nobody", SqlStates.InvalidParameterValue));
        await user.RunAsync("set role reader; select * from t");
        Assert.Equal("(reader,u)", await user.RunAsync("select current_user, session_user"));
        await server.RunAsync("revoke reader from u; drop role reader; create role reader");
        Assert.Null(await user.TryAsync("select 1", SqlStates.UndefinedObject));
        Assert.Equal("(u)", await user.RunAsync("reset role; select current_user"));
    }

    [Fact]
    public async Task Attributes_are_kept_and_count()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(
            $"create table t (a int primary key); create role reader; grant read on table t to reader; " +
            $"create user u {Password} connection limit 1 noinherit createrole valid until '2100-01-01' in role reader; alter user u set work_mem = '8MB'; alter user u set app.tenant = 'seven'");
        Assert.Equal(
            "(f,t,1,2100-01-01 00:00:00+00,{work_mem=8192,app.tenant=seven})",
            await server.RunAsync("select rolinherit, rolcreaterole, rolconnlimit, rolvaliduntil, rolconfig from pg_roles where rolname = 'u'"));
        await using (SqlClient user = server.LogIn("u"))
        {
            Assert.Equal("(8MB,seven)", await user.RunAsync("select current_setting('work_mem'), current_setting('app.tenant')"));
            Assert.Null(await user.TryAsync("select * from t", SqlStates.InsufficientPrivilege));
            await user.RunAsync("set role reader; select * from t; reset role; create role made; create user other");
            Assert.Equal(SqlStates.TooManyConnections, Assert.Throws<DbException>(() => server.LogIn("u")).SqlState);
        }

        await server.RunAsync("alter user u inherit connection limit 0; alter user u reset all");
        Assert.Equal(SqlStates.TooManyConnections, Assert.Throws<DbException>(() => server.LogIn("u")).SqlState);
        await server.RunAsync("alter user u connection limit -1");
        await using SqlClient again = server.LogIn("u");
        Assert.Equal("(4MB)", await again.RunAsync("select * from t; select current_setting('work_mem')"));
    }

    [Fact]
    public async Task What_an_older_member_would_lose_waits_until_there_is_none()
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.1.0");
        await using SqlClient admin = server.Connect();
        await admin.RunAsync($"create table t (a int primary key); create user u {Password}");
        Assert.Null(await admin.TryAsync("alter user u valid until '2100-01-01'", SqlStates.FeatureNotSupported));
        Assert.Null(await admin.TryAsync("create policy p on t", SqlStates.FeatureNotSupported));
        Assert.Null(await admin.TryAsync("alter table t enable row level security", SqlStates.FeatureNotSupported));
        await admin.RunAsync("alter table t disable row level security; drop policy if exists p on t");
    }

    [Fact]
    public async Task Session_authorization_is_the_admins_to_set()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync($"create role r; create user u {Password} in role r; create user other {Password}");
        await using SqlClient admin = server.Connect();
        await admin.RunAsync("set session authorization u");
        Assert.Equal("(u,u)", await admin.RunAsync("select current_user, session_user"));
        Assert.Null(await admin.TryAsync("set role other", SqlStates.InsufficientPrivilege));
        await admin.RunAsync("set role r; set session authorization other");
        Assert.Equal("(other,other,none)", await admin.RunAsync("select current_user, session_user, current_setting('role')"));
        await admin.RunAsync("discard all");
        Assert.Equal("(admin,admin)", await admin.RunAsync("select current_user, session_user"));
        await using SqlClient user = server.LogIn("u");
        await user.RunAsync("set session authorization u");
        Assert.Null(await user.TryAsync("set session authorization other", SqlStates.InsufficientPrivilege));
        Assert.Null(await user.TryAsync("select set_config('session_authorization', 'admin', false)", SqlStates.InsufficientPrivilege));
    }
}
