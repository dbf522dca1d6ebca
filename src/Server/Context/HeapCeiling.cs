namespace Picodata.Server;

/// <summary>
/// Stops statements before objects that no share counts exhaust the heap, such as the intermediate values of an expression.
/// Otherwise an allocation would fail in arbitrary code, or the kernel would kill the process. Thread-safe.
/// </summary>
internal sealed class HeapCeiling(MemoryBudget budget)
{
    /// <summary>The process is measured after so many allocated bytes, or milliseconds: rows grow without the heap.</summary>
    private const long LookBytes = 8L << 20, LookMilliseconds = 8;

    private const long OwnObjects = 64L << 20;

    private readonly Lock collecting = new();
    private readonly bool hasOversizedRows = budget.Warning is not null;
    private long nextAllocated, nextTime;

    /// <summary>A collection must leave this much room. Otherwise a statement near the ceiling would cause one at each look.</summary>
    private long Margin => budget.Limit / 32;

    public bool HasRoom(long bytes)
    {
        if (GC.GetTotalAllocatedBytes() + bytes < Volatile.Read(ref nextAllocated) && Environment.TickCount64 < Volatile.Read(ref nextTime))
        {
            return true;
        }

        lock (collecting)
        {
            if (!Fits(bytes))
            {
                // Until there is room again, every request is measured.
                Volatile.Write(ref nextAllocated, 0);
                MemoryReturn.CollectAll();
                if (!Fits(bytes + Margin))
                {
                    return false;
                }
            }

            Volatile.Write(ref nextAllocated, GC.GetTotalAllocatedBytes() + LookBytes);
            Volatile.Write(ref nextTime, Environment.TickCount64 + LookMilliseconds);
            return true;
        }
    }

    private bool Fits(long bytes)
    {
        // A quarter of the work memory is always granted, so that a full instance can still delete rows.
        long heap = GC.GetTotalMemory(forceFullCollection: false) + bytes, work = heap - OwnObjects - Margin;
        if (work < budget.Work / 4)
        {
            return true;
        }

        // If rows have been allowed to take the process beyond its limit, all counted work must still run.
        long resident = Environment.WorkingSet + bytes;
        return resident < budget.Limit / 16 * 15
            ? work < budget.Work || heap < GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8 * 7
            : work < budget.Work && (hasOversizedRows || resident - heap > budget.Limit);
    }
}
