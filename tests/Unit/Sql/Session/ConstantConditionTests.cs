using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Tools write WHERE 1 = 0 to learn a table's columns, and WHERE 1 = 1 before generated conditions.</summary>
public sealed class ConstantConditionTests
{
    [Theory]
    [InlineData("select a from t where 6 / a > 0 and 1 = 0", "")]
    [InlineData("select a from t where 1 = 1 and a = 2", "(2)")]
    [InlineData("select a from t where 1 = 2 or a + 1 = 3", "(2)")]
    [InlineData("select a from t where 2 = 1 + 1 and a > 0", "(2)")]
    public async Task A_false_comparison_of_numbers_reads_no_row(string sql, string rows)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create table t (a int); insert into t values (0), (2)");

        Assert.Equal(rows, await server.RunAsync(sql));
    }
}
