namespace Picodata.Cluster;

/// <summary>
/// How long a voter waits in elections. On a machine that has too much to do, answers come later than the limits allow: every election fails, and the next one only
/// adds to the load. So the limits double behind failed elections, and halve again when the group has been calm for a while. When they had to grow again soon
/// after that, the next while is longer. Not thread-safe.
/// </summary>
/// <param name="calm">So long a leader stays before shorter limits are tried.</param>
internal sealed class ElectionPace(TimeSpan calm)
{
    /// <summary>Doublings at most: sixteen times the limits.</summary>
    public const int LongestLevel = 4;

    /// <summary>Elections in a row that are chance.</summary>
    private const int Patience = 4;

    /// <summary>A calm time that is cut short is doubled so often at most.</summary>
    private const int CalmDoublings = 4;

    private readonly TimeSpan usual = calm;
    private TimeSpan strained, calmed, wanted = calm;
    private bool isTrial;
    private long term = -1;

    /// <summary>How often the limits are doubled.</summary>
    public int Level { get; private set; }

    /// <summary>Takes in what the voter sees now.</summary>
    /// <param name="elapsed">Since the last look.</param>
    /// <param name="hasLeader">A leader is known.</param>
    /// <param name="current">The term, which grows with every election that is held.</param>
    public void Look(TimeSpan elapsed, bool hasLeader, long current)
    {
        bool isCalm = hasLeader && (current == term || term < 0);
        term = current;
        if (!isCalm)
        {
            strained += elapsed;
            calmed = TimeSpan.Zero;
            return;
        }
        // a leader for a moment between two elections is no calm
        strained = strained > elapsed / 4 ? strained - (elapsed / 4) : TimeSpan.Zero;
        calmed += elapsed;
        if (isTrial && calmed >= wanted)
        {
            (isTrial, wanted) = (false, usual);
        }
    }

    /// <summary>True when elections have failed for longer than chance explains.</summary>
    /// <param name="timing">The limits at this level.</param>
    public bool IsTooShort(RaftTiming timing) => Level < LongestLevel && strained > (timing.ElectionMax * Patience) + TimeSpan.FromSeconds(1);

    /// <summary>True when shorter limits can be tried.</summary>
    public bool IsTooLong => Level > 0 && calmed >= wanted;

    public void Lengthen()
    {
        Level++;
        if (isTrial)
        {
            wanted = wanted * 2 > usual * (1 << CalmDoublings) ? wanted : wanted * 2;
        }
        isTrial = false;
        strained = calmed = TimeSpan.Zero;
    }

    public void Shorten()
    {
        Level--;
        isTrial = true;
        strained = calmed = TimeSpan.Zero;
    }

    /// <summary>The limits are not the cause: nobody could have been elected.</summary>
    public void Excuse() => strained = TimeSpan.Zero;
}
