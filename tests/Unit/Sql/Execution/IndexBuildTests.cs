using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>An index whose first column has few values is sorted by the hints of its second.</summary>
public sealed class IndexBuildTests
{
    [Theory]
    [InlineData("few, n")]
    [InlineData("few DESC, n DESC")]
    [InlineData("few, word, n DESC")]
    [InlineData("word, n")]
    [InlineData("few, amount")]
    public async Task The_tree_has_the_order_of_a_sort(string key)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync($"""
            CREATE TABLE t (id int PRIMARY KEY, few int, n int, word text, amount numeric);
            INSERT INTO t SELECT g, nullif(g % 3, 0), nullif(g * 7919 % 701 - 300, 5), 'one long prefix ' || g % 2, g * 31 % 997 / 8.0
            FROM generate_series(1, 3000) g
            """);
        string columns = key.Replace(" DESC", "", StringComparison.Ordinal);
        string sorted = await server.RunAsync($"SELECT {columns} FROM t ORDER BY {key}");
        await server.RunAsync($"CREATE INDEX i ON t ({key})");
        Assert.Equal(sorted, await server.RunAsync($"SELECT {columns} FROM t INDEXED BY i"));
        Assert.Equal("(3000)", await server.RunAsync("WITH gone AS (DELETE FROM t RETURNING id) SELECT count(*) FROM gone"));
        Assert.Equal("", await server.RunAsync($"SELECT {columns} FROM t INDEXED BY i"));
    }
}
