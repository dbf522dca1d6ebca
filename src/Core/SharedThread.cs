using System.Runtime.CompilerServices;

namespace Picodata.Core;

/// <summary>
/// Lets a session wait for input while it runs on a thread that serves other sessions too, such as the log's thread.
///
/// Testing <c>IsCompleted</c> before an ordinary <c>await</c> is not enough to leave that thread. Input that arrives between the test
/// and the <c>await</c> would be handled there.
/// </summary>
public static class SharedThread
{
    /// <summary>Continues where <paramref name="waiting"/> ends, or on the thread pool if it ends before this thread has left.</summary>
    public static Awaitable<T> LeaveDuring<T>(ValueTask<T> waiting) => new(Detached(waiting));

    /// <inheritdoc cref="LeaveDuring{T}(ValueTask{T})"/>
    public static Awaitable<bool> LeaveDuring(ValueTask waiting) => new(Detached(waiting));

    // A pipe may call a late continuation at once. The task of an async method always queues it.
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private static async ValueTask<T> Detached<T>(ValueTask<T> waiting) => await waiting.ConfigureAwait(false);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private static async ValueTask<bool> Detached(ValueTask waiting)
    {
        await waiting.ConfigureAwait(false);
        return true;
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
