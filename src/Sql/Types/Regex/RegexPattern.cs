using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>
/// A compiled regular expression with PostgreSQL's rules: the match that begins first wins, and of those the longest, or the shortest
/// when the pattern's first quantifier is not greedy. .NET's engine takes the first alternative that fits, so it cannot serve.
/// Threads share patterns. Bad and too complex ones are 2201B.
/// </summary>
internal sealed class RegexPattern
{
    private const int MostPatterns = 256, MostCompiled = 1_000_000, MostBytes = 4 << 20, MostBytesOfAll = 32 << 20, BytesPerNode = 128;

    private static readonly ConcurrentDictionary<(string Pattern, string Flags), RegexPattern> Cache = new();
    private static long bytesOfAll;

    private readonly ConcurrentDictionary<(RegexNode Node, bool IsBackward, bool StartsAnywhere), RegexAutomaton> automata = new();
    private readonly ConcurrentDictionary<(RegexNode Node, int Index), RegexNode> derived = new();
    private readonly RegexAutomaton anywhere;
    private int compiled, bytes;

    private RegexPattern(string pattern, string flags)
    {
        var parser = new RegexParser(pattern.Length <= MostCompiled ? pattern : throw TooComplex(), RegexFlags.Parse(flags));
        Root = parser.Parse();
        (GroupCount, IgnoresCase) = (parser.GroupCount, parser.IgnoresCase);
        Interlocked.Add(ref bytesOfAll, pattern.Length * BytesPerNode);
        anywhere = Automaton(Root, startsAnywhere: true);
    }

    public RegexNode Root { get; }

    public int GroupCount { get; }

    public bool IgnoresCase { get; }

    /// <param name="flags">Letters as in <see cref="RegexFlags"/>.</param>
    public static RegexPattern Get(string pattern, string flags = "")
    {
        if (Cache.TryGetValue((pattern, flags), out RegexPattern? known))
        {
            return known;
        }

        if (Cache.Count >= MostPatterns || Interlocked.Read(ref bytesOfAll) > MostBytesOfAll)
        {
            ForgetAll();
        }

        return Cache[(pattern, flags)] = new RegexPattern(pattern, flags);
    }

    /// <summary>Frees the compiled patterns. Those in use stay valid.</summary>
    public static void ForgetAll()
    {
        Cache.Clear();
        Interlocked.Exchange(ref bytesOfAll, 0);
    }

    public static bool IsMatch(string text, string pattern, string flags = "")
    {
        RegexPattern regex = Get(pattern, flags);
        var search = new RegexSearch(regex, text);
        return regex.anywhere.Scan(search, 0, text.Length, wantsFirst: true) >= 0 && (!regex.Root.HasBackReferences || search.Matches(0).Any());
    }

    public static DbException Invalid(string reason) => new(SqlStates.InvalidRegularExpression, $"invalid regular expression: {reason}");

    public static DbException TooComplex() => Invalid("regular expression is too complex");

    public static void CheckStack()
    {
        if (!StackGuard.HasRoom())
        {
            throw TooComplex();
        }
    }

    /// <inheritdoc cref="RegexSearch.Matches"/>
    public IEnumerable<Range?[]> Matches(string text, int from = 0) => new RegexSearch(this, text).Matches(from);

    public RegexAutomaton Automaton(RegexNode node, bool isBackward = false, bool startsAnywhere = false) => automata.GetOrAdd(
        (node, isBackward, startsAnywhere), static (key, owner) => new RegexAutomaton(owner, key.Node, key.IsBackward, key.StartsAnywhere), this);

    /// <summary>The parts of a sequence from an index on.</summary>
    public RegexNode Tail(RegexNode sequence, int index) =>
        derived.GetOrAdd((sequence, index), static key => new RegexNode(RegexKind.Sequence, key.Node.Children[key.Index..]));

    /// <summary>All rounds of a repeat but the last.</summary>
    public RegexNode EarlierRounds(RegexNode repeat) => derived.GetOrAdd((repeat, 0), static key =>
    {
        int max = key.Node.Max == RegexNode.Unbounded ? key.Node.Max : key.Node.Max - 1;
        return new RegexNode(RegexKind.Repeat, key.Node.Children, key.Node.Preference) { Min = key.Node.Min - 1, Max = max };
    });

    /// <summary>Bounds the size of all automata of this pattern.</summary>
    public void CountCompiled()
    {
        Interlocked.Add(ref bytesOfAll, 2 * sizeof(long));
        if (Interlocked.Increment(ref compiled) > MostCompiled)
        {
            throw TooComplex();
        }
    }

    /// <summary>False when the pattern may keep no more states.</summary>
    public bool TryReserve(int size)
    {
        if (Volatile.Read(ref bytes) > MostBytes)
        {
            return false;
        }

        Interlocked.Add(ref bytes, size);
        Interlocked.Add(ref bytesOfAll, size);
        return true;
    }
}
