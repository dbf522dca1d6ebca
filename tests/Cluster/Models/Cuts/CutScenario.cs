namespace Picodata.ClusterUnit.Models;

/// <summary>The bounds and rules of one search of <see cref="CutModel"/>. Places are named A to C, and A is the home.</summary>
internal sealed record CutScenario
{
    public const int Home = 0;

    /// <param name="transactions">
    /// Up to three words. Each lists the places that a transaction writes, with the decider first.
    /// "*" is a change of global rows that also affects sharded rows, as TRUNCATE does.
    /// </param>
    public CutScenario(int places, string transactions)
    {
        string[] words = transactions.Split(' ');
        IEnumerable<int> all = Enumerable.Range(0, words.Length);
        Places = places;
        Deciders = [.. words.Select(word => word == "*" ? Home : word[0] - 'A')];
        Parts = [.. words.Select(word => At(word[1..]))];
        Global = Bits.Of(all.Where(index => words[index] == "*"));
        DecidedAt = [.. Enumerable.Range(0, places).Select(place => Bits.Of(all.Where(index => Deciders[index] == place)))];
        WrittenAt = [.. DecidedAt.Select((own, place) => own + Global + Bits.Of(all.Where(index => Parts[index][place])))];
    }

    public int Places { get; }

    public int Transactions => Deciders.Length;

    public int[] Deciders { get; }

    /// <summary>For each transaction, the places that prepare it.</summary>
    public Bits[] Parts { get; }

    public Bits Global { get; }

    public Bits[] DecidedAt { get; }

    public Bits[] WrittenAt { get; }

    public int Cuts { get; init; } = 1;

    /// <summary>Whether a cut also serves the requests that arrive between HOLD and OPEN. This makes V2 stricter.</summary>
    public bool JoinsUntilOpen { get; init; }

    /// <summary>Whether cuts are also logged as marks and restored.</summary>
    public bool Marks { get; init; }

    /// <summary>The places where acknowledging a write is a separate step.</summary>
    public Bits SlowLogs { get; init; }

    /// <summary>The places that can fail over.</summary>
    public Bits Failing { get; init; }

    /// <summary>The places whose lease can expire.</summary>
    public Bits Expiring { get; init; }

    /// <summary>The limit on failovers and expired leases together.</summary>
    public int Faults { get; init; } = 1;

    public Outcomes Required { get; init; }

    private long Dropped { get; init; }

    public static Bits At(string places) => Bits.Of(places.Select(letter => letter - 'A'));

    public bool Follows(CutRule rule) => (Dropped & (1L << (int)rule)) == 0;

    public CutScenario Without(params IEnumerable<CutRule> rules) =>
        this with { Dropped = rules.Aggregate(Dropped, (mask, rule) => mask | (1L << (int)rule)) };
}
