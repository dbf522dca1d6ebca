using Picodata.EndToEnd.Cluster;
using Xunit;

namespace Picodata.EndToEnd.Released;

/// <summary>Makes the archives and answers beside this file anew, by the released build. Only when it is asked for: <c>make.sh</c>.</summary>
[Trait("peer", "git")]
public sealed class ReleasedStateMaker : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    /// <summary>Kinds of tables and all else, a full backup, changes, an incremental backup, and rows that only the directory and the archive have.</summary>
    [Fact(Explicit = true)]
    public async Task Single()
    {
        string server = await ReleasedBuild.RequireAsync(), packed = directory.Sub("packed"), own = Path.Combine(packed, "i1"), log = Path.Combine(packed, "log");
        Directory.CreateDirectory(packed);
        using InstanceProcess instance = InstanceProcess.Planned(own, ["--backup-dir", Path.Combine(packed, "shelf"), "--archive-dir", log]);
        instance.Server = server;
        await instance.StartAgainAsync();
        await ReleasedState.RunAsync(instance, "fill.sql");
        await instance.ScalarAsync("BACKUP");
        await ReleasedState.RunAsync(instance, "more.sql");
        await instance.ScalarAsync("BACKUP INCREMENTAL");
        await instance.ScalarAsync("INSERT INTO behind VALUES (1), (2), (3)");
        await ScenarioCluster.WaitAsync(instance, "SELECT count(*) FROM _pico_recovery_window WHERE state = 'pending'", "0");
        instance.Kill();
        File.Delete(instance.AdminSocket);
        File.Delete(instance.LogFile);
        File.Delete(own + ".ports");
        await ReleasedState.PackAsync(ReleasedState.Single, packed);
        await instance.StartAgainAsync();
        await File.WriteAllTextAsync(Path.Combine(ReleasedState.Folder, "answers.txt"), await ReleasedState.AnswersAsync(instance));
    }

    /// <summary>The same rows, spread over three replicasets.</summary>
    [Fact(Explicit = true)]
    public async Task Spread()
    {
        string server = await ReleasedBuild.RequireAsync(), packed = directory.Sub("packed");
        Directory.CreateDirectory(packed);
        for (int number = 1; number <= 3; number++)
        {
            await File.WriteAllTextAsync(Path.Combine(packed, $"i{number}.ports"), $"{Ports.Next()} {ReleasedState.ClusterPorts[number - 1]}");
        }

        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(packed, 1, ClusterProcesses.Apart(3).Select(plan => plan with { Server = server }), "-c", "cluster.default_bucket_count=30");
        InstanceProcess home = cluster["i1"];
        await home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await ReleasedState.RunAsync(home, "fill.sql");
        await ReleasedState.RunAsync(home, "more.sql");
        await ScenarioCluster.WaitAsync(
            home, "SELECT current_replicaset_name, sum(bucket_id_end - bucket_id_start + 1) FROM _pico_bucket WHERE state = 'active' AND target_replicaset_name IS NULL GROUP BY 1 ORDER BY 1", "default_1|10", "default_2|10", "default_3|10");
        foreach (string name in cluster.Names)
        {
            cluster.Kill(name);
            File.Delete(cluster[name].AdminSocket);
            File.Delete(cluster[name].LogFile);
        }

        await ReleasedState.PackAsync(ReleasedState.Cluster, packed);
    }
}
