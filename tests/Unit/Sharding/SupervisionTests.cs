using Microsoft.Extensions.Logging;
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

    [Fact]
    public async Task A_failed_draw_of_sequence_values_is_logged_and_the_next_one_is_answered()
    {
        var failure = new InsufficientMemoryException();
        var log = new HeardErrors();
        OwnerPeers peers = new QuestionsToHome(_ => default).For("owner", () => true) with
        {
            HomeAddress = () => throw failure,
            FailoverTime = TimeSpan.FromMinutes(1),
        };
        await using var line = new SequenceLine(peers, TimeProvider.System, log);

        Assert.Null(await line.AskAsync(1, default).WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Same(failure, Assert.Single(log.Errors));
        Assert.Null(await line.AskAsync(1, default).WaitAsync(TimeSpan.FromSeconds(30)));
    }

    private sealed class HeardErrors : ILogger
    {
        public List<Exception?> Errors { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (logLevel == LogLevel.Error)
            {
                Errors.Add(exception);
            }
        }
    }
}
