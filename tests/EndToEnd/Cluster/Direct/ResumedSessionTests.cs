using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A connection at rest outlives the home's primary, and is the same afterwards. One that could not be ends (docs/operate/sharding.md).</summary>
[Trait("speed", "slow")]
[Trait("turn", "1")]
public sealed class ResumedSessionTests
{
    private static readonly string[] Unmovable =
    [
        "BEGIN ISOLATION LEVEL SERIALIZABLE", "CREATE TEMP TABLE own (id int)", "SELECT pg_advisory_lock(1)", "LISTEN news",
        "PREPARE own AS SELECT 1", "DECLARE own CURSOR WITH HOLD FOR SELECT 1",
    ];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Settings_role_statements_and_sequences_stay_and_what_only_one_session_can_hold_ends_the_connection(bool isKilled)
    {
        using var directory = new TempDirectory();
        await using ClusterProcesses cluster = await StartAsync(directory, ClusterProcesses.Apart(4));
        string primary = await cluster.PrimaryAsync(), owner = await OwnerAsync(cluster);
        long key = (await KeysAtAsync(cluster, owner))[0];
        await cluster[primary].ScalarAsync("CREATE SEQUENCE numbers CACHE 1000; CREATE ROLE clerk; GRANT SELECT ON sample TO clerk; GRANT ALL ON SEQUENCE numbers TO clerk");
        List<(NpgsqlConnection Client, NpgsqlCommand Prepared, object? Drawn)> kept = [];
        foreach (string name in cluster.Names.Where(name => name != primary))
        {
            NpgsqlConnection client = await cluster[name].OpenAsync();
            await RunAsync(client, "SELECT pg_advisory_lock(2), pg_advisory_unlock(2); SET ROLE clerk; SET TimeZone = 'Asia/Tokyo'; SET app.tenant = 'a'; SET application_name = 'till'");
            await RunAsync(client, $"SET pico_query_metadata = {name == owner}; SET pico_stmt_invalidation = {name == owner}");
            var prepared = new NpgsqlCommand("SELECT count(*) FROM sample WHERE id <= $1", client) { Parameters = { new() { Value = 7L } } };
            await prepared.PrepareAsync();
            kept.Add((client, prepared, await RunAsync(client, "SELECT nextval('numbers')")));

            // Outside the home's replicaset, the session ends without having heard of this setting.
            await cluster.UntilAsync("the SET is direct", async () =>
            {
                await RunAsync(client, "SET app.tenant = 'b'");
                return await cluster.AskAsync($"""
                    SELECT ({WasDirect(client)}) OR replicaset_name = '{ClusterProcesses.DataReplicaset}'
                    FROM _pico_instance WHERE name = '{name}'
                    """) is true;
            });
        }

        // No session can prepare this statement again.
        await using NpgsqlConnection closing = await cluster[owner].OpenAsync();
        await RunAsync(closing, "CREATE TABLE dropped (id int PRIMARY KEY)");
        await using var outdated = new NpgsqlCommand("SELECT count(*) FROM dropped", closing);
        await outdated.PrepareAsync();
        await RunAsync(closing, "DROP TABLE dropped");

        NpgsqlConnection[] ending = await Task.WhenAll(Unmovable.Select(_ => cluster[owner].OpenAsync()));
        await Task.WhenAll(ending.Zip(Unmovable, RunAsync));

        await LosePrimaryAsync(cluster, primary, isKilled);

        foreach ((NpgsqlConnection client, NpgsqlCommand prepared, object? drawn) in kept)
        {
            Assert.Equal(7L, await prepared.ExecuteScalarAsync());
            Assert.Equal(key, await RunAsync(client, $"SELECT id FROM sample WHERE id = {key}"));
            Assert.Equal(
                $"admin clerk Asia/Tokyo b till {drawn}",
                await RunAsync(client, "SELECT concat_ws(' ', session_user, current_user, current_setting('TimeZone'), current_setting('app.tenant'), current_setting('application_name'), lastval())"));
            Assert.Equal("42501", await StateOfAsync(client, "DELETE FROM sample"));
            Assert.Equal("UTC", await RunAsync(client, "RESET ALL; SHOW TimeZone"));
            await CancelAsync(cluster, client);
            await prepared.DisposeAsync();
            await client.DisposeAsync();
        }

        Assert.Equal(1L, await RunAsync(closing, "SELECT count(*) FROM pg_class WHERE relname = 'sample'"));
        Assert.Equal("42P01", (await Assert.ThrowsAsync<PostgresException>(() => outdated.ExecuteScalarAsync())).SqlState);
        foreach (NpgsqlConnection client in ending)
        {
            await Assert.ThrowsAnyAsync<NpgsqlException>(() => RunAsync(client, "SELECT 1"));
            Assert.NotEqual(System.Data.ConnectionState.Open, client.State);
            await client.DisposeAsync();
        }
    }

