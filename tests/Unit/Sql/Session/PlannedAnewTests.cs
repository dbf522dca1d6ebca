using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

public sealed class PlannedAnewTests
{
    /// <summary>Literals become parameters of a plan that is kept. When the statement is planned anew, because the table changed while it waited, their types are those that they were read with.</summary>
    [Fact]
    public async Task A_kept_statement_that_waited_for_a_change_of_its_table_goes_on()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await using SqlClient other = server.Connect();
        await client.RunAsync("create table t (k int primary key, v int)");
        await client.RunAsync("insert into t (k, v) values (1, -1)");
        await client.RunAsync("insert into t (k, v) values (2, -2)");
        await other.RunAsync("begin");
        await other.RunAsync("alter table t add column x int default 5");
        Task<string> waiting = Task.Run(() => client.RunAsync("insert into t (k, v) values (3, -3)"));
        while (await other.RunAsync("select count(*) from pg_stat_activity where wait_event_type = 'Lock'") != "(1)")
        {
            Assert.False(waiting.IsCompleted);
        }

        await other.RunAsync("commit");
        await waiting;
        Assert.Equal("(3,-6,15)", await other.RunAsync("select count(*), sum(v), sum(x) from t"));
    }

    /// <summary>The answers are those of PostgreSQL 15 (tests/Compare/corpus/prepared-literals.sql).</summary>
    [Fact]
    public async Task Literals_are_read_with_new_settings_only_when_the_statements_own_table_changes()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync("create table t (k int primary key, at timestamptz); insert into t values (1, '2024-01-02 00:00+00')");
        await client.RunAsync("prepare p as select at = '2024-01-02 00:00', date '01/02/2024', at::text from t where k = 1");
        await client.RunAsync("set timezone = 'Asia/Tokyo'; set datestyle = dmy");
        await server.RunAsync("create table other (k int primary key); insert into t select generate_series(2, 5000)");
        Assert.Equal("(t,2024-01-02,2024-01-02 09:00:00+09)", await client.RunAsync("execute p"));
        await server.RunAsync("alter table t add column x int");
        Assert.Equal("(f,2024-02-01,2024-01-02 09:00:00+09)", await client.RunAsync("execute p"));
    }
}
