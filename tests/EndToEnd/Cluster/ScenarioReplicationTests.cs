using System.Diagnostics;
using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>What differs in how far rows have come when they are acknowledged.</summary>
public sealed class ScenarioReplicationTests : IDisposable
{
    private readonly ScenarioCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    /// <summary>Rows of UNLOGGED tables are where they were written, and nobody finds old ones there when the office has come back.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task Unlogged_tables_are_empty_on_the_new_primary_and_on_the_old_one_when_it_rules_again()
    {
        InstanceProcess first = await cluster.StartAsync("i1", "--init-replication-factor", "2", "--failure-domain", "zone=a");
        InstanceProcess second = await cluster.StartAsync("i2", "--failure-domain", "zone=b");
        await ScenarioCluster.InSyncAsync(first, 2);
        await first.ScalarAsync("CREATE UNLOGGED TABLE u (id INT PRIMARY KEY, v INT); CREATE INDEX ON u (v); INSERT INTO u SELECT g, g FROM generate_series(1, 1000) AS x(g); CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)");
        await using (var there = new NpgsqlConnection(second.ConnectionString + ";Options=-c forward=off"))
        {
            await there.OpenAsync();
            Assert.IsType<string>(await new NpgsqlCommand("EXPLAIN SELECT * FROM t", there).ExecuteScalarAsync());
            Assert.Equal("25006", (await Assert.ThrowsAsync<PostgresException>(() => there.BeginTextImportAsync("COPY t FROM STDIN"))).SqlState);
            Assert.Equal("0A000", (await Assert.ThrowsAsync<PostgresException>(() => new NpgsqlCommand("SELECT count(*) FROM u", there).ExecuteScalarAsync())).SqlState);
        }

        foreach ((string master, int row) in new[] { ("default_1_2", 1), ("default_1_1", 2), ("default_1_2", 3) })
        {
            await ScenarioCluster.PatientlyAsync(first, $"UPDATE _pico_replicaset SET target_master_name = '{master}' WHERE name = 'default_1'");
            await ScenarioCluster.WaitAsync(first, "SELECT current_master_name FROM _pico_replicaset", master);
            Assert.Equal(0L, await ScenarioCluster.PatientlyAsync(second, "SELECT count(*) FROM u"));
            Assert.Equal(0L, await ScenarioCluster.PatientlyAsync(second, "SELECT count(*) FROM u WHERE v > 0"));
            await ScenarioCluster.PatientlyAsync(first, $"INSERT INTO u VALUES ({row}, {row})");
            Assert.Equal(["1|1"], await ScenarioCluster.RowsAsync(first, "SELECT count(*), (SELECT count(*) FROM t) FROM u"));
        }
    }

    /// <summary>The order does not go through the log, which takes nothing then; what waited is acknowledged.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task Writes_that_are_refused_for_want_of_copies_go_on_when_less_is_asked_for()
    {
        string[] tier = ["-c", "cluster.tier={default: {replication_factor: 3, min_in_sync: 3}}"];
        InstanceProcess first = await cluster.StartAsync("i1", tier);
        await cluster.StartAsync("i2", tier);
        InstanceProcess third = await cluster.StartAsync("i3", tier);
        await ScenarioCluster.InSyncAsync(first, 3);
        await first.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY)");
        await using NpgsqlConnection writer = await first.OpenAsync();
        await using var insert = new NpgsqlCommand("INSERT INTO t VALUES (1)", writer);
        Task waiting;
        for (int attempt = 1; ; attempt++)
        {
            third.Kill();
            waiting = insert.ExecuteNonQueryAsync();
            await ScenarioCluster.UntilSaysAsync(first, "writes are refused: 2 in sync, `min_in_sync` is 3", "status");
            if (attempt == 5 || waiting.Exception?.InnerException is not PostgresException { SqlState: "25006" })
            {
                break;
            }

            // The loss was noticed before the INSERT arrived, so that was refused too.
            await third.StartAgainAsync();
            await ScenarioCluster.InSyncAsync(first, 3);
        }

