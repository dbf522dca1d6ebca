using System.Globalization;
using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Every command of docs/backup.md, as it stands there, in the situation that it is for.</summary>
[Trait("speed", "long")]
public sealed partial class BackupManualTests : IDisposable
{
    private const string Rows = "SELECT count(*) FROM accounts";

    private static readonly ManualPage Page = ManualPage.Read("docs/backup.md");

    private readonly TempDirectory directory = new();
    private readonly List<InstanceProcess> started = [];
    private readonly Dictionary<string, string> names = [];

    public BackupManualTests()
    {
        names["/mnt/backup"] = directory.Sub("backup");
        names["/mnt/archive"] = directory.Sub("archive");
    }

    [Fact]
    public void Every_heading_with_commands_has_its_test() => Assert.Equal(
        ["Have backups", "One directory is lost", "All machines are lost", "A mistake at 14:05", "Move to new machines", "What is in this folder?"], Page.Headings);

    [Fact]
    public async Task Have_backups()
    {
        await BeginAsync("data");
        Queue<string> commands = Page.Under("Have backups");
        names["NAME"] = Name().Match(await SayAsync(commands)).Value;
        await SayAsync(commands);
        Assert.Contains("incremental", await SayAsync(commands));
        await SayAsync(commands);
        Assert.Empty(commands);
    }

    [Fact]
    public async Task One_directory_is_lost()
    {
        InstanceProcess first = await BeginAsync("i1", "--init-replication-factor", "2", "--failure-domain", "zone=a");
        InstanceProcess lost = await StartAsync("i2", "--peer", first.IprotoAddress, "--failure-domain", "zone=b");
        await StartAsync("i3", "--peer", first.IprotoAddress, "--failure-domain", "zone=c");
        await UntilAsync(async () => (await TellAsync($"picodata status --peer {first.IprotoAddress}")).Split('\n').Count(line => line.StartsWith(" instance ", StringComparison.Ordinal) && line.EndsWith(": yes", StringComparison.Ordinal)) == 3);
        lost.Kill();
        Directory.Delete(lost.Directory, recursive: true);
        Queue<string> commands = Page.Under("One directory is lost");
        string status = await SayAsync(commands);
        names["INSTANCE_UUID"] = status.Split('\n').First(line => line.Contains(lost.IprotoAddress, StringComparison.Ordinal)).Split(' ', StringSplitOptions.RemoveEmptyEntries).First(word => Guid.TryParse(word, out _));
        await SayAsync(commands);
        InstanceProcess fresh = await RunAsync(commands, "data2", "--failure-domain", "zone=b");
        Assert.Equal(100L, await fresh.ScalarAsync(Rows));
    }

    [Fact]
    public async Task All_machines_are_lost()
    {
        InstanceProcess first = await BeginConfiguredAsync();
        await first.ScalarAsync("BACKUP");
        await first.ScalarAsync("INSERT INTO accounts VALUES (101, 1)");
        await first.StopAsync();
        Directory.Delete(first.Directory, recursive: true);
        Queue<string> commands = Page.Under("All machines are lost");
        await SayAsync(commands);
        await RunAsync(commands, first);
        Assert.Equal(101L, await first.ScalarAsync(Rows));
    }

