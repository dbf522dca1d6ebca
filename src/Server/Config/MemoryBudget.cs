using System.Globalization;

namespace Picodata.Server;

/// <summary>How an instance divides the memory that it may have (docs/operate/sizing.md). All sizes are in bytes.</summary>
/// <param name="Limit">For the whole process.</param>
/// <param name="Rows">For rows and indexes, those of open transactions included.</param>
/// <param name="Work">For open transactions and for clients together.</param>
/// <param name="Clients">The part of <paramref name="Work"/> that messages, statements and results may take.</param>
internal sealed record MemoryBudget(long Limit, long Rows, long Work, long Clients)
{
    /// <summary>For the runtime, the catalog, connections at rest and the log's buffers.</summary>
    private const long Own = 256L << 20;

    private const long Least = 64L << 20, Mebibyte = 1L << 20;

    /// <summary>True if rows and work together may exceed the limit.</summary>
    public bool HasOversizedRows => Rows > Least && Rows > (Limit - Own) / 2;

    /// <summary>The text of a warning when a setting takes the budget beyond the limit; otherwise null.</summary>
    public string? Warning => HasOversizedRows ? RowsWarning : Clients > Least && Own + Rows + Work > Limit ? ClientsWarning : null;

    private string ClientsWarning => string.Create(
        CultureInfo.InvariantCulture,
        $"`instance.client_memory` is {Clients >> 20} MiB, so the budget adds up to {(Own + Rows + Work) >> 20} MiB, but the process may "
            + $"have {Limit >> 20} MiB: the system may kill it; lower that setting or `instance.memtx.memory`, or provide more memory");

    private string RowsWarning => string.Create(
        CultureInfo.InvariantCulture,
        $"`instance.memtx.memory` is {Rows >> 20} MiB, but the process may have {Limit >> 20} MiB: the system may kill it before rows "
            + $"reach their limit; lower the setting to {DefaultRows(Limit) >> 20} MiB, or provide {((2 * Rows) + Own) >> 20} MiB");

    /// <param name="heap">The runtime's limit for managed memory, which holds all of <see cref="Work"/>.</param>
    /// <param name="rows">As configured, or null.</param>
    /// <param name="clients">As configured, or null.</param>
    public static MemoryBudget Divide(long limit, long heap, long? rows, long? clients)
    {
        long forRows = rows ?? DefaultRows(limit);

        // a limit for rows that is set too high is seldom reached, and must not stop all other work
        long work = Math.Min(Math.Max(limit - Own - forRows, limit / 4), heap - Least);
        long forClients = clients ?? Math.Max(Least, work / 2);
        return new MemoryBudget(limit, forRows, Math.Max(work, forClients + Least), forClients);
    }

    private static long DefaultRows(long limit) => Math.Max(Least, (limit - Own) / 2 / Mebibyte * Mebibyte);
}
