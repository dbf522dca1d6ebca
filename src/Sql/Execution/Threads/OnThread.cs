using System.Runtime.CompilerServices;

namespace Picodata.Sql.Execution;

/// <summary>An object that may be used only on a certain kind of thread. Awaiting moves the caller there, and gives the object.</summary>
internal readonly struct OnThread<T>(StatementThread thread, T value) : ICriticalNotifyCompletion
{
    public bool IsCompleted => thread.IsCompleted;

    public OnThread<T> GetAwaiter() => this;

    public T GetResult()
    {
        thread.GetResult();
        return value;
    }

    public void OnCompleted(Action continuation) => thread.OnCompleted(continuation);

    public void UnsafeOnCompleted(Action continuation) => thread.UnsafeOnCompleted(continuation);
}
