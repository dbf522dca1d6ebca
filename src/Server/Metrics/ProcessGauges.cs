using System.Diagnostics;
using System.Globalization;

namespace Picodata.Server;

/// <summary>What the system and the runtime tell of this process.</summary>
internal static class ProcessGauges
{
    /// <summary>The system works it out from the clock, a little differently each time.</summary>
    private static readonly Lazy<DateTimeOffset> Began = new(static () =>
    {
        using Process process = Process.GetCurrentProcess();
        return process.StartTime;
    });

    public static TimeSpan Uptime => DateTimeOffset.UtcNow - Began.Value;

    public static void Measure(Scrape scrape)
    {
        using Process process = Process.GetCurrentProcess();
        Environment.ProcessCpuUsage processor = Environment.CpuUsage;
        scrape.Set("process_start_time_seconds", (Began.Value - DateTimeOffset.UnixEpoch).TotalSeconds);
        scrape.Set("process_cpu_seconds_total", processor.TotalTime.TotalSeconds);
        scrape.Set("process_virtual_memory_bytes", process.VirtualMemorySize64);
        scrape.Set("process_working_set_bytes", process.WorkingSet64);
        scrape.Set("process_private_memory_bytes", process.PrivateMemorySize64);
        scrape.Set("process_open_handles", process.HandleCount);
        scrape.Set("process_num_threads", process.Threads.Count);
        scrape.Set("dotnet_allocated_bytes_total", GC.GetTotalAllocatedBytes());
        scrape.Set("dotnet_total_memory_bytes", GC.GetTotalMemory(forceFullCollection: false));
        for (int generation = 0; generation <= GC.MaxGeneration; generation++)
        {
            scrape.Set("dotnet_collection_count_total", GC.CollectionCount(generation), generation.ToString(CultureInfo.InvariantCulture));
        }

        scrape.Set("tnt_cpu_user_time", processor.UserTime.TotalSeconds);
        scrape.Set("tnt_cpu_system_time", processor.PrivilegedTime.TotalSeconds);
        scrape.Set("tnt_info_uptime", Math.Floor(Uptime.TotalSeconds));
        scrape.Set("tnt_cfg_current_time", DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / 1000.0);
    }
}
