using System.Diagnostics;
using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>All directories of a cluster are put somewhere else: new disks, new machines, volumes from snapshots. Then the same commands are said there.</summary>
[Trait("turn", "1")]
public sealed partial class MovedClusterTests : IDisposable
{
    private const string Content = "SELECT count(*)::text || ' ' || sum(id)::text FROM rows";

    /// <summary>From the last copy to the first answer.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private readonly ScenarioCluster cluster = new();

    public enum End
    {
        Stopped,
        Killed,
        CopiedWhileRunning,
    }

    public static TheoryData<int, int, End> Shapes
    {
        get
        {
            var shapes = new TheoryData<int, int, End>();
            foreach (End end in Enum.GetValues<End>())
            {
                for (int shape = 0; shape < 9; shape++)
                {
                    shapes.Add(3 + (shape / 3), 1 + (shape % 3), end);
                }
            }

            return shapes;
        }
    }

    public void Dispose() => cluster.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Stopped_cleanly_it_goes_on_by_itself_as_a_cluster_of_its_own()
    {
        InstanceProcess[] instances = await BeginAsync(3, 1);
        object? uuid = await UuidAsync(instances[0]);
        string content = (string)(await instances[0].ScalarAsync(Content))!;
        await MoveAsync(instances, End.Stopped);
        await Task.WhenAll(instances.Select(instance => instance.StartAgainAsync()));
        Assert.Equal(content, await ScenarioCluster.PatientlyAsync(instances[1], Content));
        Assert.NotEqual(uuid, await UuidAsync(instances[0]));
        await ScenarioCluster.OnlineAsync(instances[0], 3);

        // an old machine comes back where the new one was: it is told, changes nothing, and nobody is advised to delete what it has
        await instances[2].StopAsync();
        string moved = instances[2].Directory + ".moved";
        Directory.Move(instances[2].Directory, moved);
        Directory.Move(instances[2].Directory + ".old", instances[2].Directory);
        (int exitCode, string output) = await instances[2].RefusesAsync();
        Assert.NotEqual(0, exitCode);
        Assert.Contains("was given up by its operator", output);
        Assert.Contains("keep it", output);

        // and the new one has its place still
        Directory.Move(instances[2].Directory, instances[2].Directory + ".old");
        Directory.Move(moved, instances[2].Directory);
        await instances[2].StartAgainAsync();
        Assert.Equal(content, await ScenarioCluster.PatientlyAsync(instances[2], Content));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("speed", "slow")]
    public async Task A_replica_follows_a_copy_that_begins_anew_at_an_address_it_has_never_heard_of(bool isCopiedToo)
    {
        InstanceProcess[] instances = await BeginAsync(3, 2);
        await ScenarioCluster.InSyncAsync(instances[0], 3);
        await instances[1].StopAsync();
        await ScenarioCluster.PatientlyAsync(instances[0], "INSERT INTO rows VALUES (1000001)");
        string content = (string)(await instances[0].ScalarAsync(Content))!;
        instances[0].Kill();
        instances[2].Kill();
        InstanceProcess copy = await CopyAsync(instances[0], "copy"), replica = isCopiedToo ? await CopyAsync(instances[1], "second") : instances[1];

        // its first start is cut off; the same command goes on
        copy.Launch();
        await ScenarioCluster.LoggedAsync(copy, "may be older than what this instance has acknowledged");
        copy.Kill();
        copy.Launch();
        replica.Launch();

        string[] recover = ["recover", "--peer", $"{copy.IprotoAddress},{replica.IprotoAddress}"];
        string told = "";
        for (var watch = Stopwatch.StartNew(); !told.Contains("default_1_2: join as replicas", StringComparison.Ordinal);)
        {
            Assert.True(watch.Elapsed < Limit * 2, told);
            (_, told, _) = await Peer.RunAsync(InstanceProcess.Program, [.. recover, "--plan"]);
        }

        (int exitCode, string output, _) = await Peer.RunAsync(InstanceProcess.Program, [.. recover, "--execute", Plan().Match(told).Groups[1].Value]);
        Assert.True(exitCode == 0 && output.Contains("default_1_2 joins it and keeps its rows", StringComparison.Ordinal), output);
        Assert.Equal(content, await ScenarioCluster.PatientlyAsync(replica, Content));
    }

