using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Server;

/// <summary>How much memory clients' messages, statements and results may take together, and its way back to the system.</summary>
internal static class ClientMemory
{
    /// <summary>For the instance itself: catalog, heartbeats, the log's way to replicas.</summary>
    private const long Own = 384L << 20;

    private const long Least = 64L << 20, WorthCollecting = 16L << 20;

    /// <summary>The second time is for what idle threads and pools of buffers let go of later.</summary>
    private const int QuietIntervals = 3, LastInterval = 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>As configured; else half of what rows and the instance leave. The other half is for what the runtime has not tidied up yet.</summary>
    public static MemoryShare Of(InstanceConfig config) => new("all clients", config.ClientMemory
        ?? Math.Max(Least, (GC.GetGCMemoryInfo().TotalAvailableMemoryBytes - config.MemtxMemory - Own) / 2));

    /// <summary>
    /// Until it is cancelled: some seconds after clients have held much and given it back, the runtime is told to give it back too. By itself it waits for work to come, and an idle instance would keep what its
    /// busiest moment took. That stops all threads for as long as the living objects take, which are few then; while clients are busy it is not done.
    /// </summary>
    public static async Task GiveBackAsync(MemoryShare share, TimeProvider time, CancellationToken cancel)
    {
        long peak = 0;
        int quiet = 0;
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(cancel))
        {
            long used = share.Used;
            peak = Math.Max(peak, used);
            quiet = peak > WorthCollecting && used < peak / 8 ? quiet + 1 : 0;
            if (quiet is QuietIntervals or LastInterval)
            {
                peak = quiet == LastInterval ? used : peak;
                GiveBack();
            }
        }
    }

    private static void GiveBack()
    {
        FunctionCaches.Clear();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        try
        {
            _ = Posix.malloc_trim(0);
        }
        catch (EntryPointNotFoundException)
        {
            // other C libraries give memory back by themselves
        }
    }
}
