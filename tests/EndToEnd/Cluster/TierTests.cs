using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Tables in tiers: rows are on replicasets of their tier and nowhere else, and everybody reads and writes them.</summary>
public sealed class TierTests : IDisposable
{
    private readonly ScenarioCluster cluster = new();
    private readonly string config;

    public TierTests()
    {
        config = cluster.Sub("picodata.yaml");
        File.WriteAllText(config, """
            cluster:
              name: demo
              tier:
                default: {}
                hot:
                  replication_factor: 2
                  bucket_count: 100
                  can_vote: false
                arbiter:
                  bucket_count: 0
                cold: {}
            """);
    }

    public void Dispose() => cluster.Dispose();

    [Fact]
    [Trait("speed", "long")]
    public async Task Rows_are_in_their_tier_only_and_come_along_with_a_backup()
    {
        InstanceProcess home = await StartAsync("i1", "default");
        await RefusedAsync(home, "CREATE TABLE t (id INT PRIMARY KEY) DISTRIBUTED BY (id) IN TIER nowhere", "specified tier 'nowhere' doesn't exist");
        await RefusedAsync(home, "CREATE TABLE t (id INT PRIMARY KEY) DISTRIBUTED BY (id) IN TIER arbiter", "specified tier 'arbiter' has bucket_count=0 and cannot store sharded data");
        await RefusedAsync(home, "CREATE TABLE t (id INT PRIMARY KEY) DISTRIBUTED BY (id) IN TIER hot", "specified tier 'hot' doesn't contain at least one instance");

        // one of two instances: the table can be made, but has no place for rows yet
        InstanceProcess hot = await StartAsync("i2", "hot");
        await home.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY, v TEXT) DISTRIBUTED BY (id) IN TIER hot");
        await home.ScalarAsync("ALTER TABLE t ADD COLUMN w INT NOT NULL DEFAULT 1");
        await RefusedAsync(home, "INSERT INTO t VALUES (1, 'a')", "Failed to get replicaset from bucket 34");
        await RefusedAsync(home, "CREATE TABLE x (id INT PRIMARY KEY, v TEXT UNIQUE) DISTRIBUTED BY (id) IN TIER hot", "its replicasets could not check all keys");
        Assert.Equal(0L, await home.ScalarAsync("SELECT count(*) FROM t"));
        await StartAsync("i3", "hot");
        await ScenarioCluster.PatientlyAsync(hot, "INSERT INTO t SELECT g, 'x' FROM generate_series(1, 3000) AS x(g)");

        await UntilAtHomeAsync(home);
        await home.ScalarAsync("ALTER SYSTEM SET memtx_checkpoint_count = 2; ALTER SYSTEM SET memtx_checkpoint_count = 5 FOR TIER hot");
        Assert.Equal(["default|2", "hot|5"], await ScenarioCluster.RowsAsync(home, "SELECT scope, value FROM _pico_db_config WHERE key = 'memtx_checkpoint_count' AND scope IN ('default', 'hot') ORDER BY 1"));
        await RefusedAsync(home, "ALTER SYSTEM SET memtx_checkpoint_count = 5 FOR TIER nowhere", "specified tier 'nowhere' doesn't exist");

