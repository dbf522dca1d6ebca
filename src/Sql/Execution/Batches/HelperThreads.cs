using System.Runtime.ExceptionServices;
using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>
/// Threads that all statements share for their batches, one fewer than there are cores. They are not the pool's, which carries the heartbeats.
/// A statement never waits for one to become free: what none has begun, it does itself.
/// </summary>
internal static class HelperThreads
{
    public static readonly int Count = Environment.ProcessorCount - 1;

    private static readonly WaitingThreads Threads = new("picodata helper", Count);
    private static int called;

    /// <summary>Does each of some jobs once, the first on this thread. Returns, or throws the first error, when none runs any more.</summary>
    public static void Run(int jobs, Action<int> work)
    {
        var shared = new SharedJobs(jobs, work);

        // by this a long function learns that its statement was cancelled
        System.Threading.ExecutionContext? flow = System.Threading.ExecutionContext.Capture();
        for (int job = 1; flow is not null && job < jobs && Volatile.Read(ref called) < Count; job++)
        {
            Interlocked.Increment(ref called);
            try
            {
                Threads.Run(() => Help(flow, shared));
            }
            catch (OutOfMemoryException)
            {
                // the system gives no more threads
                break;
            }
        }

        shared.Do(0);
        shared.DoRest();
        shared.Wait();
    }

    private static void Help(System.Threading.ExecutionContext flow, SharedJobs shared)
    {
        System.Threading.ExecutionContext.Run(flow, static jobs => ((SharedJobs)jobs!).DoRest(() => Interlocked.Decrement(ref called)), shared);
    }

    private sealed class SharedJobs(int count, Action<int> work)
    {
        private readonly CountdownEvent open = new(count);
        private ExceptionDispatchInfo? failure;
        private int begun;

        public void Do(int job)
        {
            Try(job);
            open.Signal();
        }

        /// <summary>Does jobs that nobody has begun.</summary>
        /// <param name="leave">Runs before they count as done, so that the statement's next round finds the thread free.</param>
        public void DoRest(Action? leave = null)
        {
            int done = 0;
            for (int job; (job = Interlocked.Increment(ref begun)) < count; done++)
            {
                Try(job);
            }

            leave?.Invoke();
            if (done > 0)
            {
                open.Signal(done);
            }
        }

        public void Wait()
        {
            open.Wait();
            failure?.Throw();
        }

        private void Try(int job)
        {
            try
            {
                work(job);
            }
            catch (Exception error)
            {
                Interlocked.CompareExchange(ref failure, ExceptionDispatchInfo.Capture(error), null);
            }
        }
    }
}
