namespace Picodata.Storage.Scrubbing;

/// <summary>Runs long work on threads of its own, and ends it before the database frees its memory. Thread-safe.</summary>
internal sealed class BackgroundWork
{
    private readonly CancellationTokenSource stopping = new();
    private readonly List<Task> running = [];

    /// <summary>The work always starts, so that it can release what it owns. After <see cref="StopAsync"/> this throws.</summary>
    public Task<T> Run<T>(Func<CancellationToken, T> work, CancellationToken cancel)
    {
        lock (running)
        {
            stopping.Token.ThrowIfCancellationRequested();
            running.RemoveAll(task => task.IsCompleted);
            Task<T> started = Task.Factory.StartNew(
                () =>
                {
                    using var either = CancellationTokenSource.CreateLinkedTokenSource(stopping.Token, cancel);
                    return work(either.Token);
                },
                CancellationToken.None, TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
                TaskScheduler.Default);
            running.Add(started);
            return started;
        }
    }

    public async Task StopAsync()
    {
        await stopping.CancelAsync().ConfigureAwait(false);
        Task all;
        lock (running)
        {
            all = Task.WhenAll(running);
        }

        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
