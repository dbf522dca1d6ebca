using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Users;

/// <summary>The refusal of a restricted call names the object that stores it. The statement may not mention that object.</summary>
public sealed class RestrictedCodeTests
{
    [Theory]
    [InlineData("bob", "delete from parent", "grandchild")]
    [InlineData("admin", "alter table grandchild validate constraint drawn", "grandchild")]
    [InlineData("admin", "alter domain small validate constraint drawn", "small")]
    [InlineData("admin", "refresh materialized view totals", "totals")]
    public async Task The_error_names_the_object(string user, string statement, string name)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("""
            create user bob; create schema app authorization bob; create sequence guarded; create domain small as int;
            create table parent (id int primary key);
            create table child (id int primary key references parent on delete cascade, n small);
            create table grandchild (id int primary key, child int references child on delete set null);
            insert into parent values (1); insert into child values (1, 1); insert into grandchild values (1, 1);
            alter table grandchild add constraint drawn check (nextval('guarded') > 0) not valid;
            alter domain small add constraint drawn check (nextval('guarded') > value) not valid;
            grant delete on parent to bob
            """);
        await using SqlClient bob = server.LogIn("bob");
        await bob.RunAsync("create view app.numbers as select nextval('guarded') as n");
        await server.RunAsync("create materialized view totals as select n from app.numbers with no data");

        await using SqlClient client = server.Connect(user);
        DbException error = await Assert.ThrowsAsync<DbException>(() => client.RunAsync(statement));
        Assert.Equal(SqlStates.InsufficientPrivilege, error.SqlState);
        Assert.StartsWith($"The call runs for \"{name}\",", error.Detail);
    }
}
