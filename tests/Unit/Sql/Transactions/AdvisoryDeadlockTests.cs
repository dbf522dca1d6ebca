using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Transactions;

public sealed class AdvisoryDeadlockTests
{
    [Theory]
    [InlineData("update t set v = 1", true)]
    [InlineData("update t set v = 1", false)]
    [InlineData("lock t", true)]
    public async Task A_cycle_with_a_row_or_table_lock_has_one_victim(string write, bool advisoryWaitsFirst)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient writer = server.Connect(), locker = server.Connect();
        await server.RunAsync("create table t (id int primary key, v int); insert into t values (1, 0)");
        await writer.RunAsync($"begin; {write}");
        await locker.RunAsync("begin; select pg_advisory_xact_lock(7)");

        Task<string?>? locking = advisoryWaitsFirst ? LockAsync() : null;
        await (advisoryWaitsFirst ? server.UntilBlockedAsync(writer) : Task.CompletedTask);
        Task<string> updating = locker.RunAsync("update t set v = 2; commit");
        await server.UntilBlockedAsync(locker);

        Assert.Null(await (locking ?? LockAsync()));
        await updating;
        Assert.Equal("(2)", await server.RunAsync("select v from t"));

        Task<string?> LockAsync() => Task.Run(() => writer.TryAsync("select pg_advisory_xact_lock(7)", "40P01"));
    }

    [Fact]
    public async Task A_waiter_shows_its_wait_event()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient holder = server.Connect(), waiter = server.Connect();
        await holder.RunAsync("select pg_advisory_lock(7)");
        Task<string> waiting = Task.Run(() => waiter.RunAsync("select pg_advisory_lock(7)"));
        await server.UntilBlockedAsync(waiter);

        string shown = await server.RunAsync($"select wait_event_type, wait_event from pg_stat_activity where pid = {waiter.ProcessId}");

        Assert.Equal("(Lock,advisory)", shown);
        await holder.RunAsync("select pg_advisory_unlock(7)");
        await waiting;
    }
}
