using System.Globalization;
using System.Text.RegularExpressions;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Every command of docs/operate/backup.md, as it stands there, in the situation that it is for: on one replicaset and on several.</summary>
[Trait("speed", "long")]
public sealed partial class BackupManualTests : IDisposable
{
    private const string Rows = "SELECT count(*) FROM accounts", Funded = "SELECT count(*) FROM accounts WHERE balance > 0";

    private static readonly ManualPage Page = ManualPage.Read("docs/operate/backup.md");

    private readonly ManualCluster cluster = new();

    public static TheoryData<int> Replicasets => [1, 2];

    private Dictionary<string, string> Names => cluster.Names;

    [Fact]
    public void Every_heading_with_commands_has_its_test() => Assert.Equal(
        [
            "Have backups", "One directory is lost", "A replicaset is lost", "The home is lost", "All machines are lost", "A mistake at 14:05",
            "Move to new machines", "What is in this folder?",
        ],
        Page.Headings);

    [Theory]
    [MemberData(nameof(Replicasets))]
    public async Task Have_backups(int replicasets)
    {
        await cluster.BeginAsync(replicasets);
        Queue<string> commands = Page.Under("Have backups");
        Names["NAME"] = Name().Match(await cluster.SayAsync(commands.Dequeue())).Value;
        await cluster.SayAsync(commands.Dequeue());
        Assert.Contains("incremental", await cluster.SayAsync(commands.Dequeue()));
        await cluster.SayAsync(commands.Dequeue());
        Assert.Empty(commands);
    }

