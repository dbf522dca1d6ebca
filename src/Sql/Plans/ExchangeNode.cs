using Picodata.Core;

namespace Picodata.Sql.Plans;

/// <summary>
/// Rows that each place makes and sends to the others (docs/internals/exchange.md). It stands below a <see cref="TogetherNode"/>, and gives no rows at home.
/// </summary>
/// <param name="Query">What each place sends.</param>
/// <param name="Relation">What the receivers read.</param>
/// <param name="Key">The columns whose hash tells the receiver. Empty: all places get all rows.</param>
/// <param name="KeepsNullKeys">A row with a NULL in its key matches nothing, and stays with the sender.</param>
public sealed record ExchangeNode(FragmentNode Query, ExchangedRelation Relation, IReadOnlyList<int> Key, bool KeepsNullKeys) : PlanNode
{
    /// <summary>What the statement calls the spread tables whose rows these are.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>False when they are a side of a join.</summary>
    public bool IsForGroups { get; init; }

    /// <inheritdoc/>
    public override IReadOnlyList<PlanColumn> Columns => ColumnsOf(Query);

    /// <inheritdoc/>
    public override string Title => $"Send {(Key.Count == 0 ? "to all places" : "by hash")} as {Relation.Name}";

    /// <inheritdoc/>
    public override IEnumerable<string> Details => [.. StackGuard.Checked(Query).Details, .. Lines(("Hash Key", string.Join(", ", Key.Select(column => Relation.Columns[column].Name))))];
}
