// Serializable snapshot isolation, checked at commit (docs/internals/transactions.md).
//
// A -> B says: A has read something that B writes, and B's commit is not in A's view. A history of snapshot isolation that has no serial order
// contains A -> B -> C, where C commits first (A may be C). B is called the pivot. When A writes nothing, C is in A's view.
//
// Invariants:
// 1. Of A and the pivot, the one that comes to commit last is refused. So who is refused loses against a transaction that was certified.
// 2. A part of a transaction over several databases is never a pivot: what it has read is unchanged when it is certified, and nobody is
//    certified who changes that before the part has ended. So each database decides alone.
// 3. A committed transaction is kept while one runs whose view does not have it. Beyond a limit the oldest are merged, which only refuses more.
namespace Picodata.Storage;

/// <summary>Decides which serializable transactions of one database may commit. All calls under the gate.</summary>
internal sealed class Certifier
{
    /// <summary>Memory for committed transactions.</summary>
    private const long MostBytes = 32 << 20;

    /// <summary>Comparisons of keys for one commit: everybody waits meanwhile.</summary>
    private const long MostComparisons = 1 << 20;

    // each in the order of arrival
    private readonly LinkedList<ReadWriteSet> running = [], certified = [], committed = [];
    private long clock;
    private long newestSafeView;

    /// <summary>An estimate of the memory that committed transactions hold.</summary>
    public long Bytes { get; private set; }

    /// <summary>A transaction opens its view.</summary>
    public ReadWriteSet Begin()
    {
        var set = new ReadWriteSet { Start = ++clock };
        running.AddLast(set.Node);
        return set;
    }

    /// <summary>A transaction adopts the view of a running one.</summary>
    public ReadWriteSet BeginWith(ReadWriteSet other)
    {
        var set = new ReadWriteSet { Start = other.Start };
        running.AddAfter(other.Node, set.Node);
        return set;
    }

    /// <summary>A part that was certified by another process, and has not ended.</summary>
    public ReadWriteSet BeginCertified()
    {
        var set = new ReadWriteSet { Start = ++clock, Certified = ++clock, IsUndecided = true };
        certified.AddLast(set.Node);
        return set;
    }

    /// <summary>A view is opened whose reader is never refused: it counts as having read everything, and as committed already.</summary>
    public void BeginSafe() => newestSafeView = ++clock;

    /// <summary>Null when the transaction may commit; else the id of a table in which it conflicts.</summary>
    /// <param name="isPart">It has parts in other databases, and commits when the gate was left.</param>
    public uint? Certify(ReadWriteSet set, bool isPart)
    {
        long budget = MostComparisons, lastReader = set.IsReadOnly ? 0 : newestSafeView;
        uint? stale = null;
        foreach (ReadWriteSet other in ConcurrentWith(set))
        {
            if (set.OverwrittenBy(other, ref budget) is { } read)
            {
                if (isPart || other.FirstOverwrite <= (set.IsReadOnly ? set.Start : clock))
                {
                    return read;
                }

                stale = read;
                set.FirstOverwrite = Math.Min(set.FirstOverwrite, other.Certified);
            }

            if (other.OverwrittenBy(set, ref budget) is { } written)
            {
                if (other.IsUndecided)
                {
                    return written;
                }

                lastReader = Math.Max(lastReader, other.IsReadOnly ? other.Start : other.End);
            }
        }

        if (set.FirstOverwrite <= lastReader)
        {
            return stale;
        }

        (set.Certified, set.IsUndecided) = (++clock, true);
        running.Remove(set.Node);
        certified.AddLast(set.Node);
        return null;
    }

    /// <summary>A certified transaction has committed: views that are opened from now on have it.</summary>
    /// <param name="isKnown">False when it only may have, or may do so later.</param>
    public void Commit(ReadWriteSet set, bool isKnown)
    {
        (set.End, set.IsUndecided) = (++clock, !isKnown);
        certified.Remove(set.Node);
        if (running.Count > 0 && set.Reads.Count + set.Writes.Count > 0)
        {
            committed.AddLast(set.Node);
            Bytes += set.Bytes;
        }

        Trim();
    }

    /// <summary>A transaction is rolled back, certified or not.</summary>
    public void Forget(ReadWriteSet set)
    {
        set.Node.List!.Remove(set.Node);
        Trim();
    }

    private IEnumerable<ReadWriteSet> ConcurrentWith(ReadWriteSet set)
    {
        foreach (ReadWriteSet other in certified)
        {
            yield return other;
        }

        for (LinkedListNode<ReadWriteSet>? node = committed.Last; node is not null && node.Value.End > set.Start; node = node.Previous)
        {
            yield return node.Value;
        }
    }

    private void Trim()
    {
        long oldestView = running.First?.Value.Start ?? ReadWriteSet.Never;
        while (committed.First?.Value.End < oldestView)
        {
            TakeOldest();
        }

        while (Bytes > MostBytes && committed.Count > 1)
        {
            ReadWriteSet oldest = TakeOldest(), next = TakeOldest();
            next.Absorb(oldest);
            committed.AddFirst(next.Node);
            Bytes += next.Bytes;
        }
    }

    private ReadWriteSet TakeOldest()
    {
        ReadWriteSet oldest = committed.First!.Value;
        committed.RemoveFirst();
        Bytes -= oldest.Bytes;
        return oldest;
    }
}
