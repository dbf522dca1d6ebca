namespace Picodata.Core;

/// <summary>
/// Waits for one task after another, and lets any thread wake the waiter meanwhile. Unlike <see cref="Task.WhenAny(Task, Task)"/>, it
/// allocates nothing. The waiter continues on the thread that ends the task.
/// </summary>
public sealed class WakeableWait
{
    private readonly Readiness mark = new();
    private readonly Action noteEnd;
    private ValueTask task;
    private volatile bool hasEnded, isWoken;

    public WakeableWait() => noteEnd = () =>
    {
        hasEnded = true;

        // A mark that is still set is not set again, so whoever takes it must see the end.
        Interlocked.MemoryBarrier();
        mark.Tell();
    };

    public bool HasEnded => hasEnded;

    /// <summary>The last task must have ended.</summary>
    public void Begin(ValueTask next)
    {
        (task, hasEnded) = (next, next.IsCompleted);
        if (!hasEnded)
        {
            task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(noteEnd);
        }
    }

    /// <summary>Ends when the task has, when <see cref="TakeWake"/> would return true, or without a reason.</summary>
    public ValueTask NextAsync()
    {
        mark.Take();
        return hasEnded || isWoken ? default : mark.WaitAsync();
    }

    /// <summary>Wakes the present or the next waiter, on a thread of the pool.</summary>
    public void Wake()
    {
        isWoken = true;
        ThreadPool.UnsafeQueueUserWorkItem(static mark => mark.Tell(), mark, preferLocal: false);
    }

    /// <summary>True when <see cref="Wake"/> was called since the last time.</summary>
    public bool TakeWake() => isWoken && !(isWoken = false);

    /// <summary>Call this once after the task has ended. It throws what the task has thrown.</summary>
    public void End() => task.GetAwaiter().GetResult();
}
