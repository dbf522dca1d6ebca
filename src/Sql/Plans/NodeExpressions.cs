namespace Picodata.Sql.Plans;

/// <summary>Lists the expressions that one node of a plan computes, without those of its children.</summary>
internal static class NodeExpressions
{
    /// <summary>Returns null for the nodes that stand for work at other replicasets. The planner makes none of these.</summary>
    public static IEnumerable<BoundExpression?>? Of(PlanNode node) => node switch
    {
        OneRowNode or EmptyNode or DistinctNode or LockRowsNode or MaterialiseNode => [],
        AppendNode or SetOperationNode or WithNode or CteScanNode or RecursiveUnionNode => [],
        PartitionScanNode scan => [.. scan.Operands, .. Of(scan.Order)],
        ValuesNode values => values.Rows.SelectMany(row => row),
        FunctionScanNode scan => scan.Functions.SelectMany(function => function.Arguments.Append(function.Scalar)),
        FilterNode filter => [filter.Condition],
        ProjectNode project => Of(project.Outputs),
        ProjectSetNode sets => sets.Items.SelectMany(item => item.Arguments.Append(item.Expression)),
        DistinctOnNode distinct => distinct.Keys,
        SortNode sort => Of(sort.Keys),
        TopNNode top => [.. Of(top.Keys), top.Count, top.Offset],
        LimitNode limit => [limit.Count, limit.Offset, .. Of(limit.TieKeys ?? [])],
        AggregateNode groups => [.. Of(groups.Keys), .. groups.Aggregates.SelectMany(Of)],
        WindowNode window => [.. window.PartitionBy, .. Of(window.OrderBy), .. window.Calls.SelectMany(Of)],
        HashJoinNode join => [.. join.LeftKeys, .. join.RightKeys, join.Residual],
        NestedLoopJoinNode join => [join.Condition, .. join.Bindings.Select(binding => binding.Value)],
        IndexLookupJoinNode join => [.. join.Key, join.Condition],
        PointGetNode get => [.. get.Key, get.Filter],
        IndexScanNode scan => [.. scan.Range.Operands, scan.Filter],
        FullScanNode scan => [scan.Filter],
        VirtualScanNode scan => [scan.Filter],
        InsertNode insert => [.. insert.Values, .. Of(insert.Conflict.Assignments), insert.Conflict.Where, .. OfWrite(insert)],
        UpdateNode update => [.. Of(update.Assignments), .. OfWrite(update)],
        DeleteNode delete => OfWrite(delete),
        PointUpdateNode update => [.. update.Key, update.Filter, .. Of(update.Assignments), .. OfWrite(update)],
        PointDeleteNode delete => [.. delete.Key, delete.Filter, .. OfWrite(delete)],
        MergeNode merge => [.. merge.Clauses.SelectMany(Of), .. OfWrite(merge)],
        _ => null,
    };

    /// <summary>The subqueries in these expressions, or in the parameters of a fragment. One that is named twice is listed twice.</summary>
    public static List<SubPlanExpression> SubqueriesOf(PlanNode node)
    {
        var found = new List<SubPlanExpression>();
        IEnumerable<BoundExpression?> all = node is FragmentNode fragment ? fragment.Parameters.Select(one => one.Value) : Of(node) ?? [];
        foreach (BoundExpression expression in all.OfType<BoundExpression>())
        {
            ExpressionRewriter.Visit(expression, part =>
            {
                if (part is SubPlanExpression inner)
                {
                    found.Add(inner);
                }

                return true;
            });
        }

        return found;
    }

    private static IEnumerable<BoundExpression?> Of(IEnumerable<PlanOutput> outputs) => outputs.Select(output => output.Expression);

    private static IEnumerable<BoundExpression?> Of(IEnumerable<BoundSortKey> keys) => keys.Select(key => key.Expression);

    private static IEnumerable<BoundExpression?> Of(IEnumerable<BoundAssignment> all) => all.Select(assignment => assignment.Value);

    private static IEnumerable<BoundExpression?> Of(IEnumerable<BoundCheck> checks) => checks.Select(check => check.Condition);

    private static IEnumerable<BoundExpression?> Of(AggregateCall call) => [.. call.Arguments, call.Filter, .. Of(call.OrderBy)];

    private static IEnumerable<BoundExpression?> Of(WindowCall call) =>
        [.. call.Arguments, call.Filter, call.Frame.Start.Offset, call.Frame.End.Offset];

    private static IEnumerable<BoundExpression?> Of(BoundMergeClause clause) =>
        [clause.Condition, .. Of(clause.Assignments), .. Of(clause.Checks)];

    private static IEnumerable<BoundExpression?> OfWrite(WriteNode write) => [.. Of(write.Checks), .. Of(write.Returning)];
}
