using Npgsql;
using Picodata.EndToEnd.Cluster;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Plugins;

/// <summary>Plugins on several instances: tiers, calls, failures and kills (docs/internals/plugins.md).</summary>
[Trait("speed", "slow")]
public sealed class PluginClusterTests : IDisposable
{
    private const string Routes = "SELECT instance_name FROM _pico_service_route WHERE service_name = 'first'";

    private readonly PluginCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    /// <summary>The limit of steps applies to all sessions but trusted ones.</summary>
    [Fact]
    public async Task A_session_that_is_resumed_at_the_next_primary_is_still_trusted()
    {
        const string Count = "sql?text=SELECT pg_backend_pid() > 0, count(*) FROM generate_series(1, 100000)";
        PluginNode home = await cluster.StartAsync("i1", "--init-replication-factor", "2", "--failure-domain", "zone=a");
        PluginNode heir = await cluster.StartAsync("i2", "--failure-domain", "zone=b");
        PluginNode other = await cluster.StartAsync("i3", "--failure-domain", "zone=a");
        home.PutProbe("1.0.0");
        await home.InstallProbeAsync();
        await home.RunAsync("ALTER SYSTEM SET sql_vdbe_opcode_max = 20000");
        string[] before = [await heir.ProbeAsync(Count), await other.ProbeAsync(Count)];
        Assert.All(before, answer => Assert.Contains("100000", answer, StringComparison.Ordinal));

        (int exitCode, string output) = await ScenarioCluster.CommandAsync(other.Process, "switchover", "i2");

        Assert.True(exitCode == 0, output);
        Assert.Equal((before[0], before[1]), (await heir.ProbeAsync(Count), await other.ProbeAsync(Count)));
    }

