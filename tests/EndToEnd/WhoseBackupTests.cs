using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Several clusters with one directory of backups and one archive, whole machines lost, and copies put back: each gets its own rows, all of them, or is told what is missing.</summary>
[Trait("turn", "1")]
public sealed class WhoseBackupTests : IDisposable
{
    private readonly TempDirectory directory = new();
    private readonly List<InstanceProcess> instances = [];

    private string Shelf => directory.Sub("shelf");

    private string Archive => directory.Sub("archive");

    public void Dispose()
    {
        instances.ForEach(instance => instance.Dispose());
        directory.Dispose();
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Each_of_two_clusters_comes_back_with_its_own_rows()
    {
        foreach (string name in new[] { "shop", "bank" })
        {
            InstanceProcess instance = await BeginAsync(name, name);
            await instance.ScalarAsync($"CREATE TABLE of_{name} (id INT PRIMARY KEY); INSERT INTO of_{name} VALUES (1)");
            await instance.ScalarAsync("BACKUP");
            await instance.ScalarAsync($"INSERT INTO of_{name} VALUES (2)");
            Assert.Equal(0, await instance.StopAsync());
            Directory.Delete(instance.Directory, recursive: true);
        }

        string[] restore = ["restore", "--path", Shelf, "--archive", Archive];
        string refusal = await Peer.PicodataAsync(1, [.. restore, "--instance-dir", directory.Sub("new")]);
        Assert.Contains("several clusters", refusal, StringComparison.Ordinal);
        Assert.Contains("--cluster", refusal, StringComparison.Ordinal);
        Assert.Contains("several clusters", await Peer.PicodataAsync(1, "backup", "prune", Shelf, "--keep", "1"), StringComparison.Ordinal);
        Assert.Contains("no backup of cluster stock", await Peer.PicodataAsync(1, [.. restore, "--cluster", "stock", "--instance-dir", directory.Sub("new")]), StringComparison.Ordinal);
        await Peer.PicodataAsync(0, "backup", "prune", Shelf, "--keep", "1", "--cluster", "bank", "--archive", Archive);
        Assert.Equal(2, (await Peer.PicodataAsync(0, "backup", "list", Shelf)).Split('\n').Count(line => line.Contains("  cluster ", StringComparison.Ordinal)));
        Assert.Single((await Peer.PicodataAsync(0, "backup", "list", Shelf, "--cluster", "shop")).Split('\n', StringSplitOptions.RemoveEmptyEntries));

        await Peer.PicodataAsync(0, [.. restore, "--config", Configuration("shop")]);
        InstanceProcess shop = await BeginAsync("shop", "shop");
        Assert.Equal(2L, await shop.ScalarAsync("SELECT count(*) FROM of_shop"));
    }

    /// <summary>All machines of a cluster are lost; on the new ones somebody says the same, in whatever order.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task The_same_command_on_new_machines_makes_one_cluster()
    {
        InstanceProcess first = Planned("i1", "shop", replicationFactor: 2), second = Planned("i2", "shop", replicationFactor: 2, peer: first);
        await first.StartAgainAsync();
        await second.StartAgainAsync();
        await first.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)");
        string backup = Path.Combine(Shelf, (string)(await first.ScalarAsync("BACKUP"))!);
        foreach (InstanceProcess lost in new[] { first, second })
        {
            lost.Kill();
            Directory.Delete(lost.Directory, recursive: true);
        }

        Assert.Contains("is ready for an instance that joins", await Peer.PicodataAsync(0, "restore", "--path", backup, "--config", Configuration("i2")), StringComparison.Ordinal);
        Assert.Contains("compared with the backup's own count", await Peer.PicodataAsync(0, "restore", "--path", backup, "--config", Configuration("i1")), StringComparison.Ordinal);
        second.Launch();
        await first.StartAgainAsync();
        await second.UntilReadyAsync();
        await first.ScalarAsync("INSERT INTO t VALUES (2)");
        await second.ScalarAsync("INSERT INTO t VALUES (3)");
        Assert.Equal(3L, await first.ScalarAsync("SELECT count(*) FROM t"));
        Assert.Equal("default_1_1 default_1_2", await first.ScalarAsync("SELECT string_agg(name, ' ' ORDER BY name) FROM _pico_instance"));
        Assert.Equal(second.IprotoAddress, await first.ScalarAsync("SELECT a.address FROM _pico_peer_address AS a JOIN _pico_instance AS i ON i.raft_id = a.raft_id WHERE i.name = 'default_1_2' AND a.connection_type = 'iproto'"));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Exit_codes_tell_a_whole_restore_from_one_that_lacks_something()
    {
        InstanceProcess instance = await BeginAsync("i1", "demo");
        await instance.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY)");
        await instance.ScalarAsync("BACKUP");
        await instance.ScalarAsync("INSERT INTO t VALUES (1)");
        Assert.Equal(0, await instance.StopAsync());

        string[] restore = ["restore", "--path", Shelf, "--instance-dir", directory.Sub("new"), "--replace"];
        Assert.Contains("LSN", await Peer.PicodataAsync(0, [.. restore, "--archive", Archive]), StringComparison.Ordinal);
        Directory.Delete(directory.Sub("new"), recursive: true);
        Assert.Contains("there is no such directory", await Peer.PicodataAsync(1, [.. restore, "--archive", directory.Sub("archvie")]), StringComparison.Ordinal);
        Assert.Contains("INCOMPLETE, needs --incomplete", await Peer.PicodataAsync(3, [.. restore, "--archive", directory.Sub("archvie"), "--plan"]), StringComparison.Ordinal);
        Assert.False(Directory.Exists(directory.Sub("new")) && Directory.EnumerateFileSystemEntries(directory.Sub("new")).Any());
        Assert.Contains("LEFT OUT", await Peer.PicodataAsync(3, [.. restore, "--archive", directory.Sub("archvie"), "--incomplete"]), StringComparison.Ordinal);
        using InstanceProcess restored = await InstanceProcess.StartAsync(directory.Sub("new"));
        Assert.Equal(0L, await restored.ScalarAsync("SELECT count(*) FROM t"));
    }

