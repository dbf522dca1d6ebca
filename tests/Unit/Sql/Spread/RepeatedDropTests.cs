using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Transactions;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>DROP deletes a spread table's map before it runs again, and may then find other tables.</summary>
public sealed class RepeatedDropTests
{
    [Fact]
    public async Task A_table_that_is_no_longer_meant_keeps_its_rows()
    {
        await using Sessions s = await Sessions.OpenAsync(3);
        await s.A.RunAsync("create schema app; create table u (k int primary key); create table app.other (k int primary key)");
        await s.A.RunAsync("begin; select * from u");
        await s.B.RunAsync("set search_path = app, public");
        Task dropping = await s.BlockAsync(s.B, "drop table t, u");

        await s.C.RunAsync("alter table app.other rename to t");
        await s.A.RunAsync("commit");

        await dropping;
        Assert.Equal("(9)", await s.C.RunAsync("select count(*) from public.t"));
        Assert.Equal("(t)", await s.C.RunAsync("select to_regclass('app.t') is null"));
    }

    [Fact]
    public async Task So_it_does_if_its_name_changes_meaning_while_its_map_is_deleted()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await using var other = new SqlClient(twins.Places.Bench.Session());
        await twins.Spread.RunAsync("create schema app; create table app.other (k int primary key); set search_path = app, public");
        int calls = 0;
        twins.Places.Silence = _ =>
            Interlocked.Increment(ref calls) == 1 ? other.RunAsync("alter table app.other rename to t") : Task.CompletedTask;

        Exception? failure = await Record.ExceptionAsync(() => twins.Spread.RunAsync("drop table t"));

        Assert.Equal("(1200)", await other.RunAsync("select count(*) from public.t"));
        Assert.Equal(SqlStates.SerializationFailure, Assert.IsType<DbException>(failure).SqlState);
    }
}
