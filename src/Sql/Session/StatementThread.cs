using System.Runtime.CompilerServices;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// Threads for statements that wait for other instances in the middle of their work. On the pool they would stand in the way of what brings the answers. A session runs one statement at a time, so the number
/// of sessions is a bound on the threads; who finds none free waits for one. A thread without work ends after a while. Thread-safe.
/// </summary>
internal sealed class WaitingThreads(int most)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    [ThreadStatic]
    private static bool isOne;

    private readonly object gate = new();
    private readonly Queue<Action> work = new();
    private int threads;
    private int idle;
    private Thread? only;

    /// <summary>True on any such thread; on the one alone for <see cref="OfThisThread"/>.</summary>
    public bool IsCurrent => only is null ? isOne : only == Thread.CurrentThread;

    /// <summary>Has no threads but the calling one, which does the work while it is in <see cref="Wait"/>.</summary>
    public static WaitingThreads OfThisThread() => new(0) { only = Thread.CurrentThread };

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

        new Thread(RunAll) { IsBackground = true, Name = "statement" }.Start();
    }

    private void RunAll()
    {
        isOne = true;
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

/// <summary>
/// Statements that may run on the pool at the same time; others get threads of their own. The rest of the pool is for what must not wait behind statements, however long those are: heartbeats, leases, the log's way to
/// replicas, log-ins. Thread-safe.
/// </summary>
internal sealed class PoolSeats(int most)
{
    private int taken;

    public bool TryTake()
    {
        if (Interlocked.Increment(ref taken) <= most)
        {
            return true;
        }

        Interlocked.Decrement(ref taken);
        return false;
    }

    /// <summary>True when statements have to share cores. With all seats taken, more statements may run elsewhere.</summary>
    public bool OutnumberCores() => Volatile.Read(ref taken) > Math.Min(Environment.ProcessorCount, most - 1);

    public void Leave() => Interlocked.Decrement(ref taken);
}

/// <summary>As <see cref="PoolThread.Reach"/>, or, for a statement that may have to wait for other instances, a thread of <see cref="WaitingThreads"/>.</summary>
/// <param name="waiting">Null for the pool.</param>
/// <param name="mayStay">Any thread will do that is not to wait.</param>
/// <param name="work">Knows whether this thread may be the one that reads the client's socket or writes to it: while a statement has it, nobody would see that the client is gone.</param>
internal readonly struct StatementThread(WaitingThreads? waiting, bool mayStay, SessionWork? work = null) : ICriticalNotifyCompletion
{
    /// <summary>For the compiler.</summary>
    public bool IsCompleted => waiting is null ? work is not { MustLeave: true } && (mayStay || PoolThread.Reach.IsCompleted) : waiting.IsCurrent;

    /// <summary>For the compiler.</summary>
    public StatementThread GetAwaiter() => this;

    /// <summary>For the compiler.</summary>
    public void GetResult()
    {
        if (work is { MustLeave: true })
        {
            work.Arrived();
        }
    }

    /// <inheritdoc/>
    public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

    /// <inheritdoc/>
    public void UnsafeOnCompleted(Action continuation)
    {
        if (waiting is null)
        {
            PoolThread.Anew.UnsafeOnCompleted(continuation);
        }
        else
        {
            waiting.Run(continuation);
        }
    }
}