    [Fact]
    public async Task Services_follow_their_tiers_and_calls_reach_their_targets()
    {
        string config = cluster.Sub("picodata.yaml");
        await File.WriteAllTextAsync(config, "cluster: {name: demo, tier: {default: {}, hot: {replication_factor: 2, bucket_count: 100}}}");
        PluginNode home = await cluster.StartAsync("i1", "--config", config);
        PluginNode hot = await cluster.StartAsync("i2", "--config", config, "--tier", "hot");

        // The files are on another instance than the one that runs the statement, and two instances must not differ.
        await File.WriteAllTextAsync(Path.Combine(home.PutProbe("1.0.0"), "more"), "");
        hot.PutProbe("1.0.0");
        await home.RefusesAsync("CREATE PLUGIN p 1.0.0", "instances have different files");
        Directory.Delete(home.Share, recursive: true);
        await hot.InstallProbeAsync("hot");
        Directory.Delete(hot.Share, recursive: true);
        Assert.Equal(["i2"], await home.RowsAsync(Routes));

        PluginNode late = await cluster.StartAsync("i3", "--config", config, "--tier", "hot");
        await home.WaitAsync(Routes, "i2", "i3");
        await home.WaitAsync("SELECT count(*) FROM _pico_bucket WHERE tier_name = 'hot'", "1");
        await late.WaitAsync("SELECT count(*) FROM _pico_peer_address WHERE connection_type = 'plugin:p.first'", "3");
        await Poll.UntilAsync(async () => await late.ProbeAsync("call?bucket=100") == "i2 1.0.0 remote");
        foreach ((string query, string answer) in new[]
        {
            ("instance=i3", "i3 1.0.0 local"), ("instance=i2&version=*", "i2 1.0.0 remote"), ("replicaset=hot_1", "i2 1.0.0 remote"),
            ("instance=i1", "10012 service 'p:1.0.0.first' is not running on i1"), ("bucket=1&tier=default", "10012 service"),
            ("instance=i9", "10016 instance with name 'i9' not found"),
            ("bucket=101", "1 invalid bucket id: must be within 1..100, got 101"),
            ("bucket=1&tier=cold", "1 tier with name \"cold\" not found"), ("replicaset=none", "1 replicaset with name"),
            ("service=third", "10011 service 'p.third' not found"),
            ("service=second", "10012 service 'p:1.0.0.second' is not started on any"),
            ("instance=i2&version=0.9.0", "10015 RPC request to an endpoint `p.first/who` with incompatible version (requestor: 0.9.0"),
            ("instance=i2&path=/none", "33 no RPC endpoint `p.first/none` is registered"), ("instance=i2&path=/refuse", "20001 refused"),
            ("instance=i2&path=/throw", "10019 thrown"),
        })
        {
            Assert.StartsWith(answer, await late.ProbeAsync($"call?{query}"));
        }

        // SQL from outside the home, on a table of the service's own tier
        Assert.Equal("(0)", await late.ProbeAsync("sql?text=CREATE TABLE t (id int PRIMARY KEY) DISTRIBUTED BY (id) IN TIER hot"));
        await ScenarioCluster.PatientlyAsync(home.Process, "INSERT INTO t VALUES (1)");
        Assert.Equal("done", await hot.ProbeAsync("transaction?commit&text=INSERT INTO t VALUES (2)&text=DELETE FROM t WHERE id = 1"));
        Assert.Equal("Int64:2\n(1)", await late.ProbeAsync("sql?text=SELECT id FROM t"));

        await late.RunAsync("ALTER PLUGIN p 1.0.0 SET first.fail = 'options', first.at = 'i2'");
        Assert.Equal(["i2"], await home.RowsAsync(Routes + " AND poison"));
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 16).Select(i => hot.ProbeAsync(i % 2 == 0 ? "call" : "call?bucket=1&any"))),
            answer => Assert.Equal("i3 1.0.0 remote", answer));
        await hot.RunAsync("ALTER PLUGIN p 1.0.0 SET first.fail = 'role', first.at = 'i3'");
        Assert.Empty(await home.RowsAsync(Routes + " AND poison"));
        Assert.Equal(0, (await ScenarioCluster.CommandAsync(home.Process, "switchover", "i3")).ExitCode);
        await home.WaitAsync(Routes + " AND poison", "i3");
        await hot.LoggedAsync("probe 1.0.0 primary False");

        await home.RunAsync("ALTER PLUGIN p 1.0.0 SET first.fail = 'start', first.at = 'i1'");
        await home.RefusesAsync("ALTER PLUGIN p 1.0.0 ADD SERVICE first TO TIER default", "Failed to update topology for plugin `p:1.0.0`");
        Assert.Equal("[\"hot\"]", await home.RunAsync("SELECT tiers::text FROM _pico_service WHERE name = 'first'"));
        await home.RunAllAsync(
            "ALTER PLUGIN p 1.0.0 SET first.fail = ''", "ALTER PLUGIN p 1.0.0 ADD SERVICE first TO TIER default",
            "ALTER PLUGIN p 1.0.0 REMOVE SERVICE first FROM TIER hot");
        Assert.Equal(["i1"], await home.RowsAsync(Routes));
        Assert.StartsWith("10012", await home.ProbeAsync("call?instance=i2"));
    }

    [Fact]
    [Trait("turn", "1")]
    public async Task A_start_that_fails_anywhere_is_taken_back_everywhere()
    {
        PluginNode[] nodes = await cluster.StartThreeAsync();
        nodes[0].PutProbe("1.0.0");
        await nodes[0].RunAllAsync(
            "CREATE PLUGIN p 1.0.0", "ALTER PLUGIN p 1.0.0 ADD SERVICE first TO TIER default",
            "ALTER SYSTEM SET governor_plugin_rpc_timeout = 3");
        int attempts = 0;
        foreach ((string fail, string at, string message) in new[]
        {
            ("start", "i2", "[instance name:i2] service `first` did not start: start is told to fail"), ("start", "", "is told to fail"),
            ("hang", "i3", "[instance name:i3] service `first` did not start: Timeout: no response"),
        })
        {
            await nodes[1].RunAsync($"ALTER PLUGIN p 1.0.0 SET first.fail = '{fail}', first.at = '{at}'");
            await nodes[2].RefusesAsync("ALTER PLUGIN p 1.0.0 ENABLE", message);
            attempts++;
            await Poll.UntilAsync(() => nodes.All(node => node.Events.Count(one => one == "1.0.0 stop") == attempts));
        }

        Assert.Equal(false, await nodes[0].RunAsync("SELECT enabled FROM _pico_plugin"));
        Assert.DoesNotContain("1.0.0 job begins", nodes.SelectMany(node => node.Events));
    }

    [Fact]
    [Trait("turn", "2")]
    public async Task A_kill_during_any_step_leaves_it_done_or_not_done()
    {
        const string Migration = "-- pico.UP\nCREATE TABLE t (id int PRIMARY KEY);\nSELECT pg_advisory_xact_lock(1);\n"
            + "-- pico.DOWN\nDROP TABLE t;\nSELECT pg_advisory_xact_lock(1);";
        PluginNode[] nodes = await cluster.StartThreeAsync();
        Array.ForEach(nodes, node => node.PutProbe("1.0.0", migrations: [Migration]));
        Array.ForEach(nodes, node => node.PutProbe("2.0.0", migrations: [Migration]));
        const string Installed = "SELECT count(*) FROM _pico_plugin", Enabled = "SELECT version FROM _pico_plugin WHERE enabled";
        const string Migrated = "SELECT (SELECT count(*) FROM pg_tables WHERE tablename = 't') + count(*) FROM _pico_plugin_migration";

        await KillAtAsync("configure", "CREATE PLUGIN p 1.0.0", Installed, "0");
        await nodes[0].RunAllAsync("CREATE PLUGIN p 1.0.0", "ALTER PLUGIN p 1.0.0 ADD SERVICE first TO TIER default");
        await InterruptMigrationAsync("ALTER PLUGIN p MIGRATE TO 1.0.0", pauses: false, Migrated, "0");
        await InterruptMigrationAsync("ALTER PLUGIN p MIGRATE TO 1.0.0", pauses: true, Migrated, "2");

        await KillAtAsync("start", "ALTER PLUGIN p 1.0.0 ENABLE", Enabled);
        await Poll.UntilAsync(() => nodes.Count(node => node.Events is [.., "1.0.0 stop"]) == 2, "the survivors stop their trial");
        await nodes[0].RunAllAsync("ALTER PLUGIN p 1.0.0 ENABLE", "CREATE PLUGIN p 2.0.0");
        await KillAtAsync(
            "options", "ALTER PLUGIN p 1.0.0 SET first.number = '5'",
            "SELECT max(value::text) FROM _pico_plugin_config WHERE key = 'number'", "5");
        await AllServeAsync("1.0.0\",\"number\":5");
        await KillAtAsync("start", "ALTER PLUGIN p 2.0.0 ENABLE", Enabled, "1.0.0");
        await AllServeAsync("1.0.0");
        await KillAtAsync("job", "ALTER PLUGIN p 2.0.0 ENABLE", Enabled, "2.0.0");
        await AllServeAsync("2.0.0");
        await nodes[0].WaitAsync("SELECT count(*), min(plugin_version) FROM _pico_service_route WHERE NOT poison", "3|2.0.0");
        await KillAtAsync("stop", "ALTER PLUGIN p 2.0.0 DISABLE", Enabled);
        await AllServeAsync(null);

        // A replica that dies during its start fails the statement. One that is already dead follows when it is back.
        PluginNode primary = await cluster.PrimaryAsync(), replica = nodes.First(node => node != primary);
        using (Hold hold = replica.HoldAt("start"))
        {
            Task enabling = primary.RefusesAsync("ALTER PLUGIN p 2.0.0 ENABLE", "Failed to enable plugin");
            await hold.ReachedAsync();
            replica.Process.Kill();
            await enabling;
        }

        await primary.RunAsync("ALTER PLUGIN p 2.0.0 ENABLE");
        await ReviveAsync(replica);
        await AllServeAsync("2.0.0");
        Assert.Contains(nodes.SelectMany(node => node.Events), one => one.EndsWith("primary True"));
        await nodes[0].RunAllAsync("ALTER PLUGIN p 2.0.0 DISABLE", "DROP PLUGIN p 1.0.0");
        await InterruptMigrationAsync("DROP PLUGIN p 2.0.0 WITH DATA", pauses: false, $"SELECT ({Installed}), ({Migrated})", "1|2");
        await nodes[0].RunAsync("DROP PLUGIN p 2.0.0 WITH DATA");
    }

    [Fact]
    [Trait("turn", "0")]
    public async Task Code_is_under_the_seal_and_comes_back_from_a_copy()
    {
        string lists = cluster.Sub("lists");
        Task IntegrityAsync(params string[] arguments) => Peer.PicodataAsync(0, ["integrity", .. arguments, "--dir", lists]);
        await IntegrityAsync("make");
        PluginNode node = await cluster.StartAsync("i1", "--integrity-dir", lists);
        string[] peer = ["--peer", node.Process.IprotoAddress];
        await node.InstallProbeAsync();
        await IntegrityAsync(["seal", .. peer]);
        await IntegrityAsync("renew", "--sealed-by", Path.Combine(lists, "integrity.pub"));
        node.PutProbe("2.0.0");
        using (node.HoldAt("configure"))
        {
            // If the new code ran before the refusal, it would wait here.
            await node.RefusesAsync("CREATE PLUGIN p 2.0.0", "the definitions are sealed");
            await node.RefusesAsync("ALTER PLUGIN p 1.0.0 SET first.number = '2'", "the definitions are sealed");
        }

        await node.RunAllAsync("ALTER PLUGIN p 1.0.0 DISABLE", "ALTER PLUGIN p 1.0.0 ENABLE");
        await Peer.RunAsync("cp", ["-r", node.Process.Directory, cluster.Sub("copy")]);
        node.Process.Kill();
        PluginNode copy = await cluster.StartAloneAsync("copy");
        await copy.ServesAsync("1.0.0");

        // Somebody with another key replaces the code in the copy. An instance that trusts the first key does not run it.
        string[] forger = ["--dir", cluster.Sub("forger"), "--peer", copy.Process.IprotoAddress];
        await Peer.PicodataAsync(0, "integrity", "make", forger[0], forger[1]);
        await Peer.PicodataAsync(0, ["integrity", "seal", .. forger]);
        await Peer.PicodataAsync(0, ["integrity", "open", .. forger]);
        copy.PutProbe("2.0.0");
        await copy.RunAllAsync("CREATE PLUGIN p 2.0.0", "ALTER PLUGIN p 2.0.0 ENABLE");
        await copy.Process.StopAsync();
        copy.Process.Environment["PICODATA_INTEGRITY_DIR"] = lists;
        await copy.Process.StartAgainAsync();
        await copy.Audit.UntilAsync("poison_service", "error", "no plugin is loaded after an integrity violation");
        Assert.Single(copy.Events, "2.0.0 start");
    }

    [Fact]
    [Trait("turn", "1")]
    public async Task A_point_in_time_has_its_version_and_a_standby_runs_none_before_its_promotion()
    {
        string backups = cluster.Sub("backups"), archive = cluster.Sub("archive");
        PluginNode node = await cluster.StartAsync("i1", "--backup-dir", backups, "--archive-dir", archive);
        await node.RunAsync("BACKUP");
        await node.InstallProbeAsync();
        await node.RunAsync("SELECT pico_create_restore_point('first')");
        node.PutProbe("2.0.0");
        await node.RunAllAsync("CREATE PLUGIN p 2.0.0", "ALTER PLUGIN p 2.0.0 ENABLE", "DROP PLUGIN p 1.0.0", "BACKUP INCREMENTAL");
        await node.Process.StopAsync();

        string[] restore = ["restore", "--path", backups];
        await Peer.PicodataAsync(0, [.. restore, "--archive", archive, "--to-name", "first", "--instance-dir", cluster.Sub("past")]);
        PluginNode past = await cluster.StartAloneAsync("past");
        await past.ServesAsync("1.0.0");
        await past.WaitAsync("SELECT count(*) FROM _pico_service_route", "1");

        await Peer.PicodataAsync(0, [.. restore, "--standby", "--instance-dir", cluster.Sub("standby")]);
        PluginNode standby = await cluster.StartAloneAsync("standby", "--standby-archive", archive);
        await standby.WaitAsync("SELECT version FROM _pico_plugin WHERE enabled", "2.0.0");
        await standby.RefusesAsync("ALTER PLUGIN p 2.0.0 DISABLE", "cannot execute ALTER PLUGIN DISABLE");
        Assert.Empty(standby.Events);
        Assert.Equal(0, (await ScenarioCluster.CommandAsync(standby.Process, "standby", "promote")).ExitCode);
        await standby.ServesAsync("2.0.0");
    }

    private Task AllServeAsync(string? version) => Task.WhenAll(cluster.Nodes.Select(node => node.ServesAsync(version)));

    private async Task ReviveAsync(PluginNode node)
    {
        await node.Process.StartAgainAsync();
        await ScenarioCluster.InSyncAsync(node.Process, 3);
    }

    /// <summary>Kills the primary while its probe waits at a point of the statement. Then the query must give the rows.</summary>
    private async Task KillAtAsync(string point, string statement, string query, params string[] rows)
    {
        PluginNode primary = await cluster.PrimaryAsync(), other = cluster.Nodes.First(node => node != primary);
        using (Hold hold = primary.HoldAt(point))
        {
            Task running = primary.RunAsync(statement);
            await hold.ReachedAsync();
            await Poll.UntilAsync(
                () => point != "start" || cluster.Nodes.Count(node => node.Events.LastOrDefault(IsLife, "").EndsWith("listens True")) == 2);
            primary.Process.Kill();
            await Assert.ThrowsAnyAsync<NpgsqlException>(() => running);
        }

        await other.WaitAsync(query, rows);
        await ReviveAsync(primary);

        static bool IsLife(string one) => one.Split(' ')[1] is "start" or "listens" or "stop";
    }

    /// <param name="pauses">The primary freezes, another runs the statement, and the first wakes up. Otherwise it is killed.</param>
    private async Task InterruptMigrationAsync(string statement, bool pauses, string query, params string[] rows)
    {
        PluginNode primary = await cluster.PrimaryAsync(), other = cluster.Nodes.First(node => node != primary);
        await using NpgsqlConnection holder = await primary.Process.OpenAsync();
        await new NpgsqlCommand("SELECT pg_advisory_lock(1)", holder).ExecuteScalarAsync();
        Task running = primary.RunAsync(statement);
        await primary.WaitAsync("SELECT count(*) FROM pg_stat_activity WHERE query = 'SELECT pg_advisory_xact_lock(1)'", "1");
        if (pauses)
        {
            await primary.Process.PauseAsync();
            await ScenarioCluster.PatientlyAsync(other.Process, statement);
            await holder.CloseAsync();
            await primary.Process.ResumeAsync();
        }
        else
        {
            primary.Process.Kill();
        }

        await Assert.ThrowsAnyAsync<NpgsqlException>(() => running);
        await other.WaitAsync(query, rows);
        await (pauses ? ScenarioCluster.InSyncAsync(other.Process, 3) : ReviveAsync(primary));
    }
}
