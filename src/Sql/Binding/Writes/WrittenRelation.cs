namespace Picodata.Sql;

/// <summary>A table as a writing statement sees it, possibly through views.</summary>
/// <param name="Range">The range that the statement's names refer to: the table's, or one of expressions over the table's.</param>
internal sealed record WrittenRelation(BoundTableSource Source, BoundRange Range)
{
    /// <summary>The views, outermost first. Empty for a table.</summary>
    public IReadOnlyList<ViewDef> Views { get; init; } = [];

    /// <summary>The conditions of the views, innermost first.</summary>
    public IReadOnlyList<(ViewDef View, BoundExpression Condition)> Filters { get; init; } = [];

    /// <summary>The access to the table and to each view, with the table's ordinal for each of its attribute numbers.</summary>
    public IReadOnlyList<(RelationAccess Access, (int Number, int Ordinal)[] Columns)> Levels { get; init; } = [];

    /// <summary>Notes a privilege that the statement needs on the table and on the views.</summary>
    /// <param name="ordinals">The written columns of the table, or null for a privilege on the whole table.</param>
    public void Needs(AccessCommand command, int[]? ordinals)
    {
        foreach ((RelationAccess access, (int Number, int Ordinal)[] columns) in Levels)
        {
            access.Changes.Add(
                (command, ordinals is null ? [0] : [.. columns.Where(one => ordinals.Contains(one.Ordinal)).Select(one => one.Number)]));
        }
    }

    /// <summary>Notes columns of the table that the statement reads without naming them. A view that lacks one is read whole.</summary>
    public void Reads(IEnumerable<int> ordinals)
    {
        foreach (int ordinal in ordinals)
        {
            foreach ((RelationAccess access, (int Number, int Ordinal)[] columns) in Levels)
            {
                access.NotedColumns?.Add(Array.Find(columns, column => column.Ordinal == ordinal).Number);
            }
        }
    }

    /// <summary>Notes the columns of the table that the expressions of a view above it read.</summary>
    public void ReadsInView(IEnumerable<BoundExpression> expressions) =>
        Levels[0].Access.NotedColumns!.UnionWith(expressions.SelectMany(expression => ColumnReads.In(expression, Source.Range)));

    /// <summary>The table's ordinal for a column of <see cref="Range"/>; -1 for one that is computed.</summary>
    public int OrdinalOf(int column) =>
        Range.UnreadValueOf(column) is BoundColumn own && !Source.Table.Columns[own.Column].IsHidden ? own.Column : -1;
}
