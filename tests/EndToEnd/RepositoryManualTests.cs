using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>The commands of docs/operate/repositories.md, on a sharded cluster.</summary>
[Trait("speed", "slow")]
[Trait("turn", "1")]
public sealed class RepositoryManualTests : IDisposable
{
    private static readonly ManualPage Page = ManualPage.Read("docs/operate/repositories.md");

    private readonly ManualCluster cluster = new();

    public RepositoryManualTests()
    {
        cluster.Names["/mnt/second"] = cluster.Directory.Sub("second");
        cluster.Names["/mnt/usb"] = cluster.Directory.Sub("usb");
    }

    public void Dispose() => cluster.Dispose();

    [Fact]
    public async Task A_restore_succeeds_from_two_repositories_that_are_both_damaged()
    {
        await cluster.BeginAsync(2, $"backup_repositories: [\"{cluster.Names["/mnt/second"]}?keep=1\", {cluster.Directory.Sub("third")}]");
        string old = await BackUpAsync(), name = await BackUpAsync();
        await Poll.UntilAsync(() => !Directory.Exists(cluster.Directory.Sub($"second/backup/{old}")));
        await cluster.SayAsync("picodata scrub --peer i1:3301");
        Assert.True(Directory.Exists(cluster.Directory.Sub($"third/backup/{old}")));
        await cluster.SayAsync($"picodata backup delete /mnt/backup/{old}");
        await cluster.Home.ScalarAsync("UPDATE accounts SET balance = 7");
        await cluster.UntilArchivedAsync();
        string home = Directory.GetDirectories(cluster.Directory.Sub("archive")).Order().First();
        File.WriteAllText(Directory.GetFiles(home, "*.xlog", SearchOption.AllDirectories).Order().First(), "damaged");
        await Poll.UntilAsync(async () =>
            await cluster.TryAsync("picodata scrub --peer i1:3301") is (0, var said) && said.Contains("archive   repaired at"));
        await cluster.StopAllAsync();

        Flip($"backup/{name}", 300);
        Flip($"second/backup/{name}", ^300);
        Directory.Delete(home, recursive: true);
        Directory.Delete(Directory.GetDirectories(cluster.Directory.Sub("second/archive")).Order().Last(), recursive: true);
        await cluster.SayAsync("picodata restore --path /mnt/backup --instance-dir new", expected: 1);
        await cluster.SayAsync("picodata restore --path /mnt/second/backup --instance-dir new", expected: 1);
        await RunAsync("Restore from damaged repositories");

        InstanceProcess restored = await cluster.RunAsync("picodata run --instance-dir new");
        Assert.Equal(100L, await restored.ScalarAsync("SELECT count(*) FROM accounts WHERE balance = 7"));
        await cluster.SayAsync($"picodata backup verify /mnt/backup/{name}");
    }

    [Fact]
    public async Task A_repository_that_fails_is_named_and_catches_up_and_parity_repairs_a_backup()
    {
        File.WriteAllText(cluster.Names["/mnt/second"], "not a directory");
        await cluster.BeginAsync(1, $"backup_repositories: {cluster.Names["/mnt/second"]}");
        await cluster.Home.ScalarAsync("ALTER SYSTEM SET backup_parity = true");
        string name = cluster.Names["NAME"] = (string)(await cluster.Home.ScalarAsync("BACKUP"))!;
        Assert.Contains("copies    FAILED", await cluster.SayAsync("picodata scrub --peer i1:3301", expected: 1));
        await cluster.UntilArchivedAsync();

        Flip($"backup/{name}", 300);
        Assert.Contains("backups   repaired at", await cluster.SayAsync("picodata scrub --peer i1:3301", expected: 1));
        File.Delete(cluster.Names["/mnt/second"]);
        await cluster.SayAsync("picodata scrub --peer i1:3301");
        await cluster.SayAsync($"picodata backup verify /mnt/second/backup/{name}");

        await cluster.Home.ScalarAsync("ALTER SYSTEM SET backup_rate = 1000");
        await Assert.ThrowsAsync<Npgsql.PostgresException>(() => cluster.Home.ScalarAsync("BACKUP OPTION (TIMEOUT = 2)"));
        await RunAsync("Retention", "Parity", "Copy by hand");
        await cluster.SayAsync("picodata restore --path /mnt/usb/backup --archive /mnt/usb/archive --instance-dir new");
        Assert.Equal(4, Page.Headings.Count());
    }

    [Fact]
    public async Task A_trial_restore_replays_the_archive_and_says_when_it_cannot()
    {
        await cluster.BeginAsync(2);
        await cluster.Home.ScalarAsync("ALTER SYSTEM SET backup_schedule = '* * * * * *'");
        await WriteUntilLoggedAsync("has replayed the archive up to LSN");

        // The file keeps the archiver from starting a new run there, which would serve all later backups.
        string parts = Directory.GetDirectories(cluster.Directory.Sub("archive")).Order().Last();
        Directory.Move(parts, cluster.Directory.Sub("moved"));
        File.WriteAllBytes(parts, []);
        await WriteUntilLoggedAsync("can be restored, but the replay of the archive FAILED");

        Task WriteUntilLoggedAsync(string text) => Poll.UntilAsync(
            async () =>
            {
                await Cluster.ScenarioCluster.PatientlyAsync(cluster.Home, "UPDATE accounts SET balance = balance + 1");
                return cluster.Home.LogLines().Any(line => line.Contains(text));
            },
            text, detail: cluster.Home.LogTail);
    }

    private async Task<string> BackUpAsync()
    {
        string name = (string)(await cluster.Home.ScalarAsync("BACKUP"))!;
        await Poll.UntilAsync(() => File.Exists(cluster.Directory.Sub($"second/backup/{name}/manifest.json")));
        return name;
    }

    private async Task RunAsync(params string[] headings)
    {
        foreach (string command in headings.SelectMany(Page.Under))
        {
            await cluster.SayAsync(command);
        }
    }

    private void Flip(string backup, Index at)
    {
        foreach (string snapshot in Directory.GetFiles(cluster.Directory.Sub(backup), "*.snap"))
        {
            byte[] bytes = File.ReadAllBytes(snapshot);
            bytes[at] ^= 1;
            File.WriteAllBytes(snapshot, bytes);
        }
    }
}
