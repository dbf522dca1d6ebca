using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// Grouping and window calls: their values become slots for what is above.
public sealed partial class Planner
{
    private Built PlanGrouping(BoundSelect select, List<BoundTarget> targets, Built input, bool isSorted)
    {
        targets = [.. targets, .. select.OuterAggregates.Select(a => new BoundTarget(a.Call, new ResultColumn(a.Column.Name, a.Call.Type)))];
        var layout = new Layout { KeepsConstants = select.GroupingSets.Count > 0 };
        var keys = new List<PlanOutput>();
        foreach (BoundExpression key in select.GroupBy)
        {
            layout.Add(key);
            keys.Add(new PlanOutput(key is BoundColumn column ? column.Name : "key", Translate(key, input.Layout)));
        }

        var calls = new List<AggregateCall>();
        foreach (BoundTarget target in targets)
        {
            CollectAggregates(target.Expression, input.Layout, layout, calls);
        }

        if (select.Having is not null)
        {
            CollectAggregates(select.Having, input.Layout, layout, calls);
        }

        IReadOnlyList<int>[] groupings = select.GroupingSets.Count == 0 ? [] : CollectGroupings(select, targets, layout);
        MapOuterAggregates(select, layout);
        PlanEstimate below = input.Node.Estimate;
        double groups = keys.Count == 0 ? 1 : Math.Max(1, Math.Min(below.Rows, KnownGroups(select.GroupBy) ?? Math.Max(10, below.Rows * 0.2)));
        bool sorted = keys.Count > 0 && isSorted && select.GroupingSets.Count == 0;
        var node = new AggregateNode(input.Node, keys, calls, sorted)
        {
            GroupingSets = select.GroupingSets,
            Groupings = groupings,
            Estimate = new PlanEstimate(groups, below.Cost + (below.Rows * (sorted ? 0.5 : 1.5))),
        };
        ForgetMerged(select.From);
        var built = new Built(node, layout);
        if (select.Having is null)
        {
            return built;
        }

        var terms = new List<BoundExpression>();
        Conditions.Split(select.Having, terms);
        return Filter(built, terms);
    }

    private void MapOuterAggregates(BoundSelect select, Layout layout)
    {
        foreach ((BoundColumn column, BoundExpression call) in select.OuterAggregates)
        {
            if (layout.Find(call) is var slot and >= 0)
            {
                layout.Map(column, slot);
            }
            else
            {
                substitutions[column.Range] = [Translate(call, layout)]; // GROUPING without sets is a constant
            }
        }
    }

    /// <summary>GROUPING calls get slots behind the aggregates; returns their arguments as places of keys.</summary>
    private static IReadOnlyList<int>[] CollectGroupings(BoundSelect select, List<BoundTarget> targets, Layout output)
    {
        var found = new List<IReadOnlyList<int>>();
        List<BoundExpression> keys = [.. select.GroupBy];
        IEnumerable<BoundExpression> places = targets.Select(target => target.Expression);
        foreach (BoundExpression place in select.Having is null ? places : places.Append(select.Having))
        {
            ExpressionRewriter.Visit(place, node =>
            {
                if (node is BoundGrouping call && output.Find(call) < 0)
                {
                    output.Add(call);
                    found.Add(call.Arguments.Select(argument => keys.IndexOf(argument)).ToArray());
                }

                return node is not (BoundGrouping or BoundAggregate);
            });
        }

        return [.. found];
    }

    /// <summary>DISTINCT values are sorted, as in PostgreSQL, where the order can show: in lists and in user-defined aggregates.</summary>
    private static IEnumerable<BoundSortKey> OrderOf(BoundAggregate call) => !call.IsDistinct || call.OrderBy.Count > 0 ? call.OrderBy
        : call.Function.Definition.Stored is not null
            ? call.Arguments.TakeWhile(one => OperatorTable.IsOrdered(one.Type)).Select(one => new BoundSortKey(one, false, false))
        : call.Function.Name.EndsWith("_agg", StringComparison.Ordinal) ? [new BoundSortKey(call.Arguments[0], false, false)] : [];

    private void CollectAggregates(BoundExpression e, Layout input, Layout output, List<AggregateCall> calls) =>
        ExpressionRewriter.Visit(e, node =>
        {
            if (node is not BoundAggregate aggregate)
            {
                return output.Find(node) < 0;
            }

            if (output.Find(aggregate) < 0)
            {
                output.Add(aggregate);
                int direct = output.KeepsConstants && aggregate.Function.Definition.IsOrderedSet ? aggregate.Arguments.Count - aggregate.OrderBy.Count : 0;
                calls.Add(new AggregateCall(
                    aggregate.Function,
                    aggregate.Arguments.Select((a, i) => Translate(a, i < direct ? output : input)).ToArray(),
                    aggregate.IsDistinct,
                    aggregate.Filter is null ? null : Translate(aggregate.Filter, input),
                    OrderOf(aggregate).Select(k => Translate(k, input)).ToArray(),
                    aggregate.Function.Name,
                    aggregate.Type) { KeyArguments = direct });
            }

            return false;
        });

