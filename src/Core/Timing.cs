namespace Picodata.Core;

/// <summary>Waiting through the clock that was given.</summary>
public static class Timing
{
    /// <summary>The system's timers run on a coarser clock than timestamps do, so they can ring this much early.</summary>
    private static readonly TimeSpan EarlyRing = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// The time until the clock's next multiple of <paramref name="period"/>, which is at most that period. Loops that pause for it
    /// wake together, and a wake-up costs an idle process more than their work does. Not for a wait that needs a minimum length.
    /// </summary>
    public static TimeSpan UntilTick(this TimeProvider time, TimeSpan period)
    {
        var left = new TimeSpan(period.Ticks - (time.GetElapsedTime(0).Ticks % period.Ticks));
        return left > EarlyRing ? left : period;
    }

    /// <summary>Completes after <see cref="UntilTick"/>.</summary>
    public static ValueTask WaitForTickAsync(this TimeProvider time, TimeSpan period, CancellationToken cancel) =>
        time.WaitAsync(time.UntilTick(period), cancel);

    /// <summary>Completes after a span of the clock's time; a cancelled token ends it with <see cref="OperationCanceledException"/>.</summary>
    public static async ValueTask WaitAsync(this TimeProvider time, TimeSpan span, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        var done = new TaskCompletionSource();
        await using ITimer timer = time.CreateTimer(static state => ((TaskCompletionSource)state!).TrySetResult(), done, span > TimeSpan.Zero ? span : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        await using CancellationTokenRegistration registration = cancel.UnsafeRegister(static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token), done);
        await done.Task;
    }

    /// <summary>Completes after a span of the clock's time, or when one of the tasks does, whatever its outcome. Costs no exception: loops pause with it many times a second.</summary>
    public static async ValueTask PauseAsync(this TimeProvider time, TimeSpan span, params Task[] reasons)
    {
        var over = new TaskCompletionSource();
        await using ITimer timer = time.CreateTimer(static state => ((TaskCompletionSource)state!).TrySetResult(), over, span > TimeSpan.Zero ? span : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        await Task.WhenAny([over.Task, .. reasons]);
    }

    /// <summary>Waits for a task whose outcome does not matter.</summary>
    public static Task QuietAsync(Task task) =>
        task.ContinueWith(static done => _ = done.Exception, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    /// <summary>A token that is cancelled with <paramref name="cancel"/> or after a span of the clock's time. Dispose of both parts.</summary>
    public static TimeLimit Limit(this TimeProvider time, TimeSpan span, CancellationToken cancel) => new(time, span, cancel);
}

/// <summary>A token with a time limit by a given clock.</summary>
public readonly struct TimeLimit : IDisposable
{
    private readonly CancellationTokenSource alarm;
    private readonly CancellationTokenSource both;

    public TimeLimit(TimeProvider time, TimeSpan span, CancellationToken cancel)
    {
        alarm = new CancellationTokenSource(span, time);
        both = CancellationTokenSource.CreateLinkedTokenSource(alarm.Token, cancel);
    }

    public CancellationToken Token => both.Token;

    /// <inheritdoc/>
    public void Dispose()
    {
        both.Dispose();
        alarm.Dispose();
    }
}