        PostgresException refused = await Assert.ThrowsAsync<PostgresException>(() => first.ScalarAsync("INSERT INTO t VALUES (2)"));
        Assert.Equal(("25006", "bring a replica back, or lower the requirement: ALTER SYSTEM SET min_in_sync = 2"), (refused.SqlState, refused.Hint));
        Assert.False(waiting.IsCompleted);
        await first.ScalarAsync("ALTER SYSTEM SET min_in_sync = 2");
        await waiting;
        await first.ScalarAsync("INSERT INTO t VALUES (2)");

        // the file may go on naming what the tier began with
        await third.StartAgainAsync();
        await ScenarioCluster.InSyncAsync(first, 3);
        Assert.Contains("min_in_sync 2", (await ScenarioCluster.CommandAsync(first, "status")).Output, StringComparison.Ordinal);
        Assert.Contains("have 3 members", (await Assert.ThrowsAsync<PostgresException>(() => first.ScalarAsync("ALTER SYSTEM SET min_in_sync = 4 FOR TIER \"default\""))).Message, StringComparison.Ordinal);
    }

    /// <summary>With a replica that stands still the tier with <c>replication_mode: async</c> answers at once, and the other one when the cluster has decided to go on without it.</summary>
    [Fact]
    [Trait("speed", "long")]
    public async Task Tiers_with_and_without_waiting_for_replicas_stand_in_one_cluster()
    {
        string config = cluster.Sub("picodata.yaml");
        File.WriteAllText(config, """
            cluster:
              name: demo
              round_trip: 500
              tier:
                default:
                  replication_factor: 2
                quick:
                  replication_factor: 2
                  replication_mode: async
            """);
        InstanceProcess home = await StartAsync("i1", "default"), replica = await StartAsync("i2", "default");
        await StartAsync("i3", "quick");
        InstanceProcess quick = await StartAsync("i4", "quick");
        await ScenarioCluster.WaitAsync(home, "SELECT replicaset_name, jsonb_array_length(in_sync::TEXT::JSONB) FROM _pico_reign ORDER BY 1", "default_1|2", "quick_1|2");
        await ScenarioCluster.WaitAsync(home, "SELECT count(*) FROM _pico_bucket", "2");
        string status = await ScenarioCluster.UntilSaysAsync(home, "quick_1: ready, async", "status");
        Assert.Contains("default_1: ready, sync", status);
        await home.ScalarAsync("CREATE TABLE d (id INT PRIMARY KEY); CREATE TABLE q (id INT PRIMARY KEY) DISTRIBUTED BY (id) IN TIER quick");
        await home.ScalarAsync("INSERT INTO q VALUES (0)");
        await home.ScalarAsync("INSERT INTO d VALUES (0)");

        // a replica that owes an acknowledgement is waited for: two seconds, and four round trips
        var limit = TimeSpan.FromSeconds(3);
        TimeSpan async = await MeasureAsync(quick, "INSERT INTO q VALUES (1)"), sync = await MeasureAsync(replica, "INSERT INTO d VALUES (1)");
        Assert.True(async < limit && sync > limit, $"async {async}, sync {sync}");

        // and in one transaction
        await ScenarioCluster.PatientlyAsync(home, "WITH x AS (SELECT 2 AS id) INSERT INTO q SELECT id FROM x");
        await ScenarioCluster.PatientlyAsync(home, "BEGIN; INSERT INTO d VALUES (2); INSERT INTO q VALUES (3); COMMIT");
        Assert.Equal(["3|4"], await ScenarioCluster.RowsAsync(home, "SELECT (SELECT count(*) FROM d), (SELECT count(*) FROM q)"));

        async Task<TimeSpan> MeasureAsync(InstanceProcess paused, string write)
        {
            await using NpgsqlConnection connection = await home.OpenAsync();
            await paused.PauseAsync();
            var watch = Stopwatch.StartNew();
            await new NpgsqlCommand(write, connection).ExecuteNonQueryAsync();
            TimeSpan took = watch.Elapsed;
            await paused.ResumeAsync();
            await ScenarioCluster.WaitAsync(home, "SELECT replicaset_name, jsonb_array_length(in_sync::TEXT::JSONB) FROM _pico_reign ORDER BY 1", "default_1|2", "quick_1|2");
            return took;
        }

        Task<InstanceProcess> StartAsync(string name, string tier) => cluster.StartAsync(name, "--config", config, "--tier", tier, "--failure-domain", $"zone={name}");
    }
}
