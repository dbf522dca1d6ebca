using Picodata.Core;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Checks that a grouped query reads columns only through its keys and aggregates.</summary>
internal static class GroupingRules
{
    /// <summary>
    /// Requires each column outside aggregates to be a grouping expression or to depend on one. If a table's whole primary key is grouped,
    /// its other columns become further keys, which changes no group.
    /// </summary>
    public static void Check(BoundSource? from, List<BoundExpression> outputs, BoundExpression? having, Grouping grouping)
    {
        var leaves = new List<BoundLeaf>();
        Ranges.CollectLeaves(from, leaves);
        foreach (BoundExpression output in outputs)
        {
            CheckGrouped(output, leaves, grouping);
        }

        if (having is not null)
        {
            CheckGrouped(having, leaves, grouping);
        }
    }

    private static void CheckGrouped(BoundExpression e, List<BoundLeaf> leaves, Grouping grouping)
    {
        StackGuard.Check();
        ExpressionRewriter.Visit(e, node =>
        {
            if (node is BoundAggregate { Function.Definition.IsOrderedSet: true } ordered
                && (grouping.Sets.Count > 0 || HypotheticalRanks.Has(ordered.Function.Name)))
            {
                // The arguments before WITHIN GROUP must be constant in a group.
                CheckGrouped(new BoundRow([.. ordered.Arguments.SkipLast(ordered.OrderBy.Count)]), leaves, grouping);
            }

            if (node is BoundAggregate || grouping.Keys.Contains(node))
            {
                return false;
            }

            if (node is BoundGrouping call)
            {
                return call.Arguments.All(grouping.Keys.Contains)
                    ? false
                    : throw Error(
                        SqlStates.GroupingError, "arguments to GROUPING must be grouping expressions of the associated query level",
                        call.Position);
            }

            if (node is BoundColumn column)
            {
                CheckColumn(
                    column, leaves, grouping, "column \"{0}\" must appear in the GROUP BY clause or be used in an aggregate function");
            }
            else if (node is BoundSubquery subquery)
            {
                QueryWalker.Visit(subquery.Query, inner =>
                {
                    if (inner is BoundColumn outer && !grouping.Keys.Contains(outer))
                    {
                        CheckColumn(outer, leaves, grouping, "subquery uses ungrouped column \"{0}\" from outer query");
                    }
                });
            }

            return true;
        });
    }

    private static void CheckColumn(BoundColumn column, List<BoundLeaf> leaves, Grouping grouping, string message)
    {
        BoundLeaf? leaf = leaves.Find(l => ReferenceEquals(l.Range, column.Range) || column.Equals(l.Range.Presence));
        if (leaf is null)
        {
            return;
        }

        if (leaf is BoundTableSource { Table.PrimaryIndex: { } primary }
            && primary.Parts.All(p => grouping.IsInAllSets(column.Range.ValueOf(p.Ordinal))))
        {
            grouping.PrimaryKeys.Add(primary);
            int place = grouping.Add(column);
            grouping.Sets = grouping.Sets.ConvertAll(set => (IReadOnlyList<int>)[.. set, place]);
            return;
        }

        string name = column.Range.Alias.Length == 0 ? column.Name : $"{column.Range.Alias}.{column.Name}";
        throw Error(
            SqlStates.GroupingError, string.Format(System.Globalization.CultureInfo.InvariantCulture, message, name), column.Position);
    }
}
