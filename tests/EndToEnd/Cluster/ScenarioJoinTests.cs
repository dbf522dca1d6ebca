using System.Net;
using System.Net.Sockets;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Joining under difficulties: the cases of docs/internals/scenarios.md, with real processes.</summary>
[Trait("turn", "4")]
public sealed class ScenarioJoinTests : IDisposable
{
    private const string Uuids = "SELECT uuid FROM _pico_instance ORDER BY raft_id";

    private readonly ScenarioCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    public async Task A_taken_port_ends_the_start_and_a_silent_peer_ends_a_command()
    {
        InstanceProcess first = await cluster.StartAsync("i1");
        Assert.Contains($"127.0.0.1:{first.PgPort}", await cluster.RefusedAsync("i2", "-c", $"instance.pgproto.listen=127.0.0.1:{first.PgPort}"));
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        (int exitCode, string output, string errors) = await Peer.RunAsync(
            InstanceProcess.Program, ["expel", Guid.NewGuid().ToString(), "--timeout", "0.5", "--peer", silent.LocalEndpoint.ToString()!]);
        Assert.True(exitCode == 1 && errors.Contains("within 0.5 s", StringComparison.Ordinal), output + errors);
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Who_joins_syncs_its_log_as_its_tier_does_whatever_its_own_file_says()
    {
        await cluster.StartAsync("i1");
        string config = cluster.Sub("picodata.yaml"), door = $"127.0.0.1:{Ports.Next()}";
        File.WriteAllText(config, "cluster:\n  name: demo\n  tier:\n    default:\n      wal_mode: write\n");
        InstanceProcess second = await cluster.StartAsync("i2", "--config", config, "-c", "instance.http.enabled=true", "--http-listen", door);
        using var http = new HttpClient();
        Assert.Contains("\npico_log_synced 1\n", await http.GetStringAsync(new Uri($"http://{door}/metrics")));
        await ScenarioCluster.LoggedAsync(second, "`tier.default.wal_mode`, which is not allowed, was: 'fsync' became: 'write'");
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_start_that_waits_for_others_ends_when_its_time_is_over()
    {
        string[] shortly = ["-c", "instance.boot_timeout=1"];
        Assert.Contains("the cluster was not found within 1 s", await cluster.RefusedAsync("i0", ["--peer", "127.0.0.1:1", .. shortly]));
        InstanceProcess first = await cluster.StartAsync("i1"), second = await cluster.StartAsync("i2");
        await ScenarioCluster.OnlineAsync(first, 2);
        second.Kill();
        first.Kill();
        second.Reconfigure(["--peer", first.IprotoAddress, .. shortly]);
        Assert.Contains("failed to activate myself: no leader of the cluster answered within 1 s", (await second.RefusesAsync()).Output);
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_join_that_was_cut_off_can_be_ended_after_a_try_with_other_options()
    {
        InstanceProcess first = await cluster.StartAsync("i1", "--init-replication-factor", "2", "--failure-domain", "zone=a");
        InstanceProcess second = await cluster.StartAsync("i2", "--failure-domain", "zone=b");
        await cluster.StartAsync("i3", "--failure-domain", "zone=c");
        await ScenarioCluster.InSyncAsync(first, 3); // the catalog can do without the second
        string uuid = await ScenarioCluster.UuidAsync(first, "default_1_2");
        await second.StopAsync();
        await ScenarioCluster.WaitAsync(first, "SELECT CAST(current_state AS TEXT) LIKE '%Offline%' FROM _pico_instance WHERE name = 'default_1_2'", "true");

        // as a joiner leaves its directory that is killed while it copies
        foreach (string file in Directory.GetFiles(second.Directory, "*.snap"))
        {
            File.Delete(file);
        }

        File.WriteAllText(Path.Combine(second.Directory, "instance_uuid"), uuid);
        second.Reconfigure("--failure-domain", "zone=c", "--peer", first.IprotoAddress);
        Assert.Contains("already exists but with different failure domain", (await second.RefusesAsync()).Output);
        second.Reconfigure("--failure-domain", "zone=b", "--peer", first.IprotoAddress);
        await second.StartAgainAsync();
        await ScenarioCluster.PlacedAsync(first, "default_1_1|default_1", "default_1_2|default_1", "default_2_1|default_2");
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task A_wrong_password_keeps_an_instance_waiting_until_it_is_right()
    {
        Cookie("i1", "Secret1");
        Cookie("i2", "Wrong2");
        InstanceProcess first = await cluster.StartAsync("i1");
        InstanceProcess second = cluster.Planned("i2");
        second.Launch();
        await ScenarioCluster.LoggedAsync(first, "does not know the service password");
        await ScenarioCluster.LoggedAsync(second, "supplied credentials are invalid");
        Assert.Single(await ScenarioCluster.RowsAsync(first, Uuids));
        second.Kill();
        Cookie("i2", "Secret1");
        await second.StartAgainAsync();
        Assert.Equal(2, (await ScenarioCluster.RowsAsync(first, Uuids)).Length);

        // a member that has forgotten it is not let back in
        second.Kill();
        File.Delete(Path.Combine(second.Directory, ".picodata-cookie"));
        Assert.Contains("supplied credentials are invalid", (await second.RefusesAsync()).Output);
        Cookie("i2", "Secret1");
        await second.StartAgainAsync();
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task A_joiner_that_dies_or_whose_leader_stands_still_joins_once()
    {
        InstanceProcess first = await cluster.StartAsync("i1");
        foreach (string name in new[] { "i2", "i3" })
        {
            InstanceProcess joiner = cluster.Planned(name);
            string file = Path.Combine(joiner.Directory, "instance_uuid");
            joiner.Launch();
            await Poll.UntilAsync(() => File.Exists(file) || joiner.HasExited, pauseMs: 1);
            Assert.True(File.Exists(file), joiner.LogTail());

            // the request is on its way, answered, or about to be sent: any of them must do
            string uuid;
            if (name == "i2")
            {
                uuid = await File.ReadAllTextAsync(file);
                joiner.Kill();
                joiner.Launch();
            }
            else
            {
                await first.PauseAsync();
                uuid = await File.ReadAllTextAsync(file);
                await Task.Delay(TimeSpan.FromSeconds(11)); // longer than a request to join may take
                await first.ResumeAsync();
            }

            await joiner.UntilReadyAsync();
            string[] uuids = await ScenarioCluster.RowsAsync(first, Uuids);
            Assert.Equal((uuid.Trim(), name == "i2" ? 2 : 3), (uuids[^1], uuids.Length));
            await ScenarioCluster.GoneAsync(file);
        }
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task Many_join_at_once_and_a_long_list_of_dead_peers_is_no_obstacle()
    {
        InstanceProcess first = await cluster.StartAsync("i1", "--init-replication-factor", "4");
        string dead = string.Join(',', Enumerable.Range(1, 5000).Select(number => $"127.0.{number / 250}.{1 + (number % 250)}:1"));
        await Task.WhenAll(
            cluster.StartAsync("i2"), cluster.StartAsync("i3"), cluster.StartAsync("i4", "--peer", $"{dead},{first.IprotoAddress}"));
        await ScenarioCluster.PlacedAsync(first, "default_1_1|default_1", "default_1_2|default_1", "default_1_3|default_1", "default_1_4|default_1");
        await ScenarioCluster.InSyncAsync(first, 4);
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task Who_may_not_vote_is_a_peer_to_begin_by_but_does_not_begin()
    {
        const string Tiers = "cluster.tier={data: {can_vote: true}, compute: {can_vote: false}}";
        InstanceProcess compute = cluster.Planned("compute", "-c", Tiers, "--tier", "compute", "--peer", "{iproto}");
        InstanceProcess data = cluster.Planned("data", "-c", Tiers, "--tier", "data", "--peer", compute.IprotoAddress);
        compute.Launch();
        await ScenarioCluster.LoggedAsync(compute, "discovering the cluster");
        await data.StartAgainAsync();
        await compute.UntilReadyAsync();
        Assert.Equal(["data_1_1|1", "compute_1_1|2"], await ScenarioCluster.RowsAsync(data, "SELECT name, raft_id FROM _pico_instance ORDER BY raft_id"));
    }

    private void Cookie(string name, string password)
    {
        string directory = Directory.CreateDirectory(cluster.Sub(name)).FullName;
        File.WriteAllText(Path.Combine(directory, ".picodata-cookie"), password);
    }
}
