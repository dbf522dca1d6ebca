using Picodata.Core;

namespace Picodata.Sql.Plans;

/// <summary>A parameter of a fragment: a value that is known when it starts (parameters, constants, outer cells), under the type that the text wants.</summary>
public sealed record FragmentParameter(BoundExpression Value, Core.SqlType Type);

/// <summary>
/// Rows that a query gives at each place that has rows of its spread tables, one place's after the other's, or merged by <paramref name="Order"/> (over this node's row; each place gives them so).
/// </summary>
/// <param name="Scans">The scans that the query stands for: which rows, of which spread tables. When there are several, a <see cref="TogetherNode"/> stands above.</param>
/// <param name="Sql">The query, for one place.</param>
/// <param name="Parameters">Its $1, $2, ...</param>
public sealed record FragmentNode(IReadOnlyList<TableScanNode> Scans, string Sql, IReadOnlyList<FragmentParameter> Parameters, IReadOnlyList<PlanColumn> Output, IReadOnlyList<BoundSortKey> Order) : PlanNode
{
    /// <inheritdoc/>
    public override IReadOnlyList<PlanColumn> Columns => Output;

    /// <summary>Types of the columns that are brought, relation by relation.</summary>
    public IReadOnlyList<Core.SqlType[]> Brought { get; init; } = [];

    /// <summary>The rows that places have sent to each other before, in the order of their numbers.</summary>
    public IReadOnlyList<ExchangedRelation> Exchanged { get; init; } = [];

    /// <summary>True when the places need the session's time zone.</summary>
    public bool UsesTimeZone { get; init; }

    /// <summary>Null unless its parameters give one.</summary>
    internal FragmentKey? Key { get; init; }

    /// <summary>What places do with their rows before these leave, besides choosing them: <c>aggregate</c>, <c>distinct</c>, <c>first rows</c>; else empty.</summary>
    public string Program { get; init; } = "";

    /// <inheritdoc/>
    public override string Title => $"Gather from all places of {string.Join(", ", Scans.Select(scan => scan.Target))}";

    /// <inheritdoc/>
    public override IEnumerable<string> Details => Lines(("At each place", Sql), ("With", List(Parameters.Select(parameter => parameter.Value))), ("Merge Key", PlanText.Sort(Order)));
}

/// <summary>
/// Joins that places make by themselves. When it starts, it is seen whether they can: rows with the same distribution key must be at the same place in the statement's moment, for all tables, and what is brought
/// to the places must not be more than <c>sql_motion_row_max</c> rows. Else the rows come home, and are joined there.
/// </summary>
/// <param name="Plan">With one <see cref="FragmentNode"/> in it.</param>
/// <param name="Brought">Inputs whose rows are sent to each place, in the order of their numbers in the fragment's text (<c>brought.r0</c>, ...).</param>
/// <param name="Apart">The same rows without that.</param>
public sealed record TogetherNode(PlanNode Plan, IReadOnlyList<PlanNode> Brought, PlanNode Apart) : PlanNode
{
    /// <inheritdoc/>
    public override IReadOnlyList<PlanColumn> Columns => ColumnsOf(Plan);

    /// <inheritdoc/>
    public override IReadOnlyList<PlanNode> Children => [Plan, .. Brought, .. Exchanges];

    /// <inheritdoc/>
    public override string Title => Exchanges.Count > 0 ? "Exchange rows between the places"
        : Brought.Count == 0 ? "Join where the rows are" : "Join where most rows are, and bring the others there";

    /// <summary>What the places send to each other before <see cref="Plan"/> runs, in this order. When there is no room for that, <see cref="Apart"/> runs.</summary>
    public IReadOnlyList<ExchangeNode> Exchanges { get; init; } = [];

    /// <summary>The tables whose rows are to be at the same places.</summary>
    public IReadOnlyList<TableDef> Tables { get; init; } = [];
}
