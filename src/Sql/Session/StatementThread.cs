using System.Runtime.CompilerServices;
using Picodata.Core;

namespace Picodata.Sql;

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
