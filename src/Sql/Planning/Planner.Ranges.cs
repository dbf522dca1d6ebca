using Picodata.Core;
using Picodata.Sql.Plans;
using Picodata.Sql.Types;
using static Picodata.Sql.IndexMatching;

namespace Picodata.Sql;

// Index ranges from conditions that are no plain "column op value": rows, dates of another type, other tables, subqueries.
public sealed partial class Planner
{
    /// <summary>A smaller table is read whole rather than by the values of a subquery.</summary>
    private const int LeastRowsToProbe = 1000;

    /// <summary>Values of a row comparison for the parts behind <paramref name="part"/>, as far as they run in its direction.</summary>
    private static BoundExpression[] FurtherValues(ColumnTerm term, TableIndex index, int part) =>
        [.. (term.Further ?? []).Zip(index.Parts.Skip(part + 1))
            .TakeWhile(pair => pair.First.Ordinal == pair.Second.Ordinal && pair.Second.Descending == index.Parts[part].Descending
                && HasOrder(pair.Second, pair.First.Locale))
            .Select(pair => pair.First.Value)];

    /// <summary>A scan of an index whose bounds or list come from the other side of a join; null when there is none.</summary>
    private Access? FindRangeJoin(Unit unit, IReadOnlyList<BoundExpression> conditions)
    {
        if (unit.Table is null || IsSpread(unit.Table) || conditions.All(term => term is BoundComparison { Operator: ComparisonOperator.Equal }))
        {
            return null;
        }

        Access access = ChooseAccess(unit.Table, [.. conditions, .. unit.Local], null);
        BoundExpression?[] values = [access.Range.Lower?.Value, access.Range.Upper?.Value, access.Range.InArray, .. access.Range.In ?? []];
        values = [.. values, .. access.Lookup?.Operands ?? []];
        return values.Any(value => value is not null && Reads(value, _ => true)) ? access : null;
    }

    private Built BuildRangeJoin(Built left, Unit unit, Access access, JoinKind kind, IReadOnlyList<BoundExpression> conditions)
    {
        unit.Local.AddRange(conditions);
        unit.Rows = Math.Min(unit.Rows, access.Scanned);
        (Built right, IReadOnlyList<OuterBinding> bindings) = PlanInner(() => BuildScan(unit, access), left.Layout);
        Layout layout = kind is JoinKind.Semi or JoinKind.Anti ? left.Layout : Layout.Join(left.Layout, right.Layout);
        return new Built(new NestedLoopJoinNode(left.Node, right.Node, kind, null, bindings), layout);
    }

    /// <summary>Gives each table what an OR over several says of it alone. Returns the share of the joined rows that these filters leave.</summary>
    private double AddFiltersOf(BoundOr or, long mask, Block block)
    {
        double share = 1;
        for (int i = 0; i < block.Units.Count; i++)
        {
            long bit = 1L << i;
            if ((mask & bit) != 0 && Disjunctions.Keep(or, term => MaskOf(term, block) == bit && Conditions.CannotFail(term)) is { } filter)
            {
                Unit unit = block.Units[i];
                CountColumns(filter);
                Conditions.Split(filter, unit.Local);
                share *= ShareOf([filter], unit.Table is null ? 100 : Partitions.RowsOf(unit.Table.Table));
            }
        }

        return share;
    }

    /// <summary>Makes units of the subqueries that indexed columns are compared with, so that a join order can begin with them.</summary>
    private void JoinSubqueryValues(Block block)
    {
        for (int i = 0; i < block.Terms.Count && block.Units.Count < MaxExhaustive; i++)
        {
            block.Terms[i] = block.Terms[i] switch
            {
                BoundComparison { Operator: not ComparisonOperator.NotEqual, Right: BoundSubquery { Kind: SubqueryKind.Scalar } value } c
                    when CanProbe(c.Left, value, block) => c with { Right = AddValues(value, value.Type, block) },
                BoundComparison { Operator: not ComparisonOperator.NotEqual, Left: BoundSubquery { Kind: SubqueryKind.Scalar } value } c
                    when CanProbe(c.Right, value, block) => c with { Left = AddValues(value, value.Type, block) },
                BoundSubquery { Kind: SubqueryKind.Any, Comparison: ComparisonOperator.Equal, Left: [var column] } list
                    when CanProbe(column, list, block) && IsShortList(list.Query, column, block) =>
                    new BoundComparison(ComparisonOperator.Equal, column, AddValues(list, list.Columns[0].Type, block)),
                BoundQuantified { IsAll: false, Comparison: ComparisonOperator.Equal, Array: BoundSubquery list } any
                    when list.Kind == SubqueryKind.Array && list.Query.ResultColumns![0].Type == any.Left.Type
                        && CanProbe(any.Left, list, block) =>
                    new BoundComparison(ComparisonOperator.Equal, any.Left, AddValues(list, any.Left.Type, block)),
                var other => other,
            };
        }
    }

    private bool CanProbe(BoundExpression operand, BoundSubquery subquery, Block block) =>
        Conditions.Bare(operand) is BoundColumn column && block.UnitOf.TryGetValue(column.Range, out int unit)
        && block.Units[unit].Table is { } source && !IsSpread(source)
        && source.Table.Indexes.Any(index => index.IsUsable && index.Parts[0].Ordinal == column.Column)
        && Partitions.RowsOf(source.Table) >= LeastRowsToProbe
        && MaskOf(subquery with { Left = [], Condition = null }, block) == 0 && !Conditions.IsVolatile(subquery);

    /// <summary>False where a semi-join does better: it need not read all of a single table.</summary>
    private bool IsShortList(BoundQuery query, BoundExpression column, Block block)
    {
        if (query.Body is not BoundSelect { From: BoundTableSource inner } select || !Conditions.CanMerge(query, select))
        {
            return true;
        }

        var terms = new List<BoundExpression>();
        Conditions.Split(select.Where, terms);
        double outerRows = Partitions.RowsOf(tableOf[((BoundColumn)Conditions.Bare(column)).Range].Table), innerRows = Partitions.RowsOf(inner.Table);
        outerRows *= ShareOf(block.Terms.Where(term => long.PopCount(MaskOf(term, block)) == 1 && !Conditions.HasSubquery(term)), outerRows);
        double probe = DescentCost + RowCost;
        return innerRows * ShareOf(terms, innerRows) * probe < outerRows && ChooseAccess(inner, terms, null).Cost < outerRows * probe;
    }

    /// <summary>Adds a unit with the value of a scalar subquery, or the different values of a list. Returns its column.</summary>
    private BoundColumn AddValues(BoundSubquery subquery, SqlType type, Block block)
    {
        var column = new BoundColumn(new BoundRange("", [new RangeColumn("subquery", type)]), 0, type);
        AddUnit(block, LeafUnit(column.Range, _ =>
        {
            if (subquery.Kind == SubqueryKind.Scalar)
            {
                return AddColumns(new Built(new OneRowNode { Estimate = new PlanEstimate(1, 0) }, new Layout(0)), [(column, subquery)]);
            }

            CountAgain(subquery);
            PlanNode rows = PlanQuery(subquery.Query);
            return WithLayout(new DistinctNode(rows) { Estimate = rows.Estimate }, column.Range);
        }));
        return column;
    }
}
