namespace Picodata.PluginHost;

/// <summary>The background jobs of one service. They wait for <see cref="Begin"/>. Thread-safe.</summary>
internal sealed class ServiceJobs(ServiceHealth health, TimeProvider time)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1), LongestPause = TimeSpan.FromMinutes(1);

    /// <summary>A job that has failed heals its service when its next run has ended well, or has lasted this long.</summary>
    private static readonly TimeSpan Probation = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<Job, Task> jobs = [];
    private bool hasEnded;

    public void Begin() => begun.TrySetResult();

    /// <summary>Does nothing once the service is stopping.</summary>
    public void Start(string name, Func<CancellationToken, Task> work)
    {
        lock (jobs)
        {
            if (!hasEnded)
            {
                var job = new Job(name, work, new CancellationTokenSource());
                jobs.Add(job, Detached.Run(() => RunAsync(job)));
            }
        }
    }

    /// <param name="name">Null cancels all jobs, and admits no more.</param>
    public Task CancelAsync(string? name)
    {
        lock (jobs)
        {
            hasEnded |= name is null;
            return Task.WhenAll(
                [.. jobs.Where(job => name is null || job.Key.Name == name).Select(job => CancelAsync(job.Key, job.Value))]);
        }
    }

    private static async Task CancelAsync(Job job, Task running)
    {
        await job.Cancelled.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await running;
    }

    private async Task RunAsync(Job job)
    {
        CancellationToken cancel = job.Cancelled.Token;
        await begun.Task.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        for (TimeSpan pause = FirstPause; !cancel.IsCancellationRequested; pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
        {
            try
            {
                Task run = Task.Run(() => job.Work(cancel), cancel);
                if (pause > FirstPause && !await Callback.EndsAsync(run, Probation, time))
                {
                    health.Heal(job);
                    pause = FirstPause;
                }

                await run;
                break;
            }
            catch (Exception failure) when (failure is not OperationCanceledException || !cancel.IsCancellationRequested)
            {
                health.Poison(job, $"job {job.Name}", failure);
                await Task.Delay(pause, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException)
            {
                break;
            }
        }

        health.Heal(job);
        lock (jobs)
        {
            jobs.Remove(job);
        }
    }

    private sealed record Job(string Name, Func<CancellationToken, Task> Work, CancellationTokenSource Cancelled);
}
