using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>
/// An aggregate, DISTINCT or limit over the scan of spread partitions. Each partition gets a fragment that does this work for its own
/// rows, and the node does it again over their results.
/// </summary>
internal sealed class SpreadPartitions
{
    private readonly PlanNode node;
    private readonly ProjectNode? project;
    private readonly PartitionScanNode partitions;

    private SpreadPartitions(PlanNode node, ProjectNode? project, PartitionScanNode partitions) =>
        (this.node, this.project, this.partitions) = (node, project, partitions);

    /// <summary>Returns null unless the node reads only partitions, of which one at least is spread.</summary>
    /// <param name="isCommitted">A fragment finds its table in the committed catalog, also one that runs at the home.</param>
    public static SpreadPartitions? Below(PlanNode node, Func<uint, bool> isSpread, Func<TableDef, bool> isCommitted)
    {
        PlanNode input = node is DistinctOnNode { Input: SortNode sort } ? sort.Input : node.Children[0];
        ProjectNode? project = node is AggregateNode ? null : input as ProjectNode;
        return (project?.Input ?? input) is PartitionScanNode partitions
            && partitions.Holders.Any(holder => isSpread(holder.Table.SpaceId))
            && partitions.Inputs.All(scan => scan is FullScanNode or IndexScanNode { Range.MovesNulls: false }
                && ((TableScanNode)scan).Table is { Spread: not null } table && isCommitted(table)
                && (isSpread(table.SpaceId) || !HasLocale(scan)))
                ? new SpreadPartitions(node, project, partitions)
                : null;
    }

    /// <summary>Returns null when the places cannot do the work for some partition.</summary>
    /// <param name="queryOf">Begins the fragment of one scan.</param>
    public PlanNode? Rewrite(Func<TableScanNode, FragmentQuery> queryOf, bool isOrdered)
    {
        AggregateNode? merging = null;
        var inputs = new List<PlanNode>();
        foreach (TableScanNode scan in partitions.Inputs.Cast<TableScanNode>())
        {
            FragmentQuery query = queryOf(scan);
            PlanNode? input = node is AggregateNode groups ? (merging = query.TryAggregate(groups))?.Input : Selected(query, scan);
            if (input is null)
            {
                return null;
            }

            inputs.Add(input);
        }

        PartitionScanNode all = partitions with { Inputs = inputs, Order = node is LimitNode ? partitions.Order : [] };
        return node switch
        {
            AggregateNode groups => InGroupOrder(merging! with { Input = all }, groups.Sorted && isOrdered),
            DistinctNode distinct => distinct with { Input = all },
            DistinctOnNode { Input: SortNode sort } distinct => distinct with { Input = sort with { Input = all } },
            TopNNode top => top with { Input = all },
            _ => (LimitNode)node with { Input = project is null ? all : project with { Input = all } },
        };
    }

    /// <summary>A partition without a map may be read by an index in a language's order. A fragment cannot name that order.</summary>
    private static bool HasLocale(PlanNode scan) => scan is IndexScanNode ranged && ranged.Index.Parts.Any(part => part.Locale is not null);

    private static PlanNode InGroupOrder(AggregateNode groups, bool isNeeded) => !isNeeded ? groups
        : new SortNode(groups, [.. groups.Keys.Select(key => new BoundSortKey(key.Expression, false, true))])
        {
            Estimate = groups.Estimate,
        };

    /// <summary>A limit selects the scan's own columns, which a merge of the partitions may need.</summary>
    private PlanNode? Selected(FragmentQuery query, TableScanNode scan) => node switch
    {
        LimitNode limit when query.TrySelect(scan) && !HasSubPlans =>
            PushDown.Cut(query.Node(query.AddOrder(), isMerged: true, limit: query.Limit(limit.Count!, limit.Offset)), scan.Ordinals.Count),
        TopNNode top when top.Keys.All(key => key.Expression is BoundSlot) && query.TrySelect((PlanNode?)project ?? scan) =>
            query.Node(top.Keys, isMerged: false, limit: query.Limit(top.Count, top.Offset)),
        DistinctNode when query.TrySelect((PlanNode?)project ?? scan) && query.Width > 0 =>
            query.Node([], isMerged: false, head: "DISTINCT "),

        // A merge of the partitions would decide between equal rows.
        DistinctOnNode { Input: SortNode sort } distinct when partitions.Order.Count == 0 && query.TrySelect((PlanNode?)project ?? scan) =>
            query.TryDistinctOn(distinct, sort),
        _ => null,
    };

    /// <summary>The plans of subqueries need a rewrite of their own.</summary>
    private bool HasSubPlans =>
        project?.Outputs.Any(output => ExpressionRewriter.Any(output.Expression, part => part is SubPlanExpression)) == true;
}
