namespace Picodata.Core;

/// <summary>Lets an object wait for the calls that use it before it is disposed of. Thread-safe.</summary>
public sealed class CallsInProgress
{
    private readonly Lock gate = new();
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int count;
    private bool isClosed;

    /// <summary>Throws <see cref="ObjectDisposedException"/> after <see cref="CloseAsync"/>.</summary>
    public Call Enter()
    {
        ObjectDisposedException.ThrowIf(!TryEnter(), this);
        return new Call(this);
    }

    /// <summary>Returns false after <see cref="CloseAsync"/>. After true, the caller must call <see cref="Exit"/>.</summary>
    public bool TryEnter()
    {
        lock (gate)
        {
            count += isClosed ? 0 : 1;
            return !isClosed;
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

    /// <summary>Ends a call that <see cref="TryEnter"/> admitted.</summary>
    public void Exit()
    {
        lock (gate)
        {
            if (--count == 0 && isClosed)
            {
                ended.SetResult();
            }
        }
    }

    /// <summary>A call that ends when it is disposed of.</summary>
    public readonly struct Call(CallsInProgress calls) : IDisposable
    {
        /// <inheritdoc/>
        public void Dispose() => calls.Exit();
    }
}