    [Fact]
    public async Task A_mistake()
    {
        InstanceProcess first = await BeginConfiguredAsync();
        names["NAME"] = (string)(await first.ScalarAsync("BACKUP"))!;
        await Task.Delay(TimeSpan.FromSeconds(1.1)); // the page names a moment by its second
        string before = DateTimeOffset.UtcNow.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
        names["2026-12-17T14:00"] = names["2026-12-17T14:04"] = before;
        await first.ScalarAsync("UPDATE accounts SET balance = 0");
        await UntilAsync(async () => (long)(await first.ScalarAsync("SELECT count(*) FROM _pico_recovery_window WHERE state = 'pending'"))! == 0);
        Queue<string> commands = Page.Under("A mistake at 14:05");
        names["LSN"] = Transaction().Match(await SayAsync(commands)).Groups[1].Value;
        await SayAsync(commands);
        Assert.Equal(100L, await first.ScalarAsync("SELECT count(*) FROM accounts_before WHERE balance > 0"));
        Assert.Equal(0L, await first.ScalarAsync("SELECT count(*) FROM accounts WHERE balance > 0"));
        await SayAsync(commands);
        await SayAsync(commands);
        using (InstanceProcess past = await InstanceProcess.StartAsync(directory.Sub("before")))
        {
            Assert.Equal(100L, await past.ScalarAsync("SELECT count(*) FROM accounts WHERE balance > 0"));
        }

        await first.StopAsync();
        await SayAsync(commands);
        await first.StartAgainAsync();
        Assert.Equal(100L, await first.ScalarAsync("SELECT count(*) FROM accounts WHERE balance > 0"));
        await first.StopAsync();
        await SayAsync(commands);
        await first.StartAgainAsync();
        Assert.Equal(0L, await first.ScalarAsync("SELECT count(*) FROM accounts WHERE balance > 0"));
        Assert.Empty(commands);
    }

    [Fact]
    public async Task Move_to_new_machines()
    {
        InstanceProcess first = await BeginConfiguredAsync();
        InstanceProcess second = await StartAsync("i2", "--peer", first.IprotoAddress, "--cluster-name", "manual");
        await Task.WhenAll(first.StopAsync(), second.StopAsync());
        Queue<string> commands = Page.Under("Move to new machines");
        string copy = commands.Dequeue();
        foreach (InstanceProcess moved in new[] { first, second })
        {
            Directory.Move(moved.Directory, moved.Directory + ".old");
            await SayAsync(copy.Replace("old:/var/lib/picodata/", moved.Directory + ".old/", StringComparison.Ordinal).Replace("/var/lib/picodata/", moved.Directory + "/", StringComparison.Ordinal));
        }

        second.Launch();
        await RunAsync(commands, first);
        Assert.Equal(100L, await first.ScalarAsync(Rows));
        await second.UntilReadyAsync();

        // killed, and put back without its old self
        first.Kill();
        second.Kill();
        foreach (InstanceProcess moved in new[] { first, second })
        {
            await SayAsync($"rm -f '{moved.AdminSocket}'; cp -r '{moved.Directory}' '{moved.Directory}.copy'; rm -r '{moved.Directory}'; mv '{moved.Directory}.copy' '{moved.Directory}'");
            moved.Launch();
        }

        string plan = commands.Dequeue();
        await UntilAsync(async () => (names["PLAN"] = Plan().Match(await TellAsync(plan)).Groups[1].Value).Length > 0);
        await SayAsync(commands);
        await Task.WhenAll(first.UntilReadyAsync(), second.UntilReadyAsync());
        Assert.Equal(100L, await second.ScalarAsync(Rows));
        Assert.Empty(commands);
    }

    [Fact]
    public async Task What_is_in_this_folder()
    {
        InstanceProcess first = await BeginConfiguredAsync();
        string backup = (string)(await first.ScalarAsync("BACKUP"))!;
        Queue<string> commands = Page.Under("What is in this folder?");
        names["FOLDER"] = first.Directory;
        await SayAsync(commands);
        names["FOLDER"] = Path.Combine(names["/mnt/backup"], backup);
        Assert.Contains("accounts", await SayAsync(commands));
        await SayAsync(commands);
        names["data/"] = first.Directory + "/";
        names["copy/"] = directory.Sub("copy") + "/";
        await SayAsync(commands);
        names.Remove("copy/");
        InstanceProcess copy = await RunAsync(commands, "copy");
        Assert.Equal(100L, await copy.ScalarAsync(Rows));
        await copy.StopAsync();
        await SayAsync(commands);
        using InstanceProcess restored = await InstanceProcess.StartAsync(directory.Sub("new"));
        Assert.Equal(100L, await restored.ScalarAsync(Rows));
        Assert.Empty(commands);
    }

    public void Dispose()
    {
        started.ForEach(instance => instance.Dispose());
        directory.Dispose();
    }

