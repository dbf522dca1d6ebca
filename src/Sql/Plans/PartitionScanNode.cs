namespace Picodata.Sql.Plans;

/// <summary>The rows of a routed table. A run reads only the inputs whose partitions its values allow.</summary>
/// <param name="Inputs">One for each of <paramref name="Holders"/>. All have the same columns.</param>
internal sealed record PartitionScanNode(IReadOnlyList<PlanNode> Inputs, IReadOnlyList<Partition> Holders, PartitionPruning Pruning)
    : PlanNode
{
    /// <summary>The planned form of <see cref="PartitionPruning.Operands"/>. Empty when the planner has known all their values.</summary>
    public IReadOnlyList<BoundExpression> Operands { get; init; } = [];

    /// <summary>The order in which each input gives its rows, and in which they are merged. Empty for one input after the other.</summary>
    public IReadOnlyList<BoundSortKey> Order { get; init; } = [];

    /// <summary>
    /// The conditions of every input over its row, also those that its index answers. Null when the inputs have different ones.
    /// </summary>
    public IReadOnlyList<BoundExpression>? Conditions { get; init; }

    /// <inheritdoc/>
    public override IReadOnlyList<PlanColumn> Columns => ColumnsOf(Inputs[0]);

    /// <inheritdoc/>
    public override IReadOnlyList<PlanNode> Children => Inputs;

    /// <inheritdoc/>
    public override string Title => Order.Count == 0 ? "Append" : "Merge Append";

    /// <inheritdoc/>
    public override IEnumerable<string> Details => Lines(("Sort Key", PlanText.Sort(Order)), ("Partitions Chosen By", List(Operands)));
}
