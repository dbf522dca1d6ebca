using Microsoft.Extensions.Logging;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>The shares of a <see cref="MemoryBudget"/>, and the guard for the memory that they do not count. Thread-safe.</summary>
internal sealed class ProcessMemory
{
    public ProcessMemory(MemoryBudget budget, ILogger log)
    {
        Guard = new MemoryGuard(budget, new RuntimeHeap()) { Log = log };
        Work = new MemoryShare("this instance", budget.Work)
        {
            Holds = "open transactions and statements",
            Hint = "commit in smaller transactions, or give the instance more memory: instance.memory_limit, or its container's limit",
            Guard = Guard,
        };
        Clients = new MemoryShare("all clients", budget.Clients, Work);
    }

    public MemoryGuard Guard { get; }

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
}
