namespace Picodata.Harness.Scheduling;

/// <summary>A real thread of a <see cref="Scheduler"/>. It sleeps unless it has the turn.</summary>
internal sealed class Worker
{
    private readonly AutoResetEvent turn = new(false);
    private readonly nint[] handles;

    /// <param name="run">Begins at the first <see cref="Wake"/>.</param>
    public Worker(Action<Worker> run)
    {
        handles = [turn.SafeWaitHandle.DangerousGetHandle()];
        Thread = new Thread(() =>
        {
            Sleep();
            run(this);
        })
        { IsBackground = true };
        Thread.UnsafeStart();
    }

    public Thread Thread { get; }

    /// <summary>What an idle worker does when it is woken. Null ends its thread.</summary>
    public object? Work { get; set; }

    public void Wake() => turn.Set();

    public void Sleep()
    {
        SchedulerContext.WaitUnscheduled(handles, Timeout.Infinite);
        GC.KeepAlive(turn);
    }
}
