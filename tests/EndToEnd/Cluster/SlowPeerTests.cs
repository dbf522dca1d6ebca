using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A start that is wrong beside running instances waits for those that are slow to answer.</summary>
public sealed class SlowPeerTests : IDisposable
{
    private const string Waiting = "waiting up to 10 s for an answer";

    private readonly ScenarioCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    [Trait("speed", "long")]
    public async Task A_start_is_refused_by_peers_that_answer_late_and_goes_on_without_those_that_never_answer()
    {
        InstanceProcess[] slow =
        [
            await cluster.StartAsync("i1", "--init-replication-factor", "3", "--backup-dir", cluster.Sub("backup")),
            await cluster.StartAsync("i2"),
        ];
        InstanceProcess third = await cluster.StartAsync("i3");
        await ScenarioCluster.InSyncAsync(slow[0], 3);
        await slow[0].ScalarAsync("BACKUP");
        await third.StopAsync();

        await Peer.PicodataAsync(0, "restore", "--path", cluster.Sub("backup"), "--instance-dir", cluster.Sub("restored"));
        await Interop.Tarantool.CopyAsync(third.Directory, cluster.Sub("copy"));
        third.Reconfigure("--rescue");
        await AssertRefusedAsync(cluster.Planned("restored"), "holds restored rows and would start a new cluster", slow);
        await AssertRefusedAsync(third, "start this instance without --rescue", slow);

        third.Reconfigure();
        await third.StartAgainAsync();
        await AssertRefusedAsync(cluster.Planned("copy"), $"which runs at {third.IprotoAddress}", third);

        await third.StopAsync();
        await Task.WhenAll(slow.Select(peer => peer.PauseAsync()));
        InstanceProcess alone = cluster.Planned("restored");
        await alone.StartAgainAsync();
        Assert.Contains(alone.LogLines(), line => line.Contains($"no answer from a working cluster at {slow[0].IprotoAddress}"));
    }

    /// <summary>Keeps the peers paused until the instance has missed their first answer.</summary>
    private static async Task AssertRefusedAsync(InstanceProcess instance, string refusal, params InstanceProcess[] peers)
    {
        await Task.WhenAll(peers.Select(peer => peer.PauseAsync()));
        int before = instance.LogLines().Count;
        instance.Launch();
        await UntilLoggedAsync(Waiting);
        await Task.WhenAll(peers.Select(peer => peer.ResumeAsync()));
        await UntilLoggedAsync(refusal);
        await Poll.UntilAsync(() => instance.HasExited);

        Task UntilLoggedAsync(string text) => Poll.UntilAsync(
            () => Task.FromResult(instance.LogLines().Skip(before).Any(line => line.Contains(text))), text, 60, detail: instance.LogTail);
    }
}
