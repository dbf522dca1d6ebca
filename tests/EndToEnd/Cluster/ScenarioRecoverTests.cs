using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary><c>picodata recover</c>: a majority is gone, and an operator has to decide.</summary>
public sealed partial class ScenarioRecoverTests : IDisposable
{
    private const string Count = "SELECT count(*) FROM rows";

    private readonly ScenarioCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    [Trait("speed", "long")]
    public async Task What_is_left_is_shown_first_and_begins_anew_when_the_plan_is_confirmed()
    {
        InstanceProcess first = await cluster.StartAsync("i1", "--init-replication-factor", "3");
        InstanceProcess second = await cluster.StartAsync("i2");
        InstanceProcess third = await cluster.StartAsync("i3");
        InstanceProcess fourth = await cluster.StartAsync("i4");
        await ScenarioCluster.InSyncAsync(first, 4);
        await first.ScalarAsync("CREATE TABLE rows (id INT PRIMARY KEY)");
        await second.ScalarAsync("INSERT INTO rows SELECT g FROM generate_series(1, 500) AS x(g)");
        (int exitCode, string output) = await RecoverAsync("--instance-dir", third.Directory);
        Assert.True(exitCode == 1 && output.Contains("the cluster is running", StringComparison.Ordinal), output);

        // two of three voters are lost; one member with the rows is left, and one that has none
        first.Kill();
        second.Kill();
        await ScenarioCluster.UntilSaysAsync(fourth, "NO LEADER", "status");
        (exitCode, output) = await RecoverAsync("--plan", "--instance-dir", third.Directory);
        Assert.True(exitCode == 0, output);
        Assert.Contains("1 of 3 voters answer; a majority is 2", output);
        Assert.Contains("default_1_3 was in sync", output);
        Assert.Contains($"1. default_1_3 ({third.IprotoAddress}) creates a new cluster with its rows", output);
        Assert.Contains("excluded permanently: default_1_1, default_1_2;", output);
        string plan = Plan().Match(output).Groups[1].Value;

        (exitCode, output) = await RecoverAsync("--peer", third.IprotoAddress, "--execute", "00000000");
        Assert.True(exitCode == 1 && output.Contains("nothing was done", StringComparison.Ordinal), output);
        (exitCode, output) = await RecoverAsync("--peer", third.IprotoAddress, "--execute", plan);
        Assert.True(exitCode == 0 && output.Contains("DONE", StringComparison.Ordinal), output);

        // the same processes go on, the one without rows as a replica
        Assert.Equal(500L, await ScenarioCluster.PatientlyAsync(third, Count));
        await ScenarioCluster.PatientlyAsync(fourth, "INSERT INTO rows VALUES (501)");
        await ScenarioCluster.InSyncAsync(third, 2);
        await ScenarioCluster.PlacedAsync(third, "default_1_1|default_1", "default_1_3|default_1");
        Assert.Contains("was given up by its operator", (await second.RefusesAsync()).Output);

        // and go on being members of the new cluster
        fourth.Kill();
        await fourth.StartAgainAsync();
        Assert.Equal(501L, await ScenarioCluster.PatientlyAsync(fourth, Count));
    }

    /// <summary>
    /// P6 without a replica: the only instance of a replicaset comes back from an older copy. It neither serves nor rules, however often it is started, until the operator has read what is missing and wants to go on.
    /// </summary>
    [Fact]
    [Trait("speed", "long")]
    public async Task An_old_copy_without_a_partner_goes_on_only_when_the_operator_gives_up_what_it_lacks()
    {
        InstanceProcess first = await cluster.StartAsync("i1", "--init-replication-factor", "1");
        InstanceProcess second = await cluster.StartAsync("i2");
        await cluster.StartAsync("i3");
        await first.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await first.ScalarAsync("CREATE TABLE rows (id INT PRIMARY KEY, v INT) DISTRIBUTED BY (id)");
        await first.ScalarAsync("INSERT INTO rows SELECT g, 1 FROM generate_series(1, 500) AS x(g)");
        await ScenarioCluster.UntilSaysAsync(first, "default_2: 1000 of 3000", "status");
        await HotCopier.CopyAsync(second.Directory, cluster.Sub("copy"), 1, new Random(1), TimeSpan.FromSeconds(1));
        await first.ScalarAsync("UPDATE rows SET v = 2");
        second.Kill();
        Directory.Delete(second.Directory, recursive: true);
        Directory.Move(cluster.Sub("copy"), second.Directory);
        for (int start = 0; start < 2; start++)
        {
            await second.StartAgainAsync();
            await ScenarioCluster.UntilSaysAsync(first, "default_2_1 was restored from an older copy; if there is no newer copy", "status");
            await Assert.ThrowsAsync<Npgsql.PostgresException>(() => first.ScalarAsync(Count));
            second.Kill();
        }

        await second.StartAgainAsync();
        await ScenarioCluster.UntilSaysAsync(first, "default_2_1 was restored from an older copy; if there is no newer copy", "status");
        (int exitCode, string output) = await RecoverAsync("--plan", "--peer", first.IprotoAddress);
        Assert.True(exitCode == 0 && output.Contains("MAY BE MISSING: commits that default_2 acknowledged after LSN", StringComparison.Ordinal), output);
        (exitCode, output) = await RecoverAsync("--peer", first.IprotoAddress, "--execute", Plan().Match(output).Groups[1].Value);
        Assert.True(exitCode == 0 && output.Contains("DONE", StringComparison.Ordinal), output);

        Assert.Equal(500L, await ScenarioCluster.PatientlyAsync(first, Count));
        Assert.Equal(["1", "2"], await ScenarioCluster.RowsAsync(first, "SELECT DISTINCT v FROM rows ORDER BY v"));
        await ScenarioCluster.PatientlyAsync(first, "UPDATE rows SET v = 3");
        second.Kill();
        await second.StartAgainAsync();
        Assert.Equal(500L, await ScenarioCluster.PatientlyAsync(first, $"{Count} WHERE v = 3"));
        (exitCode, output) = await RecoverAsync("--plan", "--peer", first.IprotoAddress);
        Assert.True(exitCode == 1 && output.Contains("the cluster is running", StringComparison.Ordinal), output);
    }

    private static async Task<(int ExitCode, string Output)> RecoverAsync(params string[] arguments)
    {
        (int exitCode, string output, string errors) = await Peer.RunAsync(InstanceProcess.Program, ["recover", .. arguments]);
        return (exitCode, output + errors);
    }

    [GeneratedRegex("--execute ([0-9a-f]{8})")]
    private static partial Regex Plan();
}
