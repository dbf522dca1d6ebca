using Picodata.Core;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Transactions;

/// <summary>Four sessions over the table t (k, v) with the rows (1, 10) to (9, 90), in one replicaset or spread over several.</summary>
internal sealed class Sessions(SpreadPlaces places) : IAsyncDisposable
{
    public SpreadPlaces Places => places;

    public SqlClient[] All { get; } = [.. Enumerable.Range(0, 4).Select(_ => new SqlClient(places.Bench.Session()))];

    public SqlClient A => All[0];

    public SqlClient B => All[1];

    public SqlClient C => All[2];

    public static async Task<Sessions> OpenAsync(int replicasets, bool isUpgraded = true)
    {
        var sessions = new Sessions(await SpreadPlaces.OpenAsync(replicasets));
        sessions.Places.IsUpgraded = isUpgraded;
        await sessions.A.RunAsync("create table t (k int primary key, v int); create index tv on t (v); insert into t select i, i * 10 from generate_series(1, 9) i");
        if (replicasets > 1)
        {
            await sessions.Places.SpreadAsync();
            Assert.InRange(sessions.Places.RowsElsewhere, 1, 8);
        }

        return sessions;
    }

    public static async Task FailsAsync(SqlClient client, string sql, string state = SqlStates.SerializationFailure) =>
        Assert.Equal(state, (await Assert.ThrowsAsync<DbException>(() => client.RunAsync(sql))).SqlState);

    /// <summary>Brings the bucket of a key to <c>home</c>, <c>owner1</c> or <c>owner2</c>.</summary>
    public async Task MoveAsync(int key, string replicaset)
    {
        int bucket = int.Parse(await All[^1].LinesAsync($"select bucket_id from t where k = {key}"));
        SpreadTable table = places.Bench.Engine.SpreadTables.Single();
        await places.Coordinator.MoveAsync(table, [bucket], replicaset, CancellationToken.None);
    }

    /// <summary>Begins a statement, and comes back when it waits for a lock.</summary>
    public async Task<Task<string>> BlockAsync(SqlClient client, string sql)
    {
        Task<string> running = client.RunAsync(sql);
        Assert.True(await WaitsAsync(client, running, sql), $"did not wait: {sql}");
        return running;
    }

    /// <summary>Comes back when a running statement waits for a lock, or has ended.</summary>
    public async Task<bool> WaitsAsync(SqlClient client, Task running, string sql)
    {
        string waiters = $"select count(*) from pg_stat_activity where wait_event_type = 'Lock' and pid = {client.ProcessId}";
        bool waits = false;
        await Poll.UntilAsync(async () => (waits = await All[^1].RunAsync(waiters) != "(0)") || running.IsCompleted, sql, pauseMs: 1);
        return waits;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (SqlClient client in All)
        {
            await client.DisposeAsync();
        }

        await places.DisposeAsync();
    }
}
