namespace Picodata.Sql.Plans;

/// <summary>MERGE: for each row of the source, the first clause that applies.</summary>
/// <param name="KeySlots">Positions of the table's primary key in the source's row; NULL there when nothing has matched.</param>
/// <param name="Clauses">Conditions and assignments over the source's row; checks over the table's (slots = ordinals).</param>
public sealed record MergeNode(TableDef Table, PlanNode Source, IReadOnlyList<int> KeySlots, IReadOnlyList<BoundMergeClause> Clauses) : WriteNode(Table, [], [])
{
    /// <inheritdoc/>
    public override IReadOnlyList<PlanNode> Children => [Source];

    /// <inheritdoc/>
    public override string Title => $"Merge on {Table.Name}";
}