    [Fact]
    public async Task Direct_statements_go_on_while_the_home_has_no_primary_and_an_ended_session_stays_ended()
    {
        using var directory = new TempDirectory();

        // The first three instances vote. Two of them are outside the home, so the owner gets its lease again after an election.
        // The round trip makes the lease outlast that election on a busy machine.
        IEnumerable<NodePlan> plans = ClusterProcesses.Apart(4).Select(plan =>
            plan with { Arguments = ["--replicaset-name", plan.Name is "i1" or "i4" ? ClusterProcesses.DataReplicaset : "default_2"] });
        await using ClusterProcesses cluster = await StartAsync(directory, plans, "--init-round-trip", "50");
        await cluster.UntilWholeAsync(2);
        string owner = await OwnerAsync(cluster);
        string[] home = [.. (string[])(await cluster.RunAsync($"SELECT array_agg(name) FROM _pico_instance WHERE replicaset_name = '{ClusterProcesses.DataReplicaset}'"))!];
        long key = (await KeysAtAsync(cluster, owner))[0];
        await using NpgsqlConnection client = await cluster[owner].OpenAsync(), terminated = await cluster[owner].OpenAsync();
        await RunAsync(client, $"SELECT pg_terminate_backend({terminated.ProcessID})");
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => RunAsync(terminated, "SELECT pg_backend_pid()"));
        string add = $"UPDATE sample SET n = n + 1 WHERE id = {key} RETURNING n";
        int sum = 0;
        await cluster.UntilAsync("a statement is direct", async () =>
        {
            sum = (int)(await RunAsync(client, add))!;
            return await cluster.AskAsync(WasDirect(client)) is true;
        });

        Array.ForEach(home, cluster.Kill);
        Assert.Equal(sum + 1, await RunAsync(client, add));
        await using (NpgsqlTransaction block = await client.BeginTransactionAsync())
        {
            await RunAsync(client, add);
            await block.CommitAsync();
        }

        await Task.WhenAll(home.Select(cluster.StartAgainAsync));
        Assert.Equal(sum + 2L, await ScenarioCluster.PatientlyAsync(cluster[owner], "SELECT sum(n) FROM sample"));
    }

    private static async Task<ClusterProcesses> StartAsync(TempDirectory directory, IEnumerable<NodePlan> plans, params string[] arguments)
    {
        ClusterProcesses cluster = await ClusterProcesses.StartAsync(directory.Sub("c"), replicationFactor: 2, plans, arguments);
        await cluster.UntilInSyncAsync(2);
        await cluster["i1"].ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await cluster.UntilAsync("each replicaset has buckets", async () =>
            await cluster.AskAsync("SELECT count(DISTINCT current_replicaset_name) FROM _pico_bucket WHERE state = 'active' AND target_replicaset_name IS NULL") is 2L);
        await cluster["i1"].ScalarAsync("CREATE TABLE sample (id bigint PRIMARY KEY, n int DEFAULT 0); INSERT INTO sample SELECT generate_series(1, 100)");
        return cluster;
    }

    private static async Task<string> OwnerAsync(ClusterProcesses cluster) =>
        (string)(await cluster.RunAsync($"SELECT min(name) FROM _pico_instance WHERE replicaset_name <> '{ClusterProcesses.DataReplicaset}'"))!;

    private static async Task LosePrimaryAsync(ClusterProcesses cluster, string primary, bool isKilled)
    {
        if (isKilled)
        {
            cluster.Kill(primary);
        }
        else
        {
            await cluster[primary].StopAsync();
        }

        await cluster.UntilAsync("another one is primary", async () => await cluster.PrimaryAsync() != primary);
    }

    /// <summary>By the key that the client got from its first session.</summary>
    private static async Task CancelAsync(ClusterProcesses cluster, NpgsqlConnection client)
    {
        await using var sleep = new NpgsqlCommand("SELECT pg_sleep(20)", client);
        Task running = sleep.ExecuteNonQueryAsync();
        await cluster.UntilAsync("it sleeps", async () => await cluster.AskAsync("SELECT count(*) FROM pg_stat_activity WHERE state = 'active' AND query LIKE 'SELECT pg_sleep%'") is 1L);
        sleep.Cancel();
        await Assert.ThrowsAsync<OperationCanceledException>(() => running);
    }
}
