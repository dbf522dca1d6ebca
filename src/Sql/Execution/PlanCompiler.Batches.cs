using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>Where a plan runs in batches. Every node is compiled for rows too: an execution may have to use those.</summary>
internal sealed partial class PlanCompiler
{
    /// <summary>Plans that cost less are done before batches would pay.</summary>
    public const double UsualBatchCost = 2000;

    private readonly Dictionary<PlanNode, CompiledNode> compiledNodes = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<SubPlanExpression, Evaluator> subPlans = [];
    private PipelineCompiler? pipelines;
    private bool isForBatches;

    /// <summary>The node whose input is being compiled, and how many of its rows are read. No node at the root of a plan or subplan.</summary>
    private (PlanNode? Node, Demand Demand) reader;

    /// <summary>Batches compute rows before they are asked for. That must neither take long for nothing, nor raise an error that no row has caused.</summary>
    private enum Demand { Few, MostlyAll, All }

    private double BatchCost { get; init; }

    private Demand DemandOn(PlanNode input) => reader.Node switch
    {
        SortNode or TopNNode or AggregateNode { Sorted: false } or AggregateNode { Keys.Count: 0 } => Demand.All,
        HashJoinNode join when ReferenceEquals(join.Right, input) => Demand.All,
        null or FilterNode or ProjectNode or DistinctNode or DistinctOnNode or AppendNode or AggregateNode or HashJoinNode or IndexLookupJoinNode => reader.Demand,
        NestedLoopJoinNode join when ReferenceEquals(join.Left, input) => reader.Demand,
        PartitionScanNode { Order.Count: 0 } or SetOperationNode => reader.Demand,
        TogetherNode together when ReferenceEquals(together.Apart, input) => reader.Demand,
        WithNode with when ReferenceEquals(with.Body, input) => reader.Demand,
        _ => Demand.Few,
    };

    private Func<ExecutionContext, RowSource> OpenInBatchesOrRows(PlanNode node)
    {
        (PlanNode? Node, Demand Demand) outer = reader;
        Demand demand = DemandOn(node);
        reader = (node, demand);
        Func<ExecutionContext, RowSource> rows = Open(node);
        reader = outer;
        if (node.Estimate.Cost < BatchCost || scope.IsVolatile || scope.Cells.Count > 0 || scope.WorkTables.Count > 0)
        {
            return rows;
        }

        pipelines ??= new PipelineCompiler(
            input => compiledNodes[input], Expression, scan => Range(scan.Table, scan.Index, scan.Range), NextState);
        isForBatches = true;
        BatchForm? batches = node switch
        {
            AggregateNode aggregate => Aggregated(pipelines.AggregationOf(aggregate), aggregate.Sorted && aggregate.Keys.Count > 0 ? demand : Demand.All),
            DistinctNode distinct => Aggregated(pipelines.AggregationOf(distinct), demand),
            SortNode sort => Sorted(pipelines.SortOf(sort.Input, sort.Keys, null, null)),
            TopNNode top => Sorted(pipelines.SortOf(top.Input, top.Keys, top.Count, top.Offset)),
            LimitNode { Count: null, Input: SortNode sort } limit
                when pipelines.SortOf(sort.Input, sort.Keys, null, limit.Offset) is { } rest => Sorted(rest with { Below = sort }),
            _ => Piped(node, demand),
        };
        isForBatches = false;
        return batches is null ? rows : context => Choose(node, batches, rows, context);
    }

    private static RowSource Choose(PlanNode node, BatchForm batches, Func<ExecutionContext, RowSource> rows, ExecutionContext context)
    {
        return !batches.Input.CanRun(context) ? rows(context)
            : batches.Input.IsShort is not { } isShort ? OpenBatches()
            : new RowsOrBatches(node.Columns.Count, () => isShort(context) ? rows(context) : OpenBatches());

        RowSource OpenBatches()
        {
            BatchRows source = batches.Open(context.Statistics?.Of(node), context);
            source.OpenRowForm = rows;
            return source;
        }
    }

    private static bool MayRunAhead(Demand demand, BatchTraits traits) => demand == Demand.All || (demand == Demand.MostlyAll && !traits.CanFail);

    private static BatchForm? Sorted(BatchSort? shape) => shape is null ? null : new BatchForm(shape.Input, (statistics, context) => new SortedRows(shape, statistics, context));

    private static BatchForm? Aggregated(BatchAggregation? shape, Demand demand) =>
        shape is not null && MayRunAhead(demand, shape.Traits + shape.Input.Traits)
            ? new BatchForm(shape.Input, (statistics, context) => new AggregatedRows(shape, statistics, context))
            : null;

    /// <summary>Nothing is gained where all rows would only pass through.</summary>
    private BatchForm? Piped(PlanNode node, Demand demand) =>
        demand != Demand.Few
        && pipelines!.Of(node) is { } shape
        && shape is { ReadsTable: true, Stages.Length: > 0 } or { LookedUp.Length: > 0 } or { Prepare: not null }
        && MayRunAhead(demand, shape.Traits)
            ? new BatchForm(shape, (statistics, context) => new PipelineRows(shape, statistics, context))
            : null;

    /// <summary>Batches use the evaluator that was made for rows: a subplan in a subplan would else be compiled ever more often.</summary>
    private Evaluator SharedSubPlan(SubPlanExpression subPlan)
    {
        if (isForBatches)
        {
            return subPlans[subPlan];
        }

        (PlanNode? Node, Demand Demand) outer = reader;
        reader = (null, subPlan is { Kind: SubqueryKind.Any or SubqueryKind.All or SubqueryKind.Array, Bindings.Count: 0 } ? Demand.MostlyAll : Demand.Few);
        subPlans[subPlan] = SubPlan(subPlan);
        reader = outer;
        return subPlans[subPlan];
    }

    private sealed record BatchForm(Pipeline Input, Func<NodeStatistics?, ExecutionContext, BatchRows> Open);
}
