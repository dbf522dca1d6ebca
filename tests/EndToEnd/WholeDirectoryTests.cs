using System.Text.RegularExpressions;
using Picodata.EndToEnd.Cluster;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Directories that people copy, restore and clean up: each serves all that was committed, or tells what is wrong and what to type; and that works.</summary>
[Trait("turn", "5")]
public sealed class WholeDirectoryTests : IDisposable
{
    private const string Content = "SELECT count(*) FROM t";

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    /// <summary>A copy is tried, and made again by the same command.</summary>
    [Fact]
    [Trait("peer", "rsync")]
    public async Task A_copy_made_again_over_one_that_was_served_is_refused_and_mended_as_it_says()
    {
        using InstanceProcess live = await StartAsync("live", rows: 50);
        string path = directory.Sub("copy");
        await RsyncAsync(live.Directory, path);
        using InstanceProcess copy = await InstanceProcess.StartAsync(path);
        await copy.ScalarAsync("INSERT INTO t SELECT g FROM generate_series(1001, 1010) g");
        await copy.ScalarAsync("CHECKPOINT");
        Assert.Equal(0, await copy.StopAsync());
        await live.ScalarAsync("INSERT INTO t SELECT g FROM generate_series(51, 90) g");
        await RsyncAsync(live.Directory, path);

        string refusal = await RefusedAsync(copy, "TWO_HISTORIES");
        string command = Regex.Matches(refusal, @"\(cd .*/\)")[1].Value; // the first one keeps what the copy had, the second what was copied last
        (int exitCode, _, string errors) = await Peer.RunAsync("/bin/sh", ["-c", command]);
        Assert.True(exitCode == 0, errors);
        await copy.StartAgainAsync();
        Assert.Equal(90L, await copy.ScalarAsync(Content));
    }

    /// <summary><c>rm *.xlog</c> frees a disk.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task A_directory_without_its_logs_is_refused_and_starts_without_them_when_told_to()
    {
        using InstanceProcess instance = await StartAsync("i1", rows: 50);
        await instance.ScalarAsync("CHECKPOINT");
        await instance.ScalarAsync("INSERT INTO t VALUES (51)");
        instance.Kill();
        DeleteLogs(instance);
        Assert.Contains("--recover-to-gap", await RefusedAsync(instance, "VCLOCK_GAP"), StringComparison.Ordinal);
        instance.Reconfigure("--recover-to-gap");
        await instance.StartAgainAsync();
        Assert.Equal(50L, await instance.ScalarAsync(Content));
        instance.Kill();
        instance.Reconfigure();
        await instance.StartAgainAsync();
        Assert.Equal(50L, await instance.ScalarAsync(Content));
    }

    /// <summary>What it has given up it had acknowledged: it must not answer for the rows before it has them again.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task A_member_that_gave_up_its_logs_gets_the_rows_from_the_others()
    {
        using var cluster = new ScenarioCluster();
        InstanceProcess first = await cluster.StartAsync("i1", "--init-replication-factor", "2", "--failure-domain", "zone=a");
        InstanceProcess second = await cluster.StartAsync("i2", "--failure-domain", "zone=b");
        await first.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY)");
        await first.ScalarAsync("INSERT INTO t SELECT g FROM generate_series(1, 50) g");
        await ScenarioCluster.InSyncAsync(first, 2);
        await first.ScalarAsync("CHECKPOINT");
        await first.ScalarAsync("INSERT INTO t VALUES (51)");
        first.Kill();
        DeleteLogs(first);
        first.Reconfigure("--failure-domain", "zone=a", "--recover-to-gap");
        await first.StartAgainAsync();
        Assert.Equal(51L, await ScenarioCluster.PatientlyAsync(first, Content));
        Assert.Contains(first.LogLines(), line => line.Contains("they will be copied again from the primary", StringComparison.Ordinal));

        // the other one has no snapshot of its own yet: the cluster's catalog was in its logs, too
        await ScenarioCluster.InSyncAsync(first, 2);
        second.Kill();
        DeleteLogs(second);
        second.Reconfigure("--failure-domain", "zone=b", "--recover-to-gap");
        await second.StartAgainAsync();
        Assert.Equal(51L, await ScenarioCluster.PatientlyAsync(second, Content));
    }

    /// <summary>Backup programs restore a directory with its whole path.</summary>
    [Fact]
    [Trait("peer", "rsync")]
    public async Task A_folder_around_the_data_is_no_place_for_a_new_instance()
    {
        using InstanceProcess instance = await StartAsync("live", rows: 5);
        string below = directory.Sub("restored/srv/picodata/live");
        Directory.CreateDirectory(below);
        await RsyncAsync(instance.Directory, below);
        string[] refusals =
        [
            (await InstanceProcess.StartRefusedAsync(directory.Sub("restored"))).Output,
            await Peer.PicodataAsync(1, "restore", "--path", directory.Sub("restored"), "--instance-dir", directory.Sub("new")),
            await Peer.PicodataAsync(2, "inspect", directory.Sub("restored")),
        ];
        Assert.All(refusals, refusal => Assert.Contains(below, refusal, StringComparison.Ordinal));
        using InstanceProcess restored = await InstanceProcess.StartAsync(below);
        Assert.Equal(5L, await restored.ScalarAsync(Content));
    }

    private static void DeleteLogs(InstanceProcess instance)
    {
        foreach (string log in Directory.GetFiles(instance.Directory, "*.xlog"))
        {
            File.Delete(log);
        }
    }

    private static async Task RsyncAsync(string from, string to)
    {
        (int exitCode, _, string errors) = await Peer.RunAsync(Peer.Require("rsync"), ["-r", from + "/", to]);
        Assert.True(exitCode is 0 or 23, errors); // 23: sockets are left out
    }

    private async Task<InstanceProcess> StartAsync(string name, int rows)
    {
        InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub(name));
        await instance.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY)");
        await instance.ScalarAsync($"INSERT INTO t SELECT g FROM generate_series(1, {rows}) g");
        return instance;
    }

    /// <summary>A start, an inspection and a restore of it refuse the directory alike; gives the start's words.</summary>
    private async Task<string> RefusedAsync(InstanceProcess instance, string kind)
    {
        (int exitCode, string output) = await instance.RefusesAsync();
        Assert.Equal(1, exitCode);
        Assert.Contains($"picodata: {kind}", output, StringComparison.Ordinal);
        Assert.Contains($"DAMAGE {kind}", await Peer.PicodataAsync(1, "inspect", instance.Directory), StringComparison.Ordinal);
        Assert.Contains($"picodata: {kind}", await Peer.PicodataAsync(1, "restore", "--path", instance.Directory, "--instance-dir", directory.Sub("new")), StringComparison.Ordinal);
        return output[output.IndexOf("picodata: ", StringComparison.Ordinal)..];
    }
}
