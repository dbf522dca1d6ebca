using System.Reflection;

namespace Picodata.PluginHost;

/// <summary>Runs a plugin's code on the thread pool, so that neither its exceptions nor its hanging reach the host.</summary>
internal static class Callback
{
    /// <summary>A late callback gets this long to react to its token.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    /// <summary>Returns null after success, and the failure otherwise.</summary>
    public static async Task<Exception?> TryAsync(Func<CancellationToken, Task> callback, TimeSpan limit, TimeProvider time)
    {
        var late = new CancellationTokenSource();
        Task running = Detached.Run(() => callback(late.Token));
        if (await EndsAsync(running, limit, time))
        {
            return running.IsCanceled ? new OperationCanceledException() : running.Exception?.InnerException;
        }

        await EndsAsync(Task.WhenAll(late.CancelAsync(), running), Grace, time);
        return new TimeoutException("Timeout: no response");
    }

    public static Task<Exception?> TryAsync(Action callback, TimeSpan limit, TimeProvider time) => TryAsync(
        _ =>
        {
            callback();
            return Task.CompletedTask;
        },
        limit, time);

    /// <summary>True when the task has ended in time, in whatever way.</summary>
    public static async Task<bool> EndsAsync(Task task, TimeSpan limit, TimeProvider time)
    {
        await task.WaitAsync(limit, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }

    /// <summary>The text for a client. Reflection wraps what a constructor throws.</summary>
    public static string Describe(Exception failure) =>
        (failure is TargetInvocationException or TypeInitializationException ? failure.GetBaseException() : failure).Message.Trim();
}
