using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Transaction ids and snapshots beside other sessions. tests/Compare/corpus/snapshots.sql has the answers of one.</summary>
public sealed class SnapshotTests
{
    private const string Begin = "begin isolation level repeatable read";

    [Fact]
    public async Task An_imported_snapshot_sees_what_its_exporter_sees_and_outlasts_it()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create table t (id int primary key, n int); insert into t values (1, 10)");
        await using SqlClient exporter = server.Connect(), importer = server.Connect(), late = server.Connect();
        string name = (await exporter.RunAsync($"{Begin}; select pg_export_snapshot()")).Trim('(', ')');
        await exporter.RunAsync("insert into t values (3, 5)");
        await server.RunAsync("update t set n = 20 where id = 1; insert into t values (2, 1)");

        await importer.RunAsync($"{Begin}; set transaction snapshot '{name}'");
        await exporter.RunAsync("commit");
        Assert.Equal("(10)", await importer.RunAsync("select sum(n) from t"));
        Assert.Null(await importer.TryAsync("update t set n = 0 where id = 1", SqlStates.SerializationFailure));
        Assert.Null(await late.TryAsync($"{Begin}; set transaction snapshot '{name}'", SqlStates.InvalidParameterValue));
    }

    [Fact]
    public async Task A_running_transaction_holds_xmin_back_until_it_ends()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient slow = server.Connect();
        string id = await slow.RunAsync("begin; select txid_current()");
        string later = await server.RunAsync("select txid_current()");
        string question = $"""
            select (txid_snapshot_xmin(s) <= {id})::int, txid_visible_in_snapshot({id}, s)::int,
                txid_visible_in_snapshot({later}, s)::int, txid_status({id})
            from txid_current_snapshot() s
            """;

        Assert.Equal("(1,0,1,in progress)", await server.RunAsync(question));
        await slow.RunAsync("rollback");
        Assert.Equal("(0,1,1,aborted)", await server.RunAsync(question));
    }

    [Fact]
    public void A_snapshot_is_refused_when_the_ends_since_its_view_are_forgotten()
    {
        var ids = new TransactionIds(TimeProvider.System);
        long seen = ids.Clock;
        for (int i = 0; i < 200_000; i++)
        {
            ids.End(ids.Begin(), isCommitted: true);
        }

        Assert.Equal(SqlStates.SnapshotTooOld, Assert.Throws<DbException>(() => ids.Snapshot(SqlType.PgSnapshot, seen, 0)).SqlState);
    }

    [Fact]
    public async Task A_repeatable_read_keeps_its_snapshot()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient writer = server.Connect(), reader = server.Connect();
        string id = await writer.RunAsync("begin; select txid_current()");
        string question = $"select txid_visible_in_snapshot({id}, txid_current_snapshot())::int";
        Assert.Equal("(0)", await reader.RunAsync($"{Begin}; {question}"));
        await writer.RunAsync("commit");

        Assert.Equal("(0)", await reader.RunAsync(question));
        Assert.Equal("(1)", await server.RunAsync(question));
        const string Text = "select pg_current_snapshot()::text";
        Assert.Equal(await reader.RunAsync(Text), await reader.RunAsync(Text));

        await writer.RunAsync($"begin; {Text}");
        string later = await server.RunAsync("select txid_current()");
        Assert.Equal("(1)", await writer.RunAsync($"select txid_visible_in_snapshot({later}, txid_current_snapshot())::int"));
    }
}
