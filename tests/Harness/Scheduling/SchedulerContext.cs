namespace Picodata.Harness.Scheduling;

/// <summary>
/// Tells a <see cref="Scheduler"/> of continuations and of blocking waits. The runtime calls <see cref="Wait"/> for every kind of wait:
/// for a task, a monitor, a lock, a semaphore or an event.
/// </summary>
internal sealed class SchedulerContext : SynchronizationContext
{
    private readonly Scheduler scheduler;

    public SchedulerContext(Scheduler scheduler)
    {
        this.scheduler = scheduler;
        SetWaitNotificationRequired();
    }

    /// <summary>Waits for any of the handles in real time, unknown to the scheduler.</summary>
    public static int WaitUnscheduled(nint[] handles, int milliseconds) => WaitHelper(handles, waitAll: false, milliseconds);

    public override int Wait(nint[] waitHandles, bool waitAll, int millisecondsTimeout) => waitAll && waitHandles.Length > 1
        ? throw new NotSupportedException("a simulation cannot wait for several handles at once")
        : scheduler.Block(waitHandles, TimeSpan.FromMilliseconds(millisecondsTimeout));

    public override void Post(SendOrPostCallback d, object? state) => scheduler.Post(() => d(state));

    public override void Send(SendOrPostCallback d, object? state) => d(state);

    public override SynchronizationContext CreateCopy() => this;
}
