using Picodata.Core;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>As in PostgreSQL, an index expression never sees a row that a constraint refuses.</summary>
public sealed class ConstraintOrderTests
{
    [Theory]
    [InlineData("insert into t values (2, {0})")]
    [InlineData("update t set q = {0}")]
    [InlineData("update t set q = {0} where id = 1")]
    [InlineData("update t set q = {0}, id = 15")]
    [InlineData("insert into t values (1, 1) on conflict (id) do update set q = {0}")]
    [InlineData("merge into t using (values (1)) s (id) on t.id = s.id when matched then update set q = {0}")]
    public async Task A_check_comes_before_the_expressions_of_indexes(string write)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        const string partitions = "partition by range (id); create table t1 partition of t for values from (0) to (10); "
            + "create table t2 partition of t default";
        foreach ((string shape, bool isSpread) in new[] { ("", false), (partitions, false), ("", true), (partitions, true) })
        {
            await client.RunAsync($"create table t (id int primary key, q int check (q <> 0)) {shape}");
            await client.RunAsync("create index on t ((100 / q)); create index on t (id) where 100 / q > 1; insert into t values (1, 1)");
            if (isSpread)
            {
                await client.RunAsync("alter database picodata set replicaset owner1");
                await places.SpreadAsync();
                Assert.Equal(1, places.RowsElsewhere);
            }

            Assert.Null(await client.TryAsync(string.Format(write, 0), SqlStates.CheckViolation));
            await client.RunAsync(string.Format(write, 4));
            Assert.Equal("(4)", await client.RunAsync("select q from t where 100 / q = 25; drop table t"));
        }
    }
}