    [Theory]
    [MemberData(nameof(Replicasets))]
    public async Task One_directory_is_lost(int replicasets)
    {
        InstanceProcess first = await cluster.StartAsync("i1", "--init-replication-factor", "2", "--failure-domain", "zone=a");
        Names["i1:3301"] = first.IprotoAddress;
        InstanceProcess lost = await cluster.StartAsync("i2", "--peer", first.IprotoAddress, "--failure-domain", "zone=b");
        foreach (char zone in replicasets == 1 ? "c" : "cd")
        {
            await cluster.StartAsync($"in-{zone}", "--peer", first.IprotoAddress, "--failure-domain", $"zone={zone}");
        }

        await cluster.FillAsync(first, isSharded: replicasets > 1);
        await Poll.UntilAsync(async () => (await cluster.TryAsync("picodata status --peer i1:3301")).Output.Split('\n').Count(
            line => line.StartsWith(" instance ", StringComparison.Ordinal)
                && line.EndsWith(": yes", StringComparison.Ordinal)) == replicasets + 2, pauseMs: 200);
        lost.Kill();
        Directory.Delete(lost.Directory, recursive: true);
        Queue<string> commands = Page.Under("One directory is lost");
        string status = await cluster.SayAsync(commands.Dequeue());
        Names["INSTANCE_UUID"] = status.Split('\n').First(line => line.Contains(lost.IprotoAddress, StringComparison.Ordinal))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries).First(word => Guid.TryParse(word, out _));
        await cluster.SayAsync(commands.Dequeue());
        InstanceProcess fresh = await cluster.RunAsync(commands.Dequeue(), "--failure-domain", "zone=b");
        Assert.Equal(100L, await fresh.ScalarAsync(Rows));
        Assert.Empty(commands);
    }

    [Fact]
    public async Task A_replicaset_is_lost()
    {
        await cluster.BeginAsync(3);
        await cluster.UntilAllVoteAsync();
        await cluster.Home.ScalarAsync("BACKUP");
        await cluster.Home.ScalarAsync("UPDATE accounts SET balance = 7");
        await cluster.UntilArchivedAsync();
        cluster.Machines[1].Kill();
        Queue<string> commands = Page.Under("A replicaset is lost");
        Assert.Contains("default_2", await cluster.SayAsync(commands.Dequeue()));
        Assert.Contains("--execute", await cluster.SayAsync(commands.Dequeue()));
        await cluster.SayAsync(commands.Dequeue());
        Assert.Equal(100L, await cluster.Home.ScalarAsync($"{Rows} WHERE balance = 7"));
        Assert.Empty(commands);
    }

    [Fact]
    public async Task One_replicaset_has_no_other_to_lose()
    {
        await cluster.BeginAsync(1);
        Queue<string> commands = Page.Under("A replicaset is lost");
        Assert.DoesNotContain("partial", await cluster.SayAsync(commands.Dequeue()));
        Assert.Contains("default_2", await cluster.SayAsync(commands.Dequeue(), expected: 1));
        Assert.Contains("default_2", await cluster.SayAsync(commands.Dequeue(), expected: 1));
        Assert.Contains("i2-data", await cluster.SayAsync(Page.Under("The home is lost").Dequeue(), expected: 1));
        Assert.Equal(100L, await cluster.Home.ScalarAsync(Rows));
    }

    [Fact]
    public async Task The_home_is_lost()
    {
        await cluster.BeginAsync(2);
        await cluster.Home.ScalarAsync("BACKUP");
        await cluster.Home.ScalarAsync("UPDATE accounts SET balance = 7");
        await cluster.StopAllAsync();
        Directory.Delete(cluster.Home.Directory, recursive: true);
        Queue<string> commands = Page.Under("The home is lost");
        await cluster.SayAsync(commands.Dequeue(), expected: 3);
        Assert.Equal(100L, await (await cluster.RunAsync(commands.Dequeue())).ScalarAsync($"{Rows} WHERE balance = 7"));
        Assert.Empty(commands);
    }

    [Theory]
    [MemberData(nameof(Replicasets))]
    public async Task All_machines_are_lost(int replicasets)
    {
        await cluster.BeginAsync(replicasets);
        await cluster.Home.ScalarAsync("BACKUP");
        await cluster.Home.ScalarAsync("INSERT INTO accounts SELECT g, g FROM generate_series(101, 120) g");
        await cluster.StopAllAsync();
        cluster.Machines.ForEach(machine => Directory.Delete(machine.Directory, recursive: true));
        Queue<string> commands = Page.Under("All machines are lost");
        await cluster.SayEverywhereAsync(commands.Dequeue());
        await cluster.RunEverywhereAsync(commands.Dequeue());
        Assert.Equal(120L, await cluster.Machines[^1].ScalarAsync(Rows));
        Assert.Empty(commands);
    }

    [Fact]
    public async Task A_cluster_that_was_stopped_machine_by_machine_is_restored_whole()
    {
        await cluster.BeginAsync(2);
        await cluster.Home.ScalarAsync("BACKUP");
        await cluster.Home.ScalarAsync("INSERT INTO accounts SELECT g, g FROM generate_series(101, 120) g");
        await cluster.UntilArchivedAsync();
        await cluster.Machines[1].StopAsync();
        await Poll.UntilAsync(
            async () => await cluster.Home.ScalarAsync("SELECT count(*) FROM _pico_recovery_window WHERE note LIKE '%default_2%'") is > 0L,
            pauseMs: 200);
        await cluster.StopAllAsync();
        await cluster.SayAsync("picodata restore --path /mnt/backup --archive /mnt/archive --instance-dir restored");
        Assert.Equal(120L, await (await cluster.RunAsync("picodata run --instance-dir restored")).ScalarAsync(Rows));
    }

    [Theory]
    [MemberData(nameof(Replicasets))]
    public async Task A_mistake(int replicasets)
    {
        await cluster.BeginAsync(replicasets);
        InstanceProcess home = cluster.Home;
        Names["NAME"] = (string)(await home.ScalarAsync("BACKUP"))!;
        await cluster.UntilArchivedAsync();
        DateTimeOffset before = DateTimeOffset.UtcNow.AddMilliseconds(1);
        Names["2026-12-17T14:00"] = Names["2026-12-17T14:04"] = before.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
        await Poll.UntilAsync(() => Task.FromResult(DateTimeOffset.UtcNow > before.AddMilliseconds(1)), pauseMs: 200);
        await home.ScalarAsync("UPDATE accounts SET balance = 0");
        await cluster.UntilArchivedAsync();

        Queue<string> commands = Page.Under("A mistake at 14:05");
        Names["LSN"] = Transaction().Match(await cluster.SayAsync(commands.Dequeue())).Groups[1].Value;
        await cluster.SayAsync(commands.Dequeue());
        Assert.Equal(100L, await home.ScalarAsync("SELECT count(*) FROM accounts_before WHERE balance > 0"));
        Assert.Equal(0L, await home.ScalarAsync(Funded));
        await cluster.SayAsync(commands.Dequeue());
        await cluster.SayAsync(commands.Dequeue());
        using (InstanceProcess past = await InstanceProcess.StartAsync(cluster.Directory.Sub("before")))
        {
            Assert.Equal(100L, await past.ScalarAsync(Funded));
        }

        foreach (long funded in new[] { 100L, 0L })
        {
            await cluster.StopAllAsync();
            await cluster.SayEverywhereAsync(commands.Dequeue());
            await cluster.StartAllAsync();
            Assert.Equal(funded, await home.ScalarAsync(Funded));
        }

        Assert.Empty(commands);
    }

    [Theory]
    [MemberData(nameof(Replicasets))]
    public async Task Move_to_new_machines(int replicasets)
    {
        await cluster.BeginAsync(replicasets);
        if (replicasets == 1)
        {
            // It holds no rows. An instance that is alone needs no recovery.
            cluster.Machines.Add(await cluster.StartAsync("i2", "--peer", cluster.Home.IprotoAddress, "--cluster-name", "manual"));
        }

        await cluster.StopAllAsync();
        Queue<string> commands = Page.Under("Move to new machines");
        string copy = commands.Dequeue();
        foreach (InstanceProcess moved in cluster.Machines)
        {
            Directory.Move(moved.Directory, moved.Directory + ".old");
            await cluster.SayAsync(copy.Replace("old:/var/lib/picodata/", moved.Directory + ".old/", StringComparison.Ordinal)
                .Replace("/var/lib/picodata/", moved.Directory + "/", StringComparison.Ordinal));
        }

        await cluster.RunEverywhereAsync(commands.Dequeue());
        Assert.Equal(100L, await cluster.Home.ScalarAsync(Rows));

        // killed, and put back without its old self
        cluster.Machines.ForEach(machine => machine.Kill());
        foreach (InstanceProcess moved in cluster.Machines)
        {
            string path = moved.Directory;
            await cluster.SayAsync($"rm -f '{moved.AdminSocket}'; cp -r '{path}' '{path}.copy'; rm -r '{path}'; mv '{path}.copy' '{path}'");
            moved.Launch();
        }

        string plan = commands.Dequeue();
        await Poll.UntilAsync(async () => (await cluster.TryAsync(plan)).Output is var told
            && !told.Contains("LOST", StringComparison.Ordinal) && !told.Contains("not ready", StringComparison.Ordinal)
            && (Names["PLAN"] = Plan().Match(told).Groups[1].Value).Length > 0,
            pauseMs: 200);
        await cluster.SayAsync(commands.Dequeue());
        await Task.WhenAll(cluster.Machines.Select(machine => machine.UntilReadyAsync()));
        Assert.Equal(100L, await cluster.Machines[1].ScalarAsync(Rows));
        Assert.Empty(commands);
    }

    [Theory]
    [MemberData(nameof(Replicasets))]
    public async Task What_is_in_this_folder(int replicasets)
    {
        await cluster.BeginAsync(replicasets);
        string backup = (string)(await cluster.Home.ScalarAsync("BACKUP"))!;
        Queue<string> commands = Page.Under("What is in this folder?");
        Names["FOLDER"] = cluster.Machines[^1].Directory;
        await cluster.SayAsync(commands.Dequeue());
        Names["FOLDER"] = Path.Combine(Names["/mnt/backup"], backup);
        Assert.Contains("accounts", await cluster.SayAsync(commands.Dequeue()));
        Assert.Contains(backup, await cluster.SayAsync(commands.Dequeue()));
        Assert.Empty(commands);
    }

    public void Dispose() => cluster.Dispose();

    [GeneratedRegex(@"\d{8}T\d{6}")]
    private static partial Regex Name();

    [GeneratedRegex(@"LSN (\d+).*accounts")]
    private static partial Regex Transaction();

    [GeneratedRegex("--execute ([0-9a-f]{8})")]
    private static partial Regex Plan();
}
