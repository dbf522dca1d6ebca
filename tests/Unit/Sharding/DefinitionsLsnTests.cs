using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sharding;

/// <summary>What an owner has to have of the home's log before it runs a statement (S6 of docs/internals/sharding.md).</summary>
public sealed class DefinitionsLsnTests
{
    [Theory]
    [InlineData("alter table t add column n int")]
    [InlineData("alter type place add attribute street text")]
    [InlineData("alter type mood rename value 'sad' to 'blue'")]
    public async Task It_follows_definitions_and_not_rows(string change)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync("create type place as (city text); create type mood as enum ('sad'); create table t (id int primary key, home place, mood mood)");
        await client.RunAsync("insert into t (id) values (1)");
        long before = bench.Database.DefinitionsLsn;
        await client.RunAsync("insert into t (id) values (2)");
        Assert.Equal(before, bench.Database.DefinitionsLsn);

        await client.RunAsync(change);
        long changed = bench.Database.LogLsn;
        await client.RunAsync("select * from t");
        Assert.InRange(bench.Database.DefinitionsLsn, changed, long.MaxValue);
    }

    /// <summary>Owners would otherwise wait for an LSN that the home's log does not reach.</summary>
    [Fact]
    public async Task It_goes_back_with_commits_that_could_not_be_written()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using var client = new SqlClient(bench.Session());
        await client.RunAsync("create table t (id int primary key)");
        long before = bench.Database.LogLsn;
        using var marked = new ManualResetEventSlim();
        bench.Disk.Faults = operation =>
        {
            marked.Wait();
            return operation.Kind == DiskOperationKind.Write ? DiskFault.Full : DiskFault.None;
        };

        Task failed = Assert.ThrowsAsync<DbException>(() => Task.Run(() => client.RunAsync("insert into t values (1)")));
        await Poll.UntilAsync(() => bench.Database.LogLsn > before, "the commit is applied");
        bench.Database.NoteDefinitions();
        long seen = bench.Database.DefinitionsLsn;
        marked.Set();
        await failed;
        bench.Disk.Faults = null;

        Assert.True(seen > before);
        Assert.Equal((before, before), (bench.Database.LogLsn, bench.Database.DefinitionsLsn));
    }
}
