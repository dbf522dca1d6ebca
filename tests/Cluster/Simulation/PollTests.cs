using Picodata.Harness.Cluster;
using Picodata.Peers;
using Xunit;

namespace Picodata.ClusterUnit.Simulation;

/// <summary>Most other tests rely on a wait to fail when its condition never holds.</summary>
public sealed class PollTests
{
    [Fact]
    public async Task A_timeout_says_what_was_awaited()
    {
        int rows = 0;
        var late = await Assert.ThrowsAsync<TimeoutException>(() => Poll.UntilAsync(() => rows > 0, seconds: 0.01, detail: () => "log"));
        Assert.Equal("not within 0.01 s: () => rows > 0\nlog", late.Message);
        late = Assert.Throws<TimeoutException>(() => Poll.Until(() => rows > 0, "a row", seconds: 0.01));
        Assert.Equal("not within 0.01 s: a row", late.Message);
        late = await Assert.ThrowsAsync<TimeoutException>(() => Poll.UntilNothingMissingAsync(() => Task.FromResult("a row"), 0.01, 1));
        Assert.EndsWith("\na row", late.Message);
    }

    [Fact]
    public async Task Only_transient_errors_are_retried_and_only_until_the_limit()
    {
        int tries = 0;
        Task<int> Attempt() => ++tries < 3 ? throw new IOException() : Task.FromResult(tries);
        await Assert.ThrowsAsync<IOException>(() => Poll.RetryAsync(Attempt, error => error is FormatException, 60, 1));
        Assert.Equal(3, await Poll.RetryAsync(Attempt, error => error is IOException, 60, 1));
        await Assert.ThrowsAsync<IOException>(() => Poll.RetryAsync<int>(() => throw new IOException(), _ => true, 0.01, 1));
    }

    [Fact]
    public void The_limit_and_the_pauses_follow_the_clock_of_a_simulation()
    {
        var world = new SimulatedWorld(1);
        var process = new SimulatedProcess(world, "a:1");
        Task<bool>? waiting = null;
        process.Start(() => waiting = Poll.TryUntilAsync(() => Task.FromResult(false), seconds: 100, pauseMs: 1000, process.Time));
        Assert.False(world.RunUntil(() => waiting is { IsCompleted: true }, TimeSpan.FromSeconds(90)));
        Assert.True(world.RunUntil(() => waiting is { IsCompletedSuccessfully: true, Result: false }, TimeSpan.FromSeconds(20)));
    }
}
