using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// Keeps memory that no share counts within the process's limit. It collects garbage near the limit, and refuses statements whose
/// intermediate values would exceed it. Otherwise an allocation would fail in arbitrary code, or the kernel would kill the process.
/// Requests that wait together share one collection. If it leaves no room, half of them are refused, and the others try again with the
/// memory that these free. Thread-safe.
/// </summary>
internal sealed class MemoryGuard(MemoryBudget budget, IProcessHeap heap) : IMemoryGuard
{
    /// <summary>The process is measured after so many bytes, or milliseconds: rows grow without the heap.</summary>
    private const long LookBytes = 8L << 20, LookMilliseconds = 8;

    private const long OwnObjects = 64L << 20;

    /// <summary>What a statement can take before it is refused: its thread, its first stack, and its first allocations.</summary>
    private const long StatementBytes = 128 << 10;

    /// <summary>In milliseconds. The rest delays the cancels of the statements that wait for it.</summary>
    private const long LongestRest = 100;

    /// <summary>Limits a request's wait. The last attempt is left to a sixteenth of a burst.</summary>
    private const int MostAttempts = 5;

    private const long WarningMilliseconds = 60_000;

    private readonly Lock collecting = new();
    private volatile bool hasOversizedRows = budget.HasOversizedRows;
    private long announced, expectedUntil, admittedUntil, admittedUntilTime, allocatedAtCollection;

    /// <summary>The smallest resident size that was seen since the last collection.</summary>
    private long lowest;

    private long collections, lastDuration, nextWarning;

    /// <summary>0 unless a request was refused since the last collection.</summary>
    private long restsUntil;

    /// <summary>The previous request since the last collection was refused, so the next one may wait for its memory.</summary>
    private bool maySpare;

    /// <summary>A collection must leave this much room. Otherwise a statement near the ceiling would cause one at each look.</summary>
    private long Margin => budget.Limit / 32;

    private long Ceiling => budget.Limit / 16 * 15;

    /// <summary>The number of statements that could run at the same time. The guard keeps room for each to begin.</summary>
    public Func<int> PossibleStatements { get; set; } = static () => 0;

    public ILogger Log { get; init; } = NullLogger.Instance;

    /// <summary>Follows <c>ALTER SYSTEM SET memtx_memory</c>.</summary>
    public void SetRowLimit(long bytes) => hasOversizedRows = (budget with { Rows = bytes }).HasOversizedRows;

    public void Expect(long bytes)
    {
        long progress = Announce(bytes);
        if (progress < Volatile.Read(ref expectedUntil))
        {
            return;
        }

        lock (collecting)
        {
            Volatile.Write(ref expectedUntil, progress + LookBytes);
            if (HasMuchGarbage(heap.Resident, bytes))
            {
                Collect();
            }
        }
    }

    public bool Admit(long bytes)
    {
        long progress = Announce(bytes);
        if (progress < Volatile.Read(ref admittedUntil) && heap.Milliseconds < Volatile.Read(ref admittedUntilTime))
        {
            return true;
        }

        for (int attempt = 1; ; attempt++)
        {
            long seen = Volatile.Read(ref collections), rest;
            lock (collecting)
            {
                if (MakeRoom(bytes, hasWaited: seen != collections))
                {
                    Volatile.Write(ref admittedUntil, progress + LookBytes);
                    Volatile.Write(ref admittedUntilTime, heap.Milliseconds + LookMilliseconds);
                    return true;
                }

                rest = Math.Clamp(lastDuration, 1, LongestRest);
                restsUntil = heap.Milliseconds + rest;
                bool isSpared = maySpare && attempt < MostAttempts && !RunningStatement.IsCancelled;
                maySpare = !isSpared;
                if (!isSpared)
                {
                    WarnOfRefusal();
                    return false;
                }
            }

            heap.Pause(rest);
            if (RunningStatement.IsCancelled)
            {
                return false;
            }
        }
    }

    /// <param name="hasWaited">A collection has ended while the request waited for the lock.</param>
    private bool MakeRoom(long bytes, bool hasWaited)
    {
        long resident = heap.Resident;
        bool fits = Fits(resident, bytes);
        if (fits && !HasMuchGarbage(resident, bytes))
        {
            return true;
        }

        // Until there is room again, every request is measured.
        Volatile.Write(ref admittedUntil, 0);
        if (!hasWaited || restsUntil == 0)
        {
            RestAndCollect();
        }

        return fits || Fits(heap.Resident, bytes + Margin);
    }

    private void WarnOfRefusal()
    {
        if (heap.Milliseconds >= nextWarning)
        {
            nextWarning = heap.Milliseconds + WarningMilliseconds;
            Log.LogWarning(
                "statements get 53200: the process has {Resident} MiB of its {Limit}, and {Heap} MiB of that are values and sessions; "
                    + "look for large statements in pg_stat_activity, or raise instance.memory_limit",
                heap.Resident >> 20, budget.Limit >> 20, heap.Size >> 20);
        }
    }

    private long Announce(long bytes) => Interlocked.Add(ref announced, bytes) + heap.Allocated;

    /// <summary>Refused statements need time to free their memory, and the instance must not spend all its time on collections.</summary>
    private void RestAndCollect()
    {
        if (restsUntil - heap.Milliseconds is > 0 and var rest)
        {
            heap.Pause(rest);
        }

        Collect();
    }

    private void Collect()
    {
        long begun = heap.Milliseconds;
        heap.Collect();
        (allocatedAtCollection, lowest, lastDuration, restsUntil) = (heap.Allocated, heap.Resident, heap.Milliseconds - begun, 0);
        maySpare = false;
        Interlocked.Increment(ref collections);
    }

    private bool HasMuchGarbage(long resident, long bytes)
    {
        lowest = Math.Min(lowest, resident);

        // Garbage may take half of the room that the last collection left. A process beyond its limit has none, and must still work.
        // The expected bytes count too: a large buffer that survived the last collection may have died since.
        long limit = budget.Limit, leastGarbage = lowest < Ceiling ? limit / 64 : limit / 8;
        return resident + bytes >= Math.Max(limit / 5 * 4, (lowest / 2) + (limit / 2))
            && heap.Allocated + bytes - allocatedAtCollection > leastGarbage;
    }

    private bool Fits(long resident, long bytes)
    {
        // A quarter of the work memory is always granted, so that a full instance can still delete rows.
        long size = heap.Size, work = size + bytes - OwnObjects - Margin;
        if (work < budget.Work / 4)
        {
            return true;
        }

        // If rows have been allowed to take the process beyond its limit, all counted work must still run.
        return resident + bytes + (PossibleStatements() * StatementBytes) < Ceiling
            ? work < budget.Work || size + bytes < heap.Limit / 8 * 7
            : work < budget.Work && (hasOversizedRows || resident - size > budget.Limit);
    }
}
