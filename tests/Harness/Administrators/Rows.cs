using System.Collections.Immutable;

namespace Picodata.Harness.Administrators;

/// <summary>Rows by their numbers; no number is given twice.</summary>
/// <param name="Sure">Somebody was told that they are there.</param>
/// <param name="Possible">Those, and what was under way when something ended.</param>
public sealed record Rows(ImmutableHashSet<int> Sure, ImmutableHashSet<int> Possible)
{
    public static readonly Rows None = new([], []);

    public static Rows Exactly(IEnumerable<int> rows)
    {
        ImmutableHashSet<int> all = [.. rows];
        return new Rows(all, all);
    }

    public Rows And(Rows other) => new(Sure.Union(other.Sure), Possible.Union(other.Possible));

    /// <summary>What is wrong with rows that were found, or null.</summary>
    public string? Compare(IReadOnlySet<int> found)
    {
        int[] missing = [.. Sure.Except(found).Order()], strange = [.. found.Except(Possible).Order()];
        return missing.Length + strange.Length == 0 ? null
            : string.Join(", ", new[] { Describe("missing", missing), Describe("of another history", strange) }.OfType<string>());
    }

    private static string? Describe(string what, int[] rows)
    {
        if (rows.Length == 0)
        {
            return null;
        }

        IEnumerable<string> ranges = rows.Select((row, i) => (row, run: row - i)).GroupBy(pair => pair.run)
            .Select(run => run.Count() == 1 ? $"{run.First().row}" : $"{run.First().row}-{run.Last().row}");
        return $"{what}: {string.Join(' ', ranges)}";
    }
}
