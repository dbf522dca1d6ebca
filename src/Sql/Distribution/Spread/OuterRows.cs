using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>The input of a node with correlated subqueries. It finds the <see cref="KeyProbe"/>s that reading it ahead can serve.</summary>
internal sealed class OuterRows(Func<uint, bool> isSpread)
{
    private RowWindow? window;

    /// <summary>Returns null unless a node is a chain over one scan that the bindings give a key.</summary>
    public KeyProbe? ProbeOf(PlanNode node, IReadOnlyList<OuterBinding> bindings)
    {
        PlanNode last = node;
        while (last is AggregateNode or TopNNode or LimitNode or SortNode or DistinctNode or DistinctOnNode or WindowNode or FilterNode
            or ProjectNode && IsPlain(last))
        {
            last = last.Children[0];
        }

        (TableIndex? index, IReadOnlyList<BoundExpression> key) = last switch
        {
            PointGetNode get => (get.Index, get.Key),
            IndexScanNode { Lookup: null } ranged => (ranged.Index, ranged.Range.Equal),
            _ => (null, []),
        };
        (int Cell, int Slot)[] slots =
            [.. bindings.Where(one => one.Value is BoundSlot).Select(one => (one.Cell, ((BoundSlot)one.Value).Slot))];
        return last is TableScanNode { Table.Spread: not null } scan && index is not null && isSpread(scan.Table.SpaceId) && IsPlain(scan)
            && Has(key, part => part is BoundExecParameter cell && Array.Exists(slots, slot => slot.Cell == cell.Index))
            && !Has(key, part => part is BoundCall { Function: { Volatility: Volatility.Volatile } or { Definition.StoredCall: not null } })
                ? new KeyProbe(node, scan, index, key, slots, window ??= new RowWindow())
                : null;
    }

    /// <summary>True when a subquery of an expression has a probe.</summary>
    public bool Serves(BoundExpression expression) =>
        ExpressionRewriter.Any(expression, part => part is SubPlanExpression inner && HasProbe(inner.Plan, inner.Bindings));

    /// <summary>True when a probe can serve a part of a plan.</summary>
    public bool HasProbe(PlanNode node, IReadOnlyList<OuterBinding> bindings) => bindings.Count > 0
        && (ProbeOf(Core.StackGuard.Checked(node), bindings) is not null || node.Children.Any(child => HasProbe(child, bindings)));

    /// <summary>Marks the input if a probe needs it.</summary>
    public PlanNode Mark(PlanNode input) => window is null || input is PointGetNode or OneRowNode ? input : input with { Window = window };

    private static bool IsPlain(PlanNode node) =>
        NodeExpressions.Of(node) is { } own && !Has(own.OfType<BoundExpression>(), part => part is SubPlanExpression);

    private static bool Has(IEnumerable<BoundExpression> all, Func<BoundExpression, bool> test) =>
        all.Any(expression => ExpressionRewriter.Any(expression, test));
}
