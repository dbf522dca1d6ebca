using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>
/// The ids of an engine's transactions (docs/internals/transactions.md). A transaction gets one only when it asks. Thread-safe.
///
/// 1. An id is the time in microseconds, or the last id plus one. So ids grow across restarts, failovers and restores without a log.
/// 2. <see cref="Clock"/> counts the ends of transactions, each after its commit is applied. A statement reads it before it opens its
///    view. So the view shows every transaction that the statement's snapshot calls ended.
/// </summary>
internal sealed class TransactionIds(TimeProvider time)
{
    /// <summary>So many ends are remembered.</summary>
    private const int MostEnded = 1 << 16;

    private readonly Lock gate = new();
    private readonly HashSet<long> running = [];
    private readonly List<Ended> ended = [];
    private long last;
    private long clock;

    public long Clock => Volatile.Read(ref clock);

    private long Now => EvaluationContext.TimestampOf(time.GetUtcNow());

    public long Begin()
    {
        lock (gate)
        {
            running.Add(last = Math.Max(last + 1, Now));
            return last;
        }
    }

    /// <param name="isCommitted">Null when the outcome is unknown.</param>
    public void End(long id, bool? isCommitted)
    {
        lock (gate)
        {
            if (running.Remove(id))
            {
                ended.RemoveRange(0, ended.Count < 2 * MostEnded ? 0 : MostEnded);
                ended.Add(new Ended(id, Now, isCommitted));
                Volatile.Write(ref clock, clock + 1);
            }
        }
    }

    /// <summary>The record of a prepared transaction has only the lower half of its id.</summary>
    public void EndPrepared(uint lowerHalf, bool isCommitted)
    {
        lock (gate)
        {
            End(running.FirstOrDefault(id => (uint)id == lowerHalf), isCommitted);
        }
    }

    /// <summary>The <see cref="Clock"/> as it was at a past time.</summary>
    public long ClockAt(long timestamp)
    {
        lock (gate)
        {
            return clock - (ended.Count - 1 - ended.FindLastIndex(one => one.Time < timestamp));
        }
    }

    /// <param name="seen">The <see cref="Clock"/> when the reader's view was opened.</param>
    /// <param name="own">The reader's id, which PostgreSQL leaves out of the list; 0 for none.</param>
    public SnapshotValue Snapshot(SqlType type, long seen, long own)
    {
        lock (gate)
        {
            if (clock - seen > ended.Count)
            {
                throw new DbException(
                    SqlStates.SnapshotTooOld,
                    $"snapshot too old: more than {MostEnded} transactions with ids have ended since it was taken");
            }

            last = Math.Max(last, Now - 1);
            long[] open = [.. running.Concat(ended[^(int)(clock - seen)..].Select(one => one.Id)).Order()];
            return new SnapshotValue(
                type, (ulong)open.FirstOrDefault(last + 1), (ulong)last + 1, [.. open.Where(id => id != own).Select(id => (ulong)id)]);
        }
    }

    /// <summary>As pg_xact_status. Null for an id that is forgotten, or that this primary has not given.</summary>
    public string? StatusOf(long id)
    {
        lock (gate)
        {
            return running.Contains(id) ? "in progress"
                : id < 0 || id > Math.Max(last, Now)
                    ? throw new DbException(SqlStates.InvalidParameterValue, $"transaction ID {(ulong)id} is in the future")
                : ended.FindLast(one => one.Id == id).IsCommitted switch { true => "committed", false => "aborted", null => null };
        }
    }

    private readonly record struct Ended(long Id, long Time, bool? IsCommitted);
}
