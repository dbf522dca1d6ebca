using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Operators look for faults in the logs: what happens every day must not look like one.</summary>
public sealed class QuietLogTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "long")]
    public async Task Joins_restarts_and_partners_that_are_away_are_a_line_each()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(directory.Sub("c"), 3, ClusterProcesses.Apart(3));
        foreach (string name in cluster.Names)
        {
            Assert.Equal(0, await cluster[name].StopAsync());
            await cluster[name].StartAgainAsync();
            await cluster.UntilInSyncAsync(3);
        }

        // two of three are gone: nobody leads, and the third goes on looking for them; what it says at every attempt, it has said many times by then
        cluster["i1"].Kill();
        cluster["i2"].Kill();
        await Task.Delay(TimeSpan.FromSeconds(4));
        foreach (string name in cluster.Names)
        {
            IReadOnlyList<string> lines = cluster[name].LogLines();
            Assert.DoesNotContain(lines, line => line.StartsWith("   at ", StringComparison.Ordinal) || line.Contains(" E> ", StringComparison.Ordinal));
            Assert.All(lines.Where(line => line.Contains("] ", StringComparison.Ordinal)).GroupBy(line => line[line.IndexOf("] ", StringComparison.Ordinal)..]), same => Assert.True(same.Count() <= 4, $"{same.Count()} times: {same.Key}"));
        }
    }
}
