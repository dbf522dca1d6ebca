namespace Picodata.Server;

/// <summary>The measurements and the collector that <see cref="MemoryGuard"/> uses. All sizes are in bytes.</summary>
internal interface IProcessHeap
{
    /// <summary>The sum of all managed allocations since the start.</summary>
    long Allocated { get; }

    /// <summary>The managed objects, garbage included.</summary>
    long Size { get; }

    /// <summary>The size at which a managed allocation fails.</summary>
    long Limit { get; }

    /// <summary>The resident size of the whole process.</summary>
    long Resident { get; }

    /// <summary>A monotonic clock.</summary>
    long Milliseconds { get; }

    /// <inheritdoc cref="MemoryReturn.CollectAll"/>
    void Collect();

    /// <summary>Blocks the calling thread.</summary>
    void Pause(long milliseconds);
}

internal sealed class RuntimeHeap : IProcessHeap
{
    public long Allocated => GC.GetTotalAllocatedBytes();

    public long Size => GC.GetTotalMemory(forceFullCollection: false);

    public long Limit => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    public long Resident => Environment.WorkingSet;

    public long Milliseconds => Environment.TickCount64;

    public void Collect() => MemoryReturn.CollectAll();

    public void Pause(long milliseconds) => Thread.Sleep((int)milliseconds);
}
