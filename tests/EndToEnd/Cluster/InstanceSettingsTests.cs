using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>What only whole processes show of variables, parameters and Picodata's system functions.</summary>
public sealed class InstanceSettingsTests : IDisposable
{
    private readonly ScenarioCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task System_functions_tell_of_each_member()
    {
        string config = cluster.Sub("second.yaml");
        File.WriteAllText(config, "cluster:\n  name: demo\n");
        InstanceProcess first = await cluster.StartAsync("i1"), second = await cluster.StartAsync("i2", "--config", config);
        await ScenarioCluster.OnlineAsync(first, 2);
        await EachAsync("pico_instance_name(uuid)", "default_1_1", "default_2_1");
        await EachAsync("(pico_replicaset_name(uuid), pico_tier_name(uuid)) = (replicaset_name, tier)", "true", "true");
        await EachAsync("pico_instance_uuid() = uuid", "true", "false");
        await EachAsync("(pico_raft_leader_id() = raft_id) = (pico_raft_leader_uuid() = uuid)", "true", "true");
        await EachAsync("pico_instance_dir(uuid)", first.Directory, second.Directory);
        await EachAsync("coalesce(pico_config_file_path(uuid), 'none')", "none", config);
        await EachAsync("pico_instance_health_status(uuid) ->> 'status'", "healthy", "healthy");
        await EachAsync("_pico_bucket(tier) -> -1 ->> 'bucket_id_end'", "3000", "3000");
        await EachAsync("pico_instance_name(replicaset_uuid) IS NULL", "true", "true");
        await first.ScalarAsync("CREATE USER bob PASSWORD 'T0psecret'");
        Npgsql.PostgresException denied = await Assert.ThrowsAsync<Npgsql.PostgresException>(
            () => first.ScalarAsync("SET ROLE bob; SELECT pico_instance_dir(pico_instance_uuid())"));
        Assert.Contains("must be admin", denied.MessageText);

        Task EachAsync(string expression, params string[] expected) =>
            ScenarioCluster.WaitAsync(first, $"SELECT ({expression})::text FROM _pico_instance ORDER BY raft_id", expected);
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Parameters_take_effect_on_a_replica()
    {
        string door = $"127.0.0.1:{Ports.Next()}";
        InstanceProcess first = await cluster.StartAsync("i1", "--init-replication-factor", "2");
        InstanceProcess second = await cluster.StartAsync("i2", "-c", "instance.http.enabled=true", "--http-listen", door);
        await ScenarioCluster.InSyncAsync(first, 2);
        await ScenarioCluster.PatientlyAsync(first, "ALTER SYSTEM SET memtx_memory = 123456789");
        using var http = new HttpClient();
        async Task<bool> HasLimitAsync() => (await http.GetStringAsync(new Uri($"http://{door}/metrics")))
            .Contains("pico_memtx_limit_bytes 123456789", StringComparison.Ordinal);
        await Poll.UntilAsync(HasLimitAsync, pauseMs: 100, detail: () => second.LogTail());

        // The replica opens another engine when it becomes the primary.
        await first.StopAsync();
        await ScenarioCluster.PatientlyAsync(second, "ALTER SYSTEM RESET memtx_memory");
        await Poll.UntilAsync(async () => !await HasLimitAsync(), pauseMs: 100, detail: () => second.LogTail());
    }

    [Fact]
    public async Task A_replica_joins_with_rows_that_only_the_stored_memory_limit_has_room_for()
    {
        string[] limits = ["--memtx-memory", "33M", "--memtx-system-memory", "32M"];
        InstanceProcess first = await cluster.StartAsync("i1", ["--init-replication-factor", "2", .. limits]);
        await ScenarioCluster.PatientlyAsync(first, "ALTER SYSTEM SET memtx_memory = 200000000");
        await first.ScalarAsync("CREATE TABLE t (id int PRIMARY KEY, v text)");
        await first.ScalarAsync("INSERT INTO t SELECT g, repeat('x', 100000) FROM generate_series(1, 800) g");

        await cluster.StartAsync("i2", limits);

        await ScenarioCluster.InSyncAsync(first, 2);
    }

    [Fact]
    public async Task A_backup_names_the_member_that_would_not_archive()
    {
        InstanceProcess first = await cluster.StartAsync("i1", "--init-replication-factor", "2", "--archive-dir", cluster.Sub("archive"));
        await cluster.StartAsync("i2");
        await ScenarioCluster.InSyncAsync(first, 2);

        await ScenarioCluster.PatientlyAsync(first, "BACKUP");

        await Poll.UntilAsync(
            () => first.LogTail().Contains("NOT ARCHIVED while default_1_2 is the primary", StringComparison.Ordinal), seconds: 10);
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_stop_warns_of_an_archive_that_lacks_the_last_commits()
    {
        // No run can be created below a file.
        string archive = cluster.Sub("archive");
        File.WriteAllText(archive, "");
        InstanceProcess instance = await cluster.StartAsync("i1", "--archive-dir", archive);
        await instance.ScalarAsync("CREATE TABLE t (id int PRIMARY KEY)");

        await instance.StopAsync();

        await Poll.UntilAsync(
            () => instance.LogLines().Any(line => line.Contains($"the archive {archive} lacks the last commits", StringComparison.Ordinal)),
            seconds: 10,
            detail: instance.LogTail);
    }

    [Fact]
    public async Task A_machine_that_lacks_a_stored_time_zone_lets_admin_reset_it()
    {
        InstanceProcess instance = await cluster.StartAsync("i1");
        await instance.ScalarAsync("ALTER DATABASE picodata SET timezone = 'Asia/Tokyo'");
        await instance.StopAsync();
        instance.Environment["TZDIR"] = Directory.CreateDirectory(cluster.Sub("no zones")).FullName;

        await instance.StartAgainAsync();

        Assert.Equal("UTC", await instance.ScalarAsync("SHOW timezone"));
        await instance.ScalarAsync("ALTER DATABASE picodata RESET timezone");
    }

    [Fact]
    public async Task A_restore_goes_where_the_variables_make_the_instance_look()
    {
        using InstanceProcess instance = InstanceProcess.Planned(cluster.Sub(new string('ж', 60)), []);
        instance.Environment["PICODATA_ADMIN_PASSWORD"] = InstanceProcess.AdminPassword + "\r\n";
        instance.Environment["PICODATA_BACKUP_DIR"] = "";
        await instance.StartAgainAsync();
        string backup = Path.Combine(instance.Directory, "backup", (string)(await instance.ScalarAsync("BACKUP"))!);
        string config = cluster.Sub("plain.yaml"), target = cluster.Sub("restored");
        File.WriteAllText(config, "cluster:\n  name: demo\n");
        (int exitCode, string output, string errors) = await Peer.RunAsync(
            "env", [$"PICODATA_INSTANCE_DIR={target}", InstanceProcess.Program, "restore", "--path", backup, "--config", config]);
        Assert.True(exitCode == 0, output + errors);
        Assert.NotEmpty(Directory.GetFiles(target, "*.snap"));
    }
}
