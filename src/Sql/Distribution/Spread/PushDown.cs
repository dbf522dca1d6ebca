using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>
/// Lets the places of spread tables do what they can of a finished plan: conditions, joins, windows, partial aggregates, DISTINCT, and the
/// first rows of an order. The same kind of node at the home combines their rows, so the result is that of the original plan.
/// A plan stays right when a table comes home, or is spread further: it runs where there are rows.
/// </summary>
/// <param name="estimateRows">Rows of a space, roughly, wherever they are.</param>
/// <param name="allKnow">True for a feature that all members have; asked only for statements over spread tables.</param>
internal sealed partial class PushDown(CatalogSnapshot catalog, Func<uint, bool> isSpread, Func<uint, long> estimateRows, Predicate<ClusterFeature> allKnow)
{
    /// <summary>What EXPLAIN says of a node that goes to the place of its distribution key.</summary>
    public const string ByKey = "by the key";

    /// <summary>A join that gives more than so many times the rows of its tables is made at home: they are fewer on their way.</summary>
    private const double MostGrowth = 4;

    /// <summary>Joins that are to be made at home, because places could not make them: only what is below them is looked at.</summary>
    private readonly HashSet<PlanNode> atHome = new(ReferenceEqualityComparer.Instance);

    private ProbePlanner Probes => field ??= new ProbePlanner(isSpread, Rewrite);

    /// <summary>False while the places lack the transaction's types or tables. They then give tuples as they are stored.</summary>
    public bool KnowDefinitions { get; init; } = true;

    /// <summary>True for a table whose definition is the committed one.</summary>
    public required Func<TableDef, bool> IsCommitted { get; init; }

    /// <summary>The whole plan of a statement. A join whose order nobody asks for is not put in order by the places: that could need more memory than they have.</summary>
    public PlanNode Rewrite(PlanNode root, BoundStatement bound) => Rewrite(root, isOrdered: !IsJoin(root) || bound is not BoundQuery query || AsksForOrder(query));

    private static bool AsksForOrder(BoundQuery query)
    {
        StackGuard.Check();
        return query.OrderBy.Count > 0 || (query.Body as BoundSelect)?.From switch
        {
            BoundSubquerySource subquery => AsksForOrder(subquery.Query),
            BoundCteSource { Cte.Query: BoundQuery inner } => AsksForOrder(inner),
            _ => false,
        };
    }

    /// <param name="isOrdered">Somebody above may rely on the order of the node's rows.</param>
    private PlanNode Rewrite(PlanNode node, bool isOrdered)
    {
        StackGuard.Check();

        // The places and the coordinator would each compute a limit, and get different ones.
        return node is LimitNode or TopNNode && NodeExpressions.Of(node)!.OfType<BoundExpression>().Any(PlanCalls.IsVolatile)
            ? Inputs(node, isOrdered)
            : Probes.Probed(node, isOrdered) ?? Exchanged(node, isOrdered) ?? RewriteNode(node, isOrdered);
    }

    private PlanNode RewriteNode(PlanNode node, bool isOrdered) => node switch
    {
        // Over partitions, its fragment would cost a round trip for each outer row, as a window's would. The scans may get probes instead.
        DistinctOnNode when Probes.MayProbe(node) => null,
        AggregateNode or DistinctNode or DistinctOnNode or TopNNode or LimitNode { TieKeys: null, Count: not null }
            when KnowDefinitions && SpreadPartitions.Below(node, isSpread, IsCommitted) is { } partitions =>
            partitions.Rewrite(scan => FragmentQuery.OfScan(scan, catalog, allKnow), isOrdered),
        AggregateNode aggregate => Aggregate(aggregate, isOrdered),
        DistinctNode distinct => Distinct(distinct),
        DistinctOnNode { Input: SortNode sort } distinct => DistinctOn(distinct, sort),
        TopNNode top => TopN(top),
        LimitNode { TieKeys: null, Count: not null } limit => Limit(limit),
        ProjectNode { Input: TableScanNode } project => Project(project, isOrdered),
        TableScanNode scan => Scan(scan, isOrdered) ?? Tuples(scan),
        _ when IsCompound(node) => Compound(node, isOrdered) ?? Lifted(node, isOrdered),
        _ => null,
    } ?? Inputs(node, isOrdered);