    /// <summary>An administrator takes a mistake back by a hot copy and goes on; later the machine is lost.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task What_was_committed_behind_a_copy_that_was_put_back_comes_back()
    {
        InstanceProcess instance = await BeginAsync("i1", "demo");
        await instance.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY, s TEXT); INSERT INTO t VALUES (1, 'a')");
        await instance.ScalarAsync("BACKUP");
        await Peer.RunAsync("cp", ["-r", instance.Directory, directory.Sub("copy")]); // sockets are not copied
        await instance.ScalarAsync("INSERT INTO t VALUES (2, 'mistake')");
        Assert.Equal(0, await instance.StopAsync());
        Directory.Delete(instance.Directory, recursive: true);
        Directory.Move(directory.Sub("copy"), instance.Directory);
        await instance.StartAgainAsync();
        await instance.ScalarAsync("INSERT INTO t VALUES (3, 'c')");
        await Poll.UntilAsync(async () => await instance.ScalarAsync("SELECT count(*) FROM _pico_backup WHERE problem IS NULL") is 2L && await instance.ScalarAsync("SELECT count(*) FROM _pico_recovery_window WHERE state = 'pending'") is 0L, pauseMs: 50, detail: () => instance.LogTail());
        instance.Kill();
        Directory.Delete(instance.Directory, recursive: true);
        await Peer.PicodataAsync(0, "restore", "--path", Shelf, "--archive", Archive, "--instance-dir", directory.Sub("new"));
        using InstanceProcess restored = await InstanceProcess.StartAsync(directory.Sub("new"));
        Assert.Equal("a c", await restored.ScalarAsync("SELECT string_agg(s, ' ' ORDER BY id) FROM t"));