    /// <summary>
    /// SELECT min(a), max(b) FROM t: for each call, the first row of an index that is not NULL there. A single call may have conditions,
    /// if they leave the order to that index.
    /// </summary>
    private FromPlan? MinMaxInput(BoundSelect select, List<BoundTarget> targets)
    {
        if (select is not { IsGrouped: true, GroupBy: [], OuterAggregates: [], Having: null, From: BoundTableSource table }
            || ExtremeKeys.Of(table, targets.ConvertAll(target => target.Expression), select.Where) is not { } keys)
        {
            return null;
        }

        keys.ForEach(key => CountColumns(key.Expression));
        List<FromPlan> ends =
            keys.ConvertAll(key => PlanFrom(table, ExtremeKeys.ConditionsOf(table, key, select.Where), new OrderWish([key], 1)));
        if (!ends.TrueForAll(end => end.IsOrdered))
        {
            return ends.Count == 1 ? ends[0] : null;
        }

        var one = new BoundConstant(Datum.Int(1), SqlType.Int8);
        List<PlanNode> rows = ends.ConvertAll<PlanNode>(end => new LimitNode(end.Built.Node, one, null) { Estimate = new(1, end.Cost) });
        PlanNode node = rows is [var only] ? only : new AppendNode(rows) { Estimate = new(rows.Count, ends.Sum(end => end.Cost)) };
        return ends[0] with { Built = ends[0].Built with { Node = node }, Rows = rows.Count };
    }

    private Built PlanWindows(List<BoundTarget> targets, Built input)
    {
        var calls = new List<BoundWindowCall>();
        foreach (BoundTarget target in targets)
        {
            ExpressionRewriter.Visit(target.Expression, node =>
            {
                if (node is BoundWindowCall call && !calls.Contains(call))
                {
                    calls.Add(call);
                }

                return node is not BoundWindowCall;
            });
        }

        while (calls.Count > 0)
        {
            BoundWindow window = calls[0].Window;
            List<BoundWindowCall> group = calls.FindAll(c => c.Window.SameOrder(window));
            calls.RemoveAll(group.Contains);
            input = PlanWindow(window, group, input);
        }

        return input;
    }

    private Built PlanWindow(BoundWindow window, List<BoundWindowCall> group, Built input)
    {
        BoundExpression[] keys = [.. window.PartitionBy, .. window.OrderBy.Select(key => key.Expression)];
        input = AddColumns(ExpandSets(keys, input), keys.Where(key => Conditions.Bare(key) is not BoundColumn).Select(key => (key, key)));
        Layout layout = Layout.Join(input.Layout, new Layout(0));
        var calls = new List<WindowCall>();
        BoundSortKey[] order = window.OrderBy.Select(k => Translate(k, input.Layout)).ToArray();
        foreach (BoundWindowCall call in group)
        {
            layout.Add(call);
            calls.Add(new WindowCall(
                call.Function,
                call.Aggregate,
                call.Arguments.Select(a => Translate(a, input.Layout)).ToArray(),
                call.Filter is null ? null : Translate(call.Filter, input.Layout),
                Frame(call.Window, order),
                (call.Function ?? call.Aggregate!).Name,
                call.Type));
        }

        BoundExpression[] partition = window.PartitionBy.Select(e => Translate(e, input.Layout)).ToArray();
        PlanEstimate below = input.Node.Estimate;
        PlanNode sorted = keys.Length == 0 ? input.Node
            : new SortNode(input.Node, [.. partition.Select(key => new BoundSortKey(key, false, false)), .. order])
            {
                Estimate = below with { Cost = below.Cost + (below.Rows * Math.Log2(Math.Max(2, below.Rows)) * 0.3) },
            };
        var node = new WindowNode(sorted, partition, order, calls) { Estimate = below with { Cost = sorted.Estimate.Cost + below.Rows } };
        return new Built(node, layout);
    }

    private WindowFrame Frame(BoundWindow window, BoundSortKey[] order)
    {
        var empty = new Layout(0);
        BoundFrameBound start = window.Start with { Offset = window.Start.Offset is null ? null : Translate(window.Start.Offset, empty) };
        BoundFrameBound end = window.End with { Offset = window.End.Offset is null ? null : Translate(window.End.Offset, empty) };
        SqlType? offset = start.Offset?.Type ?? end.Offset?.Type;
        if (window.Mode != FrameMode.Range || offset is null)
        {
            return new WindowFrame(window.Mode, start, end, window.Exclusion);
        }

        SqlType key = order[0].Expression.Type;
        return new WindowFrame(window.Mode, start, end, window.Exclusion, OperatorTable.Resolve("+", key, offset), OperatorTable.Resolve("-", key, offset));
    }
}
