using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Programs for release 0.2.0 may have their own function with the name of a later built-in one.</summary>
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
}