    /// <summary>What EXPLAIN says of scans of spread tables.</summary>
    public static string PlacesOf(IReadOnlyList<TableScanNode> scans) =>
        scans.All(SpreadAccesses.IsByKey) ? ByKey : scans[0].Table.Replicaset is { } placed ? $"placed at {placed}" : "all";

    private PlanNode Placed(PlanNode node, TableDef table, string places) => table.Holders.Any(holder => holder.Spread is not null && isSpread(holder.SpaceId)) ? node with { Places = places } : node;

    /// <summary>True for a join, under conditions and projections.</summary>
    private static bool IsJoin(PlanNode node) => Source(node) is JoinNode or IndexLookupJoinNode;

    /// <summary>True for a join or a window, under conditions and projections.</summary>
    private static bool IsCompound(PlanNode node) => IsJoin(node) || Source(node) is WindowNode;

    /// <summary>The join or window that a node stands on.</summary>
    private static PlanNode CoreOf(PlanNode node)
    {
        StackGuard.Check();
        return node is JoinNode or IndexLookupJoinNode or WindowNode ? node : CoreOf(node.Children[0]);
    }

    private FragmentQuery? Query(PlanNode node) => node switch
    {
        _ when !KnowDefinitions || (Source(node) is WindowNode && Probes.MayProbe(node)) => null,
        _ when tried is not null => ExchangingQuery(node, tried),
        FullScanNode or IndexScanNode { Range.MovesNulls: false } =>
            node is TableScanNode { Table: { Spread: not null, PrimaryIndex: not null } table } scan && isSpread(table.SpaceId)
                ? FragmentQuery.OfScan(scan, catalog, allKnow)
                : null,
        _ => IsCompound(node) && !atHome.Contains(CoreOf(node))
            ? FragmentQuery.OfCompound(node, catalog, allKnow, isSpread, estimateRows)
            : null,
    };

    /// <summary>A query whose conditions are all answered elsewhere, with the outputs of a projection over its rows, or the rows as they are.</summary>
    private FragmentQuery? Selection(PlanNode node) => Query((node as ProjectNode)?.Input ?? node) is { } query && query.TrySelect(node) ? query : null;

    /// <summary>The plan over a query's rows; where that is a join which places may not be able to make, with the node as it is without.</summary>
    private PlanNode Together(FragmentQuery query, PlanNode plan, PlanNode node, bool isOrdered)
    {
        if (query.Scans.Count == 1 && query.Brought.Count == 0 && query.Exchanges.Count == 0)
        {
            return plan;
        }

        var together = new TogetherNode(plan, query.Brought, node) { Tables = [.. query.Scans.Select(scan => scan.Table).Distinct()], Exchanges = query.Exchanges, Estimate = node.Estimate };
        if (tried is not null)
        {
            return together; // Exchanged looks at its inputs
        }

        PlanNode core = CoreOf(node);
        atHome.Add(core);
        PlanNode apart = Inputs(node, isOrdered);
        atHome.Remove(core);
        return together with { Brought = [.. query.Brought.Select(input => Rewrite(input, true))], Apart = apart };
    }

    private PlanNode? Compound(PlanNode node, bool isOrdered)
    {
        if (Selection(node) is not { } query || node.Estimate.Rows > MostGrowth * query.Scans.Sum(scan => scan.Estimate.Rows))
        {
            return null;
        }

        int width = query.Width;
        return Together(query, Cut(query.Node(isOrdered ? query.AddOrder() : [], isMerged: true), width), node, isOrdered);
    }

    /// <summary>Columns that only conditions read do not travel.</summary>
    private PlanNode? Project(ProjectNode project, bool isOrdered)
    {
        if (Selection(project) is not { } query || !IsWorthIt(query, (TableScanNode)project.Input))
        {
            return null;
        }

        int width = query.Width;
        return Cut(query.Node(isOrdered ? query.AddOrder() : [], isMerged: true), width);
    }

    /// <summary>As whole tuples rows come without being computed.</summary>
    private static bool IsWorthIt(FragmentQuery query, TableScanNode scan) => query.Filters > 0 || scan.Ordinals.Count * 2 <= scan.Table.Columns.Count;

