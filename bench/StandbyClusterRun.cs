using System.Diagnostics;
using Npgsql;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>The lag of a standby cluster under pgbench, and the time of its promotion after the source was killed.</summary>
internal sealed class StandbyClusterRun(string root, int seconds)
{
    private const int Clients = 8;

    public async Task RunAsync()
    {
        await RunAsync(replicasets: 1);
        await RunAsync(replicasets: 2);
    }

    /// <summary>Commits a row at the source, and waits until the standby shows it. Returns the times in milliseconds, sorted.</summary>
    private static async Task<double[]> ProbeAsync(SqlPeer source, SqlPeer standby, Func<bool> goesOn)
    {
        await using NpgsqlConnection writer = source.Open(), reader = standby.Open();
        await using NpgsqlCommand write = new("UPDATE probe SET n = n + 1 RETURNING n", writer), read = new("SELECT n FROM probe", reader);
        var times = new List<double>();
        do
        {
            object? written = await write.ExecuteScalarAsync();
            var watch = Stopwatch.StartNew();
            while (!Equals(written, await read.ExecuteScalarAsync()))
            {
                await Task.Delay(watch.Elapsed.TotalMinutes < 1 ? 10 : throw new TimeoutException("the standby does not follow"));
            }

            times.Add(watch.Elapsed.TotalMilliseconds);
        }
        while (goesOn());

        return [.. times.Order()];
    }

    private async Task RunAsync(int replicasets)
    {
        string Sub(string name) => Path.Combine(root, $"{name}{replicasets}");
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(
            Sub("source"), 1, ClusterProcesses.Apart(replicasets), "--backup-dir", Sub("backup"), "--archive-dir", Sub("archive"));
        using var source = new InstancePeer(cluster["i1"]);
        source.PgBench("-i", "-s", "10");
        source.Query("CREATE TABLE probe (id int PRIMARY KEY, n int); INSERT INTO probe VALUES (1, 0)");
        source.Query("ALTER SYSTEM SET rebalancer_enabled = true");
        await using (NpgsqlConnection connection = source.Open())
        {
            await cluster.UntilAsync(
                "the accounts are spread",
                async () => replicasets == 1 || await ClusterProcesses.HasMovedAsync(connection, "pgbench_accounts"),
                TimeSpan.FromMinutes(5));
        }

        source.Query("BACKUP");
        Shell.Run(InstanceProcess.Program, "restore", "--path", Sub("backup"), "--standby", "--instance-dir", Sub("standby"));
        using InstanceProcess instance = await InstanceProcess.StartAsync(Sub("standby"), "--standby-archive", Sub("archive"));
        using var standby = new InstancePeer(instance);
        double first = (await ProbeAsync(source, standby, () => false))[0];
        Task<double> load = Task.Run(() => PgBenchRuns.Tps(source, Clients, seconds, "prepared", []));
        double[] lags = await ProbeAsync(source, standby, () => !load.IsCompleted);
        cluster.Names.ToList().ForEach(cluster.Kill);

        var watch = Stopwatch.StartNew();
        using Process promote =
            Shell.Start(Sub("log"), InstanceProcess.Program, "standby", "promote", "--incomplete", "--peer", instance.IprotoAddress);
        await promote.WaitForExitAsync();
        standby.Query("UPDATE probe SET n = 0");
        Console.WriteLine(
            $"   {replicasets} replicaset(s), {await load:N0} tps: caught up {first:F0} ms after its start, "
            + $"then lag {CheckpointLatency.Describe(lags)} (goal: 2000 ms); "
            + $"promotion and first write {watch.Elapsed.TotalSeconds:F2} s (goal: 5)");
    }
}
