using System.Runtime.CompilerServices;

namespace Picodata.Sql.Execution;

/// <summary>Chooses the thread on which the open statement of a session continues.</summary>
internal interface IStatementThreads
{
    /// <summary>For pulling rows. A brief local statement stays on its thread. Never throws, because an awaiter calls it.</summary>
    StatementThread ReachRows { get; }
}

/// <summary>
/// A step of a statement. Awaiting it waits for the step and then moves the caller to a thread that may pull rows.
/// An async method cannot do that for its caller: if the method finishes quickly, the caller stays on the thread where it began.
/// </summary>
internal readonly struct Resumed<T>(ValueTask<T> step, IStatementThreads threads) : ICriticalNotifyCompletion
{
    /// <summary>The step may end on another thread at any moment, so its outcome is read only after it has ended.</summary>
    public bool IsCompleted => step.IsCompleted && (!step.IsCompletedSuccessfully || threads.ReachRows.IsCompleted);

    public Resumed<T> GetAwaiter() => this;

    public T GetResult()
    {
        T result = step.GetAwaiter().GetResult();
        threads.ReachRows.GetResult();
        return result;
    }

    public void OnCompleted(Action continuation) => UnsafeOnCompleted(continuation);

    public void UnsafeOnCompleted(Action continuation)
    {
        if (step.IsCompletedSuccessfully)
        {
            threads.ReachRows.UnsafeOnCompleted(continuation);
            return;
        }

        Resumed<T> self = this;
        step.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => self.Continue(continuation));
    }

    private void Continue(Action continuation)
    {
        if (IsCompleted)
        {
            continuation();
        }
        else
        {
            threads.ReachRows.UnsafeOnCompleted(continuation);
        }
    }
}
