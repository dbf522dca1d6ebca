using System.Threading.Tasks.Sources;

namespace Picodata.Core;

/// <summary>
/// Whether it is worth trying something again, such as reading a socket. One side tries and waits, and any thread tells. What is told
/// while nobody waits is kept. The mark is taken before the try, so nothing is missed between a try and a wait.
/// </summary>
public sealed class Readiness : IValueTaskSource
{
    private const int Unknown = 0, Told = 1, Awaited = 2;

    private ManualResetValueTaskSourceCore<bool> source;
    private int state = Told;

    /// <summary>Takes the mark; false when there is none, and a try would be in vain.</summary>
    public bool Take() => Interlocked.CompareExchange(ref state, Unknown, Told) == Told;

    /// <summary>Sets the mark; who waits goes on right here.</summary>
    public void Tell()
    {
        // a mark that is still there covers this event too: whoever takes it tries afterwards
        if (Volatile.Read(ref state) != Told && Interlocked.Exchange(ref state, Told) == Awaited)
        {
            source.SetResult(true);
        }
    }

    /// <summary>Ends when the mark is set.</summary>
    public ValueTask WaitAsync()
    {
        source.Reset();
        return Interlocked.CompareExchange(ref state, Awaited, Unknown) == Unknown ? new ValueTask(this, source.Version) : default;
    }

    void IValueTaskSource.GetResult(short token) => source.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => source.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        source.OnCompleted(continuation, state, token, flags);
}
