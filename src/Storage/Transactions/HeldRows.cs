using System.Numerics;

namespace Picodata.Storage;

/// <summary>
/// The row locks of one transaction, as steps in the order in which it took them or made them stronger. Changed under the gate.
///
/// A step is <em>listed</em> when <see cref="LockTable"/> has an entry for its lock. It is <em>private</em> when this list is the only
/// record of the lock, which takes a seventh of the memory. Private steps are found by a chained hash table that grows one bucket at a
/// time (linear hashing). All steps of one lock are listed, or all are private.
/// </summary>
internal sealed class HeldRows
{
    /// <summary>Bytes of a private step with its bucket, and with a typical share of its group.</summary>
    public const int StepSize = 24;

    private const int End = -1;

    private readonly LockSteps steps = new();

    /// <summary>The first step of each chain.</summary>
    private ChunkedList<int>? buckets;

    public int Count => steps.Count;

    public int PrivateCount { get; private set; }

    /// <summary>All steps from this position on are private.</summary>
    public int ListedEnd { get; private set; }

    /// <summary>See <see cref="RemoteLocking.NoteEndElsewhere"/>.</summary>
    public bool EndElsewhere { get; set; }

    /// <summary>Completes when all locks are freed. Null except for <see cref="BackgroundLocking"/>.</summary>
    public TaskCompletionSource? BackgroundEnd { get; set; }

    /// <summary>Completes when a direct transaction has ended or is adopted. Null until somebody waits for that.</summary>
    public TaskCompletionSource? DirectEnd { get; set; }

    /// <summary>False for a private step.</summary>
    /// <param name="before">The mode that the transaction held until this step.</param>
    public bool IsListed(int position, out LockKey key, out RowLockMode before)
    {
        ref readonly LockSteps.Step step = ref steps[position];
        (key, before) = (steps.KeyAt(position), step.Before);
        return step.PrivateMode == RowLockMode.None;
    }

    /// <summary>The number of steps up to the last one that was taken before the transaction had so many writes.</summary>
    public int CountBefore(int writes)
    {
        int count = Count;
        while (count > 0 && steps.WritesAt(count - 1) >= writes)
        {
            count--;
        }

        return count;
    }

    public void AddListed(in LockKey key, RowLockMode before, int writes)
    {
        steps.Add(key, before, RowLockMode.None, writes);
        ListedEnd = Count;
    }

    public void AddPrivate(in LockKey key, RowLockMode before, RowLockMode mode, int writes)
    {
        buckets ??= new ChunkedList<int>();
        if (PrivateCount >= buckets.Count)
        {
            AddBucket();
        }

        steps.Add(key, before, mode, writes);
        Link(steps.Count - 1);
        PrivateCount++;
    }

    /// <summary>The mode in which a lock is held privately.</summary>
    public RowLockMode PrivateModeOf(in LockKey key)
    {
        RowLockMode mode = RowLockMode.None;
        for (int position = PrivateCount == 0 ? End : BucketOf(key); position != End; position = steps[position].Next)
        {
            RowLockMode held = steps[position].PrivateMode;
            mode = held > mode && steps.HasKey(position, key) ? held : mode;
        }

        return mode;
    }

    /// <summary>Turns the private steps of a lock into listed ones. The caller has made the entry of the lock table.</summary>
    public void NoteListed(in LockKey key) => Unlink(key, from: 0);

    /// <summary>Keeps the first steps. That frees the private locks of the others.</summary>
    public void Truncate(int kept)
    {
        for (int position = Count - 1; kept > 0 && PrivateCount > 0 && position >= kept; position--)
        {
            if (steps[position].PrivateMode != RowLockMode.None)
            {
                Unlink(steps.KeyAt(position), from: kept);
            }
        }

        steps.Truncate(kept);
        ListedEnd = Math.Min(ListedEnd, kept);
        if (kept == 0 || PrivateCount == 0)
        {
            ForgetPrivate();
        }
    }

    private void ForgetPrivate()
    {
        buckets?.Truncate(0);
        (buckets, PrivateCount) = (null, 0);
    }

    private ref int BucketOf(in LockKey key)
    {
        int hash = (int)((uint)key.GetHashCode() * 0x9E3779B97F4A7C15UL >> 33);
        int half = 1 << BitOperations.Log2((uint)buckets!.Count);
        int bucket = hash & ((half * 2) - 1);
        return ref buckets[bucket < buckets.Count ? bucket : bucket - half];
    }

    /// <summary>Splits the one chain that the new bucket takes steps from.</summary>
    private void AddBucket()
    {
        int added = buckets!.Count;
        buckets.Add(End);
        if (added == 0)
        {
            return;
        }

        ref int split = ref buckets[added - (1 << BitOperations.Log2((uint)added))];
        int position = split;
        split = End;
        while (position != End)
        {
            int next = steps[position].Next;
            Link(position);
            position = next;
        }
    }

    private void Link(int position)
    {
        ref int head = ref BucketOf(steps.KeyAt(position));
        (steps[position].Next, head) = (head, position);
    }

    /// <summary>The steps of a lock from a position on stop being private.</summary>
    private void Unlink(in LockKey key, int from)
    {
        ref int link = ref BucketOf(key);
        while (link != End)
        {
            ref LockSteps.Step step = ref steps[link];
            if (link >= from && steps.HasKey(link, key))
            {
                ListedEnd = Math.Max(ListedEnd, link + 1);
                (link, step.PrivateMode) = (step.Next, RowLockMode.None);
                PrivateCount--;
            }
            else
            {
                link = ref step.Next;
            }
        }
    }
}
