using System.Diagnostics;
using Xunit;

namespace Picodata.EndToEnd.Released;

/// <summary>A cluster of the first released state becomes one of today's: its instances are stopped and started with the new program one after the other, and clients go on meanwhile.</summary>
[Trait("peer", "git")]
[Trait("speed", "long")]
public sealed class ExchangedInstancesTests : IDisposable
{
    /// <summary>A stopped primary hands over, so clients wait no longer than for a failover on a busy machine.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(10);

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Nothing_is_lost_and_statements_are_served_while_instances_are_exchanged()
    {
        string released = await ReleasedBuild.RequireAsync();
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(directory.Sub("c"), 3, ClusterProcesses.Apart(3).Select(plan => plan with { Server = released }));
        await ReleasedState.RunAsync(cluster["i1"], "fill.sql");
        await ReleasedState.RunAsync(cluster["i1"], "more.sql");
        await using AckedWriters writers = await AckedWriters.StartAsync(() => [.. cluster.Running], 4);
        long began = Stopwatch.GetTimestamp();
        await writers.FirstAfterAsync(began, LongestPause);
        foreach (string name in cluster.Names)
        {
            Assert.Equal(0, await cluster[name].StopAsync());
            cluster[name].Server = InstanceProcess.Program;
            await cluster.StartAgainAsync(name);
            await cluster.UntilWholeAsync(3);
            await writers.FirstAfterAsync(Stopwatch.GetTimestamp(), LongestPause);
            foreach (string each in cluster.Names)
            {
                Assert.Equal("", await writers.CheckAsync(cluster[each]));
            }
        }

        TimeSpan pause = writers.LongestGap(began, Stopwatch.GetTimestamp());
        await writers.StopAsync();
        Assert.True(pause < LongestPause, $"nothing was acknowledged for {pause.TotalSeconds:F1} s; {AckedWriters.Describe(writers.Failures)}");
        string answers = await File.ReadAllTextAsync(Path.Combine(ReleasedState.Folder, "answers.txt"));
        foreach (string name in cluster.Names)
        {
            Assert.Equal("", await writers.CheckAsync(cluster[name]));
        }

        await cluster["i2"].ScalarAsync($"DROP TABLE {AckedWriters.Table}");
        Assert.Equal(answers, await ReleasedState.AnswersAsync(cluster["i2"]));
        TestContext.Current.SendDiagnosticMessage($"{writers.Acks.Count} writes, the longest pause was {pause.TotalSeconds:F1} s");
    }
}