    [Theory]
    [Trait("speed", "long")]
    [MemberData(nameof(Shapes))]
    public async Task Every_shape_serves_all_rows_within_half_a_minute(int count, int factor, End end)
    {
        InstanceProcess[] instances = await BeginAsync(count, factor);
        string content = (string)(await instances[0].ScalarAsync(Content))!;
        await MoveAsync(instances, end);
        var watch = Stopwatch.StartNew();
        foreach (InstanceProcess instance in instances)
        {
            instance.Launch();
        }

        if (end != End.Stopped)
        {
            // a plan that was read before all had started is another plan, and is refused
            string told = "";
            while (told.Split('\n').Count(line => line.Contains("  answers", StringComparison.Ordinal)) < count)
            {
                Assert.True(watch.Elapsed < Limit, told);
                told = await ScenarioCluster.UntilSaysAsync(instances[0], "--execute", "recover", "--plan");
            }

            string plan = Plan().Match(told).Groups[1].Value;
            (int exitCode, string output) = await ScenarioCluster.CommandAsync(instances[0], "recover", "--execute", plan);
            Assert.True(exitCode == 0 && output.Contains("DONE", StringComparison.Ordinal), output);
        }

        Assert.Equal(content, await ScenarioCluster.PatientlyAsync(instances[0], Content));
        Assert.True(watch.Elapsed < Limit, $"the first answer came after {watch.Elapsed.TotalSeconds:F0} s");
        await Task.WhenAll(instances.Select(instance => instance.UntilReadyAsync()));
        Assert.Equal(content, await ScenarioCluster.PatientlyAsync(instances[^1], Content));
        await ScenarioCluster.PatientlyAsync(instances[^1], "INSERT INTO rows VALUES (1000001)");
    }

    private static Task<object?> UuidAsync(InstanceProcess at) => ScenarioCluster.PatientlyAsync(at, "SELECT value FROM _pico_property WHERE key = 'cluster_uuid'");

    /// <summary>A copy of a stopped instance's directory, with addresses of its own.</summary>
    private async Task<InstanceProcess> CopyAsync(InstanceProcess original, string name)
    {
        InstanceProcess copy = cluster.Planned(name);
        File.Delete(original.AdminSocket);
        Assert.Equal(0, (await Peer.RunAsync(Peer.Require("cp"), ["-r", original.Directory + "/.", copy.Directory])).ExitCode);
        return copy;
    }

    /// <summary>Rows are spread where there are several replicasets.</summary>
    private async Task<InstanceProcess[]> BeginAsync(int count, int factor)
    {
        var instances = new List<InstanceProcess>();
        for (int number = 1; number <= count; number++)
        {
            string[] first = number == 1 ? ["--init-replication-factor", $"{factor}"] : [];
            instances.Add(await cluster.StartAsync($"i{number}", [.. first, "--failure-domain", $"zone=z{number}"]));
        }

        await ScenarioCluster.OnlineAsync(instances[0], count);
        await instances[0].ScalarAsync("CREATE TABLE rows (id INT PRIMARY KEY) DISTRIBUTED BY (id)");
        await instances[0].ScalarAsync("INSERT INTO rows SELECT g FROM generate_series(1, 3000) AS x(g)");
        if (count / factor > 1)
        {
            await instances[0].ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
            await ScenarioCluster.UntilSaysAsync(instances[0], $"default_{count / factor}: {3000 / (count / factor)} of 3000", "status");
        }

        return [.. instances];
    }

    /// <summary>Each directory is another one behind this, with the same path; the old one stands beside it as <c>.old</c>.</summary>
    private static async Task MoveAsync(InstanceProcess[] instances, End end)
    {
        if (end == End.CopiedWhileRunning)
        {
            foreach (InstanceProcess instance in instances)
            {
                await HotCopier.CopyAsync(instance.Directory, instance.Directory + ".copy", 1, new Random(1), TimeSpan.FromSeconds(1));
            }
        }

        if (end == End.Stopped)
        {
            await Task.WhenAll(instances.Select(instance => instance.StopAsync()));
        }
        else
        {
            foreach (InstanceProcess instance in instances)
            {
                instance.Kill();
            }
        }

        foreach (InstanceProcess instance in instances)
        {
            string old = instance.Directory + ".old";
            Directory.Move(instance.Directory, old);
            File.Delete(Path.Combine(old, "admin.sock"));
            if (end == End.CopiedWhileRunning)
            {
                Directory.Move(instance.Directory + ".copy", instance.Directory);
            }
            else
            {
                (int exitCode, _, string errors) = await Peer.RunAsync(Peer.Require("cp"), ["-r", old, instance.Directory]);
                Assert.True(exitCode == 0, errors);
            }
        }
    }

    [GeneratedRegex("--execute ([0-9a-f]{8})")]
    private static partial Regex Plan();
}
