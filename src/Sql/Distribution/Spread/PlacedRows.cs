using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>
/// Rows that each place makes of what it has, being written as FROM and WHERE of a fragment. All places together make the rows of a plan's node, each once.
/// </summary>
/// <param name="From">One relation, or a join of them.</param>
/// <param name="Conditions">Of WHERE.</param>
/// <param name="Row">What stands at each place of the node's row, over columns of the relations.</param>
internal sealed record PlacedRows(string From, IReadOnlyList<string> Conditions, IReadOnlyList<BoundExpression> Row)
{
    /// <summary>
    /// Columns that tell where a row is: when none of a key's columns is NULL, the row is at the place of that distribution key. Empty when every place has all rows, because they are brought there.
    /// </summary>
    public IReadOnlyList<BoundColumn[]> Keys { get; init; } = [];

    /// <summary>Not null: only the place of this key makes any of the rows.</summary>
    public FragmentKey? OnlyKey { get; init; }

    /// <summary>Those of <see cref="Keys"/> that also hold for NULL. The rows that an outer join fills up may be at any place.</summary>
    public IReadOnlyList<BoundColumn[]> GroupKeys { get => field ?? Keys; init; }

    /// <summary><see cref="From"/> is a join.</summary>
    public bool IsJoin { get; init; }

    /// <summary>What the statement calls the spread tables of <see cref="From"/>; for EXPLAIN.</summary>
    public IReadOnlyList<string> Aliases { get; init; } = [];

    /// <summary>Whose distribution <see cref="Keys"/> are about; null when there are none.</summary>
    public TableDef? Table { get; init; }

    /// <summary>The order in which the node gives its rows; empty when it has none. Its keys are columns of the relations.</summary>
    public IReadOnlyList<BoundSortKey> Order { get; init; } = [];

    /// <summary>True when there is an order that an exchange can keep. It sorts NULL before all values, as an index does.</summary>
    public bool HasIndexOrder => Order.Count > 0 && Order.All(key => key.NullsFirst != key.Descending);

    /// <summary>Conditions that could not be written, over the node's row. Only of a single scan.</summary>
    public IReadOnlyList<BoundExpression> Rest { get; init; } = [];

    public string FromWhere => $"FROM {From}{(Conditions.Count == 0 ? "" : " WHERE " + string.Join(" AND ", Conditions))}";

    /// <summary>True when rows with equal values of these expressions are at one place.</summary>
    public bool HasWholeGroups(BoundExpression[] key) => GroupKeys.Any(placed => placed.All(key.Contains));

    /// <summary>An expression over the node's row, over columns of the relations.</summary>
    public BoundExpression Over(BoundExpression expression) => Over(expression, Row);

    public static BoundExpression Over(BoundExpression expression, IReadOnlyList<BoundExpression> row) =>
        ExpressionRewriter.Rewrite(expression, part => part is BoundSlot slot ? row[slot.Slot] : null);
}
