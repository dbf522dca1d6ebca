namespace Picodata.PluginHost;

/// <summary>Counts the requests that a service is working on, so that a stop can wait for them. Thread-safe.</summary>
internal sealed class InFlight
{
    private readonly TaskCompletionSource drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int count;
    private bool isClosed;

    /// <summary>False after <see cref="CloseAsync"/>. After true, call <see cref="Leave"/>.</summary>
    public bool TryEnter()
    {
        lock (drained)
        {
            count += isClosed ? 0 : 1;
            return !isClosed;
        }
    }

    public void Leave()
    {
        lock (drained)
        {
            if (--count == 0 && isClosed)
            {
                drained.SetResult();
            }
        }
    }

    /// <summary>Admits no more requests, and completes when the last has left.</summary>
    public Task CloseAsync()
    {
        lock (drained)
        {
            isClosed = true;
            return count == 0 ? Task.CompletedTask : drained.Task;
        }
    }
}
