using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Harness;
using Picodata.Peers;
using Picodata.Sharding;
using Xunit;

namespace Picodata.Unit.Sharding;

/// <summary>Background work outlives a failure that it does not expect, and ends with its reign.</summary>
public sealed class SupervisionTests
{
    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    public async Task Work_that_fails_runs_again_after_a_pause(bool reignEnds, int expectedRuns)
    {
        var time = new ManualTime();
        using var life = new CancellationTokenSource();
        int runs = 0;
        Task Work() => ++runs == 1 ? throw new InsufficientMemoryException() : Task.CompletedTask;

        Task running = Supervision.RunAsync("work", Work, time, NullLogger.Instance, life.Token);
        Assert.Equal((1, false), (runs, running.IsCompleted));
        await (reignEnds ? life.CancelAsync() : Task.CompletedTask);
        time.Advance(Supervision.Pause);

        await Poll.UntilAsync(() => running.IsCompletedSuccessfully, seconds: 10);
        Assert.Equal(expectedRuns, runs);
    }
}
