namespace Picodata.Sql;

/// <summary>The keys and grouping sets that have been collected for one SELECT.</summary>
internal sealed class Grouping
{
    /// <summary>The primary keys that have made other columns of their tables usable.</summary>
    public HashSet<TableIndex> PrimaryKeys { get; } = [];

    public List<BoundExpression> Keys { get; } = [];

    public List<IReadOnlyList<int>> Sets { get; set; } = [];

    public bool IsInAllSets(BoundExpression key) => Keys.IndexOf(key) is var place and >= 0 && Sets.TrueForAll(set => set.Contains(place));

    public int Add(BoundExpression key)
    {
        int place = Keys.FindIndex(k => k.Equals(key));
        if (place < 0)
        {
            place = Keys.Count;
            Keys.Add(key);
        }

        return place;
    }
}
