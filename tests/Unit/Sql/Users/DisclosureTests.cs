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
}
