using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// EXISTS that cannot become a join, behind an OR or in a SELECT list, is run for each row. Where an equality ties it to that row and no
// index answers it, its rows are read once instead, and each row asks whether its value is among them:
//
//   EXISTS (SELECT .. FROM u WHERE u.n = t.id AND u.x > 5)   ->   (t.id = ANY (SELECT u.n FROM u WHERE u.x > 5)) IS TRUE
public sealed partial class Planner
{
    /// <summary>The same question as a membership; null where it is none, or where an index finds the rows.</summary>
    private BoundSubquery? AsMembership(BoundSubquery subquery)
    {
        BoundQuery query = subquery.Query;
        if (subquery.Kind != SubqueryKind.Exists || PlainSelect(query) is not { From: { } from } select)
        {
            return null;
        }

        List<BoundRange> ranges = RangesOf(from);
        bool IsForeign(BoundExpression node) => node is BoundColumn column && !ranges.Contains(column.Range);
        bool isTiedElsewhere = false;
        List<BoundRange> inner = RangesWithin(from);
        QueryWalker.VisitSource(from, node => isTiedElsewhere |= node is BoundColumn column && !inner.Contains(column.Range));
        List<BoundExpression> terms = Conditions.Terms(select.Where);
        if (isTiedElsewhere || terms.Exists(Conditions.HasSubquery))
        {
            return null;
        }

        List<BoundExpression> ties = terms.FindAll(term => ExpressionRewriter.Any(term, IsForeign));
        if (ties.Count == 0 || !ties.TrueForAll(tie => IsHashable(tie, ranges)) || (from is BoundTableSource table && FindLookup(table, terms, Partitions.RowsOf(table.Table)) is not null))
        {
            return null;
        }

        terms.RemoveAll(ties.Contains);
        (BoundExpression Other, BoundExpression Own)[] sides = [.. ties.Select(tie => HashSides(tie, ranges)!.Value)];
        BoundLocal[] columns = [.. sides.Select(side => new BoundLocal(side.Own.Type))];
        BoundExpression[] equal = [.. sides.Select((side, i) => new BoundComparison(ComparisonOperator.Equal, side.Other, columns[i]))];
        var body = new BoundSelect
        {
            Targets = [.. sides.Select((side, i) => new BoundTarget(side.Own, new ResultColumn($"column{i + 1}", side.Own.Type)))],
            From = from,
            Where = Conditions.Join(terms),
        };
        return new BoundSubquery(
            SubqueryKind.Any, new BoundQuery { Body = body, Ctes = [] }, [.. sides.Select(side => side.Other)], columns,
            equal.Length == 1 ? equal[0] : new BoundAnd(equal), ComparisonOperator.Equal, SqlType.Bool);
    }
}
