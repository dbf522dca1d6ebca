namespace Picodata.Harness.Scheduling;

/// <summary>One wait of a thread for any of the runtime's wait handles.</summary>
internal sealed class BlockedThread(Worker worker, nint[] handles, long begunAt)
{
    public Worker Worker => worker;

    public long BegunAt => begunAt;

    public nint[] Handles => handles;

    /// <summary>The index of the handle whose signal has ended the wait.</summary>
    public int Result { get; set; } = WaitHandle.WaitTimeout;

    /// <summary>Takes a signal, if there is one.</summary>
    public bool TryEnd() => handles.Length > 0 && (Result = SchedulerContext.WaitUnscheduled(handles, 0)) != WaitHandle.WaitTimeout;
}

/// <summary>The waits of a <see cref="Scheduler"/>'s threads. It polls their handles together, because each poll is slow.</summary>
internal sealed class BlockedThreads
{
    /// <summary>The runtime's limit.</summary>
    private const int HandlesInPoll = 64;

    private readonly List<BlockedThread> all = [];

    public void Add(BlockedThread thread) => all.Add(thread);

    /// <summary>Returns false if the wait has ended before.</summary>
    public bool Remove(BlockedThread thread) => all.Remove(thread);

    /// <param name="since">Threads whose wait began before this time are not polled.</param>
    public void MoveSignalledTo(List<object> ready, long since)
    {
        int first = all.FindLastIndex(thread => thread.BegunAt < since) + 1;
        var polled = new List<BlockedThread>();
        var handles = new List<nint>();
        foreach (BlockedThread thread in all.GetRange(first, all.Count - first))
        {
            if (handles.Count + thread.Handles.Length > HandlesInPoll)
            {
                Poll(polled, handles, ready);
            }

            polled.Add(thread);
            handles.AddRange(thread.Handles);
        }

        Poll(polled, handles, ready);
    }

    /// <summary>Takes all signals of some threads, and empties both lists.</summary>
    private void Poll(List<BlockedThread> polled, List<nint> handles, List<object> ready)
    {
        while (handles.Count > 0 && SchedulerContext.WaitUnscheduled([.. handles], 0) is not WaitHandle.WaitTimeout and var index)
        {
            nint signalled = handles[index];
            BlockedThread thread = polled.Find(one => one.Handles.Contains(signalled))!;
            thread.Result = Array.IndexOf(thread.Handles, signalled);
            handles.RemoveRange(index - thread.Result, thread.Handles.Length);
            polled.Remove(thread);
            all.Remove(thread);
            ready.Add(thread);
        }

        polled.Clear();
        handles.Clear();
    }
}
