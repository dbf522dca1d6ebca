using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// Holds the process to its <see cref="MemoryBudget"/>. The shares refuse work that does not fit. Garbage is in no share, so it is
/// collected when work grows while the process is near its limit. Thread-safe.
/// </summary>
internal sealed class ProcessMemory
{
    /// <summary>The resident size is read each time that work has taken so many more bytes.</summary>
    private const long LookInterval = 8L << 20;

    private readonly Lock collecting = new();
    private readonly long limit;
    private long taken, allocatedAtCollection;

    public ProcessMemory(MemoryBudget budget)
    {
        limit = budget.Limit;
        Work = new MemoryShare("this instance", budget.Work)
        {
            Holds = "open transactions and statements",
            Hint = "commit in smaller transactions, or give the instance more memory: instance.memory_limit, or its container's limit",
            OnTaken = Watch,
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
        long sum = Interlocked.Add(ref taken, bytes);
        if (sum / LookInterval == (sum - bytes) / LookInterval || Environment.WorkingSet + bytes < limit / 5 * 4)
        {
            return;
        }

        lock (collecting)
        {
            // a collection cannot free more than was allocated since the last one
            if (GC.GetTotalAllocatedBytes() - allocatedAtCollection > limit / 8)
            {
                MemoryReturn.CollectAll();
                allocatedAtCollection = GC.GetTotalAllocatedBytes();
            }
        }
    }
}
