using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Rows that a statement needs once take no memory. Each of these would need more than the limit to keep them.</summary>
public sealed class StreamedRowsTests
{
    private const string Numbers = "with recursive t(i) as (select 1 union all select i + 1 from t where i < 100000)";

    [Fact]
    public async Task A_recursive_query_that_is_read_once_and_the_equal_values_of_IN_are_not_kept()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("alter system set sql_statement_memory_max = 1048576");
        await server.RunAsync("alter system set sql_statement_disk_max = 0");
        await using SqlClient client = server.Connect();
        Assert.Equal("(5000050000)", await client.RunAsync($"{Numbers} select sum(i) from t"));
        Assert.Equal("(6)", await client.RunAsync("select count(*) from generate_series(1, 9) g where g = 9 or g in (select n % 6 from generate_series(1, 100000) n)"));
        Assert.Equal(SqlStates.OutOfMemory, (await Assert.ThrowsAsync<DbException>(() => client.RunAsync($"{Numbers} select (select count(*) from t), sum(i) from t"))).SqlState);
    }
}
