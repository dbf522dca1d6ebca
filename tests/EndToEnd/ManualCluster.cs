using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>A cluster and a shell in which the commands of the backup pages run as they stand there.</summary>
internal sealed class ManualCluster : IDisposable
{
    private readonly List<InstanceProcess> started = [];

    public ManualCluster()
    {
        Names["/mnt/backup"] = Directory.Sub("backup");
        Names["/mnt/archive"] = Directory.Sub("archive");
    }

    public TempDirectory Directory { get; } = new();

    /// <summary>What the placeholders in the pages stand for.</summary>
    public Dictionary<string, string> Names { get; } = [];

    /// <summary>The instances that <see cref="BeginAsync"/> has started, each a replicaset. The first is the home.</summary>
    public List<InstanceProcess> Machines { get; } = [];

    public InstanceProcess Home => Machines[0];

    public void Dispose()
    {
        started.ForEach(instance => instance.Dispose());
        Directory.Dispose();
    }

    public async Task<InstanceProcess> StartAsync(string name, params string[] arguments)
    {
        string[] places = ["--backup-dir", Names["/mnt/backup"], "--archive-dir", Names["/mnt/archive"]];
        started.Add(await InstanceProcess.StartAsync(Directory.Sub(name), [.. places, .. arguments]));
        return started[^1];
    }

    /// <summary>
    /// Starts replicasets from configuration files, and spreads a hundred accounts over them. The home lives in <c>data</c>.
    /// </summary>
    /// <param name="setting">One more line for the section <c>instance</c>.</param>
    public async Task BeginAsync(int replicasets, string setting = "")
    {
        for (int number = 1; number <= replicasets; number++)
        {
            InstanceProcess planned = InstanceProcess.Planned(Directory.Sub(number == 1 ? "data" : $"i{number}-data"), []);
            Names.TryAdd("i1:3301", planned.IprotoAddress);
            await File.WriteAllTextAsync(Directory.Sub($"i{number}.yaml"), $$"""
                cluster:
                  name: manual
                  tier:
                    default: {}
                instance:
                  instance_dir: {{planned.Directory}}
                  backup_dir: {{Names["/mnt/backup"]}}
                  archive_dir: {{Names["/mnt/archive"]}}
                  {{setting}}
                  peer: ["{{Names["i1:3301"]}}"]
                  iproto: { listen: "{{planned.IprotoAddress}}", advertise: "{{planned.IprotoAddress}}" }
                """);
            Machines.Add(await StartAsync(Path.GetFileName(planned.Directory), "--config", Directory.Sub($"i{number}.yaml")));
        }

        await FillAsync(Home, isSharded: replicasets > 1);
    }

    public async Task FillAsync(InstanceProcess home, bool isSharded)
    {
        await home.ScalarAsync("CREATE TABLE accounts (id INT PRIMARY KEY, balance INT)");
        await home.ScalarAsync("INSERT INTO accounts SELECT g, g FROM generate_series(1, 100) AS x(g)");
        if (isSharded)
        {
            await home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
            await using NpgsqlConnection connection = await home.OpenAsync();
            await Poll.UntilAsync(() => ClusterProcesses.HasMovedAsync(connection, "accounts"), pauseMs: 200);
            await UntilNoneAsync(home, "_pico_bucket WHERE state <> 'active' OR target_replicaset_name IS NOT NULL");
        }
    }

    /// <summary>Waits until all that was committed before the call can be restored.</summary>
    public async Task UntilArchivedAsync()
    {
        await Home.ScalarAsync("SELECT pico_create_restore_point('archived')");
        await UntilNoneAsync(Home, "_pico_recovery_window WHERE state = 'pending' OR note LIKE 'in no restorable mark%'");
    }

    /// <summary>Waits until the cluster keeps its majority without any one instance.</summary>
    public Task UntilAllVoteAsync() => Poll.UntilAsync(async () =>
        await TryAsync("picodata status --peer i1:3301") is (0, var status)
            && !status.Contains("lose its majority", StringComparison.Ordinal), pauseMs: 200);

    public Task StopAllAsync() => Task.WhenAll(Machines.Where(machine => !machine.HasExited).Select(machine => machine.StopAsync()));

    public Task StartAllAsync() => Task.WhenAll(Machines.Select(machine => machine.StartAgainAsync()));

    /// <summary>Runs a <c>picodata run</c> of a page in a new directory, with addresses of its own.</summary>
    public async Task<InstanceProcess> RunAsync(string command, params string[] more)
    {
        string[] words = Fill(command).Split(' ');
        Assert.Equal(["picodata", "run", "--instance-dir"], words[..3]);
        started.Add(await InstanceProcess.StartAsync(Directory.Sub(words[3]), [.. words[4..], .. more]));
        return started[^1];
    }

    /// <summary>Runs a <c>picodata run --config</c> of a page on every machine.</summary>
    public Task RunEverywhereAsync(string command)
    {
        Assert.Equal("picodata run --config i1.yaml", command);
        return StartAllAsync();
    }

    /// <summary>Runs a command on every machine, each with its own configuration.</summary>
    public async Task SayEverywhereAsync(string command)
    {
        for (int number = 1; number <= Machines.Count; number++)
        {
            await SayAsync(command.Replace("i1.yaml", $"i{number}.yaml", StringComparison.Ordinal));
        }
    }

    public async Task<string> SayAsync(string command, int expected = 0)
    {
        (int exitCode, string output) = await TryAsync(command);
        Assert.True(exitCode == expected, $"{Fill(command)}\nexit code {exitCode}\n{output}");
        return output;
    }

    public async Task<(int ExitCode, string Output)> TryAsync(string command)
    {
        string program = Path.GetDirectoryName(InstanceProcess.Program)!;
        (int exitCode, string output, string errors) =
            await Peer.RunAsync("/bin/sh", ["-c", $"cd '{Directory.Sub("")}' && PATH='{program}':$PATH && {Fill(command)}"]);
        return (exitCode, output + errors);
    }

    private static Task UntilNoneAsync(InstanceProcess instance, string rows) =>
        Poll.UntilAsync(async () => await instance.ScalarAsync($"SELECT count(*) FROM {rows}") is 0L, pauseMs: 200);

    private string Fill(string command) =>
        Names.OrderByDescending(
            name => name.Key.Length).Aggregate(command, (text, name) => text.Replace(name.Key, name.Value, StringComparison.Ordinal));
}