        // neither schedule nor archive: nobody makes the first backup, and who looks is told
        Assert.Contains("NO BACKUP YET", await Peer.PicodataAsync(0, "status", "--peer", restored.IprotoAddress), StringComparison.Ordinal);
        await restored.ScalarAsync("BACKUP");
        Assert.DoesNotContain("NO BACKUP YET", await Peer.PicodataAsync(0, "status", "--peer", restored.IprotoAddress), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Who_asks_for_a_signature_gets_no_copy_that_nobody_has_signed()
    {
        string keys = directory.Sub("keys"), key = Path.Combine(keys, "signing.pub");
        await Peer.PicodataAsync(0, "backup", "keys", keys);
        string signed, forged;
        using (InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--backup-dir", Shelf, "--backup-signing-key", Path.Combine(keys, "signing.key")))
        {
            await instance.ScalarAsync("CREATE TABLE pay (id INT PRIMARY KEY, iban TEXT); INSERT INTO pay VALUES (1, 'MINE')");
            signed = Path.Combine(Shelf, (string)(await instance.ScalarAsync("BACKUP"))!);
            await instance.ScalarAsync("UPDATE pay SET iban = 'FORGED'");
            forged = Path.Combine(Shelf, (string)(await instance.ScalarAsync("BACKUP"))!);
        }

        string[] restore = ["restore", "--signed-by", key, "--instance-dir", directory.Sub("new"), "--path"];
        foreach (string file in Directory.EnumerateFiles(signed))
        {
            File.Delete(file);
        }

        string snapshot = Directory.EnumerateFiles(forged, "*.snap").Single();
        File.Copy(snapshot, Path.Combine(signed, Path.GetFileName(snapshot)));
        Assert.Contains("so it is not signed", await Peer.PicodataAsync(1, [.. restore, signed]), StringComparison.Ordinal);
        Assert.Contains("so it is not signed", await Peer.PicodataAsync(1, [.. restore, directory.Sub("i1")]), StringComparison.Ordinal);
        File.Delete(Path.Combine(forged, "manifest.json.sig"));
        Assert.Contains("it is not signed", await Peer.PicodataAsync(1, [.. restore, forged]), StringComparison.Ordinal);
        Assert.Contains("it is not signed", await Peer.PicodataAsync(1, [.. restore, Shelf]), StringComparison.Ordinal);
        Assert.False(Directory.Exists(directory.Sub("new")) && Directory.EnumerateFileSystemEntries(directory.Sub("new")).Any());
    }

    /// <summary>At three in the morning "there is no such directory" would mean that the backup is gone.</summary>
    [Fact]
    [Trait("peer", "setpriv")]
    public async Task A_directory_that_somebody_may_not_read_is_not_called_missing()
    {
        string setpriv = Peer.Require("setpriv"), hidden = Directory.CreateDirectory(Path.Combine(directory.Sub("hidden"), "deep", "20261217T020000")).FullName;
        if (Environment.UserName != "root")
        {
            Assert.Skip("only root can become somebody else");
        }

        File.SetUnixFileMode(directory.Path, (UnixFileMode)0b111_101_101);
        File.SetUnixFileMode(directory.Sub("hidden"), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        foreach (string path in new[] { hidden, Path.GetDirectoryName(hidden)! })
        {
            (int exitCode, string output, string errors) = await Peer.RunAsync(
                setpriv, ["--reuid=65534", "--regid=65534", "--clear-groups", InstanceProcess.Program, "backup", "verify", path, "--audit", ""], new Dictionary<string, string> { ["HOME"] = "/nonexistent" });
            Assert.True(exitCode == 1 && (output + errors).Contains("ermission denied", StringComparison.Ordinal), $"{exitCode}: {output}{errors}");
        }
    }

    private string Configuration(string instance) => directory.Sub(instance) + ".yaml";

    private async Task<InstanceProcess> BeginAsync(string name, string cluster)
    {
        InstanceProcess instance = Planned(name, cluster);
        await instance.StartAgainAsync();
        return instance;
    }

    /// <summary>An instance with a file of its own, as on a machine of its own.</summary>
    private InstanceProcess Planned(string name, string cluster, int replicationFactor = 1, InstanceProcess? peer = null)
    {
        InstanceProcess instance = InstanceProcess.Planned(directory.Sub(name), ["--config", Configuration(name)]);
        instances.Add(instance);
        File.WriteAllText(
            Configuration(name),
            $"""
            cluster:
              name: {cluster}
              tier:
                default:
                  replication_factor: {replicationFactor}
            instance:
              instance_dir: {instance.Directory}
              backup_dir: {Shelf}
              archive_dir: {Archive}
              peer: ["{(peer ?? instance).IprotoAddress}"]
              iproto:
                listen: {instance.IprotoAddress}
                advertise: {instance.IprotoAddress}
            """);
        return instance;
    }
}
