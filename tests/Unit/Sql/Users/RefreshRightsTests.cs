using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Users;

/// <summary>A refresh that waits for a lock is planned again, and gets the rights that its last plan allows.</summary>
public sealed class RefreshRightsTests
{
    [Theory]
    [InlineData("refresh materialized view totals")]
    [InlineData("refresh materialized view concurrently totals")]
    public async Task A_check_that_is_added_while_a_refresh_waits_does_not_run_as_admin(string refresh)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user bob; create schema app authorization bob; create sequence guarded");
        await using SqlClient bob = server.LogIn("bob"), admin = server.Connect();
        await bob.RunAsync("create domain app.n as int; create table app.t (v int primary key); insert into app.t values (1)");
        await admin.RunAsync("create materialized view totals as select v::app.n::int from app.t; create unique index on totals (v)");

        await bob.RunAsync("begin; lock table app.t");
        Task<string?> refreshed = admin.TryAsync(refresh, SqlStates.InsufficientPrivilege);
        await server.UntilBlockedAsync(admin);
        await bob.RunAsync("alter domain app.n add check (setval('guarded', 666) > value) not valid; commit");

        Assert.Null(await refreshed);
        Assert.Equal("(1)", await admin.RunAsync("select last_value from guarded"));
    }
}
