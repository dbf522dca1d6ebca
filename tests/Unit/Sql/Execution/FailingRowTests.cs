using Picodata.Core;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>The detail of a violated constraint shows the whole new row, also the columns that the statement does not read.</summary>
public sealed class FailingRowTests
{
    private const string Columns = "(id int primary key, a int check (a < 100), b text, n int not null)";

    [Theory]
    [InlineData("update t set a = 200", "23514", "1, 200, x, 7")]
    [InlineData("update t set n = null, a = 2", "23502", "1, 2, x, null")]
    [InlineData("update plain set n = null", "23502", "1, x, null")]
    [InlineData("update computed set a = null", "23502", "1, null, x, null")]
    [InlineData("update parted set a = 200", "23514", "1, 200, x, 7")]
    [InlineData("update leaf set id = 50", "23514", "50, 1, x, 7")]
    public async Task An_update_shows_the_row_however_it_was_found(string update, string code, string row)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync($"""
            create table t {Columns}; insert into t values (1, 1, 'x', 7);
            create table plain (id int primary key, b text, n int not null); insert into plain values (1, 'x', 7);
            create table computed (id int primary key, a int, b text, g int not null generated always as (a + 1) stored);
            insert into computed values (1, 1, 'x');
            create table parted {Columns} partition by range (id); create table leaf partition of parted for values from (0) to (10);
            insert into parted values (1, 1, 'x', 7)
            """);
        foreach (string where in new[] { "", " where id = 1", " where id = 1 returning id" })
        {
            DbException error = await Assert.ThrowsAsync<DbException>(() => client.RunAsync(update + where));
            Assert.Equal((code, $"Failing row contains ({row})."), (error.SqlState, error.Detail));
        }
    }
}