        // made and filled at once, emptied, and changed: what came to the home goes on to the tier
        await home.ScalarAsync("BEGIN; CREATE TABLE made (id INT PRIMARY KEY) DISTRIBUTED BY (id) IN TIER hot; INSERT INTO made SELECT g FROM generate_series(1, 500) AS x(g); COMMIT");
        await home.ScalarAsync("CREATE INDEX ON made (abs(id))");
        await home.ScalarAsync("CREATE TABLE alike (LIKE made INCLUDING INDEXES) DISTRIBUTED BY (id) IN TIER hot");
        await home.ScalarAsync("DROP TABLE alike");
        await home.ScalarAsync("CREATE TABLE here (id INT PRIMARY KEY); INSERT INTO here SELECT g FROM generate_series(1, 10) AS x(g)");
        await home.ScalarAsync("ALTER TABLE t ADD COLUMN z INT NOT NULL DEFAULT 2");
        await RefusedAsync(home, "CREATE UNIQUE INDEX ON t (v)", "its replicasets could not check all keys");
        await UntilAtHomeAsync(home, "here: 10 rows");
        Assert.Equal(["3000|6000|100"], await ScenarioCluster.RowsAsync(hot, "SELECT count(*), sum(z), count(DISTINCT bucket_id) FROM t"));
        Assert.Equal(["10"], await ScenarioCluster.RowsAsync(home, "SELECT count(*) FROM t JOIN here USING (id) JOIN made USING (id)"));
        Assert.Equal(["default|3000|default_1", "hot|100|hot_1"], await ScenarioCluster.RowsAsync(home, "SELECT tier_name, bucket_id_end, current_replicaset_name FROM _pico_bucket ORDER BY 1"));

        string backup = Path.Combine(home.Directory, "backup", (string)(await home.ScalarAsync("BACKUP"))!);
        await home.ScalarAsync("TRUNCATE made; DROP TABLE t");
        Assert.Equal(0L, await home.ScalarAsync("SELECT count(*) FROM made"));
        (int exitCode, string output, string errors) = await Peer.RunAsync(InstanceProcess.Program, ["restore", "--path", backup, "--table", "t", "--peer", home.IprotoAddress]);
        Assert.True(exitCode == 0, output + errors);
        await UntilAtHomeAsync(home, "here: 10 rows");
        Assert.Equal(["3000|6000|100"], await ScenarioCluster.RowsAsync(hot, "SELECT count(*), sum(z), count(DISTINCT bucket_id) FROM t"));

        // a cluster without that tier has the rows in its own
        (exitCode, output, errors) = await Peer.RunAsync(InstanceProcess.Program, ["restore", "--path", backup, "--instance-dir", cluster.Sub("r")]);
        Assert.True(exitCode == 0, output + errors);
        using InstanceProcess restored = await InstanceProcess.StartAsync(cluster.Sub("r"));
        Assert.Equal(["3000|6000|1934"], await ScenarioCluster.RowsAsync(restored, "SELECT count(*), sum(z), min(CASE id WHEN 1 THEN bucket_id END) FROM t"));
        await restored.ScalarAsync("INSERT INTO t VALUES (0, 'new')");
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task The_planner_knows_a_table_that_has_no_rows_at_the_home()
    {
        InstanceProcess home = await StartAsync("i1", "default");
        await StartAsync("i2", "cold");
        await ScenarioCluster.WaitAsync(home, "SELECT count(*) FROM _pico_bucket", "2");
        await home.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY, kind INT) DISTRIBUTED BY (id) IN TIER cold");
        await home.ScalarAsync("INSERT INTO t SELECT g, (g % 10 = 0)::int FROM generate_series(1, 1000) AS x(g)");

        await home.ScalarAsync("ANALYZE t");

        Assert.Equal(["1000"], await ScenarioCluster.RowsAsync(home, "SELECT reltuples FROM pg_class WHERE relname = 't'"));
        Assert.Matches(@"rows=(9\d|10\d)\b", (string)(await home.ScalarAsync("EXPLAIN (COSTS) SELECT * FROM t WHERE kind = 1"))!);

        // and by itself
        await home.ScalarAsync("INSERT INTO t SELECT g, 1 FROM generate_series(1001, 3000) AS x(g)");
        await ScenarioCluster.WaitAsync(home, "SELECT reltuples FROM pg_class WHERE relname = 't'", "3000");

