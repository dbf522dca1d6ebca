namespace Picodata.Sql;

/// <summary>A value of a sequence that was drawn for a direct statement.</summary>
/// <param name="LeaseVersion">An owner uses it only under this <see cref="IDirectTicket.Version"/>.</param>
/// <param name="RangeVersion">The home uses it only while the sequence has this <see cref="Storage.SequenceRange.Version"/>.</param>
/// <param name="Count">It is the last of so many consecutive values.</param>
public readonly record struct DrawnValue(uint SequenceOid, long Value, long LeaseVersion = 0, long RangeVersion = 0, int Count = 1)
{
    /// <param name="step">The sequence's increment.</param>
    public long FirstBy(long step) => unchecked(Value - (step * (Count - 1)));
}

/// <summary>
/// What a client's direct statements have drawn from sequences, and its session has not heard of (docs/internals/direct.md).
/// Used by one thread at a time.
/// </summary>
public sealed class DirectDraws
{
    /// <summary>With so many sequences, the next round runs at the home.</summary>
    private const int Most = 1024;

    private readonly List<(uint SequenceOid, long Value)> taken = [];

    /// <summary>The values of the present round. If the home runs it after all, the session gets them, so that no gap arises.</summary>
    public List<DrawnValue> Pending { get; } = [];

    public bool HasRoom => taken.Count < Most;

    public bool IsEmpty => taken.Count + Pending.Count == 0;

    /// <summary>The last value of each sequence, in the order of their last use.</summary>
    public IReadOnlyList<(uint SequenceOid, long Value)> Taken => taken;

    /// <summary>Call this when a round was answered without the home.</summary>
    /// <param name="isDiscarded">It has discarded the earlier values.</param>
    public void TakePending(bool isDiscarded)
    {
        if (isDiscarded)
        {
            taken.Clear();
        }

        foreach (DrawnValue used in Pending)
        {
            taken.RemoveAll(earlier => earlier.SequenceOid == used.SequenceOid);
            taken.Add((used.SequenceOid, used.Value));
        }

        Pending.Clear();
    }

    /// <summary>Call this when the session was told.</summary>
    public void Clear()
    {
        taken.Clear();
        Pending.Clear();
    }
}
