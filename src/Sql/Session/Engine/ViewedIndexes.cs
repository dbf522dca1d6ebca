using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Gives the planner of one fragment the indexes that a view has. CREATE INDEX does not wait for readers, so the newest catalog may have
/// more. It is immutable once the plan is made.
/// </summary>
internal sealed class ViewedIndexes(DatabaseSchema view) : ISpreadTables
{
    private readonly HashSet<(uint Space, uint Index)> offered = [];

    /// <summary>True when the plan was made without some index of the catalog.</summary>
    public bool LacksSome { get; private set; }

    public bool AreAllHere => true;

    public bool IsSpread(TableDef table) => false;

    public IReadOnlyList<TableIndex> IndexesOf(TableDef table)
    {
        if (view.Space(table.SpaceId) is not { } space)
        {
            return table.Indexes;
        }

        TableIndex[] present = [.. table.Indexes.Where(index => space.Index(index.Storage.Id) is not null)];
        offered.UnionWith(present.Select(index => (table.SpaceId, index.Storage.Id)));
        LacksSome |= present.Length < table.Indexes.Count;
        return present;
    }

    /// <summary>True when another view can run the plan too.</summary>
    public bool AreIn(DatabaseSchema other) =>
        ReferenceEquals(other, view) || offered.All(index => other.Space(index.Space)?.Index(index.Index) is not null);
}
