using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Users;

/// <summary>What the predefined roles allow on sessions and system tables. tests/Compare/corpus/owned.sql has users' tables.</summary>
public sealed class PredefinedRoleTests
{
    [Fact]
    public async Task A_monitor_sees_the_statements_of_others_but_cannot_cancel_them()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user watcher; create user bob; grant pg_monitor to watcher");
        await using SqlClient watcher = server.LogIn("watcher"), bob = server.LogIn("bob");
        await bob.RunAsync("select 42");

        Assert.Equal("(select 42)", await watcher.RunAsync("select query from pg_stat_activity where usename = 'bob'"));
        Assert.Null(await watcher.TryAsync($"select pg_cancel_backend({bob.ProcessId})", SqlStates.InsufficientPrivilege));
    }

    [Fact]
    public async Task Signals_reach_everybody_but_admin()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user keeper; create user bob; grant pg_signal_backend to keeper");
        await using SqlClient keeper = server.LogIn("keeper"), bob = server.LogIn("bob"), admin = server.Connect();

        Assert.Equal("(t)", await keeper.RunAsync($"select pg_cancel_backend({bob.ProcessId})"));
        Assert.Null(await keeper.TryAsync($"select pg_cancel_backend({admin.ProcessId})", SqlStates.InsufficientPrivilege));
        Assert.Null(await bob.TryAsync("select pg_terminate_backend(pg_backend_pid())", SqlStates.AdminShutdown));
    }

    [Fact]
    public async Task All_data_are_neither_the_verifiers_nor_the_topology()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create user bob; grant pg_read_all_data, pg_write_all_data to bob");
        await using SqlClient bob = server.LogIn("bob");

        Assert.Equal("(admin)", await bob.RunAsync("select name from _pico_user where id = 1"));
        Assert.Null(await bob.TryAsync("select auth from _pico_user", SqlStates.InsufficientPrivilege));
        Assert.Null(await bob.TryAsync("update _pico_tier set replication_factor = 2", SqlStates.InsufficientPrivilege));
    }
}
