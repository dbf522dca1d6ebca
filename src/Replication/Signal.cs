using Picodata.Core;

namespace Picodata.Replication;

/// <summary>Wakes one waiter; what is signalled while nobody waits is kept, once. Thread-safe.</summary>
internal sealed class Signal
{
    private readonly Lock sync = new();
    private TaskCompletionSource? waiter;
    private bool isSet;

    /// <summary>The waiter goes on on the pool.</summary>
    public void Set()
    {
        if (TakeWaiter() is { } woken)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static woken => woken.SetResult(), woken, preferLocal: false);
        }
    }

    /// <summary>The waiter goes on on this thread, up to its next wait, which saves waking another. The caller holds no lock, and the waiter knows.</summary>
    public void SetHere() => TakeWaiter()?.SetResult();

    public async ValueTask WaitAsync(CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        TaskCompletionSource own;
        lock (sync)
        {
            if (isSet)
            {
                isSet = false;
                return;
            }

            waiter = own = new TaskCompletionSource();
        }

        try
        {
            await own.Task.WaitAsync(cancel).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            lock (sync)
            {
                // a signal that came at the same moment is kept for the next waiter
                (isSet, waiter) = (isSet || waiter != own, null);
            }

            // who cancels may hold a lock
            await PoolThread.Anew;
            throw;
        }
    }

    private TaskCompletionSource? TakeWaiter()
    {
        lock (sync)
        {
            (TaskCompletionSource? woken, waiter) = (waiter, null);
            isSet |= woken is null;
            return woken;
        }
    }
}
