using Picodata.Core;
using Xunit;

namespace Picodata.Unit.PgWire;

public sealed class WakeableWaitTests
{
    private readonly WakeableWait wait = new();

    [Fact]
    public async Task A_wake_ends_the_wait_and_leaves_the_task_running()
    {
        var task = new TaskCompletionSource();
        wait.Begin(new ValueTask(task.Task));
        ValueTask waiting = wait.NextAsync();
        Assert.False(waiting.IsCompleted);

        wait.Wake();
        await waiting;

        Assert.Equal((true, false, false), (wait.TakeWake(), wait.TakeWake(), wait.HasEnded));
    }

    [Fact]
    public void A_wake_before_the_wait_is_kept()
    {
        wait.Wake();
        wait.Begin(new ValueTask(new TaskCompletionSource().Task));

        Assert.True(wait.NextAsync().AsTask().IsCompleted);
        Assert.True(wait.TakeWake());
    }

    [Fact]
    public async Task The_end_throws_what_the_task_has_thrown()
    {
        var task = new TaskCompletionSource();
        wait.Begin(new ValueTask(task.Task));
        ValueTask waiting = wait.NextAsync();

        task.SetException(new IOException("closed"));
        await waiting;

        Assert.True(wait.HasEnded);
        Assert.Equal("closed", Assert.Throws<IOException>(wait.End).Message);
    }

    [Fact]
    public async Task No_end_and_no_wake_is_lost_when_they_race()
    {
        await Task.Run(async () =>
        {
            for (int i = 0; i < 20_000; i++)
            {
                var task = new TaskCompletionSource();
                ThreadPool.QueueUserWorkItem(_ => task.SetResult());
                ThreadPool.QueueUserWorkItem(_ => wait.Wake());
                wait.Begin(new ValueTask(task.Task));
                for (bool isWoken = false; !isWoken || !wait.HasEnded; isWoken |= wait.TakeWake())
                {
                    await wait.NextAsync();
                    await Task.Yield();
                }

                wait.End();
            }
        }).WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);

        Assert.False(wait.TakeWake());
    }
}
