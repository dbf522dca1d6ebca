using Xunit;

namespace Picodata.EndToEnd;

/// <summary>A restore that succeeds says so when the administrator is likely to want more than it has brought back.</summary>
[Trait("speed", "slow")]
public sealed class RestoreWarningTests : IAsyncLifetime
{
    private readonly ArchivedCluster cluster = new();

    public async ValueTask InitializeAsync()
    {
        await cluster.StartAsync(replicasets: 1);
        await cluster.Home.ScalarAsync("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 100)");
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task A_forgotten_archive_is_named_and_so_is_its_cluster_after_a_start()
    {
        await cluster.Home.ScalarAsync("BACKUP");
        await cluster.Home.ScalarAsync("INSERT INTO t SELECT generate_series(101, 1000)");
        await cluster.UntilArchivedAsync();
        object? name = await cluster.Home.ScalarAsync("SELECT value #>> '{}' FROM _pico_property WHERE key = 'cluster_name'");
        cluster.Kill();
        string config = cluster.Directory.Sub("i1.yaml");
        await File.WriteAllTextAsync(config, $"""
            cluster:
              name: {name}
            instance:
              instance_dir: {cluster.Directory.Sub("new")}
              archive_dir: {cluster.Archive}
            """, TestContext.Current.CancellationToken);

        string forgotten = await Peer.PicodataAsync(0, "restore", "--path", cluster.Backups, "--config", config);
        Assert.Contains($"run the command again with --archive {cluster.Archive} --replace", forgotten, StringComparison.Ordinal);

        InstanceProcess young = cluster.Launch("new", "--backup-dir", cluster.Backups, "--archive-dir", cluster.Archive);
        await young.UntilReadyAsync();
        await cluster.Processes.UntilAsync("the new cluster has a backup", async () =>
            (await Peer.PicodataAsync(0, "backup", "list", cluster.Backups)).Split('\n').Count(line => line.Contains("full")) == 2);
        await young.StopAsync();
        string again = await Peer.PicodataAsync(0, [.. cluster.Restore, "--config", config, "--replace"]);
        string former = again.Split("whose archive goes further (--cluster ")[1][..36];

        (InstanceProcess whole, string output) = await cluster.RestoreAsync("whole", 0, [.. cluster.Restore, "--cluster", former]);
        Assert.Equal(1000L, await whole.ScalarAsync("SELECT count(*) FROM t"));
        Assert.DoesNotContain("--archive was not given", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_backup_of_tables_that_wait_for_their_rows_names_the_backup_that_has_these()
    {
        string first = (string)(await cluster.Home.ScalarAsync("BACKUP"))!;
        string[] restore = ["restore", "--path", Path.Combine(cluster.Backups, first)];
        (InstanceProcess waiting, _) = await cluster.RestoreAsync("waiting", 0, [.. restore, "--rows-later"]);
        string shelf = Path.Combine(waiting.Directory, "backup"), warning = $"still wait for `picodata restore --path .../{first} --rows`";
        string hollow = Path.Combine(shelf, (string)(await waiting.ScalarAsync("BACKUP"))!);

        Assert.Contains(warning, await Peer.PicodataAsync(0, "backup", "show", hollow), StringComparison.Ordinal);
        string output = await Peer.PicodataAsync(0, "restore", "--path", hollow, "--instance-dir", cluster.Directory.Sub("hollow"));
        Assert.Contains(warning, output, StringComparison.Ordinal);

        await Peer.PicodataAsync(0, [.. restore, "--rows", "--peer", waiting.IprotoAddress]);
        string whole = Path.Combine(shelf, (string)(await waiting.ScalarAsync("BACKUP"))!);
        Assert.DoesNotContain(warning, await Peer.PicodataAsync(0, "backup", "show", whole), StringComparison.Ordinal);
    }
}
