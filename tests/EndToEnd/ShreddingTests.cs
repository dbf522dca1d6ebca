using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>docs/operate/shredding.md with real processes.</summary>
[Trait("speed", "slow")]
public sealed class ShreddingTests : IDisposable
{
    private const string Marker = "pico_shredding_marker", Finished = "shredding_finished";

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_cluster_shreds_logs_snapshots_backups_and_what_a_crash_left()
    {
        string data = directory.Sub("data"), backups = directory.Sub("backups");
        AuditFile audit = new(directory.Sub("audit")), ofCommand = new(directory.Sub("audit2"));
        using InstanceProcess first = await InstanceProcess.StartAsync(data, "--shredding", "--audit", audit.Path, "--backup-dir", backups);
        await first.ScalarAsync("CREATE TABLE t (id int PRIMARY KEY, v text)");
        await first.ScalarAsync("BACKUP");
        await first.ScalarAsync("ALTER SYSTEM SET copy_grace = 0");
        await first.ScalarAsync("ALTER SYSTEM SET memtx_checkpoint_wal_threshold = 65536");
        await first.ScalarAsync("INSERT INTO t SELECT n, md5(n::text) FROM generate_series(1, 10000) n");
        await audit.UntilAsync(Finished, "filename", ".snap");
        await audit.UntilAsync(Finished, "filename", ".xlog");

        first.Kill();
        string unfinished = Path.Combine(data, "00000000000009999999.snap.inprogress");
        await File.WriteAllTextAsync(unfinished, "rows");
        await File.WriteAllTextAsync(Path.Combine(data, "copy.part"), "rows");
        await File.WriteAllTextAsync(Path.Combine(data, ".shredding-4000000000-0123456789abcdef-half"), "rows");
        first.Reconfigure("--audit", audit.Path, "--backup-dir", backups);
        await first.StartAgainAsync();
        await audit.UntilAsync(Finished, "filename", unfinished);
        await audit.UntilAsync(Finished, "filename", "copy.part");
        await audit.UntilAsync(Finished, "filename", Path.Combine(data, "half"));
        Assert.Equal(10000L, await first.ScalarAsync("SELECT count(*) FROM t"));
        Assert.Contains("an instance is running", await Peer.PicodataAsync(1, "shred", data), StringComparison.Ordinal);
        await first.StopAsync();
        Assert.Empty(audit.Of("shredding_failed", "error"));

        string backup = Assert.Single(Directory.GetDirectories(backups));
        await Peer.PicodataAsync(0, "restore", "--path", backup, "--instance-dir", data, "--replace");
        await Peer.PicodataAsync(0, "backup", "delete", backup, "--audit", ofCommand.Path);
        Assert.Contains(ofCommand.Of(Finished, "filename"), file => file.StartsWith(backup, StringComparison.Ordinal));
        Assert.Equal([Marker], Directory.GetFileSystemEntries(backups).Select(Path.GetFileName));

        string[] words = Assert.Single(ManualPage.Read("docs/operate/shredding.md").Under("Which files")).Split(' ');
        Assert.Contains(".xlog", await Peer.PicodataAsync(0, words[1], directory.Sub(words[2])), StringComparison.Ordinal);
        Assert.False(Directory.Exists(directory.Sub(words[2])));
    }

    [Fact]
    public async Task An_instance_that_joins_a_shredding_cluster_needs_no_flag()
    {
        using InstanceProcess first = await InstanceProcess.StartAsync(directory.Sub("i1"), "--shredding");
        using InstanceProcess joined = await InstanceProcess.StartAsync(directory.Sub("i2"), "--peer", first.IprotoAddress);
        await Poll.UntilAsync(() => File.Exists(Path.Combine(joined.Directory, Marker)));
    }

    [Fact]
    public async Task An_instance_that_joins_follows_the_cluster_and_not_its_flag()
    {
        using InstanceProcess first = await InstanceProcess.StartAsync(directory.Sub("i1"));
        using InstanceProcess joined = await InstanceProcess.StartAsync(directory.Sub("i2"), "--peer", first.IprotoAddress, "--shredding");
        await Poll.UntilAsync(() => !File.Exists(Path.Combine(joined.Directory, Marker)));
        await Poll.UntilAsync(() => joined.LogLines().Any(line => line.Contains("created without it", StringComparison.Ordinal)));
        Assert.False(File.Exists(Path.Combine(first.Directory, Marker)));
    }
}
