namespace Picodata.Server;

/// <summary>Where a chain ends in the checked files.</summary>
/// <param name="Start">The place of its first line.</param>
/// <param name="IsWhole">False when the chain began before that line.</param>
internal sealed record ChainEnd(ulong Chain, string Start, bool IsWhole, long Lines, UInt128 Hash);

/// <summary>
/// Checks the lines of an audit log, oldest first. It keeps about 30 bytes for each line.
///
/// 1. A line must match its own hash. This finds changed and forged lines.
/// 2. Its <c>prev</c> must be the hash of an earlier line. This finds removed and reordered lines. A chain may branch, because a crash or
///    a restored directory continues from an earlier head.
/// 3. No hash may come twice. This finds inserted copies.
/// 4. The first line of a chain may follow an unknown one, because rotation deletes old files.
/// </summary>
/// <param name="key">Null for a log that was written without one.</param>
/// <param name="isComplete">True when the files must hold every chain from its beginning.</param>
internal sealed class AuditCheck(byte[]? key, bool isComplete)
{
    private const int MostProblems = 20;

    private readonly HashSet<UInt128> seen = [];
    private readonly Dictionary<ulong, ChainEnd> ends = [];
    private readonly List<string> problems = [], notes = [];

    /// <summary>The last line, if it has no seal. A full disk leaves such a piece, and the whole line follows it.</summary>
    private (string Text, string Place)? piece;

    private long olderLines;

    public IReadOnlyCollection<ChainEnd> Chains => ends.Values;

    /// <summary>The first problems, each with its place.</summary>
    public IReadOnlyList<string> Problems => problems;

    public long ProblemCount { get; private set; }

    /// <summary>What is no sign of tampering by itself, but limits what the check proves.</summary>
    public IReadOnlyList<string> Notes => notes;

    /// <param name="place">File and line number, for messages.</param>
    public void Add(string text, string place)
    {
        if (text.Length == 0)
        {
            return;
        }

        // syslog puts its header before the event
        string line = text[Math.Max(0, text.IndexOf('{', StringComparison.Ordinal))..];
        if (piece is { } earlier && !(line.Length > earlier.Text.Length && line.StartsWith(earlier.Text, StringComparison.Ordinal)))
        {
            AddUnsealed(earlier.Place);
        }

        piece = null;
        if (AuditSeal.Read(line) is { } seal)
        {
            AddSealed(line, seal, place);
        }
        else
        {
            piece = (line, place);
        }
    }

    /// <summary>Ends the check.</summary>
    /// <param name="expected">Hashes that must be in the log, each with where it comes from.</param>
    public void End(IEnumerable<(UInt128 Hash, string Source)> expected)
    {
        if (piece is { } last)
        {
            AddUnsealed(last.Place);
        }

        if (ends.Count == 0)
        {
            Report("no line has a hash: the files are empty, are no audit log, or were written by a release before 0.3.0");
        }
        else if (olderLines > 0)
        {
            notes.Insert(0, $"the first {olderLines} lines have no hash and were not checked; releases before 0.3.0 wrote such lines");
        }

        foreach ((UInt128 hash, string source) in expected.Where(one => !seen.Contains(one.Hash)))
        {
            Report($"the line with the hash {hash:x32} ({source}) is missing: the log was cut short or rewritten, or a file was left out");
        }
    }

    private void AddUnsealed(string place)
    {
        if (ends.Count == 0 && !isComplete)
        {
            olderLines++;
        }
        else
        {
            Report($"{place}: the line has no hash: it was inserted or cut short");
        }
    }

    private void AddSealed(string line, AuditSeal seal, string place)
    {
        if (seal.IsKeyed && key is null)
        {
            throw new ConfigException($"{place}: the line was written with a key; give that key with --key-file");
        }

        bool isRepeated = !seen.Add(seal.Hash);
        string? problem = !seal.IsKeyed && key is not null ? "the line was written without the key"
            : !seal.Covers(line, key) ? "the line was changed or forged" + (key is null ? "" : ", or written with another key")
            : isRepeated ? "the line is a copy of an earlier one"
            : BreakBefore(seal, place);
        if (problem is not null)
        {
            Report($"{place}: {problem}");
        }

        ends[seal.Chain] = ends.TryGetValue(seal.Chain, out ChainEnd? end)
            ? end with { Lines = end.Lines + 1, Hash = isRepeated ? end.Hash : seal.Hash }
            : new ChainEnd(seal.Chain, place, seal.Previous == 0, 1, seal.Hash);
    }

    private string? BreakBefore(AuditSeal seal, string place)
    {
        const string Missing = "the line before it is missing: lines were removed or moved, or a file is left out or out of order";
        if (!ends.TryGetValue(seal.Chain, out ChainEnd? end))
        {
            // lines of an older release stand before a chain's beginning only
            return seal.Previous != 0 && (isComplete || olderLines > 0) ? Missing : null;
        }

        if (seal.Previous == end.Hash)
        {
            return null;
        }

        if (!seen.Contains(seal.Previous))
        {
            return Missing;
        }

        if (notes.Count < MostProblems && ProblemCount == 0)
        {
            notes.Add($"{place}: the chain continues from an earlier line, as it does after a crash or from a copy of the directory");
        }

        return null;
    }

    private void Report(string problem)
    {
        if (++ProblemCount <= MostProblems)
        {
            problems.Add(problem);
        }
    }
}
