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
        if (unit.Table is null || conditions.All(term => term is BoundComparison { Operator: ComparisonOperator.Equal }))
        {
            return null;
        }

        // Each range of a spread table may cost a round trip. A join by an equality goes in batches, or runs at the places.
        bool isSpread = IsSpread(unit.Table);
        if (isSpread && conditions.Any(term => IsHashable(term, unit.Ranges)))
        {
            return null;
        }

        Access access = ChooseAccess(unit.Table, [.. conditions, .. unit.Local], null);
        BoundExpression?[] values = [access.Range.Lower?.Value, access.Range.Upper?.Value, access.Range.InArray, .. access.Range.In ?? []];
        values = [.. values, .. access.Lookup?.Operands ?? []];
        return values.Any(value => value is not null && Reads(value, _ => true))
            ? access with { Cost = access.Cost + (isSpread ? RoundTripCost : 0) }
            : null;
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
        JoinScalarValues(block);
        for (int i = 0; i < block.Terms.Count && block.Units.Count < MaxExhaustive; i++)
        {
            block.Terms[i] = block.Terms[i] switch
            {
                BoundSubquery { Kind: SubqueryKind.Any, Comparison: ComparisonOperator.Equal, Left: [var column] } list
                    when CanProbe(column, list with { Left = [], Condition = null }, block)
                        && MayList(column) && IsShortList(list.Query, column, block) =>
                    new BoundComparison(ComparisonOperator.Equal, column, AddValues(list, list.Columns[0].Type, block)),
                BoundQuantified { IsAll: false, Comparison: ComparisonOperator.Equal, Array: BoundSubquery list } any
                    when list.Kind == SubqueryKind.Array && list.Query.ResultColumns![0].Type == any.Left.Type
                        && CanProbe(any.Left, list, block) && MayList(any.Left) =>
                    new BoundComparison(ComparisonOperator.Equal, any.Left, AddValues(list, any.Left.Type, block)),
                var other => other,
            };
        }
    }

    /// <summary>The single values share one unit, so that a range can take both its bounds from it.</summary>
    private void JoinScalarValues(Block block)
    {
        var found = new List<(int Term, bool IsLeft, BoundExpression Value)>();
        for (int i = 0; i < block.Terms.Count && block.Units.Count < MaxExhaustive; i++)
        {
            if (block.Terms[i] is BoundComparison { Operator: not ComparisonOperator.NotEqual } c
                && (CanProbe(c.Left, c.Right, block) ? c.Right : CanProbe(c.Right, c.Left, block) ? c.Left : null) is { } value)
            {
                found.Add((i, ReferenceEquals(value, c.Left), value));
            }
        }

        if (found.Count == 0)
        {
            return;
        }

        // A condition without columns may guard a value, as "n <> 0" guards a division.
        List<BoundExpression> guards =
            block.Terms.FindAll(term => MaskOf(term, block) == 0 && !Conditions.IsVolatile(term) && !Conditions.IsNever(term));
        var range = new BoundRange("", [.. found.Select(one => new RangeColumn("subquery", one.Value.Type))]);
        var columns = new List<(BoundExpression, BoundExpression)>();
        foreach ((int term, bool isLeft, BoundExpression value) in found)
        {
            (var comparison, var column) = ((BoundComparison)block.Terms[term], new BoundColumn(range, columns.Count, value.Type));
            block.Terms[term] = isLeft ? comparison with { Left = column } : comparison with { Right = column };
            columns.Add((column, value));
        }

        var row = new OneRowNode { Estimate = new PlanEstimate(1, 0) };
        block.Terms.RemoveAll(guards.Contains);
        AddUnit(block, LeafUnit(range, _ => AddColumns(Filter(new Built(row, new Layout(0)), guards), columns)));
    }

    private BoundTableSource SourceOf(BoundExpression column) => tableOf[((BoundColumn)Conditions.Bare(column)).Range];

    /// <summary>False inside a subplan that reads other replicasets. Each of its runs would compute the list again.</summary>
    private bool MayList(BoundExpression column) => outer is null || TripCost(SourceOf(column)) == 0;

    private bool CanProbe(BoundExpression operand, BoundExpression value, Block block) => Conditions.HasSubquery(value)
        && Conditions.Bare(operand) is BoundColumn column && block.UnitOf.TryGetValue(column.Range, out int unit)
        && block.Units[unit].Table is { } source
        && source.Table.Indexes.Any(index => index.IsUsable && LeadsTo(index, column, block))
        && Partitions.RowsOf(source.Table) >= LeastRowsToProbe
        && MaskOf(value, block) == 0 && !Conditions.IsVolatile(value);

    /// <summary>True when an index has a column, and the conditions give one value to each part before it.</summary>
    private static bool LeadsTo(TableIndex index, BoundColumn column, Block block)
    {
        List<ColumnTerm> terms = ColumnTerms.Of(column.Range, block.Terms.FindAll(term => term is BoundComparison));
        return index.Parts.SkipWhile(part => part.Ordinal != column.Column && FindEqual(terms, part.Ordinal) >= 0)
            .Take(1).Any(part => part.Ordinal == column.Column);
    }

    /// <summary>False where a semi-join does better: it need not read all of a single table.</summary>
    private bool IsShortList(BoundQuery query, BoundExpression column, Block block)
    {
        double trip = TripCost(SourceOf(column));
        if (query.Body is not BoundSelect { From: BoundTableSource inner } select || !Conditions.CanMerge(query, select))
        {
            // The places can run a semi-join by themselves, whatever its size.
            return trip == 0 || PlainSelect(query) is null;
        }

        List<BoundExpression> terms = Conditions.Terms(select.Where);
        double outerRows = Partitions.RowsOf(SourceOf(column).Table), innerRows = Partitions.RowsOf(inner.Table);
        outerRows *= ShareOf(block.Terms.Where(term => long.PopCount(MaskOf(term, block)) == 1 && !Conditions.HasSubquery(term)), outerRows);
        double probe = DescentCost + RowCost;
        return innerRows * ShareOf(terms, innerRows) * (probe + trip) < outerRows
            && ChooseAccess(inner, terms, null).Cost < outerRows * probe;
    }

    /// <summary>Adds a unit with the different values of a list. Returns its column.</summary>
    private BoundColumn AddValues(BoundSubquery subquery, SqlType type, Block block)
    {
        var column = new BoundColumn(new BoundRange("", [new RangeColumn("subquery", type)]), 0, type);
        AddUnit(block, LeafUnit(column.Range, _ =>
        {
            CountAgain(subquery);
            PlanNode rows = PlanQuery(subquery.Query);
            return WithLayout(new DistinctNode(rows) { Estimate = rows.Estimate }, column.Range);
        }));
        return column;
    }
}