    /// <summary>Only rows and columns that are wanted travel.</summary>
    private PlanNode? Scan(TableScanNode scan, bool isOrdered)
    {
        if (Query(scan) is not { } query || !IsWorthIt(query, scan) || !query.TryAddRow(scan.Columns))
        {
            return null;
        }

        PlanNode node = query.Node(isOrdered ? query.AddOrder() : [], isMerged: true);
        if (query.Rest.Count > 0)
        {
            node = Probes.Guarded(node, [.. query.Rest], scan);
        }

        return Cut(node, scan.Ordinals.Count);
    }

    /// <summary>A scan of whole tuples. Its conditions from the first one with a probe on stand above it, so that it can be read ahead.</summary>
    private PlanNode Tuples(TableScanNode scan)
    {
        (BoundExpression? own, BoundExpression[] above) = scan is PointGetNode ? (scan.Filter, []) : Probes.Divide(scan.Filter);
        string places = SpreadAccesses.HasKeyInRange(scan) ? ByKey : PlacesOf([scan]);
        PlanNode node = Placed(scan with { Filter = own is null ? null : Probes.Inner(own, null) }, scan.Table, places);
        return Probes.Guarded(node, above, scan);
    }

    /// <summary>The same for an inner join at the home. Null if it has no such condition.</summary>
    private FilterNode? Lifted(PlanNode join, bool isOrdered)
    {
        (PlanNode Join, BoundExpression[] Above) parts = join switch
        {
            HashJoinNode { Kind: JoinKind.Inner } n when Probes.Divide(n.Residual) is var (own, above) => (n with { Residual = own }, above),
            IndexLookupJoinNode { Kind: JoinKind.Inner } n when Probes.Divide(n.Condition) is var (own, above) =>
                (n with { Condition = own }, above),
            _ => (join, []),
        };
        return parts.Above.Length == 0 ? null : Probes.Filtered(Inputs(parts.Join, isOrdered), parts.Above, join.Estimate);
    }

    /// <summary>Takes columns away that were only there for the order.</summary>
    public static PlanNode Cut(PlanNode node, int width) => node.Columns.Count == width ? node : new ProjectNode(
        node, [.. node.Columns.Take(width).Select((column, i) => new PlanOutput(column.Name, new BoundSlot(i, column.Type) { Name = column.Name }))]) { Estimate = node.Estimate };

    private PlanNode? Aggregate(AggregateNode node, bool isOrdered)
    {
        if (Query(node.Input) is not { } query || query.TryAggregate(node, node.Sorted && isOrdered) is not { } merged)
        {
            return null;
        }

        return Together(query, merged, node, isOrdered);
    }

    private PlanNode? Distinct(DistinctNode node) =>
        Selection(node.Input) is { Width: > 0 } query ? Together(query, node with { Input = query.Node([], isMerged: false, head: "DISTINCT ") }, node, isOrdered: false) : null;

    private PlanNode? DistinctOn(DistinctOnNode node, SortNode sort) =>
        Selection(sort.Input) is { } query && query.TryDistinctOn(node, sort) is { } first
            ? Together(query, node with { Input = first }, node, isOrdered: true)
            : null;

    private PlanNode? TopN(TopNNode node) => node.Keys.All(key => key.Expression is BoundSlot) && Selection(node.Input) is { } query
        ? Together(query, node with { Input = query.Node(node.Keys, isMerged: false, limit: query.Limit(node.Count, node.Offset)) }, node, isOrdered: true)
        : null;

    /// <summary>Which rows are the first is a matter of the input's order.</summary>
    private PlanNode? Limit(LimitNode node)
    {
        // A place would also compute the outputs of rows beyond the limit, and could fail there.
        ProjectNode? late = node.Input is ProjectNode project && project.Outputs.Any(output => output.Expression is not BoundSlot)
            && !project.Outputs.Any(output => ExpressionRewriter.Any(output.Expression, part => part is SubPlanExpression)) ? project : null;
        if (Selection(late?.Input ?? node.Input) is not { } query)
        {
            return null;
        }

        int width = query.Width;
        PlanNode rows = Cut(query.Node(query.AddOrder(), isMerged: true, limit: query.Limit(node.Count!, node.Offset)), width);
        return Together(query, node with { Input = late is null ? rows : late with { Input = rows } }, node, isOrdered: true);
    }

