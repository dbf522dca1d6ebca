namespace Picodata.Storage;

/// <summary>
/// The primary keys of a table's latest changes, each with the epoch in which it was applied. A <i>position</i> counts all changes since
/// the log began. An open view shows exactly the changes whose epoch is not above its own. Not thread-safe.
/// </summary>
/// <param name="firstEpoch">The epoch of the next write when the log begins.</param>
internal sealed class KeyLog(long firstEpoch)
{
    private ByteStrings keys = new();
    private List<long> epochs = [];

    /// <summary>Views of an earlier epoch lack a change that is not in the log.</summary>
    private long oldestEpoch = firstEpoch;

    /// <summary>The position of the oldest change that is kept.</summary>
    public long Start { get; private set; }

    public long End => Start + keys.Count;

    public int Size => keys.Size + (sizeof(long) * epochs.Count);

    public void Add(ReadOnlySpan<byte> key, long epoch)
    {
        keys.Add(key);
        epochs.Add(epoch);
    }

    /// <summary>The position of the first change that a view does not show; null when the log does not reach back to it.</summary>
    public long? PositionOf(long viewEpoch)
    {
        int low = 0, high = epochs.Count;
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            (low, high) = epochs[middle] <= viewEpoch ? (middle + 1, high) : (low, middle);
        }

        return viewEpoch < oldestEpoch ? null : Start + low;
    }

    /// <summary>Copies the keys of the changes between two positions.</summary>
    public ByteStrings Between(long first, long end)
    {
        var copy = new ByteStrings();
        for (long position = first; position < end; position++)
        {
            copy.Add(keys[(int)(position - Start)]);
        }

        return copy;
    }

    /// <summary>Forgets everything, and counts one more change that was not added, or only in part. Allocates nothing.</summary>
    public void Lose(long epoch)
    {
        (Start, oldestEpoch) = (End + 1, epoch);
        keys.Clear();
        epochs.Clear();
        epochs.Capacity = 0;
    }

    public void ForgetBefore(long position)
    {
        int count = (int)(position - Start);
        if (count > 0)
        {
            oldestEpoch = epochs[count - 1];
            (keys, epochs, Start) = (Between(position, End), epochs[count..], position);
        }
    }
}
