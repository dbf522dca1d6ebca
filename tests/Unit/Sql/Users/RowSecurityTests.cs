using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Users;

/// <summary>Row-level security beyond the answers of row-security.txt.</summary>
public sealed class RowSecurityTests
{
    private const string Tenants =
        "create user alice; create user bob; create table docs (id int primary key, tenant text, secret int); insert into docs values (1, 'alice', 1), (2, 'bob', 0), (3, 'bob', 3); " +
        "grant read on table docs to alice; grant write on table docs to alice; alter table docs enable row level security; create policy mine on docs using (tenant = current_user)";

    [Fact]
    public async Task Writing_does_not_reach_hidden_rows_by_truncate_or_replace()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(Tenants);
        await using SqlClient alice = server.LogIn("alice");
        Assert.Null(await alice.TryAsync("truncate docs", SqlStates.InsufficientPrivilege));
        Assert.Null(await alice.TryAsync("insert into docs values (2, 'alice', 1) on conflict do replace", SqlStates.FeatureNotSupported));
        Assert.Equal("(3)", await server.RunAsync("select count(*) from docs"));
    }

    [Fact]
    public async Task Nobody_waits_for_who_asks_for_rows_that_are_hidden_from_him()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(Tenants);
        await using SqlClient alice = server.LogIn("alice");
        await alice.RunAsync("begin; update docs set secret = 5 where id = 2; select * from docs where id = 3 for update");
        await using SqlClient admin = server.Connect();
        await admin.RunAsync("set lock_timeout = '2s'; update docs set secret = 6 where id = 2; update docs set secret = 6 where id = 3");
        await alice.RunAsync("rollback");
    }

    [Fact]
    public async Task Errors_do_not_show_hidden_rows()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(Tenants + "; create unique index s on docs (secret)");
        await using SqlClient alice = server.LogIn("alice");
        DbException taken = await Assert.ThrowsAsync<DbException>(() => alice.RunAsync("update docs set secret = 3 where id = 1"));
        Assert.Equal((SqlStates.UniqueViolation, null), (taken.SqlState, taken.Detail));
    }

    [Fact]
    public async Task Catalogs_tell_of_policies()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(Tenants + "; create policy low on docs as restrictive for update to alice, bob using (secret < 9) with check (secret < 5)");
        Assert.Equal(
            "(low,RESTRICTIVE,{alice,bob},UPDATE,(secret < 9),(secret < 5)) (mine,PERMISSIVE,{public},ALL,(tenant = current_user),-)",
            await server.RunAsync("select policyname, permissive, roles, cmd, qual, with_check from pg_policies order by 1"));
        Assert.Equal("(low,w,f,2) (mine,*,t,1)", await server.RunAsync("select polname, polcmd, polpermissive, array_length(polroles, 1) from pg_policy order by 1"));
        Assert.Equal("(t,f,t)", await server.RunAsync("select relrowsecurity, relforcerowsecurity, (select rowsecurity from pg_tables where tablename = 'docs') from pg_class where relname = 'docs'"));
        await using SqlClient alice = server.LogIn("alice");
        Assert.Equal("(t)", await alice.RunAsync("select row_security_active('docs')"));
        Assert.Equal("(f)", await server.RunAsync("select row_security_active('docs')"));
        Assert.Contains("selection (docs.tenant::string = current_user()", await alice.RunAsync("explain select * from docs where id = 1"));
        Assert.DoesNotContain("current_user", await server.RunAsync("explain select * from docs where id = 1"));
    }
}
