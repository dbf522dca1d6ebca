using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>MOVE and FETCH in a portal that the client has bound but not executed.</summary>
public sealed class UnstartedPortalTests
{
    [Fact]
    public async Task Move_skips_the_first_rows()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        ISqlSession session = bench.Session();
        await using var client = new SqlClient(session);
        await client.RunAsync("begin");
        await BindAsync(session, "select n from generate_series(1, 10) n");

        await client.RunAsync("move forward 3 in p");
        Assert.Equal("MOVE 3", client.Tag);
        Assert.Equal("(4) (5)", await client.RunAsync("fetch 2 from p"));
    }

    [Fact]
    public async Task A_portal_of_another_statement_is_refused()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        ISqlSession session = bench.Session();
        await using var client = new SqlClient(session);
        await client.RunAsync("begin");
        await BindAsync(session, "show all");

        Assert.Equal(SqlStates.FeatureNotSupported, (await Assert.ThrowsAsync<DbException>(() => client.RunAsync("move 1 in p"))).SqlState);
    }

    private static async Task BindAsync(ISqlSession session, string sql)
    {
        await session.ParseAsync("s", sql, [], CancellationToken.None);
        await session.BindAsync("p", "s", [], [], CancellationToken.None);
    }
}
