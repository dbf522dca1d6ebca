using System.Text.RegularExpressions;
using Npgsql;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Replicasets of one instance each, i1, i2 and so on, with one directory for their backups and one for their archives.</summary>
internal sealed partial class ArchivedCluster : IAsyncDisposable
{
    private readonly List<InstanceProcess> others = [];

    public TempDirectory Directory { get; } = new();

    public ClusterProcesses Processes { get; private set; } = null!;

    public InstanceProcess Home => Processes["i1"];

    public string Backups => Directory.Sub("backups");

    public string Archive => Directory.Sub("archive");

    public string[] Restore => ["restore", "--path", Backups, "--archive", Archive];

    /// <param name="server">Null for this build.</param>
    public async Task StartAsync(string[]? arguments = null, string? server = null, int replicasets = 2, string[]? ofHome = null)
    {
        IEnumerable<NodePlan> plans = ClusterProcesses.Apart(replicasets)
            .Select((plan, number) => plan with { Server = server, Arguments = [.. plan.Arguments, .. number == 0 ? ofHome ?? [] : []] });
        Processes = await ClusterProcesses.StartAsync(
            Directory.Sub("cluster"), 1, plans,
            ["--backup-dir", Backups, "--archive-dir", Archive, .. arguments ?? []]);
        await Home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
    }

    public async Task UntilSpreadAsync(params string[] tables)
    {
        await using NpgsqlConnection connection = await Home.OpenAsync();
        foreach (string table in tables)
        {
            await Processes.UntilAsync($"{table} is spread", () => ClusterProcesses.HasMovedAsync(connection, table));
        }

        await UntilNoneAsync("_pico_bucket WHERE state <> 'active' OR target_replicaset_name IS NOT NULL");
    }

    public Task UntilPlacedAsync() => UntilNoneAsync("_pico_placement WHERE pending_tables > 0");

    /// <summary>Waits until a restorable mark has all that was committed before the call.</summary>
    public async Task UntilArchivedAsync()
    {
        await Home.ScalarAsync("SELECT pico_create_restore_point('archived')");
        await UntilNoneAsync("_pico_recovery_window WHERE state = 'pending' OR note LIKE 'in no restorable mark%'");
    }

    public void Kill()
    {
        foreach (InstanceProcess instance in Processes.Running.ToArray())
        {
            instance.Kill();
        }
    }

    /// <summary>Starts an instance in a directory that is not the cluster's.</summary>
    public InstanceProcess Launch(string name, params string[] arguments)
    {
        others.Add(InstanceProcess.Planned(Directory.Sub(name), arguments));
        others[^1].Launch();
        return others[^1];
    }

    /// <summary>Runs a restore, which must end with this exit code, and starts an instance in its directory.</summary>
    public async Task<(InstanceProcess Instance, string Output)> RestoreAsync(string name, int exitCode, params string[] command)
    {
        string output = await Peer.PicodataAsync(exitCode, [.. command, "--instance-dir", Directory.Sub(name)]);
        InstanceProcess instance = Launch(name);
        await instance.UntilReadyAsync();
        return (instance, output);
    }

    public async Task CopyAsync(string instance, string to)
    {
        (int exitCode, _, string errors) =
            await Peer.RunAsync(Peer.Require("rsync"), ["-r", Processes[instance].Directory + "/", Directory.Sub(to)]);
        Assert.True(exitCode == 0, errors);
    }

    /// <summary>Starts copies of both directories, and returns the plan of <c>recover</c> with the command that carries it out.</summary>
    public async Task<(InstanceProcess Home, string Plan, string[] Execute)> PlanRecoveryAsync(
        string home, string owner, params string[] flags)
    {
        InstanceProcess first = Launch(home);
        InstanceProcess second = Launch(owner, "--peer", first.IprotoAddress);
        string[] recover = ["recover", "--peer", $"{first.IprotoAddress},{second.IprotoAddress}", .. flags];
        string plan = "";
        await Processes.UntilAsync("recover has a plan", async () =>
            PlanId().IsMatch(plan = (await Peer.RunAsync(InstanceProcess.Program, recover)).Output));
        return (first, plan, [.. recover, "--execute", PlanId().Match(plan).Groups[1].Value]);
    }

    /// <summary>Replaces an instance's directory by its copy, and returns the plan of <c>recover</c> with its bare command.</summary>
    public async Task<(string Plan, string[] Execute)> PlanReturnAsync(string name, string copy, params string[] flags)
    {
        Return(name, copy);
        string[] recover = ["recover", "--peer", Home.IprotoAddress];
        string plan = "";
        await Processes.UntilAsync("recover has a plan", async () =>
            PlanId().IsMatch(plan = (await Peer.RunAsync(InstanceProcess.Program, [.. recover, .. flags])).Output));
        return (plan, [.. recover, "--execute", PlanId().Match(plan).Groups[1].Value]);
    }

    /// <summary>Replaces an instance's directory with a copy, and launches it there.</summary>
    public void Return(string name, string copy)
    {
        InstanceProcess instance = Processes[name];
        instance.Kill();
        System.IO.Directory.Delete(instance.Directory, recursive: true);
        System.IO.Directory.Move(Directory.Sub(copy), instance.Directory);
        instance.Launch();
    }

    /// <summary>The first answer to a query; a recovered cluster needs a moment until all replicasets serve.</summary>
    public async Task<object?> AnswerAsync(InstanceProcess instance, string sql)
    {
        object? answer = null;
        await Processes.UntilAsync($"there is an answer to {sql}", async () =>
        {
            try
            {
                answer = await instance.ScalarAsync(sql);
                return true;
            }
            catch (NpgsqlException away) when (away is not PostgresException { SqlState: not ("08006" or "57P03" or "57P01") })
            {
                return false;
            }
        });
        return answer;
    }

    public async ValueTask DisposeAsync()
    {
        others.ForEach(instance => instance.Dispose());
        await (Processes?.DisposeAsync() ?? ValueTask.CompletedTask);
        Directory.Dispose();
    }

    [GeneratedRegex("--execute ([0-9a-f]{8})")]
    private static partial Regex PlanId();

    private Task UntilNoneAsync(string rows) =>
        Processes.UntilAsync($"there are no rows in {rows}", async () => await Home.ScalarAsync($"SELECT count(*) FROM {rows}") is 0L);
}
