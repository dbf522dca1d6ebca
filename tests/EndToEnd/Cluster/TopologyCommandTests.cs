using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary><c>switchover</c>, <c>replication-factor</c>, <c>drain</c> and <c>expel</c> return when the cluster has the result.</summary>
[Trait("speed", "slow")]
[Trait("turn", "4")]
public sealed class TopologyCommandTests : IDisposable
{
    private readonly ScenarioCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    public async Task The_factor_is_raised_and_the_new_replica_takes_over()
    {
        InstanceProcess first = await cluster.StartAsync("i1");
        await first.ScalarAsync("CREATE TABLE t AS SELECT generate_series(1, 100) AS id");
        await SaysAsync(first, 1, "has no tier 'cold'; it has default", "replication-factor", "2", "--tier", "cold");
        await SaysAsync(first, 1, "must be between 1 and 31", "replication-factor", "0");
        await SaysAsync(first, 0, "start 1 more instance of tier default", "replication-factor", "2", "--no-wait");
        await SaysAsync(first, 1, "not complete after 2 s", "replication-factor", "2", "--timeout", "2");

        InstanceProcess second = await cluster.StartAsync("i2");
        await SaysAsync(first, 0, "at least 2 in sync", "replication-factor", "2");

        // The newcomer becomes a voter later, and that may take an election.
        await ScenarioCluster.UntilSaysAsync(first, " instance default_1_2: no: the cluster would lose its majority of voters", "status");
        await SaysAsync(first, 1, "has no instance 'i2'; it has default_1_1, default_1_2", "switchover", "i2");
        await SaysAsync(first, 0, "default_1_2 is the primary", "switchover", "default_1_2");
        Assert.Equal("default_1_2", await ScenarioCluster.PatientlyAsync(second, "SELECT current_master_name FROM _pico_replicaset"));
        Assert.Equal(100L, await ScenarioCluster.PatientlyAsync(second, "SELECT count(*) FROM t"));
    }

    [Fact]
    public async Task A_waiting_command_does_not_override_a_later_order()
    {
        InstanceProcess first = await cluster.StartAsync("i1");
        using var waiting = System.Diagnostics.Process.Start(
            new System.Diagnostics.ProcessStartInfo(InstanceProcess.Program, ["replication-factor", "3", "--peer", first.IprotoAddress])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
        while (await waiting.StandardOutput.ReadLineAsync() is { } line && !line.Contains("more instance", StringComparison.Ordinal))
        {
            Assert.DoesNotContain("in sync", line, StringComparison.Ordinal);
        }

        await SaysAsync(first, 0, "start 1 more instance", "replication-factor", "2", "--no-wait");

        Assert.Contains("has replaced the request", await waiting.StandardError.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_drained_replicaset_is_expelled_by_name_and_no_row_is_lost()
    {
        InstanceProcess first = await cluster.StartAsync("i1");
        await first.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 100)");
        await SaysAsync(first, 1, "rebalancer_enabled = true", "drain", "default_1");
        await first.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await ScenarioCluster.UntilSaysAsync(first, "no other replicaset of tier default", "drain", "default_1");

        await cluster.StartAsync("i2");
        await ScenarioCluster.WaitAsync(
            first, "SELECT DISTINCT current_replicaset_name FROM _pico_bucket ORDER BY 1", "default_1", "default_2");
        await SaysAsync(first, 0, "default_2 has no buckets", "drain", "default_2");
        await SaysAsync(first, 1, "has no instance 'default_2_9'", "expel", "default_2_9");
        await SaysAsync(first, 0, "instance default_2_1 is expelled", "expel", "default_2_1", "--force");
        Assert.Equal(100L, await ScenarioCluster.PatientlyAsync(first, "SELECT count(*) FROM t"));
    }

    [Fact]
    public async Task A_replicaset_works_under_the_name_of_one_that_was_expelled_in_a_later_term()
    {
        const string owners = "SELECT DISTINCT current_replicaset_name FROM _pico_bucket ORDER BY 1";
        InstanceProcess first = await cluster.StartAsync("i1");
        await first.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 100)");
        await cluster.StartAsync("old");
        await cluster.StartAsync("heir", "--replicaset-name", "default_2");
        await ScenarioCluster.UntilSaysAsync(first, "default_2_2 is the primary", "switchover", "default_2_2");
        await ScenarioCluster.UntilSaysAsync(first, "instance default_2_1 is expelled", "expel", "default_2_1", "--force");
        await ScenarioCluster.UntilSaysAsync(first, "instance default_2_2 is expelled", "expel", "default_2_2", "--force");

        await cluster.StartAsync("new");
        await first.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");

        await ScenarioCluster.WaitAsync(first, owners, "default_1", "default_2");
        Assert.Equal(100L, await ScenarioCluster.PatientlyAsync(first, "SELECT count(*) FROM t"));
    }

    /// <summary>Reading a log takes as much memory as its largest transaction.</summary>
    [Fact]
    public async Task A_command_does_not_make_the_instance_read_its_log()
    {
        InstanceProcess only = await cluster.StartAsync("i1");
        await only.ScalarAsync("CREATE TABLE t AS SELECT g, md5(g::text) FROM generate_series(1, 200000) g");
        long BytesRead() => long.Parse(File.ReadLines($"/proc/{only.ProcessId}/io").First()["rchar:".Length..]);
        long before = BytesRead();
        await SaysAsync(only, 0, "default_1_1 is the primary", "switchover", "default_1_1");
        Assert.InRange(BytesRead() - before, 0, 1 << 20);
    }

    private static async Task SaysAsync(InstanceProcess peer, int expected, string text, params string[] command)
    {
        (int exitCode, string output, string errors) =
            await Peer.RunAsync(InstanceProcess.Program, [.. command, "--peer", peer.IprotoAddress]);
        Assert.True(exitCode == expected && (output + errors).Contains(text, StringComparison.Ordinal), $"{exitCode}: {output}{errors}");
    }
}
