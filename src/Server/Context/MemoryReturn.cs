using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Server;

/// <summary>
/// Gives free memory back to the system. The runtime does that only while it has work, so an idle instance would keep its peak.
/// A compacting collection stops all threads for as long as the living objects take, so it runs only when they are few.
/// </summary>
/// <param name="clients">The memory that clients hold.</param>
internal sealed class MemoryReturn(MemoryShare clients)
{
    private const long ClientPeak = 16L << 20, IdleAllocation = 8L << 20, HeapGrowth = 64L << 20, FewLiving = 96L << 20;

    /// <summary>In intervals. The later times are for what idle threads, pools and transactions let go of later.</summary>
    private const int Quiet = 3, Again = 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private long clientPeak, allocated, settledHeap;
    private int clientsQuiet, idle;

    /// <summary>The number of collections before the one that counts the living objects; null when none was asked for.</summary>
    private int? counting;

    public async Task RunAsync(TimeProvider time, CancellationToken cancel)
    {
        settledHeap = GC.GetGCMemoryInfo().TotalCommittedBytes;
        while (true)
        {
            await time.WaitForTickAsync(Interval, cancel);
            WatchClients();
            WatchHeap();
        }
    }

    /// <summary>Stops all threads, collects all garbage, and gives the free memory to the system.</summary>
    public static void CollectAll()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        TrimNativeHeap();
    }

    private static void TrimNativeHeap()
    {
        try
        {
            _ = Posix.malloc_trim(0);
        }
        catch (EntryPointNotFoundException)
        {
            // other C libraries give memory back by themselves
        }
    }

    /// <summary>Collects some seconds after clients have held much and given it back.</summary>
    private void WatchClients()
    {
        long used = clients.Used;
        clientPeak = Math.Max(clientPeak, used);
        clientsQuiet = clientPeak > ClientPeak && used < clientPeak / 8 ? clientsQuiet + 1 : 0;
        if (clientsQuiet is Quiet or Again)
        {
            clientPeak = clientsQuiet == Again ? used : clientPeak;
            Collect();
        }
    }

    /// <summary>For what no share counts: the locks and journals of large transactions, and dropped rows.</summary>
    private void WatchHeap()
    {
        long before = allocated;
        allocated = GC.GetTotalAllocatedBytes();
        idle = allocated - before < IdleAllocation ? idle + 1 : 0;
        if (counting is { } count && GC.CollectionCount(GC.MaxGeneration) > count)
        {
            counting = null;
            if (idle > 0 && GC.GetTotalMemory(forceFullCollection: false) < FewLiving)
            {
                Collect();
            }
        }
        else if (idle % Again == Quiet)
        {
            TrimNativeHeap();
            if (GC.GetGCMemoryInfo().TotalCommittedBytes > settledHeap + HeapGrowth)
            {
                counting = GC.CollectionCount(GC.MaxGeneration);
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
            }
        }
    }

    private void Collect()
    {
        FunctionCaches.Clear();
        CollectAll();
        settledHeap = GC.GetGCMemoryInfo().TotalCommittedBytes;
    }
}
