using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>An administrator's UPDATE of the cluster's tables, from any instance.</summary>
public sealed class ScenarioCatalogTests : IDisposable
{
    private const string Masters = "SELECT current_master_name, target_master_name FROM _pico_replicaset WHERE name = 'default_1'";

    private readonly ScenarioCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    public async Task What_administrators_decide_is_changed_and_what_the_cluster_decides_is_not()
    {
        InstanceProcess instance = await cluster.StartAsync("i1");
        await instance.ScalarAsync("UPDATE _pico_tier SET replication_factor = replication_factor + 1");
        Assert.Equal(["2"], await ScenarioCluster.RowsAsync(instance, "SELECT replication_factor FROM _pico_tier"));
        await instance.ScalarAsync("UPDATE _pico_replicaset SET weight = 2 WHERE name = 'default_1'");
        Assert.Equal(["2|user"], await ScenarioCluster.RowsAsync(instance, "SELECT weight, weight_origin FROM _pico_replicaset"));
        await instance.ScalarAsync("ALTER SYSTEM SET governor_auto_offline_timeout = 12.5");
        await ScenarioCluster.WaitAsync(instance, "SELECT CAST(value AS TEXT) FROM _pico_property WHERE key = 'governor_auto_offline_timeout'", "12.5");

        await RefusedAsync("42501", "UPDATE _pico_replicaset SET current_master_name = 'x' WHERE name = 'default_1'");
        await RefusedAsync("42501", "DELETE FROM _pico_tier");
        await RefusedAsync("42501", "UPDATE _pico_instance SET tier = 'other'");
        await RefusedAsync("22023", "UPDATE _pico_replicaset SET target_master_name = 'default_2_1' WHERE name = 'default_1'");
        await RefusedAsync("25001", "BEGIN; UPDATE _pico_tier SET replication_factor = 3; COMMIT");
        Assert.Equal(["2"], await ScenarioCluster.RowsAsync(instance, "SELECT replication_factor FROM _pico_tier"));

        async Task RefusedAsync(string state, string sql) => Assert.Equal(state, (await Assert.ThrowsAsync<PostgresException>(() => instance.ScalarAsync(sql))).SqlState);
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task Later_instances_follow_the_new_factor_and_a_master_is_changed_by_hand()
    {
        InstanceProcess first = await cluster.StartAsync("i1");
        InstanceProcess second = await cluster.StartAsync("i2");
        await ScenarioCluster.PlacedAsync(first, "default_1_1|default_1", "default_2_1|default_2");
        await second.ScalarAsync("UPDATE _pico_tier SET replication_factor = 2");
        InstanceProcess third = await cluster.StartAsync("i3");
        await ScenarioCluster.PlacedAsync(first, "default_1_1|default_1", "default_1_2|default_1", "default_2_1|default_2");

        await third.ScalarAsync("CREATE TABLE rows (id INT PRIMARY KEY)");
        await third.ScalarAsync("INSERT INTO rows VALUES (1)");
        await second.ScalarAsync("UPDATE _pico_replicaset SET target_master_name = 'default_1_2' WHERE name = 'default_1'");
        await ScenarioCluster.WaitAsync(first, Masters, "default_1_2|default_1_2");
        await ScenarioCluster.PatientlyAsync(first, "INSERT INTO rows VALUES (2)");
        Assert.Equal(2L, await second.ScalarAsync("SELECT count(*) FROM rows"));
    }
}
