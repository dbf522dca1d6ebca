using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Users;

/// <summary>The dialect of the granting session decides whether a grant includes Picodata's rights to change objects.</summary>
public sealed class DialectGrantTests
{
    private const string Objects = """
        create user bob; create table t (id int primary key, n int); create sequence s; create view v as select 1;
        create function f() returns int language sql as 'select 1'
        """;

    [Theory]
    [InlineData("grant all on t to bob", "alter table t drop column n")]
    [InlineData("grant all on t to bob", "create index on t (n)")]
    [InlineData("grant all on all tables in schema public to bob", "drop view v")]
    [InlineData("grant all on s to bob", "drop sequence s")]
    [InlineData("grant all on function f to bob", "drop function f")]
    [InlineData("alter default privileges grant all on tables to bob; create table later (id int primary key)", "drop table later")]
    [InlineData("grant create on schema public to bob", "create index on t (n)")]
    [InlineData("grant create on schema public to bob", "create schema own")]
    public async Task Only_Picodatas_dialect_lets_the_grantee_change_other_objects(string grant, string change)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(Objects);
        await using SqlClient admin = server.Connect(), bob = server.LogIn("bob");
        await admin.RunAsync("set sql_dialect = postgresql");
        await admin.RunAsync(grant);

        Assert.Equal(SqlStates.InsufficientPrivilege, (await Assert.ThrowsAsync<DbException>(() => bob.RunAsync(change))).SqlState);

        await server.RunAsync($"drop table if exists later; {grant}");
        await bob.RunAsync(change);
    }

    [Fact]
    public async Task PostgreSQLs_dialect_grants_all_that_PostgreSQL_does()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync(Objects);
        await using SqlClient admin = server.Connect(), bob = server.LogIn("bob");
        await admin.RunAsync("set sql_dialect = postgresql");
        const string lists = "select relacl from pg_class where relname in ('s', 't') order by relname";

        await admin.RunAsync("grant all on t, s to bob; grant create on schema public to bob");

        await bob.RunAsync("create table child (id int primary key references t); create function g() returns int return 1");
        Assert.Matches("bob=rwU/admin.*bob=arwdDxt/admin", await admin.RunAsync(lists));
        Assert.Contains("bob=C/", await admin.RunAsync("select nspacl from pg_namespace where nspname = 'public'"));

        await admin.RunAsync("revoke all on t, s from bob; revoke create on schema public from bob");

        Assert.DoesNotContain("bob", await admin.RunAsync(lists));
        await Assert.ThrowsAsync<DbException>(() => bob.RunAsync("create table more (id int primary key)"));
    }
}
