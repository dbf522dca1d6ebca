namespace Picodata.Harness.Scheduling;

/// <summary>One wait of a thread for any of the runtime's wait handles.</summary>
internal sealed class BlockedThread(Worker worker, nint[] handles)
{
    public Worker Worker => worker;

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

    public void MoveSignalledTo(List<object> ready)
    {
        while (TakeSignal() is { } thread)
        {
            all.Remove(thread);
            ready.Add(thread);
        }
    }

    private BlockedThread? TakeSignal()
    {
        var handles = new List<nint>(all.Count);
        all.ForEach(thread => handles.AddRange(thread.Handles));
        foreach (nint[] polled in handles.Chunk(HandlesInPoll))
        {
            int index = SchedulerContext.WaitUnscheduled(polled, 0);
            if (index != WaitHandle.WaitTimeout)
            {
                BlockedThread first = all.Find(thread => thread.Handles.Contains(polled[index]))!;
                first.Result = Array.IndexOf(first.Handles, polled[index]);
                return first;
            }
        }

        return null;
    }
}
