namespace Picodata.Sql;

/// <summary>A value of a sequence that was drawn for one statement, before the statement's bucket was known.</summary>
/// <param name="LeaseVersion">An owner uses it only under this <see cref="IDirectTicket.Version"/>.</param>
/// <param name="RangeVersion">The home uses it only while the sequence has this <see cref="Storage.SequenceRange.Version"/>.</param>
public readonly record struct DrawnValue(uint SequenceOid, long Value, long LeaseVersion = 0, long RangeVersion = 0);

/// <summary>
/// What a client's direct statements have drawn from sequences, and its session has not heard of (docs/internals/direct.md).
/// Used by one thread at a time.
/// </summary>
public sealed class DirectDraws
{
    /// <summary>Statements that draw from further sequences run at the home.</summary>
    private const int Most = 1024;

    private readonly List<(uint SequenceOid, long Value)> taken = [];

    /// <summary>The value for the present statement. If the home runs the statement, the session gets it, so that no gap arises.</summary>
    public DrawnValue? Pending { get; set; }

    public bool HasRoom => taken.Count < Most;

    /// <summary>The last value of each sequence, in the order of their last use.</summary>
    public IReadOnlyList<(uint SequenceOid, long Value)> Taken => taken;

    /// <summary>Call this when a statement was answered without the home.</summary>
    public void TakePending()
    {
        if (Pending is { } used)
        {
            taken.RemoveAll(earlier => earlier.SequenceOid == used.SequenceOid);
            taken.Add((used.SequenceOid, used.Value));
            Pending = null;
        }
    }

    /// <summary>Call this when the session was told.</summary>
    public void Clear()
    {
        taken.Clear();
        Pending = null;
    }
}
