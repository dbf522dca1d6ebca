using Picodata.Core;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A fragment at another replicaset obeys that instance's memory limit, and its statement's cancel.</summary>
public sealed class FragmentBoundsTests : IAsyncLifetime
{
    private SpreadPlaces places = null!;
    private SqlClient client = null!;

    public async ValueTask InitializeAsync()
    {
        places = await SpreadPlaces.OpenAsync(2);
        places.OwnerMemory = new MemoryShare("all clients", 16 << 20);
        client = new SqlClient(places.Bench.Session());
        await client.RunAsync("create table t (id bigint primary key, v text); insert into t select g, 'a' from generate_series(1, 100) g");
    }

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await places.DisposeAsync();
    }

    [Theory]
    [InlineData("select max(length(repeat(v, {0}000))) / {0}0 from t")]
    [InlineData("select count(*) from (select distinct repeat(v, {0}0) || id from t) x")]
    public async Task Its_values_and_hash_tables_count_at_the_owner(string sql)
    {
        await client.RunAsync("alter system set sql_statement_disk_max = 0");
        await MoveAllAsync();
        DbException refused = await Assert.ThrowsAsync<DbException>(() => client.RunAsync(string.Format(sql, 6000)));
        Assert.Equal(SqlStates.OutOfMemory, refused.SqlState);
        Assert.Equal("(100)", await client.RunAsync(string.Format(sql, 600)));
        Assert.Equal(0, places.OwnerMemory.Used);
    }

    [Fact]
    public async Task A_sorted_fragment_without_rows_releases_its_memory()
    {
        await client.RunAsync("update t set v = repeat('a', 20000) || id");
        await places.SpreadAsync();
        long before = places.HomeMemory.Used;
        await client.RunAsync("select a.id from t a join t b on b.id + 0 = a.id and a.id = b.id and a.v < b.v order by a.v limit 5");
        Assert.Equal((before, 0), (places.HomeMemory.Used, places.OwnerMemory.Used));
    }

    [Fact]
    public async Task A_cancel_ends_a_function_at_the_owner()
    {
        await MoveAllAsync();
        Task running = client.RunAsync("select count(*) from t where repeat(v, 1000000) like '%' || repeat('a_', 200000) || 'b%'");
        await places.UntilComputingAsync(1).WaitAsync(TimeSpan.FromSeconds(30));

        // The text is reserved just before the comparison, which takes minutes.
        await Poll.UntilAsync(() => places.OwnerMemory.Used > 0);
        client.Cancel();
        await places.UntilComputingAsync(0).WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(SqlStates.QueryCanceled, (await Assert.ThrowsAsync<DbException>(() => running)).SqlState);
    }

    private async Task MoveAllAsync()
    {
        SpreadTable table = places.Bench.Engine.SpreadTables.Single();
        await places.Coordinator.MoveAsync(table, [.. Enumerable.Range(1, table.BucketCount)], "owner1", CancellationToken.None);
    }
}
