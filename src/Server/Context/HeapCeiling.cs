namespace Picodata.Server;

/// <summary>
/// Stops statements before objects that no share counts exhaust the heap, such as the intermediate values of an expression.
/// Otherwise an allocation would fail in arbitrary code, or the kernel would kill the process. Thread-safe.
/// </summary>
internal sealed class HeapCeiling(MemoryBudget budget)
{
    /// <summary>The heap is measured each time that so many more bytes have been allocated.</summary>
    private const long LookInterval = 8L << 20;

    /// <summary>For the instance's own objects. Counted work always fits beside them, even if rows exceed their default part.</summary>
    private const long OwnObjects = 64L << 20;

    private readonly Lock collecting = new();
    private long nextLook;

    private long Margin => budget.Limit / 32;

    public bool HasRoom(long bytes)
    {
        if (GC.GetTotalAllocatedBytes() + bytes < Volatile.Read(ref nextLook))
        {
            return true;
        }

        lock (collecting)
        {
            Volatile.Write(ref nextLook, GC.GetTotalAllocatedBytes() + LookInterval);
            if (Fits(bytes))
            {
                return true;
            }

            // Without a margin, a statement just below the ceiling would cause a collection at each look.
            MemoryReturn.CollectAll();
            return Fits(bytes + Margin);
        }
    }

    private bool Fits(long bytes)
    {
        long heap = GC.GetTotalMemory(forceFullCollection: false) + bytes;
        return heap < budget.Work + OwnObjects + Margin
            || (heap < GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8 * 7 && Environment.WorkingSet + bytes < budget.Limit / 16 * 15);
    }
}
