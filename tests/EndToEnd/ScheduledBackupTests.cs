using Npgsql;
using Picodata.EndToEnd.Watching;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Backups by the clock: proved by a trial in a process of their own, pruned, and never missed in silence.</summary>
public sealed class ScheduledBackupTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "long")]
    public async Task Backups_come_by_the_clock_are_restored_on_trial_and_a_failure_is_loud()
    {
        string shelf = directory.Sub("shelf");
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--backup-dir", shelf);
        await instance.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t SELECT i FROM generate_series(1, 1000) AS g(i)");
        Assert.Equal("22023", (await Assert.ThrowsAsync<PostgresException>(() => instance.ScalarAsync("ALTER SYSTEM SET backup_schedule = 'nightly'"))).SqlState);
        await instance.ScalarAsync("ALTER SYSTEM SET backup_keep = 2");
        await instance.ScalarAsync("ALTER SYSTEM SET backup_full_every = 2");
        await instance.ScalarAsync("ALTER SYSTEM SET backup_schedule = '* * * * * *'");
        await Poll.UntilAsync(() => instance.LogLines().Count(line => line.Contains("passed a test restore", StringComparison.Ordinal)) >= 4, pauseMs: 50, detail: () => instance.LogTail());
        await instance.ScalarAsync("ALTER SYSTEM SET backup_schedule = ''");
        await Poll.UntilAsync(() => Directory.GetDirectories(shelf, "restore-trial*").Length == 0, pauseMs: 50, detail: () => instance.LogTail());
        Assert.True((long)(await instance.ScalarAsync("SELECT count(*) FROM _pico_backup WHERE restore_seconds > 0 AND restored > moment AND rows > 1000 AND problem IS NULL"))! >= 2);
        Assert.InRange(Directory.GetDirectories(shelf).Length, 2, 4); // an incremental one keeps the one that it continues
        Assert.Contains(instance.LogLines(), line => line.Contains(", based on ", StringComparison.Ordinal));

        Directory.Delete(shelf, recursive: true);
        await File.WriteAllTextAsync(shelf, "no directory");
        await instance.ScalarAsync("ALTER SYSTEM SET backup_schedule = '* * * * * *'");
        await Poll.UntilAsync(() => instance.LogLines().Any(line => line.Contains(" E> the scheduled backup FAILED", StringComparison.Ordinal)), pauseMs: 50, detail: () => instance.LogTail());
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task After_a_failed_trial_the_next_backup_is_a_full_one()
    {
        string shelf = directory.Sub("shelf");
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), "--backup-dir", shelf);
        string snapshot = Directory.GetFiles(Path.Combine(shelf, (string)(await instance.ScalarAsync("BACKUP"))!), "*.snap").Single();
        byte[] bytes = await File.ReadAllBytesAsync(snapshot);
        bytes[^300] ^= 1;
        await File.WriteAllBytesAsync(snapshot, bytes);
        await instance.ScalarAsync("ALTER SYSTEM SET backup_full_every = 7");
        await instance.ScalarAsync("ALTER SYSTEM SET backup_include_program = true");
        await instance.ScalarAsync("ALTER SYSTEM SET backup_schedule = '* * * * * *'");
        await Poll.UntilAsync(() => instance.LogLines().Any(line => line.Contains("scheduled backup FAILED", StringComparison.Ordinal)), pauseMs: 50, detail: () => instance.LogTail());
        await instance.ScalarAsync("ALTER SYSTEM SET backup_schedule = ''");
        Assert.Single(Directory.GetFiles(shelf, "program.tar.gz", SearchOption.AllDirectories));

        string said = await Peer.PicodataAsync(0, "backup", "create", instance.AdminSocket, "--incremental");
        Assert.Contains("this is a full backup", said, StringComparison.Ordinal);
        await Peer.PicodataAsync(0, "backup", "verify", Path.Combine(shelf, said.Split('\n')[0]));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_backup_that_is_known_to_be_damaged_does_not_count_as_done()
    {
        string shelf = directory.Sub("shelf"), door = $"127.0.0.1:{Ports.Next()}";
        string[] flags = ["--backup-dir", shelf, .. Scraped.Listen(door)];
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"), flags);
        string backup = Path.Combine(shelf, (string)(await instance.ScalarAsync("BACKUP"))!);
        string snapshot = Directory.GetFiles(backup, "*.snap").Single();
        byte[] bytes = await File.ReadAllBytesAsync(snapshot);
        bytes[^300] ^= 1;
        await File.WriteAllBytesAsync(snapshot, bytes);
        await Peer.PicodataAsync(1, "backup", "verify", backup);

        Assert.Equal(true, await instance.ScalarAsync("SELECT problem LIKE '%found damage%' FROM _pico_backup"));
        Assert.Contains("DAMAGED", await Peer.PicodataAsync(0, "backup", "list", shelf), StringComparison.Ordinal);
        await Poll.UntilAsync(async () => (await Scraped.FromAsync(door)).Series("pico_backups").Any());
        Assert.Equal(0, (await Scraped.FromAsync(door)).Sum("pico_backups"));
        await Peer.PicodataAsync(1, "backup", "window", shelf, "--verify");
        await instance.ScalarAsync("ALTER SYSTEM SET backup_schedule = '0 0 1 1 *'");

        const string Intact = "SELECT count(*) FROM _pico_backup WHERE problem IS NULL";
        await Poll.UntilAsync(async () => Equals(1L, await instance.ScalarAsync(Intact)), pauseMs: 50, detail: () => instance.LogTail());
    }

    /// <summary>Both want the same name at the same second, and each has its own idea of how many shall stay.</summary>
    [Fact]
    [Trait("speed", "long")]
    public async Task Two_clusters_with_one_shelf_and_one_schedule_do_not_meet()
    {
        string shelf = directory.Sub("shelf");
        using InstanceProcess bank = await InstanceProcess.StartAsync(directory.Sub("bank"), "--backup-dir", shelf, "--cluster-name", "bank"), shop = await InstanceProcess.StartAsync(directory.Sub("shop"), "--backup-dir", shelf, "--cluster-name", "shop");
        await bank.ScalarAsync("ALTER SYSTEM SET backup_keep = 0");
        await shop.ScalarAsync("ALTER SYSTEM SET backup_keep = 1");
        foreach (InstanceProcess each in new[] { bank, shop })
        {
            await each.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t SELECT i FROM generate_series(1, 1000) AS g(i)");
            await each.ScalarAsync("ALTER SYSTEM SET backup_schedule = '*/2 * * * * *'");
        }

        int Proved(InstanceProcess instance) => instance.LogLines().Count(line => line.Contains("passed a test restore", StringComparison.Ordinal));
        foreach (InstanceProcess each in new[] { bank, shop })
        {
            await Poll.UntilAsync(() => Proved(each) >= 4, pauseMs: 50, detail: () => each.LogTail());
            await each.ScalarAsync("ALTER SYSTEM SET backup_schedule = ''");
        }

        await Poll.UntilAsync(() => Directory.GetDirectories(shelf, "restore-trial*").Length == 0, pauseMs: 50, detail: () => shop.LogTail());
        Assert.All(new[] { bank, shop }, each => Assert.DoesNotContain(each.LogLines(), line => line.Contains("the scheduled backup FAILED", StringComparison.Ordinal)));
        Assert.True((long)(await bank.ScalarAsync("SELECT count(*) FROM _pico_backup WHERE cluster = 'bank' AND problem IS NULL"))! >= 4);
        Assert.InRange((long)(await bank.ScalarAsync("SELECT count(*) FROM _pico_backup WHERE cluster = 'shop'"))!, 1, 2); // the last may have been made behind the last pruning
    }
}
