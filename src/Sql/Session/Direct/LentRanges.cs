namespace Picodata.Sql;

/// <summary>What a session has left of one sequence's CACHE.</summary>
/// <param name="Next">The first value.</param>
/// <param name="Count">How many there are.</param>
public readonly record struct LentRange(uint SequenceOid, long Next, long Step, int Count);

/// <summary>
/// The ranges of a session at rest, for its direct statements (docs/internals/direct.md). The session has to be told what was taken before it runs anything.
/// Used by one thread at a time.
/// </summary>
/// <param name="lsn">Of the home's log when they were found current.</param>
public sealed class LentRanges(long lsn)
{
    /// <summary>Statements that draw from further sequences run at the home.</summary>
    public const int Most = 64;

    /// <summary>The range that was drawn from last is the last one.</summary>
    private readonly List<(LentRange Range, int Taken)> ranges = [];

    private int offered = -1;

    /// <summary>An owner whose permit is younger does not use them: the sequence may have been restarted.</summary>
    public long Lsn => lsn;

    public IEnumerable<LentRange> All => ranges.Select(entry => entry.Range);

    /// <summary>How many values were taken of each sequence, in the order of their last use.</summary>
    public IEnumerable<(uint SequenceOid, int Count)> Taken => ranges.Where(entry => entry.Taken > 0).Select(entry => (entry.Range.SequenceOid, entry.Taken));

    /// <summary>The last value that was taken of each, in the same order.</summary>
    public IEnumerable<(uint SequenceOid, long Value)> LastTaken =>
        ranges.Where(entry => entry.Taken > 0).Select(entry => (entry.Range.SequenceOid, entry.Range.Next + (entry.Range.Step * (entry.Taken - 1))));

    /// <summary>What <see cref="Offer"/> has given last, as a range of one value.</summary>
    public LentRange? Offered => offered >= 0 && ranges[offered] is var (range, taken) ? range with { Next = range.Next + (range.Step * taken), Count = 1 } : null;

    public void Add(LentRange range) => ranges.Add((range, 0));

    /// <summary>The next value for a statement; null when there is none. It is offered again until <see cref="Settle"/> takes it.</summary>
    public long? Offer(uint sequenceOid)
    {
        offered = ranges.FindIndex(entry => entry.Range.SequenceOid == sequenceOid && entry.Taken < entry.Range.Count);
        return Offered?.Next;
    }

    /// <summary>Behind each statement.</summary>
    /// <param name="hasRun">It was answered: a value that it was offered is taken.</param>
    public void Settle(bool hasRun)
    {
        if (hasRun && offered >= 0)
        {
            (LentRange range, int taken) = ranges[offered];
            ranges.RemoveAt(offered);
            ranges.Add((range, taken + 1));
        }

        offered = -1;
    }
}
