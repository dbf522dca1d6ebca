using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>The temporary tables of a session that ends while the log cannot be written are dropped when it can be again.</summary>
public sealed class AbandonedSchemaTests
{
    [Fact]
    public async Task A_drop_that_a_full_disk_rolled_back_is_repeated()
    {
        await using SqlBench bench = await SqlBench.OpenAsync(clock: TimeProvider.System);
        await using var other = new SqlClient(bench.Session());
        await other.RunAsync("create table t (id int primary key)");
        await using (var owner = new SqlClient(bench.Session()))
        {
            await owner.RunAsync("create temp table abandoned (id int primary key)");
            bench.Disk.Faults = operation => operation.Kind == DiskOperationKind.Write ? DiskFault.Full : DiskFault.None;
        }

        // This commit follows the drop in the log, so the drop has failed too.
        // An insert that is still open when the drop is rolled back gets 40001.
        DbException refused = await Assert.ThrowsAsync<DbException>(() => Poll.RetryAsync(
            () => other.RunAsync("insert into t values (1)"),
            error => error is DbException { SqlState: SqlStates.SerializationFailure }, seconds: 10, pauseMs: 10));
        Assert.Equal(SqlStates.DiskFull, refused.SqlState);
        bench.Disk.Faults = null;
        await Poll.UntilAsync(
            async () => await other.RunAsync("select count(*) from pg_class where relname = 'abandoned'") == "(0)", "the table is dropped");
    }
}