        // The owner fills these tables. No statement at the home reads their bucket maps before ANALYZE.
        for (int rows = 1; rows <= 30; rows++)
        {
            await home.ScalarAsync($"CREATE TABLE t{rows} (id INT PRIMARY KEY) DISTRIBUTED BY (id) IN TIER cold");
            await home.ScalarAsync($"INSERT INTO t{rows} SELECT generate_series(1, {rows})");
            await home.ScalarAsync($"ANALYZE t{rows}");
            Assert.Equal([$"{rows}"], await ScenarioCluster.RowsAsync(home, $"SELECT reltuples FROM pg_class WHERE relname = 't{rows}'"));
        }
    }

    /// <summary>Nobody leaves who has rows; the tier's last replicaset may, when its tables are gone.</summary>
    [Fact]
    [Trait("speed", "long")]
    public async Task Rows_survive_their_primary_and_the_homes_and_hold_the_last_replicaset()
    {
        InstanceProcess home = await StartAsync("i1", "default"), one = await StartAsync("i2", "hot"), two = await StartAsync("i3", "hot");
        await ScenarioCluster.WaitAsync(home, "SELECT count(*) FROM _pico_bucket", "2");
        await home.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY, v INT) DISTRIBUTED BY (id) IN TIER hot");
        await home.ScalarAsync("INSERT INTO t SELECT g, 0 FROM generate_series(1, 1000) AS x(g)");
        await ScenarioCluster.WaitAsync(home, "SELECT jsonb_array_length(in_sync::TEXT::JSONB) FROM _pico_reign WHERE replicaset_name = 'hot_1'", "2");
        one.Kill();
        await ScenarioCluster.PatientlyAsync(home, "UPDATE t SET v = v + 1");
        await one.StartAgainAsync();
        home.Kill();
        await home.StartAgainAsync();
        Assert.Equal(1000m, Convert.ToDecimal(await ScenarioCluster.PatientlyAsync(two, "SELECT sum(v) FROM t")));
        await ScenarioCluster.PatientlyAsync(two, "INSERT INTO t VALUES (0, 1)");

        await ExpelAsync(home, "hot_1_1", 0);
        Assert.Contains("it holds rows of sharded tables", await ExpelAsync(home, "hot_1_2", 1));
        await home.ScalarAsync("DROP TABLE t");
        await ScenarioCluster.WaitAsync(home, "SELECT count(*) FROM _pico_property WHERE key = 'rows_at:hot_1'", "0");
        await ExpelAsync(home, "hot_1_2", 0);
        await RefusedAsync(home, "CREATE TABLE t (id INT PRIMARY KEY) DISTRIBUTED BY (id) IN TIER hot", "doesn't contain at least one instance");
    }

    [Fact]
    public async Task A_tier_whose_tables_are_placed_elsewhere_can_be_retired()
    {
        InstanceProcess home = await StartAsync("i1", "default");
        await StartAsync("i2", "cold");
        await ScenarioCluster.WaitAsync(home, "SELECT count(*) FROM _pico_bucket", "2");
        await home.ScalarAsync("CREATE SCHEMA s; CREATE TABLE s.t (id INT PRIMARY KEY) DISTRIBUTED BY (id) IN TIER cold");
        await home.ScalarAsync("INSERT INTO s.t SELECT generate_series(1, 100)");

        await home.ScalarAsync("ALTER SCHEMA s SET REPLICASET default_1");

        await ScenarioCluster.WaitAsync(home, "SELECT count(*) FROM _pico_property WHERE key = 'rows_at:cold_1'", "0");
        await ExpelAsync(home, "cold_1_1", 0);
        Assert.Equal(100L, await home.ScalarAsync("SELECT count(*) FROM s.t"));
    }

    /// <summary>A tier's buckets are shared out over its own replicasets, and one that was drained may leave.</summary>
    [Fact]
    [Trait("speed", "long")]
    public async Task Rows_are_spread_over_the_replicasets_of_their_tier_only()
    {
        InstanceProcess home = await StartAsync("i1", "default"), one = await StartAsync("i2", "cold");
        await StartAsync("i3", "cold");
        await ScenarioCluster.WaitAsync(home, "SELECT name, state FROM _pico_replicaset ORDER BY 1", "cold_1|ready", "cold_2|ready", "default_1|ready");
        await ScenarioCluster.WaitAsync(home, "SELECT count(*) FROM _pico_bucket", "2");
        await home.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY, v INT) DISTRIBUTED BY (id) IN TIER cold; CREATE TABLE here (id INT PRIMARY KEY)");
        await home.ScalarAsync("INSERT INTO t SELECT g, g FROM generate_series(1, 5000) AS x(g)");
        await home.ScalarAsync("INSERT INTO here SELECT g FROM generate_series(1, 100) AS x(g)");
        await SettledAsync("cold_1|3000", "default_1|3000");
        await home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await SettledAsync("cold_1|1500", "cold_2|1500", "default_1|3000");
        await UntilAtHomeAsync(home, "here: 100 rows");
        Assert.Equal(["5000|12502500|100"], await ScenarioCluster.RowsAsync(one, "SELECT count(*), sum(v), (SELECT count(*) FROM t JOIN here USING (id)) FROM t"));

        await home.ScalarAsync("UPDATE _pico_replicaset SET weight = 0 WHERE name = 'cold_1'");
        await SettledAsync("cold_2|3000", "default_1|3000");
        await ScenarioCluster.WaitAsync(home, "SELECT count(*) FROM _pico_property WHERE key = 'rows_at:cold_1'", "0");
        await ExpelAsync(home, "cold_1_1", 0);
        Assert.Equal(["5000|12502500|100"], await ScenarioCluster.RowsAsync(home, "SELECT count(*), sum(v), (SELECT count(*) FROM t JOIN here USING (id)) FROM t"));

        Task SettledAsync(params string[] expected) => ScenarioCluster.WaitAsync(
            home, "SELECT current_replicaset_name, sum(bucket_id_end - bucket_id_start + 1)::INT FROM _pico_bucket WHERE target_replicaset_name IS NULL AND state = 'active' GROUP BY 1 ORDER BY 1", expected);
    }

    private static async Task<string> ExpelAsync(InstanceProcess at, string name, int expected)
    {
        string uuid = (await ScenarioCluster.RowsAsync(at, $"SELECT uuid FROM _pico_instance WHERE name = '{name}'"))[0];
        (int exitCode, string output) = await ScenarioCluster.CommandAsync(at, "expel", uuid, "--force");
        Assert.True((exitCode == 0) == (expected == 0), output);
        return output;
    }

    private static async Task RefusedAsync(InstanceProcess at, string sql, string message)
    {
        NpgsqlException refused = await Assert.ThrowsAnyAsync<NpgsqlException>(() => at.ScalarAsync(sql));
        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
    }

    /// <summary>Waits until a new snapshot of the home has rows of these users' tables and of no others.</summary>
    private static async Task UntilAtHomeAsync(InstanceProcess home, params string[] expected)
    {
        string[] found = [];
        await Poll.TryUntilAsync(
            async () =>
            {
                await home.ScalarAsync("CHECKPOINT");
                string newest = Directory.GetFiles(home.Directory, "*.snap").Order(StringComparer.Ordinal).Last();
                (int exitCode, string output, string errors) = await Peer.RunAsync(InstanceProcess.Program, ["inspect", "--summary", newest]);
                Assert.True(exitCode == 0, output + errors);
                found = [.. output.Split('\n').Select(line => line.Trim()).Where(line => line.StartsWith("space 1", StringComparison.Ordinal)).Select(line => line[(line.IndexOf(' ', 6) + 1)..])];
                return found.SequenceEqual(expected);
            },
            seconds: 30,
            pauseMs: 300);

        Assert.Equal(expected, found);
    }

    private Task<InstanceProcess> StartAsync(string name, string tier) => cluster.StartAsync(name, "--config", config, "--tier", tier);
}
