using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>The kinds of nodes that a direct statement may have.</summary>
internal static class DirectNodes
{
    /// <summary>All that one node computes. Null for another kind, and for an aggregate that is not portable.</summary>
    public static IEnumerable<BoundExpression?>? ExpressionsOf(PlanNode node) => node switch
    {
        OneRowNode or EmptyNode or DistinctNode or LockRowsNode or MaterialiseNode or AppendNode or SetOperationNode or WithNode or CteScanNode => [],
        ValuesNode values => values.Rows.SelectMany(row => row),
        FilterNode filter => [filter.Condition],
        ProjectNode project => Of(project.Outputs),
        DistinctOnNode distinct => distinct.Keys,
        SortNode sort => Of(sort.Keys),
        TopNNode top => [.. Of(top.Keys), top.Count, top.Offset],
        LimitNode limit => [limit.Count, limit.Offset, .. Of(limit.TieKeys ?? [])],
        AggregateNode groups when groups.Aggregates.All(call => PortableExpressions.IsPortable(call.Function)) =>
            [.. Of(groups.Keys), .. groups.Aggregates.SelectMany(call => (IEnumerable<BoundExpression?>)[.. call.Arguments, call.Filter, .. Of(call.OrderBy)])],
        WindowNode window when window.Calls.All(call => PortableExpressions.IsPortable(call.Function ?? call.Aggregate!)) =>
            [.. window.PartitionBy, .. Of(window.OrderBy), .. window.Calls.SelectMany(Of)],
        HashJoinNode join => [.. join.LeftKeys, .. join.RightKeys, join.Residual],
        NestedLoopJoinNode join => [join.Condition, .. join.Bindings.Select(binding => binding.Value)],
        IndexLookupJoinNode join => [.. join.Key, join.Condition],
        PointGetNode get => [.. get.Key, get.Filter],
        IndexScanNode { Range: var range } scan => [.. range.Equal, .. range.In ?? [], range.InArray, .. Of(range.Lower), .. Of(range.Upper), scan.Filter],
        FullScanNode scan => [scan.Filter],
        InsertNode insert => [.. insert.Values, .. Of(insert.Conflict.Assignments), insert.Conflict.Where, .. OfWrite(insert)],
        UpdateNode update => [.. Of(update.Assignments), .. OfWrite(update)],
        DeleteNode delete => OfWrite(delete),
        PointUpdateNode update => [.. update.Key, update.Filter, .. Of(update.Assignments), .. OfWrite(update)],
        PointDeleteNode delete => [.. delete.Key, delete.Filter, .. OfWrite(delete)],
        _ => null,
    };

    private static IEnumerable<BoundExpression?> Of(IEnumerable<PlanOutput> outputs) => outputs.Select(output => output.Expression);

    private static IEnumerable<BoundExpression?> Of(IEnumerable<BoundSortKey> keys) => keys.Select(key => key.Expression);

    private static IEnumerable<BoundExpression?> Of(IEnumerable<BoundAssignment> assignments) => assignments.Select(assignment => assignment.Value);

    private static IEnumerable<BoundExpression?> Of(ScanBound? bound) => bound is null ? [] : [bound.Value, .. bound.Further];

    private static IEnumerable<BoundExpression?> Of(WindowCall call) => [.. call.Arguments, call.Filter, call.Frame.Start.Offset, call.Frame.End.Offset];

    private static IEnumerable<BoundExpression?> OfWrite(WriteNode write) => [.. write.Checks.Select(check => check.Condition), .. Of(write.Returning)];
}
