using Picodata.Core;

namespace Picodata.Server;

/// <summary>How much memory clients' messages, statements and results may take together.</summary>
internal static class ClientMemory
{
    /// <summary>For the instance itself: catalog, heartbeats, the log's way to replicas.</summary>
    private const long Own = 384L << 20;

    private const long Least = 64L << 20;

    /// <summary>As configured; else half of what rows and the instance leave. The other half is for what the runtime has not tidied up yet.</summary>
    public static MemoryShare Of(InstanceConfig config) => new("all clients", config.ClientMemory
        ?? Math.Max(Least, (GC.GetGCMemoryInfo().TotalAvailableMemoryBytes - config.MemtxMemory - Own) / 2));
}
