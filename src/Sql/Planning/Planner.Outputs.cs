using Picodata.Sql.Plans;

namespace Picodata.Sql;

// Parts of a select list that need a step of their own: set-returning calls, and what is computed after the sort.
public sealed partial class Planner
{
    private static IEnumerable<PlanOutput> Slots(PlanNode node) =>
        node.Columns.Select((column, i) => new PlanOutput(column.Name, new BoundSlot(i, column.Type) { Name = column.Name }));

    /// <summary>The input's row with more values behind it. The layout knows each by its key.</summary>
    private Built AddColumns(Built input, IEnumerable<(BoundExpression Key, BoundExpression Value)> columns)
    {
        Layout layout = Layout.Join(input.Layout, new Layout(0));
        List<PlanOutput> outputs = [.. Slots(input.Node)];
        foreach ((BoundExpression key, BoundExpression value) in columns.Where(column => layout.Find(column.Key) < 0))
        {
            outputs.Add(new PlanOutput("value", Translate(value, input.Layout)));
            layout.Add(key);
        }

        return layout.Width == input.Layout.Width
            ? input
            : new Built(new ProjectNode(input.Node, outputs) { Estimate = input.Node.Estimate }, layout);
    }

    /// <summary>Multiplies rows by the set-returning calls of some expressions. Calls of equal depth run side by side, inner ones first.</summary>
    private Built ExpandSets(IReadOnlyList<BoundExpression> expressions, Built input)
    {
        while (InnermostSets(expressions, input.Layout) is { Count: > 0 } sets)
        {
            Layout before = input.Layout, layout = Layout.Join(before, new Layout(0));
            List<ProjectSetItem> items = [.. Slots(input.Node).Select(slot => new ProjectSetItem(slot.Name, slot.Expression.Type, slot.Expression, null, []))];
            foreach (BoundSetReturning set in sets.Distinct())
            {
                layout.Add(set);
                items.Add(new ProjectSetItem(set.Function.Name, set.Type, null, set.Function, [.. set.Arguments.Select(value => Translate(value, before))]));
            }

            PlanEstimate below = input.Node.Estimate;
            var estimate = new PlanEstimate(below.Rows * 10, below.Cost + (below.Rows * 10));
            input = new Built(new ProjectSetNode(input.Node, items) { Estimate = estimate }, layout);
        }

        return input;
    }

    /// <summary>Set-returning calls that are not computed yet and whose arguments can be.</summary>
    private static List<BoundSetReturning> InnermostSets(IReadOnlyList<BoundExpression> expressions, Layout layout)
    {
        var found = new List<BoundSetReturning>();
        foreach (BoundExpression expression in expressions)
        {
            ExpressionRewriter.Visit(expression, node =>
            {
                bool isOpen = layout.Find(node) < 0;
                if (isOpen && node is BoundSetReturning set && !set.Arguments.Any(value => HasOpenSet(value, layout)))
                {
                    found.Add(set);
                }

                return isOpen;
            });
        }

        return found;
    }

    /// <summary>
    /// Sorts first and computes the select list afterwards. Volatile calls then run in the order of the result, and neither they nor
    /// subqueries run for rows behind LIMIT. Null when the list has nothing of that kind outside of the sort keys.
    /// </summary>
    private PlanNode? ProjectAfterSort(BoundQuery query, BoundSelect select, List<BoundTarget> targets, Built input)
    {
        if (query.OrderBy.Count == 0 || select.IsDistinct || query.LockedTables.Count > 0)
        {
            return null;
        }

        BoundTargetSort[] order = [.. query.OrderBy.Concat(select.DistinctOn.Select(i => new BoundTargetSort(i, false, true))).DistinctBy(key => key.Target)];
        BoundExpression[] early = [.. order.Select(key => targets[key.Target].Expression)];
        BoundExpression[] late = [.. targets.Select(target => target.Expression).Where(value => !early.Contains(value))];
        bool isVolatile = late.Any(Conditions.IsVolatile);
        if (!(isVolatile || (query.Limit is not null && late.Any(Conditions.HasSubquery))) || early.Any(key => HasOpenSet(key, input.Layout)))
        {
            return null;
        }

        Built keyed = AddColumns(input, early.Select(key => (key, key)));
        BoundExpression Key(int target) => Translate(targets[target].Expression, keyed.Layout);
        BoundSortKey[] keys = [.. order.Select(key => new BoundSortKey(Key(key.Target), key.Descending, key.NullsFirst))];
        if (!select.HasSetReturning && select.DistinctOn.Count == 0 && (query.Offset is null || !isVolatile))
        {
            return Project(select, targets, keyed with { Node = Limited(keyed.Node, query, keys) });
        }

        PlanNode node = new SortNode(keyed.Node, keys) { Estimate = keyed.Node.Estimate };
        if (select.DistinctOn.Count > 0)
        {
            node = new DistinctOnNode(node, [.. select.DistinctOn.Select(Key)]) { Estimate = node.Estimate };
        }

        node = Project(select, targets, keyed with { Node = node });
        return query.WithTies ? LimitTies(node, query, [.. query.OrderBy.Select(key => OutputKey(node, key))]) : Limited(node, query, null);
    }
}
