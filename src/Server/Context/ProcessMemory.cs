using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// Holds the process to its <see cref="MemoryBudget"/>. The shares refuse work that does not fit. Garbage is in no share, so it is
/// collected when work continues while the process is near its limit. Thread-safe.
/// </summary>
internal sealed class ProcessMemory
{
    /// <summary>The resident size is read each time that work has taken or allocated so many more bytes.</summary>
    private const long LookInterval = 8L << 20;

    private readonly Lock collecting = new();
    private readonly long limit;
    private long taken, nextLook, allocatedAtCollection;

    /// <summary>The smallest resident size that was seen since the last collection.</summary>
    private long lowest;

    public ProcessMemory(MemoryBudget budget)
    {
        limit = budget.Limit;
        Work = new MemoryShare("this instance", budget.Work)
        {
            Holds = "open transactions and statements",
            Hint = "commit in smaller transactions, or give the instance more memory: instance.memory_limit, or its container's limit",
            OnTaken = Watch,
            HeapHasRoom = new HeapCeiling(budget).HasRoom,
        };
        Clients = new MemoryShare("all clients", budget.Clients, Work);
    }

    /// <inheritdoc cref="MemoryBudget.Work"/>
    public MemoryShare Work { get; }

    /// <inheritdoc cref="MemoryBudget.Clients"/>
    public MemoryShare Clients { get; }

    /// <summary>Gives the runtime the heap limit that it would give itself in a container of this size.</summary>
    public static void LimitHeap(long limit)
    {
        long heap = limit / 4 * 3;
        if (heap < GC.GetGCMemoryInfo().TotalAvailableMemoryBytes)
        {
            AppContext.SetData("GCHeapHardLimit", (ulong)heap);
            GC.RefreshMemoryLimit();
        }
    }

    private void Watch(long bytes)
    {
        long progress = Interlocked.Add(ref taken, bytes) + GC.GetTotalAllocatedBytes();
        if (progress < Volatile.Read(ref nextLook))
        {
            return;
        }

        lock (collecting)
        {
            Volatile.Write(ref nextLook, progress + LookInterval);
            long resident = Environment.WorkingSet;
            lowest = Math.Min(lowest, resident);

            // Garbage may take half of the room that the last collection left. A process beyond its limit has none, and must still work.
            // The expected bytes count too: a large buffer that survived the last collection may have died since.
            long leastGarbage = lowest < limit / 16 * 15 ? limit / 64 : limit / 8;
            if (resident + bytes >= Math.Max(limit / 5 * 4, (lowest / 2) + (limit / 2))
                && GC.GetTotalAllocatedBytes() + bytes - allocatedAtCollection > leastGarbage)
            {
                MemoryReturn.CollectAll();
                (allocatedAtCollection, lowest) = (GC.GetTotalAllocatedBytes(), Environment.WorkingSet);
            }
        }
    }
}
