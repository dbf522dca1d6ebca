namespace Picodata.Core;

/// <summary>
/// Threads for work that holds its thread for long, as a statement does that waits for other instances. On the pool it would stand in the way of what brings the answers.
/// A thread without work ends after a while. Thread-safe.
/// </summary>
/// <param name="name">Of the threads.</param>
/// <param name="most">Work that finds so many threads busy waits for one.</param>
public sealed class WaitingThreads(string name, int most)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    [ThreadStatic]
    private static string? kind;

    private readonly object gate = new();
    private readonly Queue<Action> work = new();
    private int threads;
    private int idle;
    private Thread? only;

    /// <summary>True on any thread of this name; on the one alone for <see cref="OfThisThread"/>.</summary>
    public bool IsCurrent => only is null ? kind == name : only == Thread.CurrentThread;

    /// <summary>Has no threads but the calling one, which does the work while it is in <see cref="Wait"/>.</summary>
    public static WaitingThreads OfThisThread() => new("", 0) { only = Thread.CurrentThread };

    /// <summary>Blocks until a task has ended, and meanwhile runs what that hands over.</summary>
    public T Wait<T>(ValueTask<T> running)
    {
        if (running.IsCompleted)
        {
            return running.GetAwaiter().GetResult();
        }

        Task<T> task = running.AsTask();
        task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => Run(() => { }));
        while (!task.IsCompleted)
        {
            Action? next;
            lock (gate)
            {
                while (!work.TryDequeue(out next))
                {
                    idle++;
                    Monitor.Wait(gate);
                    idle--;
                }
            }

            next();
        }

        return task.GetAwaiter().GetResult();
    }

    /// <summary>Hands work to a free thread, or to a new one.</summary>
    public void Run(Action action)
    {
        lock (gate)
        {
            work.Enqueue(action);
            if (work.Count <= idle)
            {
                Monitor.Pulse(gate);
                return;
            }

            if (threads == most)
            {
                return;
            }

            threads++;
        }

        StartThread();
    }

    /// <summary>If the system gives no more threads, the work waits for one of the others. Throws only when there is none.</summary>
    private void StartThread()
    {
        try
        {
            // The thread outlives this work, so it must not inherit the caller's session.
            new Thread(RunAll) { IsBackground = true, Name = name }.UnsafeStart();
        }
        catch (Exception refused) when (refused is OutOfMemoryException or ThreadStartException)
        {
            lock (gate)
            {
                if (--threads == 0)
                {
                    throw;
                }
            }
        }
    }

    private void RunAll()
    {
        kind = name;
        while (Take() is { } action)
        {
            action();
        }
    }

    private Action? Take()
    {
        lock (gate)
        {
            while (work.Count == 0)
            {
                idle++;
                bool isWanted = Monitor.Wait(gate, Patience);
                idle--;
                if (!isWanted && work.Count == 0)
                {
                    threads--;
                    return null;
                }
            }

            return work.Dequeue();
        }
    }
}
