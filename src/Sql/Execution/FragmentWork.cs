using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>Gives a fragment the memory limits and the cancel that a statement gets from its session.</summary>
internal sealed class FragmentWork : IDisposable
{
    private readonly RunningStatement.Ending? ending;
    private readonly CancellationTokenRegistration registration;

    /// <param name="limit">The memory limit of a statement, in bytes; 0 for none.</param>
    /// <param name="slice">Null within a session's call, which already counts the fragment's values and cancels its loops.</param>
    public FragmentWork(long limit, MemoryShare share, TimeSlice? slice, CancellationToken cancel)
    {
        Memory = new StatementMemory(limit, share);
        if (slice is not null)
        {
            ending = new RunningStatement.Ending { Slice = slice, Values = new ValueMemory(share) };
            ending.Values.Begin(limit);
            registration = cancel.UnsafeRegister(static state => ((RunningStatement.Ending)state!).IsWanted = true, ending);
        }
    }

    public StatementMemory Memory { get; }

    /// <summary>Must precede each computation, because each page of rows is requested in another asynchronous flow.</summary>
    public void Enter()
    {
        if (ending is not null)
        {
            RunningStatement.Serve(ending);
        }
    }

    /// <summary>Releases the memory. It may be called more than once.</summary>
    public void Dispose()
    {
        registration.Dispose();
        ending?.Values.End();
        Memory.End();
    }
}
