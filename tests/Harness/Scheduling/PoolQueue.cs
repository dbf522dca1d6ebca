using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Picodata.Harness.Scheduling;

/// <summary>
/// Takes the work of the .NET thread pool away from its threads, for the rest of the process.
///
/// The runtime has no public way to do that, so this class reads its private queue. A runtime that has changed makes it throw.
/// </summary>
internal sealed class PoolQueue
{
    private readonly ConcurrentQueue<object> items;

    public PoolQueue()
    {
        object? queue = typeof(ThreadPool).GetField("s_workQueue", BindingFlags.Static | BindingFlags.NonPublic)?.GetValue(null);
        items = queue?.GetType().GetField("workItems", BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(queue)
            as ConcurrentQueue<object> ?? throw new NotSupportedException("this runtime's thread pool has an unknown layout");
        if (!ThreadPool.SetMinThreads(1, 1) || !ThreadPool.SetMaxThreads(1, 1))
        {
            throw new NotSupportedException("the thread pool cannot be limited to one thread");
        }

        var occupied = new ManualResetEventSlim();
        ThreadPool.QueueUserWorkItem(_ =>
        {
            occupied.Set();
            using var never = new ManualResetEventSlim();
            never.Wait();
        });
        occupied.Wait();
    }

    /// <summary>Returns the oldest work item, or null.</summary>
    public object? Take() => items.TryDequeue(out object? item) ? item : null;

    /// <summary>Runs a work item on the calling thread. The item may leave its contexts on that thread.</summary>
    public static void Run(object item)
    {
        if (item is Task task)
        {
            ExecuteFromThreadPool(task, Thread.CurrentThread);
        }
        else
        {
            ((IThreadPoolWorkItem)item).Execute();
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern void ExecuteFromThreadPool(Task task, Thread thread);
}
