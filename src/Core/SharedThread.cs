using System.Runtime.CompilerServices;

namespace Picodata.Core;

/// <summary>
/// Lets a session wait for input while it runs on a thread that serves other sessions too, such as the log's thread.
///
/// Testing <c>IsCompleted</c> before an ordinary <c>await</c> is not enough to leave that thread. Input that arrives between the test
/// and the <c>await</c> would be handled there. For the same reason the loop that handles the input must await these methods itself:
/// a method that it calls may finish on another thread before the loop awaits it.
/// </summary>
public static class SharedThread
{
    /// <summary>Continues where <paramref name="waiting"/> ends, or on the thread pool if it ends before this thread has left.</summary>
    public static Awaitable<T> LeaveDuring<T>(ValueTask<T> waiting) => new(Detached(waiting));

    /// <summary>As <see cref="LeaveDuring"/> on a shared thread, and an ordinary <c>await</c> on any other.</summary>
    /// <param name="waiting">The task of an async method.</param>
    public static Awaitable LeaveIf(bool isShared, ValueTask waiting) => new(waiting, isShared);

    // A pipe may call a late continuation at once. The task of an async method always queues it.
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private static async ValueTask<T> Detached<T>(ValueTask<T> waiting) => await waiting.ConfigureAwait(false);

    /// <summary>An awaiter that can be told to suspend its caller even if the task has ended.</summary>
    public readonly struct Awaitable(ValueTask task, bool suspends) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => !suspends && task.IsCompleted;

        public Awaitable GetAwaiter() => this;

        public void GetResult() => task.GetAwaiter().GetResult();

        public void OnCompleted(Action continuation) => task.ConfigureAwait(false).GetAwaiter().OnCompleted(continuation);

        public void UnsafeOnCompleted(Action continuation) => task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(continuation);
    }

    /// <summary>An awaiter that always suspends its caller.</summary>
    public readonly struct Awaitable<T>(ValueTask<T> task) : ICriticalNotifyCompletion
    {
        public bool IsCompleted => false;

        public Awaitable<T> GetAwaiter() => this;

        public T GetResult() => task.Result;

        public void OnCompleted(Action continuation) => task.ConfigureAwait(false).GetAwaiter().OnCompleted(continuation);

        public void UnsafeOnCompleted(Action continuation) => task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(continuation);
    }
}
