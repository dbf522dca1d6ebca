using Picodata.Storage.Log;

namespace Picodata.Storage;

/// <summary>
/// Commits that the calling thread releases before it disposes of this are answered by it, at that moment. That saves waking the pool.
/// Dispose of it outside of all locks, with no await in between.
/// </summary>
public readonly ref struct OwnAnswers
{
    [ThreadStatic]
    private static List<WaiterList>? gathered;

    /// <summary>Begins to gather.</summary>
    public static OwnAnswers Begin()
    {
        gathered = [];
        return default;
    }

    /// <summary>Completes the waiters that were gathered.</summary>
    public void Dispose()
    {
        List<WaiterList>? all = gathered;
        gathered = null;
        all?.ForEach(static waiters => waiters.Succeed(mayRunHere: true));
    }

    /// <summary>Completes waiters when this thread answers, or at once on the pool when it does not gather.</summary>
    internal static void Succeed(WaiterList waiters)
    {
        if (gathered is { } all)
        {
            all.Add(waiters);
        }
        else
        {
            waiters.Succeed();
        }
    }
}
