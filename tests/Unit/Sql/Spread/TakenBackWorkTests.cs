using Picodata.Core;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Unit.Sql.Session;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>The home's work in the background does not rely on a commit that a full disk takes back.</summary>
public sealed class TakenBackWorkTests
{
    [Fact]
    public async Task A_move_carries_the_rows_of_a_delete_that_was_taken_back()
    {
        await using SpreadTwins twins = await SpreadTwins.OpenAsync();
        await twins.RunAsync("create table q (id int primary key); insert into q select generate_series(1, 100)");
        SpreadTable table = twins.Places.Bench.Engine.SpreadTables.Single(one => one.Name == "q");
        Task MoveAsync(string target, IEnumerable<int> buckets) =>
            twins.Places.Coordinator.MoveAsync(table, [.. buckets], target, CancellationToken.None);
        await MoveAsync("home", [1]);
        var write = new FailingWrite(twins.Places.Bench.Disk);
        Task deleting = Task.Run(() => twins.Spread.RunAsync("delete from q where id > 50"));
        await write.Began;

        Task moving = Task.Run(() => MoveAsync("owner1", Enumerable.Range(1, table.BucketCount)));
        await Poll.TryUntilAsync(() => moving.IsCompleted, 0.3);
        write.Fail();
        await Assert.ThrowsAsync<DbException>(() => deleting);
        await Task.WhenAny(moving);
        await MoveAsync("owner1", Enumerable.Range(1, table.BucketCount));

        Assert.Equal(0, twins.RowsAtHomeOf("q"));
        Assert.Equal("(100)", await twins.RunAsync("select count(*) from q"));
    }
}
