using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Sharding;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>DDL deletes the map of a table whose rows it removes or brings to the home. No row is lost until it has a new one.</summary>
public sealed class DeletedMapTests
{
    private const string Load = "insert into t select i % 100, i, i, i, 'v' from generate_series(1, 300) i";

    /// <summary>The first move fails after its scan, so the second one has a list of keys from before the write.</summary>
    [Theory]
    [InlineData("begin; create temp table s (x int); insert into t select i, 5000 from generate_series(0, 99) i; commit", 400)]
    [InlineData("begin; truncate t; insert into t select i, 5000 from generate_series(0, 99) i; commit", 100)]
    public async Task A_move_takes_the_rows_that_a_transaction_with_ddl_has_written_since_its_scan(string write, int rows)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync($"truncate t; {Load}");
        twins.Places.FateOf = (owner, call) => owner == "owner1" && call == "prepare" ? Fate.IsLost : Fate.Arrives;
        await Assert.ThrowsAsync<DbException>(() => MoveAllAsync(twins));
        twins.Places.FateOf = (_, _) => Fate.Arrives;

        await twins.RunAsync(write);
        await MoveAllAsync(twins);

        Assert.Equal($"({rows})", await twins.RunAsync("select count(*) from t"));
        Assert.Equal(0, twins.RowsAtHome);
    }

    /// <summary>The reader has found no map, and would miss the rows that move.</summary>
    [Fact]
    public async Task The_first_move_after_a_truncate_waits_for_readers()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync($"truncate t; {Load}");
        await twins.RunAsync("begin; lock t in access share mode");

        Assert.Equal(SqlStates.LockNotAvailable, (await Assert.ThrowsAsync<DbException>(() => MoveAllAsync(twins))).SqlState);
        await twins.RunAsync("commit");
        await MoveAllAsync(twins);
        Assert.Equal(0, twins.RowsAtHome);
    }

    [Fact]
    public async Task A_snapshot_from_before_the_rows_came_home_reads_all_of_them_or_fails()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("alter table t add constraint positive check (a > 0) not valid");
        await using var other = new SqlClient(twins.Places.Bench.Session());
        await twins.Spread.RunAsync("begin isolation level repeatable read; select count(*) from p");
        await other.RunAsync("begin isolation level repeatable read; alter table t validate constraint positive; commit");
        Assert.Equal(1200, twins.RowsAtHome);

        Assert.Equal("(1200)", await twins.Spread.RunAsync("select count(*) from t"));
        string outcome = await SpreadTwins.OutcomeAsync(twins.Spread, "create temp table x as select * from t");
        Assert.StartsWith(SqlStates.SerializationFailure, outcome, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("truncate t")]
    [InlineData("drop table t")]
    public async Task Rows_that_go_do_not_travel_because_another_table_was_written(string removal)
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("begin; update p set code = -1");
        twins.Places.Calls.Clear();

        await twins.RunAsync($"{removal}; commit");

        Assert.DoesNotContain("scan", twins.Places.Calls.Keys);
        Assert.Equal("(-100)", await twins.RunAsync("select sum(code) from p"));
        Assert.Equal(100 - twins.RowsAtHomeOf("p"), twins.Places.RowsElsewhere);
    }

    private static async Task MoveAllAsync(SpreadTwins twins)
    {
        SpreadTable table = twins.Places.Bench.Engine.SpreadTables.Single(one => one.Name.EndsWith('t'));
        await twins.Places.Coordinator.MoveAsync(table, [.. Enumerable.Range(1, table.BucketCount)], "owner1", CancellationToken.None);
    }
}
