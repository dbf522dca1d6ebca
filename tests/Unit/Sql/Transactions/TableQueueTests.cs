using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Transactions;

/// <summary>Statements that wait for a table, or race with its replacement.</summary>
public sealed class TableQueueTests
{
    private const string Tables = "create table t (id int primary key); create table n (id int primary key); insert into t values (1)";

    [Theory]
    [InlineData("select count(*) from t")]
    [InlineData("insert into t values (2)")]
    [InlineData("lock t in access share mode")]
    public async Task A_waiter_keeps_no_lock_of_the_table_that_had_its_name(string statement)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient migration = server.Connect(), waiter = server.Connect();
        await migration.RunAsync(Tables);
        await migration.RunAsync("begin; alter table t rename to o; alter table n rename to t");
        Task<string> waiting = waiter.RunAsync($"begin; {statement}");
        await server.UntilBlockedAsync(waiter);

        await migration.RunAsync("commit");
        await waiting;

        Assert.NotNull(await migration.TryAsync("begin; lock o nowait", "55P03"));
        Assert.Null(await migration.TryAsync("lock t nowait", "55P03"));
    }

    [Fact]
    public async Task A_holder_that_needs_a_stronger_lock_goes_before_those_who_wait_for_it()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient reader = server.Connect(), sharer = server.Connect(), locker = server.Connect();
        await reader.RunAsync(Tables);
        await reader.RunAsync("begin; select from t");
        await sharer.RunAsync("begin; lock t in share mode");
        Task<string> locking = locker.RunAsync("begin; lock t; select count(*) from t");
        await server.UntilBlockedAsync(locker);

        Task<string> writing = reader.RunAsync("insert into t values (2); commit");
        await Task.WhenAny(writing, server.UntilBlockedAsync(reader));
        await sharer.RunAsync("commit");

        await writing;
        Assert.Equal("(2)", await locking);
    }

    [Fact]
    public async Task A_name_that_always_has_a_table_is_always_found()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient migration = server.Connect(), reader = server.Connect();
        await migration.RunAsync(Tables);
        Task replacing = Task.Run(async () =>
        {
            for (int i = 0; i < 300; i++)
            {
                await migration.RunAsync("begin; drop table t; create table t (id int primary key); insert into t values (1); commit");
            }
        });

        do
        {
            Assert.Equal("(1)", await reader.RunAsync("select * from t"));
        }
        while (!replacing.IsCompleted);

        await replacing;
    }

    [Fact]
    public async Task An_old_snapshot_is_told_the_name_of_its_dropped_table()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient reader = server.Connect();
        await server.RunAsync(Tables);
        await reader.RunAsync("begin isolation level repeatable read; select 1");
        await server.RunAsync("drop table t");

        var error = await Assert.ThrowsAsync<Core.DbException>(() => reader.RunAsync("select * from t"));

        Assert.Equal(("42P01", "relation \"t\" does not exist"), (error.SqlState, error.Message));
    }
}
