using System.Text.RegularExpressions;
using Picodata.EndToEnd.Watching;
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
    [InlineData("Airflow")]
    [InlineData("Hangfire")]
    [InlineData("Marten")]
    [InlineData("PgBoss")]
    [InlineData("Prefect")]
    [InlineData("Wolverine")]
    public async Task An_application_runs_on_one_replicaset(string application)
    {
        Installed("complete");
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await RunAsync(application, "begin", instance);
    }

    [Theory]
    [InlineData("Airflow", "log")]
    [InlineData("Gitea", "comment")]
    [InlineData("Hangfire", "hangfire.job")]
    [InlineData("Marten", "mt_doc_person")]
    [InlineData("MLflow", "metrics")]
    [InlineData("PgBoss", "boss.queue")]
    [InlineData("Prefect", "events")]
    [InlineData("Redmine", "issues")]
    [InlineData("Unleash", "features")]
    [InlineData("Wolverine", "baskets")]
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

    [Fact]
    public async Task Applications_run_in_databases_that_are_placed_at_different_replicasets_and_change_places()
    {
        Installed("complete");
        string[] doors = [.. Enumerable.Range(0, 3).Select(_ => $"127.0.0.1:{Ports.Next()}")];
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(
            directory.Sub("c"), 1, ClusterProcesses.Apart(3).Select((plan, i) => plan with { Arguments = Scraped.Listen(doors[i]) }));
        (InstanceProcess home, InstanceProcess second, InstanceProcess third) = (cluster["i1"], cluster["i2"], cluster["i3"]);
        await RunAsync("Gitea", "begin", second, "default_2");
        await RunAsync("Redmine", "begin", third, "default_3");
        await UntilArrivedAsync("gitea default_2, redmine default_3");
        foreach (string door in doors[1..])
        {
            Scraped counts = await Scraped.FromAsync(door);
            Console.WriteLine($"{counts.Sum("pico_sql_direct_statements_total")} direct statements; at the home: "
                + string.Join(", ", counts.Series("pico_sql_home_transactions_total").Where(reason => reason.Value > 0)));
            Assert.InRange(counts.Sum("pico_sql_direct_statements_total"), 100, double.MaxValue);
            Assert.InRange(counts.Sum("pico_sql_direct_blocks_total"), 5, double.MaxValue);
        }

        await home.ScalarAsync("ALTER DATABASE gitea SET REPLICASET default_3; ALTER DATABASE redmine SET REPLICASET default_2");
        await Task.WhenAll(RunAsync("Gitea", "again", second), RunAsync("Redmine", "again", third));

        await UntilArrivedAsync("gitea default_3, redmine default_2");
        Assert.Equal(0L, await home.ScalarAsync("SELECT sum(home_tables)::int8 FROM _pico_placement"));

        Task UntilArrivedAsync(string places) => cluster.UntilAsync(places, async () => places == await home.ScalarAsync(
            "SELECT string_agg(database || ' ' || replicaset, ', ' ORDER BY database) FROM _pico_placement "
            + "WHERE pending_tables = 0 AND arrived_tables > 50") as string, TimeSpan.FromMinutes(5));
    }

    private static async Task<bool> IsSpreadAsync(InstanceProcess instance, string application, string table)
    {
        (_, string output, _) = await Peer.PsqlAsync(instance, $"EXPLAIN ANALYZE SELECT * FROM {table}", "-d", application.ToLowerInvariant());
        return ReplicasetWithRows().Count(output) == 2;
    }

    private async Task RunAsync(string application, string step, InstanceProcess instance, params string[] more)
    {
        Peer.Require("psql");
        string program = Path.Combine(InstanceProcess.Root, "tests", "Applications", application + ".py");
        string folder = Directory.CreateDirectory(files.Sub(application)).FullName;

        // Gitea runs as another user.
        File.SetUnixFileMode(files.Path, File.GetUnixFileMode(files.Path) | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
        (int exitCode, string output, string errors) = await Peer.RunAsync(
            "env", ["-C", folder, "timeout", SecondsMax, Installed("conda/bin/python"), "-B", program, step, .. more],
            instance.ClientVariables);
        Assert.True(exitCode == 0 && output.EndsWith("done\n", StringComparison.Ordinal), $"{step} ended with {exitCode}:\n{output}{errors}\n{instance.LogTail()}");
    }

    [GeneratedRegex(@"default_\d: rows=[1-9]")]
    private static partial Regex ReplicasetWithRows();
}
