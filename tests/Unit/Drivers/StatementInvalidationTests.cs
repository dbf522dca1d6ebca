using Picodata.Core;
using Picodata.Sql;
using Xunit;

namespace Picodata.Unit.Drivers;

/// <summary><c>pico_stmt_invalidation</c> (docs/sql/routing.md).</summary>
public sealed class StatementInvalidationTests
{
    private const string Table = "create table t (id int primary key, n int)", Read = "select * from t where id = $1";
    private const string Invalidated = "42999 prepared statement s has been invalidated";

    [Theory]
    [InlineData("alter table t add m int", Invalidated)]
    [InlineData("alter table t add check (n > 0)", Invalidated)]
    [InlineData("alter table t rename to u", Invalidated)]
    [InlineData("create index on t (n)", Invalidated)]
    [InlineData("drop table t", Invalidated)]
    [InlineData("drop table t; " + Table, Invalidated)]
    [InlineData("create schema other; set search_path = other; " + Table, Invalidated)]
    [InlineData("create table u (id int primary key)", null)]
    [InlineData("begin; alter table t add m int; rollback", null)]
    [InlineData("truncate t; analyze t; grant select on t to public", null)]
    [InlineData("insert into t values (1, 5000000000)", null)]
    public async Task Only_a_change_of_its_tables_invalidates_a_statement(string change, string? expected)
    {
        await using DriverBench bench = await DriverBench.OpenAsync(Table);
        await bench.PrepareAsync(Read);
        await bench.RunAsync(change);
        Assert.Equal(expected, await bench.ExecuteAsync("1"));
        Assert.Equal(expected, await bench.ExecuteAsync("1"));
    }

    [Theory]
    [InlineData("on", Invalidated)]
    [InlineData("off", null)]
    public async Task A_statement_works_when_it_is_prepared_again(string setting, string? expected)
    {
        await using DriverBench bench = await DriverBench.OpenAsync(
            $"set pico_stmt_invalidation = {setting}; {Table}; create view v as select id from t");
        Assert.Equal("default [[1,20]]", await bench.PrepareAsync("select * from v where id = $1"));
        await bench.RunAsync("create or replace view v as select n as id from t");
        Assert.Equal(expected, await bench.ExecuteAsync("1"));
        Assert.Equal("default []", await bench.PrepareAsync("select * from v where id = $1"));
        Assert.Null(await bench.ExecuteAsync("1"));
    }

    [Theory]
    [InlineData("select 1", null)]
    [InlineData("create index on t (n)", "42999")]
    [InlineData("alter table t add m int", "42999")]
    [InlineData("drop table t", "42999")]
    public async Task A_resumed_session_keeps_the_options_and_sees_earlier_changes(string change, string? expected)
    {
        await using DriverBench bench = await DriverBench.OpenAsync(Table);
        await using ISqlSession first = bench.Sql.Session(), second = bench.Sql.Session(), third = bench.Sql.Session();
        first.SetStartupParameter("pico_query_metadata", "true");
        first.SetStartupParameter("pico_stmt_invalidation", "true");
        await first.ParseAsync("s", Read, [], CancellationToken.None);
        await bench.RunAsync(change);

        second.Handover!.Resume(first.Handover!.StateWith(1)!.Value, [], [("s", first.Handover!.TextOf("s")!.Text)]);
        third.Handover!.Resume(second.Handover!.StateWith(1)!.Value, [], [("s", second.Handover!.TextOf("s")!.Text)]);

        Exception? error = await Record.ExceptionAsync(() => third.BindAsync("", "s", [Datum.Int(1)], [], CancellationToken.None).AsTask());
        Assert.Equal(expected, ((DbException?)error)?.SqlState);
        await third.SimpleQueryAsync("deallocate s", new Golden.TextOutput(third), CancellationToken.None);
        Assert.NotNull((await third.ParseAsync("s", "select 1", [], CancellationToken.None)).Route);
    }
}
