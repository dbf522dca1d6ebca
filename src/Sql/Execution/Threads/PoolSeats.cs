namespace Picodata.Sql.Execution;

/// <summary>
/// Limits how many statements run on the thread pool at once. Other statements get threads of their own.
/// The rest of the pool serves work that must not queue after statements: heartbeats, leases, replication and logins. Thread-safe.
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
