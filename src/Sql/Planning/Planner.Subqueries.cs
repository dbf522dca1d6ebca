using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

// Subqueries and views in FROM. One is merged into its parent, or planned by itself with the parent's conditions inside.
//
// 1. An outer join makes NULLs in slots only. So whatever its nullable side computes is computed below the join.
// 2. A side of an outer join gives all of its columns without the help of its neighbours.
// 3. The rows of a subquery with ORDER BY come in that order.
public sealed partial class Planner
{
    private const int MostUnits = 62;

    /// <summary>Ranges of the units so far: what a lateral subquery can have beside it.</summary>
    private readonly HashSet<BoundRange> joinedRanges = [];

    /// <summary>Tables that FOR UPDATE locks. Their keys must reach the top, so subqueries around them are merged.</summary>
    private IReadOnlyList<BoundTableSource> lockedTables = [];

    /// <summary>Where a FROM tree stands in the outer joins of its query.</summary>
    private enum JoinSide { None, Preserved, Nullable }

    /// <summary>Conditions on the rows of a query, whose outputs they name as columns of <paramref name="Range"/>.</summary>
    private sealed record Restriction(BoundRange Range, List<BoundExpression> Terms);

    private bool ShouldMerge(BoundRange range, BoundQuery query, BoundSelect select, Block block)
    {
        if (range.Presence is not null || !Conditions.CanMerge(query, select))
        {
            return false;
        }

        List<BoundRange> own = RangesWithin(select.From);
        if (lockedTables.Any(table => own.Contains(table.Range)))
        {
            return true;
        }

        return query.OrderBy.Count == 0 && block.Leaves + CountLeaves(select.From) - 1 <= MostUnits && block.Side switch
        {
            JoinSide.Nullable => select.Targets.All(target => target.Expression is BoundColumn column && own.Contains(column.Range)),
            JoinSide.Preserved => select.Targets.All(target => !Reads(target.Expression, other => joinedRanges.Contains(other) && !own.Contains(other))),
            _ => true,
        };
    }

    private static int CountLeaves(BoundSource? source)
    {
        StackGuard.Check();
        return source is BoundJoin join ? CountLeaves(join.Left) + CountLeaves(join.Right) : source is null ? 0 : 1;
    }

    /// <summary>The ranges of a FROM tree, and those that merging of its subqueries may bring up.</summary>
    private static List<BoundRange> RangesWithin(BoundSource? from)
    {
        var found = new List<BoundRange>();
        var open = new Stack<BoundSource?>([from]);
        while (open.TryPop(out BoundSource? source))
        {
            if (source is BoundJoin join)
            {
                open.Push(join.Right);
                open.Push(join.Left);
            }
            else if (source is BoundLeaf leaf)
            {
                found.AddRange(leaf.Range.WithPresence());
                open.Push((InlinedQuery(leaf)?.Body as BoundSelect)?.From);
            }
        }

        return found;
    }

    private static BoundQuery? InlinedQuery(BoundLeaf leaf) => leaf switch
    {
        BoundSubquerySource subquery => subquery.Query,
        BoundCteSource { Cte: { Query: BoundQuery query } cte } when IsInlined(cte) => query,
        _ => null,
    };

    /// <summary>True when an expression reads such a range: itself, in a subquery, or through a merged column.</summary>
    private bool Reads(BoundExpression expression, Func<BoundRange, bool> isWanted)
    {
        StackGuard.Check();
        bool found = false;
        QueryWalker.VisitExpression(expression, node => found = found || (node is BoundColumn column
            && (isWanted(column.Range)
                || (substitutions.TryGetValue(column.Range, out BoundExpression[]? targets) && Reads(targets[column.Column], isWanted)))));
        return found;
    }

    /// <summary>Columns of merged subqueries stand for themselves again: above a grouping, and before a query is planned anew.</summary>
    private void ForgetMerged(BoundSource? from)
    {
        if (substitutions.Count > 0)
        {
            RangesWithin(from).ForEach(range => substitutions.Remove(range));
        }
    }

    /// <summary>A FROM item that is no table. It gives the column of <see cref="BoundRange.Presence"/> too.</summary>
    private Unit LeafUnit(BoundRange range, Func<Unit, Built> plan) => new()
    {
        Ranges = range.WithPresence(),
        Plan = range.Presence is not { } presence ? plan : unit =>
        {
            List<BoundExpression> above = unit.Local.FindAll(term => Reads(term, other => other == presence.Range));
            unit.Local.RemoveAll(above.Contains);
            Built built = plan(unit);
            unit.Local.AddRange(above);
            return AddColumns(built, [(presence, BoundConstant.True)]);
        },
    };

    private Built PlanSubquerySource(BoundRange range, BoundQuery query, Unit unit)
    {
        List<BoundExpression> terms = unit.Local.FindAll(term => Conditions.CannotFail(term) && Mentions(term, unit.Ranges));
        unit.Local.RemoveAll(terms.Contains);
        return WithLayout(PlanRestricted(query, i => IsUsed(range, i), new Restriction(range, terms)), range);
    }

    /// <summary>The rows of a query that pass the conditions, each applied as early as it can be.</summary>
    private PlanNode PlanRestricted(BoundQuery query, Func<int, bool>? needed, Restriction? restriction)
    {
        if (restriction is not { Terms.Count: > 0 })
        {
            return PlanQuery(query, needed);
        }

        ILookup<bool, BoundExpression> isLate = restriction.Terms.ToLookup(term => ExpressionRewriter.Any(
            term, node => node is BoundColumn column && column.Range == restriction.Range && !CanRestrict(query, column.Column)));
        PlanNode node = PlanQuery(query, needed, restriction with { Terms = [.. isLate[false]] });
        return Filter(WithLayout(node, restriction.Range), [.. isLate[true]]).Node;
    }

    /// <summary>True when dropping input rows by the value of an output changes no other row of the result.</summary>
    private static bool CanRestrict(BoundQuery query, int output)
    {
        if (query is not { Limit: null, Offset: null, LockedTables.Count: 0 })
        {
            return false;
        }

        if (query.Body is not BoundSelect select)
        {
            return query.Body is BoundSetOperation;
        }

        BoundExpression value = select.Targets[output].Expression;
        return !Conditions.IsVolatile(value) && !Conditions.HasSubquery(value)
            && (!select.IsGrouped || (select.GroupingSets.Count == 0 && select.GroupBy.Contains(value)))
            && (select.DistinctOn.Count == 0 || select.DistinctOn.Contains(output))
            && !select.Targets.Any(target => ExpressionRewriter.Any(
                target.Expression, node => node is BoundWindowCall call && !call.Window.PartitionBy.Contains(value)));
    }

    /// <summary>WHERE, then the parent's conditions over the select's own columns.</summary>
    private List<BoundExpression> ConditionsOf(BoundSelect select, Restriction? restriction)
    {
        List<BoundExpression> conditions = select.Where is null ? [] : [select.Where];
        foreach (BoundExpression term in restriction?.Terms ?? [])
        {
            conditions.Add(ExpressionRewriter.Rewrite(
                term, node => node is BoundColumn column && column.Range == restriction!.Range ? select.Targets[column.Column].Expression : null));
            CountColumns(conditions[^1]);
        }

        return conditions;
    }

    /// <summary>The outputs that are read of the sides of a set operation; null for all.</summary>
    private static Func<int, bool>? NeededOfSides(BoundQuery query, Func<int, bool>? needed) =>
        query is { Body: BoundSetOperation { Operator: SetOperator.Union, IsAll: true }, OrderBy.Count: 0 } ? needed : null;
}
