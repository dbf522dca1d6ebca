using System.Runtime.CompilerServices;

namespace Picodata.Harness.Scheduling;

/// <summary>
/// Occupies the runtime's finalizer thread until it is disposed.
///
/// Finalizers run in real time and take the runtime's locks, such as the one for the texts of exceptions. A simulated thread that finds
/// such a lock taken gives up its turn, which changes the run.
/// </summary>
internal sealed class FinalizerPause : IDisposable
{
    private readonly TaskCompletionSource begun = new(), ended = new();

    /// <summary>Returns when no other finalizer can run.</summary>
    public FinalizerPause()
    {
        Abandon();
        GC.Collect();
        begun.Task.Wait();
    }

    /// <summary>Returns when the finalizers that have waited are done.</summary>
    public void Dispose()
    {
        ended.TrySetResult();
        GC.WaitForPendingFinalizers();
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Abandon() => _ = new Occupant(this);

    private sealed class Occupant(FinalizerPause pause)
    {
        ~Occupant()
        {
            pause.begun.SetResult();
            pause.ended.Task.Wait();
        }
    }
}
