namespace Picodata.Storage.Log;

/// <summary>Tasks for all who wait for the same thing; made when somebody asks. Under the pipeline's lock.</summary>
internal sealed class WaiterList
{
    /// <summary>Brief waiters that one thread completes one after the other.</summary>
    private const int BriefTogether = 16;

    private readonly List<TaskCompletionSource> brief = [];
    private TaskCompletionSource? source;

    /// <summary>One task for all; each continuation runs in a work item of its own.</summary>
    public Task Task => (source ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>A task whose continuation runs after those of others, on one thread: it must be a matter of microseconds.</summary>
    /// <remarks>Each has its own: of a task's continuations the runtime runs one in place, and queues the others.</remarks>
    public Task BriefTask()
    {
        brief.Add(new TaskCompletionSource());
        return brief[^1].Task;
    }

    /// <summary>Continuations run on pool threads; those of the first brief waiters right here when <paramref name="mayRunHere"/>.</summary>
    public void Succeed(bool mayRunHere = false)
    {
        source?.TrySetResult();
        source = null;
        if (brief.Count == 0)
        {
            return;
        }

        TaskCompletionSource[] all = [.. brief];
        brief.Clear();
        for (int first = mayRunHere ? BriefTogether : 0; first < all.Length; first += BriefTogether)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static group => Succeed(group.all, group.first), (all, first), preferLocal: false);
        }

        if (mayRunHere)
        {
            Succeed(all, 0);
        }
    }

    /// <summary>Who asks later gets a new task.</summary>
    public void Fail(Exception error)
    {
        foreach (TaskCompletionSource waiting in brief)
        {
            ThreadPool.UnsafeQueueUserWorkItem(static failed => Fail(failed.waiting, failed.error), (waiting, error), preferLocal: false);
        }

        brief.Clear();
        if (source is not null)
        {
            Fail(source, error);
            source = null;
        }
    }

    private static void Succeed(TaskCompletionSource[] all, int first)
    {
        for (int i = first; i < all.Length && i < first + BriefTogether; i++)
        {
            all[i].TrySetResult();
        }
    }

    private static void Fail(TaskCompletionSource waiting, Exception error)
    {
        waiting.TrySetException(error);
        _ = waiting.Task.Exception; // a waiter that gave up leaves nobody to look at it
    }
}
