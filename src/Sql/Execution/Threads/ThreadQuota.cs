using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>
/// Limits the calls that have a thread of their own. The runtime ends the process when the system refuses a thread to its pool.
/// A call beyond the limit fails instead of waiting, because it may hold the lock that all other threads wait for. Thread-safe.
/// </summary>
internal sealed class ThreadQuota(int most)
{
    /// <summary>For admin, who must be able to end the other statements.</summary>
    private const int Spare = 16;

    /// <summary>The end of any user's transaction may take some of the spare threads, because the others may wait for its locks.</summary>
    private const int SpareForEnds = Spare / 2;

    private int taken;

    public WaitingThreads Threads { get; } = new("statement", most + Spare);

    /// <summary>Throws 53000 at the limit.</summary>
    public void Take(bool isAdmin, bool endsTransaction)
    {
        if (Interlocked.Increment(ref taken) > most + (isAdmin ? Spare : endsTransaction ? SpareForEnds : 0))
        {
            Leave();
            throw new DbException(
                SqlStates.InsufficientResources, $"too many statements are running: this instance has threads for {most}",
                hint: "try again, or run fewer statements at once; the number follows instance.memory_limit and the system's limit on "
                    + "tasks (TasksMax, pids.max, ulimit -u)");
        }
    }

    public void Leave() => Interlocked.Decrement(ref taken);
}
