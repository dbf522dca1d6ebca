namespace Picodata.Core;

/// <summary>
/// Counts the bytes that a session allocates, garbage included, and says when the session must ask for room in the heap.
/// Helper threads may lose an update.
/// </summary>
internal sealed class SessionAllocations
{
    /// <summary>A transaction asks for room each time it has allocated so much. A smaller one is never refused.</summary>
    public const long UncheckedBytes = 64 << 10;

    /// <summary>The thread's allocated bytes at the last <see cref="Charge"/>.</summary>
    [ThreadStatic]
    private static long charged;

    private long total, atCheck, atCallEnd;

    public bool IsDue => total - atCheck > UncheckedBytes;

    /// <summary>As <see cref="IsDue"/>, without the transaction's earlier calls.</summary>
    public bool IsDueInCall => IsDue && total - atCallEnd > UncheckedBytes;

    /// <summary>Adds this thread's latest allocations to a session, or to none.</summary>
    public static void Charge(SessionAllocations? session)
    {
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        session?.total += allocated - charged;
        charged = allocated;
    }

    /// <summary>Begins the count towards the next check.</summary>
    public void Restart() => atCheck = total;

    /// <summary>Returns the bytes since the end of the previous call.</summary>
    public long EndCall()
    {
        (long bytes, atCallEnd) = (total - atCallEnd, total);
        return bytes;
    }
}
