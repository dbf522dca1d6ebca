using System.Runtime.CompilerServices;
using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>Awaiting it moves a statement to the thread pool, or to a thread that may block while other instances answer.</summary>
/// <param name="waiting">Null for the pool.</param>
/// <param name="mayStay">The statement does not block, so any thread will do.</param>
/// <param name="call">Knows whether this thread may serve the client's socket. A statement there would hide a lost connection.</param>
internal readonly struct StatementThread(WaitingThreads? waiting, bool mayStay, CallThread? call = null) : ICriticalNotifyCompletion
{
    /// <summary>For the compiler.</summary>
    public bool IsCompleted =>
        waiting is null ? call is not { MustLeave: true } && (mayStay || PoolThread.Reach.IsCompleted) : waiting.IsCurrent;

    /// <summary>For the compiler.</summary>
    public StatementThread GetAwaiter() => this;

    /// <summary>For the compiler.</summary>
    public void GetResult()
    {
        if (call is { MustLeave: true })
        {
            call.Arrived();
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
