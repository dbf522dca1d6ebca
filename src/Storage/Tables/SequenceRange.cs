namespace Picodata.Storage;

/// <summary>Values of a sequence that were drawn together, and are given out one by one.</summary>
/// <param name="Next">The first one that is left.</param>
/// <param name="Count">Those that are left.</param>
/// <param name="Version">Changes when the sequence is set or altered. Only the process that drew the range accepts it.</param>
public readonly record struct SequenceRange(uint SequenceId, long Next, long Step, int Count, long Version)
{
    public const int Longest = 1 << 30;

    /// <summary>What is left behind so many values.</summary>
    public SequenceRange Skip(int taken) => this with { Next = unchecked(Next + (Step * taken)), Count = Count - taken };
}
