using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>Work that uses the database of one reign, which may be closed when that has ended. Thread-safe.</summary>
public sealed class ReignWork
{
    private readonly Lock gate = new();
    private readonly CancellationTokenSource life = new();
    private readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The reign itself counts as one.</summary>
    private int running = 1;

    /// <summary>Has to end all waits of the work.</summary>
    public CancellationToken Life => life.Token;

    /// <summary>Throws <see cref="OperationCanceledException"/> when the reign is over.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> work)
    {
        lock (gate)
        {
            Life.ThrowIfCancellationRequested();
            running++;
        }

        try
        {
            return await work().ConfigureAwait(false);
        }
        finally
        {
            Leave();
        }
    }

    /// <inheritdoc cref="RunAsync{T}"/>
    public Task RunAsync(Func<Task> work) => RunAsync(async () =>
    {
        await work().ConfigureAwait(false);
        return true;
    });

    /// <summary>Begins work that nobody waits for, on a thread of its own.</summary>
    public Task Begin(Func<Task> work) => RunAsync(async () =>
    {
        await PoolThread.Anew;
        await work().ConfigureAwait(false);
    });

    /// <summary>Completes when nothing runs any more, and nothing will.</summary>
    public async Task EndAsync()
    {
        if (!Life.IsCancellationRequested)
        {
            await life.CancelAsync().ConfigureAwait(false);
            Leave();
        }

        await ended.Task.ConfigureAwait(false);
    }

    private void Leave()
    {
        lock (gate)
        {
            if (--running == 0)
            {
                ended.SetResult();
            }
        }
    }
}
