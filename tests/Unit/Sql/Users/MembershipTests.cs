using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Users;

/// <summary>Users as roles, the admin option and default privileges, as the sessions of others meet them.</summary>
public sealed class MembershipTests
{
    [Fact]
    public async Task A_member_of_a_user_gets_its_rights_but_not_its_log_in()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user boss; create user deputy; create user blocked nologin; create table t (a int primary key); alter table t owner to boss");
        await using SqlClient deputy = server.LogIn("deputy");
        Assert.Null(await deputy.TryAsync("grant boss to deputy", SqlStates.InsufficientPrivilege));
        Assert.Null(await deputy.TryAsync("select * from t", SqlStates.InsufficientPrivilege));
        await server.RunAsync("grant boss to deputy, blocked");
        await deputy.RunAsync("drop table t");
        Assert.Null(await deputy.TryAsync("alter user boss password 'T0psecret!'", SqlStates.InsufficientPrivilege));
        Assert.Throws<DbException>(() => server.LogIn("blocked"));
        await using SqlClient admin = server.Connect();
        Assert.Null(await admin.TryAsync("grant admin to deputy", SqlStates.FeatureNotSupported));
    }

    [Fact]
    public async Task Default_privileges_end_with_their_owner_their_grantee_and_their_schema()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user maker; create user reader; create schema s");
        await server.RunAsync("alter default privileges for role maker grant select on tables to public");
        await server.RunAsync("alter default privileges grant select on tables to reader");
        await server.RunAsync("alter default privileges in schema s grant select on tables to public");
        var left = new List<string>();
        foreach (string drop in (string[])["user maker", "user reader", "schema s"])
        {
            await server.RunAsync($"drop {drop}");
            left.Add(await server.RunAsync("select count(*) from _pico_privilege where object_type = 'new table'"));
        }

        Assert.Equal(["(2)", "(1)", "(0)"], left);
    }

    [Theory]
    [InlineData("alter default privileges grant select on tables to u")]
    [InlineData("grant r to u with admin option")]
    [InlineData("grant u to r")]
    [InlineData("create table t (a int primary key); grant select on t to u with grant option")]
    public async Task They_wait_until_all_members_know_them(string sql)
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.1.0");
        await using SqlClient admin = server.Connect();
        await admin.RunAsync("create user u; create role r");
        Assert.Null(await admin.TryAsync(sql, SqlStates.FeatureNotSupported));
    }
}
