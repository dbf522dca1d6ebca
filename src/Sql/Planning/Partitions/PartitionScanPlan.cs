using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>Plans the scan of one routed table. Each holder that the constants leave gets its own choice of an index.</summary>
internal sealed class PartitionScanPlan
{
    /// <summary>Sampling more holders would take longer than it saves. The others are planned by guesses.</summary>
    private const int MostSampled = 32;

    private readonly Planner planner;
    private readonly BoundTableSource source;
    private readonly SplitConditions conditions;

    /// <summary>The columns that the scan gives. The stored ones come first.</summary>
    private readonly BoundColumn[] columns;

    /// <param name="used">The ordinals of the columns that the statement reads.</param>
    public PartitionScanPlan(Planner planner, BoundTableSource source, IReadOnlyList<BoundExpression> conditions, List<int> used)
    {
        (this.planner, this.source, this.conditions) = (planner, source, new SplitConditions(source, conditions));
        columns = [.. used.Select(ordinal => (BoundColumn)source.Range.ValueOf(ordinal)).OrderBy(HolderScan.IsComputed)];
    }

    /// <param name="wish">The order that the rows must have; null for any.</param>
    public Built Build(OrderWish? wish, PlanEstimate estimate)
    {
        Layout layout = LayoutOf(columns);
        var pruning = new PartitionPruning(source.Table.Partition!, source.Range, conditions.Below);
        List<Partition> holders = conditions.Below.Exists(Conditions.IsNever) ? [] : pruning.Holders(pruning.Constants);
        if (holders.Count == 0)
        {
            return new Built(new EmptyNode([.. columns.Select(column => new PlanColumn(column.Name, column.Type))]), layout);
        }

        planner.NoteParameters(pruning.Keys, conditions.Below);
        HolderScan[] scans = [.. holders.Select(holder => new HolderScan(source, holder))];
        BoundSortKey[] order = [.. (wish?.Keys ?? []).Select(key => key with { Expression = planner.Translate(key.Expression, layout) })];
        bool isDecided = scans.Length == 1 || pruning.Operands.All(operand => operand is BoundConstant);
        var node = new PartitionScanNode([.. scans.Select(scan => Input(scan, wish, order, scans.Length <= MostSampled))], holders, pruning)
        {
            Operands = isDecided ? [] : [.. pruning.Operands.Select(operand => planner.Translate(operand, new Layout(0)))],
            Order = scans.Length == 1 ? [] : order,
            Conditions = scans.Any(scan => scan.Bound is not null) || order.Length > 0
                ? null
                : [.. conditions.Below.Select(condition => planner.Translate(condition, layout))],
            Estimate = estimate,
        };
        PlanNode rows = Conditions.Join(conditions.Above) is { } above
            ? new FilterNode(node, planner.Translate(above, layout)) { Estimate = estimate, HasPolicy = conditions.IsPolicyAbove }
            : node;
        return new Built(rows, layout);
    }

    private static Layout LayoutOf(IEnumerable<BoundExpression> values)
    {
        var layout = new Layout();
        foreach (BoundExpression value in values)
        {
            layout.Add(value);
        }

        return layout;
    }

    private PlanNode Input(HolderScan scan, OrderWish? wish, BoundSortKey[] order, bool isSampled)
    {
        if (isSampled)
        {
            planner.UseStatistics(scan.Source);
        }

        List<BoundExpression> terms = scan.ConditionsOf(conditions);
        Access access = planner.ChooseAccess(scan.Source, terms, scan.Over(wish));
        BoundExpression[] outputs = [.. columns.Select(column => scan.ValueOf(column.Column))];
        List<BoundExpression> rest = terms.FindAll(term => !access.Answered.Contains(term));
        List<BoundColumn> read = ColumnsIn(outputs.Concat(rest), scan.Source.Range);
        Layout layout = LayoutOf(read);
        BoundExpression? filter = Conditions.Join(rest) is { } all ? planner.Translate(all, layout) : null;
        List<BoundExpression> guards = Conditions.Terms(scan.Bound);
        var estimate = new PlanEstimate(Math.Max(1, access.Scanned * planner.ShareOf(rest, access.Scanned)), access.Cost);
        PlanNode node = planner.ScanNode(scan.Source, access, read.ConvertAll(column => column.Column), filter) with
        {
            Guards = terms.Take(guards.Count + conditions.Guards).Count(rest.Contains),
            HasPolicy = conditions.Guards > 0,
            Estimate = estimate,
        };
        if (!outputs.SequenceEqual(read))
        {
            PlanOutput[] values = [.. columns.Zip(outputs, (column, own) => new PlanOutput(column.Name, planner.Translate(own, layout)))];
            node = new ProjectNode(node, values) { Estimate = estimate };
        }

        return wish is null || access.IsOrdered ? node : new SortNode(node, order) { Estimate = estimate };
    }

    /// <summary>The columns of a range that some expressions read, each once, in the order of their first use.</summary>
    private static List<BoundColumn> ColumnsIn(IEnumerable<BoundExpression> expressions, BoundRange range)
    {
        var found = new List<BoundColumn>();
        var seen = new HashSet<int>();
        foreach (BoundExpression expression in expressions)
        {
            ExpressionRewriter.Visit(expression, node =>
            {
                found.AddRange(node is BoundColumn column && column.Range == range && seen.Add(column.Column) ? [column] : []);
                return true;
            });
        }

        return found;
    }
}
