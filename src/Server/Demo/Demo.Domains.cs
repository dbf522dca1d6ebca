using System.Diagnostics;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Storage.Files;
using Spectre.Console;

namespace Picodata.Server;

/// <summary>The act with several instances: they begin with the backup of one (P3), and a failure domain is lost under load (P1).</summary>
internal sealed partial class Demo
{
    private static readonly TimeSpan WholeTimeLimit = TimeSpan.FromMinutes(2);

    /// <summary>One file for all: two copies of every row, and a tier that only votes.</summary>
    private const string Configuration = """
        cluster:
          name: demo
          tier:
            default:
              replication_factor: 2
            arbiter:
              bucket_count: 0
        """;

    /// <summary>
    /// Four instances in two zones, two copies of every row, one in each; a fifth in a third zone holds none and breaks the tie, because two halves cannot tell a dead one from a cut wire.
    /// The clients are connected to b2, which outlives the rest; the primary's whole zone goes, and the replica takes over by itself.
    /// </summary>
    /// <param name="transfers">What the backup must hold.</param>
    private async Task LoseZoneAsync(string backup, IReadOnlyCollection<long> transfers, CancellationToken cancel)
    {
        console.MarkupLine("The backup is restored into a cluster: four instances in two zones, with every row in both zones, and a fifth in a third zone that only votes.");
        await File.WriteAllTextAsync(ConfigurationFile, Configuration, cancel);
        var wish = new RestoreWish(backup, [], null, BackupKeys.None);
        await stage.StepAsync("verify it, restore it into the directory of a1, compare", () => new DirectoryRestore(files, wish, DirectoryOf("a1"), (_, _, _) => { }, cancel).RunAsync(replaces: false));
        using DemoInstance first = await stage.StepAsync("start a1 in zone a", () => StartInZoneAsync("a1", null, cancel));
        using DemoInstance replica = await stage.StepAsync("start b1 in zone b", () => StartInZoneAsync("b1", first, cancel));
        using DemoInstance neighbour = await stage.StepAsync("start a2 in zone a", () => StartInZoneAsync("a2", first, cancel));
        using DemoInstance last = await stage.StepAsync("start b2 in zone b", () => StartInZoneAsync("b2", first, cancel));
        using DemoInstance arbiter = await stage.StepAsync("start c1 in zone c, of the tier without rows", () => StartInZoneAsync("c1", first, cancel, "--tier", "arbiter"));
        await stage.StepAsync("wait until the cluster would survive the loss of any zone", () => UntilWholeAsync(last, cancel));
        stage.Judge(
            "P3, P4: a backup is one point in time, and restores into a cluster of another shape", transfers.Count, await TransferLoad.CheckAsync(last, transfers, cancel),
            $"all {transfers.Count:N0} transfers acknowledged before BACKUP are in it, and the books balance");
        var cluster = new TransferLoad(writers, behind: load);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task running = cluster.RunAsync(last, stop.Token);
        TimeSpan pause;
        int tested;
        try
        {
            tested = await stage.WatchAsync("writing", phase / 2, cluster, running, cancel);
            cluster.ForgetPauses();
            first.Kill();
            neighbour.Kill();
            console.MarkupLine("  [red]kill -9[/] of all instances in zone a, including the primary");
            tested = Math.Min(tested, await stage.WatchAsync("writes continue", phase, cluster, running, cancel));
            pause = cluster.LongestPause;
        }
        finally
        {
            await stop.CancelAsync();
            await running;
        }

        IReadOnlyList<string> problems = await TransferLoad.CheckAsync(last, [.. transfers, .. cluster.AcknowledgedNow()], cancel);
        stage.Judge(
            "P1: the loss of a failure domain costs no acknowledged row", tested, problems,
            $"all {cluster.Acknowledged:N0} acknowledged transfers are there; nothing was acknowledged for {pause.TotalMilliseconds:N0} ms, until the replica took over");
    }

    private string ConfigurationFile => Path.Combine(root, "cluster.yaml");

    private string DirectoryOf(string name) => Path.Combine(root, name);

    /// <param name="name">The zone's letter, then a number.</param>
    private Task<DemoInstance> StartInZoneAsync(string name, DemoInstance? peer, CancellationToken cancel, params string[] options) => DemoInstance.StartAsync(
        DirectoryOf(name), cancel, ["--config", ConfigurationFile, "--failure-domain", $"zone={name[0]}", .. peer is null ? [] : new[] { "--peer", peer.IprotoAddress }, .. options]);

    /// <summary>Until <c>status</c> says of each of the three zones that its loss would be survived.</summary>
    private static async Task<bool> UntilWholeAsync(DemoInstance instance, CancellationToken cancel)
    {
        var reach = new PeerReach([instance.IprotoAddress], new PeerProof(""), TimeSpan.FromSeconds(20));
        var watch = Stopwatch.StartNew();
        while (true)
        {
            string status;
            try
            {
                status = new MsgPackReader((await reach.CallAsync(instance.IprotoAddress, StatusDesk.Procedure, [0x90], cancel)).Span).ReadString();
            }
            catch (PeerException early)
            {
                status = early.Message;
            }

            if (status.Split('\n').Count(line => line.StartsWith(" ZONE=", StringComparison.Ordinal) && line.EndsWith(": yes", StringComparison.Ordinal)) == 3)
            {
                return true;
            }

            if (watch.Elapsed > WholeTimeLimit)
            {
                throw new IOException($"the instances did not become a cluster that survives the loss of a zone:\n{status}");
            }

            await Task.Delay(100, cancel);
        }
    }
}
