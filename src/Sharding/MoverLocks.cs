using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Takes the locks for moving buckets. New writers queue behind such a request, so it gives up soon. If other transactions are in the way
/// each time, they are ordinary ones, and the next request waits longer. Otherwise a busy table would never move. Thread-safe.
/// </summary>
internal sealed class MoverLocks(TimeProvider time)
{
    public static readonly TimeSpan ShortestWait = TimeSpan.FromMilliseconds(100), LongestWait = TimeSpan.FromMilliseconds(1600);

    /// <summary>By table: how long the next request waits, and who was in the way of the last one.</summary>
    private readonly ConcurrentDictionary<uint, (TimeSpan Wait, IReadOnlyList<Transaction> Blockers)> busy = new();

    /// <summary>One move at a time.</summary>
    public SemaphoreSlim Turn { get; } = new(1);

    /// <summary>55P03 when the wait is over. The caller then rolls back, which leaves the queue.</summary>
    public async Task LockAsync(Transaction transaction, uint spaceId, TableLockMode mode, CancellationToken cancel)
    {
        if (transaction.LockTable(spaceId, mode) is not { Outcome: WriteOutcome.MustWait, Wait: { } granted })
        {
            return;
        }

        (TimeSpan wait, IReadOnlyList<Transaction> earlier) = busy.GetValueOrDefault(spaceId, (ShortestWait, []));
        long began = time.GetTimestamp();
        try
        {
            await granted.WaitAsync(wait, time, cancel).ConfigureAwait(false);
            busy[spaceId] = (Twice(time.GetElapsedTime(began)), []);
        }
        catch (TimeoutException)
        {
            IReadOnlyList<Transaction> blockers = transaction.Blockers();
            busy[spaceId] = (blockers.Intersect(earlier).Any() ? ShortestWait : Twice(wait), blockers);
            throw new DbException(SqlStates.LockNotAvailable, "the table is being used by a long-running transaction",
                hint: "find the transaction in pg_locks or pg_prepared_xacts");
        }
    }

    private static TimeSpan Twice(TimeSpan wait) => new(Math.Clamp(wait.Ticks * 2, ShortestWait.Ticks, LongestWait.Ticks));
}
