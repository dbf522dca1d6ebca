namespace Picodata.Cluster;

/// <summary>Lets an object wait for the calls that use it before it is disposed of. Thread-safe.</summary>
internal sealed class CallsInProgress
{
    private readonly Lock gate = new();
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int count;
    private bool isClosed;

    /// <summary>Throws <see cref="ObjectDisposedException"/> after <see cref="CloseAsync"/>.</summary>
    public Call Enter()
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isClosed, this);
            count++;
            return new Call(this);
        }
    }

    /// <summary>Refuses new calls, and completes when the others have ended.</summary>
    public Task CloseAsync()
    {
        lock (gate)
        {
            isClosed = true;
            return count == 0 ? Task.CompletedTask : ended.Task;
        }
    }

    private void Leave()
    {
        lock (gate)
        {
            if (--count == 0 && isClosed)
            {
                ended.SetResult();
            }
        }
    }

    public readonly struct Call(CallsInProgress calls) : IDisposable
    {
        public void Dispose() => calls.Leave();
    }
}