    /// <summary>The same node over inputs that were looked at.</summary>
    private PlanNode Inputs(PlanNode node, bool isOrdered) => node switch
    {
        FilterNode or ProjectNode or AggregateNode or NestedLoopJoinNode => Probes.WithSubqueries(node, isOrdered),
        // A new key is checked at once, so "SET id = id - 1" needs the scan's order.
        UpdateNode n => Placed(Probes.WithSubqueries(n, NeedsOrder(n, n.Assignments)), n.Table, "each row's"),
        ProjectSetNode n => n with { Input = Rewrite(n.Input, isOrdered) },
        SortNode n => n with { Input = Rewrite(n.Input, false) },
        TopNNode n => n with { Input = Rewrite(n.Input, false) },
        LimitNode n => n with { Input = Rewrite(n.Input, true) },
        DistinctNode n => n with { Input = Rewrite(n.Input, isOrdered) },
        DistinctOnNode n => n with { Input = Rewrite(n.Input, true) },
        MaterialiseNode n => n with { Input = Rewrite(n.Input, isOrdered) },

        // A window's sort is stable, so its calls see the order of a scan between peers.
        WindowNode { Input: SortNode sort } n => n with { Input = sort with { Input = Rewrite(sort.Input, !IsJoin(sort.Input)) } },
        WindowNode n => n with { Input = Rewrite(n.Input, true) },
        _ => LargeInputs(node, isOrdered),
    };

    /// <summary>A join that is large enough for an exchange does without the order, because all its rows would come here.</summary>
    private bool NeedsOrder(WriteNode node, IEnumerable<BoundAssignment> assignments) =>
        assignments.Any(one => node.Table.MayChangeKey(one.Ordinal))
        && !(IsJoin(node.Children[0]) && Exchanged(StackGuard.Checked(node).Children[0], isOrdered: false) is not null);

    private static IEnumerable<BoundAssignment> Updates(MergeNode node) =>
        node.Clauses.Where(clause => clause.IsMatched).SelectMany(clause => clause.Assignments);

    private PlanNode LargeInputs(PlanNode node, bool isOrdered)
    {
        StackGuard.Check();
        return node switch
        {
            HashJoinNode n => n with { Left = Rewrite(n.Left, isOrdered), Right = Rewrite(n.Right, isOrdered) },
            IndexLookupJoinNode n => Placed(n with { Left = Rewrite(n.Left, isOrdered) }, n.Table, "asked for the keys"),
            AppendNode n => n with { Inputs = [.. n.Inputs.Select(input => Rewrite(input, isOrdered))] },
            PartitionScanNode n => n with { Inputs = [.. n.Inputs.Select(input => Rewrite(input, isOrdered || n.Order.Count > 0))] },
            SetOperationNode n => n with { Left = Rewrite(n.Left, isOrdered), Right = Rewrite(n.Right, false) },
            WithNode n => n with { Tables = [.. n.Tables.Select(table => table with { Plan = Rewrite(table.Plan, true) })], Body = Rewrite(n.Body, isOrdered) },
            RecursiveUnionNode n => n with { Initial = Rewrite(n.Initial, true), Step = Rewrite(n.Step, true) },
            // rows that are skipped do not count: nobody else can know which are the first
            LockRowsNode { Wait: RowLockWait.SkipLocked } n => n with { Input = Inputs(n.Input, true) },
            LockRowsNode n => n with { Input = Rewrite(n.Input, true) },
            InsertNode n => Placed(n with { Source = Rewrite(n.Source, true) }, n.Table, "each row's"),
            DeleteNode n => Placed(n with { Source = Rewrite(n.Source, false) }, n.Table, "each row's"),
            MergeNode n => Placed(n with { Source = Rewrite(n.Source, NeedsOrder(n, Updates(n))) }, n.Table, "each row's"),
            PointUpdateNode n => Placed(n, n.Table, ByKey),
            PointDeleteNode n => Placed(n, n.Table, ByKey),
            _ => node,
        };
    }
}
