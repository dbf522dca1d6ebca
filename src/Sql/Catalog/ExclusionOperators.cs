namespace Picodata.Sql;

/// <summary>The operators of exclusion constraints, and the order of their keys in the constraint's tree.</summary>
internal static class ExclusionOperators
{
    public const string Equal = "=", NotEqual = "<>";

    /// <summary>True for the operators that compare ranges.</summary>
    public static bool IsOfRanges(string? symbol) => symbol is "&&" or "-|-";

    /// <summary>
    /// The places of the keys in the order of the tree's parts: keys with <c>=</c>, then ranges, then keys with <c>&lt;&gt;</c>.
    /// The order is part of the stored format.
    /// </summary>
    public static int[] TreeOrder(IReadOnlyList<IndexKey> keys) =>
        [.. Enumerable.Range(0, keys.Count).OrderBy(place => keys[place].Operator switch { Equal => 0, NotEqual => 2, _ => 1 })];
}
