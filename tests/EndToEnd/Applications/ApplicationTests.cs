using System.Text.RegularExpressions;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Applications;

/// <summary>
/// Runs the programs of tests/Applications, each of which drives a whole application and asserts its answers.
/// .ci/install-applications installs the applications.
/// </summary>
[Trait("speed", "long")]
[Trait("peer", "applications")]
public sealed partial class ApplicationTests : IDisposable
{
    private const string SecondsMax = "1800";

    private readonly TempDirectory directory = new(), files = new();

    /// <summary>Path of something that .ci/install-applications makes.</summary>
    internal static string Installed(string name)
    {
        string path = Path.Combine(InstanceProcess.Root, "artifacts", "applications", name);
        if (!Path.Exists(path))
        {
            PeerProgram.Miss($"{path} is missing (.ci/install-applications makes it)");
        }

        return path;
    }

    public void Dispose()
    {
        directory.Dispose();
        files.Dispose();
    }

    [Theory]
    [InlineData("Gitea", "comment")]
    [InlineData("MLflow", "metrics")]
    [InlineData("Redmine", "issues")]
    [InlineData("Unleash", "features")]
    public async Task An_application_runs_on_two_replicasets_and_outlasts_kill_and_restore(string application, string table)
    {
        string backup;
        Installed("complete");
        await using (ClusterProcesses cluster = await ClusterProcesses.StartTwoReplicasetsAsync(directory.Sub("c")))
        {
            InstanceProcess home = cluster["i1"];
            await RunAsync(application, "begin", home);
            await cluster.UntilAsync($"both replicasets have rows of {table}", () => IsSpreadAsync(home, application, table));
            backup = Path.Combine(home.Directory, "backup", (string)(await home.ScalarAsync("BACKUP"))!);

            cluster.Kill("i1");
            cluster.Kill("i2");
            await Task.WhenAll(cluster.StartAgainAsync("i1"), cluster.StartAgainAsync("i2"));
            await cluster.UntilAsync("both replicasets answer", () => IsSpreadAsync(home, application, table));
            await RunAsync(application, "again", home);
        }

        await Peer.PicodataAsync(0, "restore", "--path", backup, "--instance-dir", directory.Sub("new"));
        using InstanceProcess restored = await InstanceProcess.StartAsync(directory.Sub("new"));
        await RunAsync(application, "again", restored);
    }

    private static async Task<bool> IsSpreadAsync(InstanceProcess instance, string application, string table)
    {
        (_, string output, _) = await Peer.PsqlAsync(instance, $"EXPLAIN ANALYZE SELECT * FROM {table}", "-d", application.ToLowerInvariant());
        return ReplicasetWithRows().Count(output) == 2;
    }

    private async Task RunAsync(string application, string step, InstanceProcess instance)
    {
        Peer.Require("psql");
        string program = Path.Combine(InstanceProcess.Root, "tests", "Applications", application + ".py");
        (int exitCode, string output, string errors) = await Peer.RunAsync(
            "env", ["-C", files.Path, "timeout", SecondsMax, Installed("conda/bin/python"), "-B", program, step], instance.ClientVariables);
        Assert.True(exitCode == 0 && output.EndsWith("done\n", StringComparison.Ordinal), $"{step} ended with {exitCode}:\n{output}{errors}\n{instance.LogTail()}");
    }

    [GeneratedRegex(@"default_\d: rows=[1-9]")]
    private static partial Regex ReplicasetWithRows();
}
