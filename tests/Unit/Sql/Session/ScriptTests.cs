using Picodata.Core;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>A setting or mode that a query string changes applies to its later statements.</summary>
public sealed class ScriptTests
{
    [Theory]
    [InlineData("", "set statement_timeout = 50; select pg_sleep(20)", SqlStates.QueryCanceled)]
    [InlineData("set statement_timeout = 1000", "set statement_timeout = 0; select pg_sleep(1.2)", null)]
    [InlineData("set statement_timeout = 1500",
        "select pg_sleep(0.4); select pg_sleep(0.4); select pg_sleep(0.4); select pg_sleep(0.4)", null)]
    [InlineData("create table t (a int)", "select 1; set transaction read only; drop table t", SqlStates.ReadOnlySqlTransaction)]
    public async Task It_applies_from_the_next_statement(string before, string script, string? state)
    {
        await using SqlBench bench = await SqlBench.OpenAsync(clock: TimeProvider.System);
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync(before);

        Assert.Equal(state, ((DbException?)await Record.ExceptionAsync(() => client.RunAsync(script)))?.SqlState);
    }
}