    private async Task<InstanceProcess> StartAsync(string name, params string[] arguments)
    {
        InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub(name), ["--backup-dir", names["/mnt/backup"], "--archive-dir", names["/mnt/archive"], .. arguments]);
        started.Add(instance);
        return instance;
    }

    /// <summary>The instance that the page calls <c>i1</c>, with a hundred rows.</summary>
    private async Task<InstanceProcess> BeginAsync(string name, params string[] arguments)
    {
        InstanceProcess first = await StartAsync(name, arguments);
        names["i1:3301"] = first.IprotoAddress;
        await first.ScalarAsync("CREATE TABLE accounts (id INT PRIMARY KEY, balance INT)");
        await first.ScalarAsync("INSERT INTO accounts SELECT g, g FROM generate_series(1, 100) AS x(g)");
        return first;
    }

    /// <summary>As <see cref="BeginAsync"/>, with all that it is started with in a file.</summary>
    private async Task<InstanceProcess> BeginConfiguredAsync()
    {
        InstanceProcess planned = InstanceProcess.Planned(directory.Sub("i1"), []);
        names["i1.yaml"] = directory.Sub("i1.yaml");
        await File.WriteAllTextAsync(names["i1.yaml"], $$"""
            cluster:
              name: manual
              tier:
                default: {}
            instance:
              instance_dir: {{planned.Directory}}
              backup_dir: {{names["/mnt/backup"]}}
              archive_dir: {{names["/mnt/archive"]}}
              peer: ["{{planned.IprotoAddress}}"]
              iproto: { listen: "{{planned.IprotoAddress}}", advertise: "{{planned.IprotoAddress}}" }
            """);
        return await BeginAsync("i1", "--config", names["i1.yaml"]);
    }

    /// <summary>Runs the page's next <c>picodata run</c>, with addresses of its own.</summary>
    private async Task<InstanceProcess> RunAsync(Queue<string> commands, string name, params string[] more)
    {
        string[] words = Fill(commands.Dequeue()).Split(' ');
        Assert.Equal(["picodata", "run", "--instance-dir", name], words[..4]);
        InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub(name), [.. words[4..], .. more]);
        started.Add(instance);
        return instance;
    }

    /// <summary>The same for an instance that has had a life.</summary>
    private async Task RunAsync(Queue<string> commands, InstanceProcess instance)
    {
        string[] words = Fill(commands.Dequeue()).Split(' ');
        Assert.Equal(["picodata", "run"], words[..2]);
        instance.Reconfigure(words[2..]);
        await instance.StartAgainAsync();
    }

    private Task<string> SayAsync(Queue<string> commands) => SayAsync(commands.Dequeue());

    private async Task<string> SayAsync(string command)
    {
        (int exitCode, string output) = await RunAsync(command);
        Assert.True(exitCode == 0, $"{Fill(command)}\nexit code {exitCode}\n{output}");
        return output;
    }

    private async Task<string> TellAsync(string command) => (await RunAsync(command)).Output;

    private async Task<(int ExitCode, string Output)> RunAsync(string command)
    {
        string program = Path.GetDirectoryName(InstanceProcess.Program)!;
        (int exitCode, string output, string errors) = await Peer.RunAsync("/bin/sh", ["-c", $"cd '{directory.Sub("")}' && PATH='{program}':$PATH && {Fill(command)}"]);
        return (exitCode, output + errors);
    }

    private string Fill(string command) => names.OrderByDescending(name => name.Key.Length).Aggregate(command, (text, name) => text.Replace(name.Key, name.Value, StringComparison.Ordinal));

    private static async Task UntilAsync(Func<Task<bool>> isDone)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!await isDone())
        {
            await Task.Delay(200, limit.Token);
        }
    }

    [GeneratedRegex(@"\d{8}T\d{6}")]
    private static partial Regex Name();

    [GeneratedRegex(@"LSN (\d+)")]
    private static partial Regex Transaction();

    [GeneratedRegex("--execute ([0-9a-f]{8})")]
    private static partial Regex Plan();
}
