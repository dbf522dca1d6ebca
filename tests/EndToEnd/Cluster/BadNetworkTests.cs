using System.Diagnostics;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>Networks that are slow or lose packets, and a primary that stands still. Nothing acknowledged is lost, nothing stale is read, and service goes on.</summary>
[Trait("speed", "long")]
[Trait("peer", "ip")]
public sealed class BadNetworkTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Five_percent_of_all_packets_are_lost()
    {
        await using NetworkedCluster world = await NetworkedCluster.StartAsync(directory.Sub("c"), 3, [.. ClusterProcesses.Apart(3)]);
        await world.Network.LoseAsync(5);
        for (int round = 0; round < 3; round++)
        {
            await world.ServedAsync(TimeSpan.FromSeconds(5));
            string primary = await world.Cluster.PrimaryAsync();
            world.Cluster.Kill(primary);
            await world.Writers.FirstAfterAsync(Stopwatch.GetTimestamp(), NetworkedCluster.Outage);
            await world.Cluster.StartAgainAsync(primary);
            await world.Cluster.UntilWholeAsync(3);
        }

        await world.JudgeAsync();
    }

    /// <summary>As between Europe, America and Asia: a packet and its answer take 200 ms.</summary>
    [Fact]
    public async Task Three_continents_200_ms_apart()
    {
        await using NetworkedCluster world = await NetworkedCluster.StartAsync(
            directory.Sub("c"), 3, [.. ClusterProcesses.Apart(3)], network => network.DelayAsync(TimeSpan.FromMilliseconds(50)), patience: 10, "--init-round-trip", "200");
        await world.ServedAsync(TimeSpan.FromSeconds(10));
        string primary = await world.Cluster.PrimaryAsync();
        world.Cluster.Kill(primary);
        await world.Writers.FirstAfterAsync(Stopwatch.GetTimestamp(), NetworkedCluster.Outage);
        await world.Cluster.StartAgainAsync(primary);
        await world.Cluster.UntilWholeAsync(3);
        primary = await world.Cluster.PrimaryAsync();
        await world.Network.PartitionAsync([[primary], [.. world.Cluster.Names.Where(name => name != primary)]]);
        await world.ServedThroughAsync(world.Cluster.Names.First(name => name != primary));
        await world.HealAsync();
        await world.JudgeAsync();
    }

    [Fact]
    public async Task A_primary_that_stood_still_for_ten_seconds_goes_on_as_a_replica()
    {
        await using NetworkedCluster world = await NetworkedCluster.StartAsync(directory.Sub("c"), 3, [.. ClusterProcesses.Apart(3)]);
        for (int round = 0; round < 3; round++)
        {
            string primary = await world.Cluster.PrimaryAsync();
            long paused = Stopwatch.GetTimestamp();
            await world.Cluster[primary].PauseAsync();
            await world.Writers.FirstAfterAsync(Stopwatch.GetTimestamp(), TimeSpan.FromSeconds(10));
            await Task.Delay(TimeSpan.FromSeconds(10) - Stopwatch.GetElapsedTime(paused));
            await world.Cluster[primary].ResumeAsync();
            await world.ServedAsync(TimeSpan.FromSeconds(3));
            await world.Cluster.UntilWholeAsync(3);
            Assert.NotEqual(primary, await world.Cluster.PrimaryAsync());
        }

        await world.JudgeAsync();
    }
}
