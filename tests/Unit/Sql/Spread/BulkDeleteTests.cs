using Picodata.Core;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A DELETE locks the unique keys of its rows in batches, so it needs no round trip for each row.</summary>
public sealed class BulkDeleteTests
{
    private const string SetUp = "create table t (k int, id int, a int, primary key (k, id), unique (k, a)) distributed by (k)";

    [Fact]
    public async Task It_asks_each_owner_once_for_many_rows()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync($"{SetUp}; insert into t select g, g, g from generate_series(1, 3000) g");
        await places.SpreadAsync();
        places.Calls.Clear();

        await client.RunAsync("delete from t");

        // Queued writes cost no round trip, and their number depends on timing.
        Assert.InRange(places.Calls.Values.Sum() - places.Calls["writes"], 1, 100);
        Assert.Equal("(0)", await client.RunAsync("select count(*) from t"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task It_waits_for_the_holder_of_a_unique_key(bool isUpgraded)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3, TimeProvider.System);
        places.IsUpgraded = isUpgraded;
        await using SqlClient client = new(places.Bench.Session()), holder = new(places.Bench.Session());
        await client.RunAsync($"{SetUp}; insert into t select g, g, g from generate_series(1, 30) g");
        await places.SpreadAsync();
        await client.RunAsync("set lock_timeout = 20");

        for (int k = 1; k <= 9; k++)
        {
            await holder.RunAsync($"begin; insert into t values ({k}, 0, {k}) on conflict do nothing");
            DbException waited = await Assert.ThrowsAsync<DbException>(() => client.RunAsync("delete from t"));
            Assert.Equal(SqlStates.LockNotAvailable, waited.SqlState);
            await holder.RunAsync("commit");
        }

        Assert.Equal("(30)", await client.RunAsync("select count(*) from t"));
        await client.RunAsync("reset lock_timeout; delete from t");
        Assert.Equal("(0)", await client.RunAsync("select count(*) from t"));
    }
}
