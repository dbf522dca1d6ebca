using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Transactions;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>
/// The home reads and locks the rows of its own buckets without the coordinator. Tables move independently, so one table's map says
/// nothing about another's.
/// </summary>
public sealed class HomeBucketTests : IAsyncLifetime
{
    private const string Tables = """
        create table parent (tenant int, id int, code text, primary key (tenant, id), unique (code, tenant)) distributed by (tenant);
        create table child (
            tenant int, id int, parent int, code text, other int, primary key (tenant, id),
            foreign key (tenant, parent) references parent, foreign key (other, code) references parent (tenant, code))
            distributed by (tenant);
        insert into parent select i, 1, 'c' || i from generate_series(1, 2) i;
        insert into child values (1, 1, 1)
        """;

    private const string Join = "select p.code from child c join parent p on (p.tenant, p.id) = (c.tenant, c.parent) "
        + "where c.tenant = 1 and p.tenant = 1";

    private Sessions s = null!;

    private SqlClient A => s.A;

    public async ValueTask InitializeAsync()
    {
        s = new Sessions(await SpreadPlaces.OpenAsync(2));
        await A.RunAsync(Tables);
        await s.Places.SpreadAsync();
        await MoveAsync("child", 1, "home");
        await MoveAsync("parent", 1, "home");
        await MoveAsync("parent", 2, "owner1");
    }

    public ValueTask DisposeAsync() => s.DisposeAsync();

    [Theory]
    [InlineData(null)]
    [InlineData("parent")]
    [InlineData("child")]
    public async Task A_join_is_local_only_while_the_home_has_the_bucket_of_both_tables(string? moved)
    {
        await (moved is null ? Task.CompletedTask : MoveAsync(moved, 1, "owner1"));
        long before = LocalReads();

        Assert.Equal("c1", await A.LinesAsync(Join));
        Assert.Equal(moved is null ? 1 : 0, LocalReads() - before);
    }

    [Theory]
    [InlineData("(1, 2, 1, null, null)", null)]
    [InlineData("(1, 2, 7, null, null)", SqlStates.ForeignKeyViolation)]
    [InlineData("(1, 2, null, 'c1', 1)", null)]
    [InlineData("(1, 2, null, 'c2', 2)", null)]
    [InlineData("(1, 2, null, 'c2', 1)", SqlStates.ForeignKeyViolation)]
    [InlineData("(1, 2, null, 'c1', 1), (1, 3, null, 'c2', 2)", null)]
    [InlineData("(1, 2, null, 'c2', 2), (1, 3, null, 'c1', 1)", null)]
    public async Task A_parent_is_looked_for_in_its_own_bucket(string rows, string? state)
    {
        Exception? failure = await Record.ExceptionAsync(() => A.RunAsync($"insert into child values {rows}"));

        Assert.Equal(state, failure is null ? null : Assert.IsType<DbException>(failure).SqlState);
    }

    [Fact]
    public async Task A_parent_at_the_home_stays_locked_and_in_its_place()
    {
        await A.RunAsync("delete from child where tenant = 1");
        await A.RunAsync("begin; insert into child values (1, 2, 1)");

        DbException busy = await Assert.ThrowsAsync<DbException>(() => MoveAsync("parent", 1, "owner1"));
        Task<string> deleting = await s.BlockAsync(s.B, "delete from parent where tenant = 1");
        await A.RunAsync("commit");

        Assert.Equal(SqlStates.LockNotAvailable, busy.SqlState);
        Assert.Equal(SqlStates.ForeignKeyViolation, (await Assert.ThrowsAsync<DbException>(() => deleting)).SqlState);
    }

    private long LocalReads() => s.Places.Bench.Engine.Options.Counters.Durations(StatementSort.LocalRead, hasFailed: false).Count;

    private async Task MoveAsync(string name, int tenant, string replicaset)
    {
        int bucket = int.Parse(await s.All[^1].LinesAsync($"select bucket_id from parent where tenant = {tenant}"));
        SpreadTable table = s.Places.Bench.Engine.SpreadTables.Single(one => one.Name == name);
        await s.Places.Coordinator.MoveAsync(table, [bucket], replicaset, CancellationToken.None);
    }
}
