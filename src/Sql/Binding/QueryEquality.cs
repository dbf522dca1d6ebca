using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// Tells whether two subqueries of one scope are the same but for the identity of their own FROM items.
/// What it cannot compare counts as different.
/// </summary>
internal sealed class QueryEquality
{
    // from the right query's objects to those of the left one
    private readonly Dictionary<BoundRange, BoundRange> ranges = [];
    private readonly Dictionary<BoundCte, BoundCte> ctes = [];
    private readonly Dictionary<BoundLocal, BoundLocal> locals = [];

    public static bool Holds(BoundSubquery left, BoundSubquery right) => new QueryEquality().SameSubquery(left, right);

    private static bool All<T>(IReadOnlyList<T> left, IReadOnlyList<T> right, Func<T, T, bool> same) =>
        left.Count == right.Count && left.Zip(right, same).All(isSame => isSame);

    private static bool Pair<T>(Dictionary<T, T> pairs, T left, T right)
        where T : class => pairs.TryAdd(right, left) || ReferenceEquals(pairs[right], left);

    private bool SameSubquery(BoundSubquery left, BoundSubquery right) =>
        left.Kind == right.Kind && SameQuery(left.Query, right.Query)
        && All(left.Columns, right.Columns, (a, b) => Pair(locals, a, b)) && Same(left.Condition, right.Condition);

    private bool SameQuery(BoundQuery left, BoundQuery right)
    {
        StackGuard.Check();
        return All(left.Ctes, right.Ctes, (a, b) => Pair(ctes, a, b) && a.Query is BoundQuery x && b.Query is BoundQuery y && SameQuery(x, y))
            && SameBody(left.Body, right.Body) && left.OrderBy.SequenceEqual(right.OrderBy)
            && Same(left.Limit, right.Limit) && Same(left.Offset, right.Offset) && left.WithTies == right.WithTies
            && left.LockedTables.Count + right.LockedTables.Count == 0;
    }

    private bool SameBody(BoundBody left, BoundBody right) => (left, right) switch
    {
        (BoundValues a, BoundValues b) => All(a.Rows, b.Rows, (x, y) => All(x, y, Same)),
        (BoundSetOperation a, BoundSetOperation b) =>
            a.Operator == b.Operator && a.IsAll == b.IsAll && SameQuery(a.Left, b.Left) && SameQuery(a.Right, b.Right),
        (BoundSelect a, BoundSelect b) =>
            SameSource(a.From, b.From) && Same(a.Where, b.Where) && Same(a.Having, b.Having)
            && All(a.Targets, b.Targets, (x, y) => x.IsHidden == y.IsHidden && Same(x.Expression, y.Expression))
            && All(a.GroupBy, b.GroupBy, Same) && All(a.GroupingSets, b.GroupingSets, Enumerable.SequenceEqual)
            && a.IsGrouped == b.IsGrouped && a.IsDistinct == b.IsDistinct && a.DistinctOn.SequenceEqual(b.DistinctOn),
        _ => false,
    };

    private bool SameSource(BoundSource? left, BoundSource? right)
    {
        StackGuard.Check();
        return (left, right) switch
        {
            (BoundJoin a, BoundJoin b) => a.Kind == b.Kind && SameSource(a.Left, b.Left) && SameSource(a.Right, b.Right) && Same(a.Condition, b.Condition),
            (BoundLeaf a, BoundLeaf b) => a.Range.Columns.SequenceEqual(b.Range.Columns) && Pair(ranges, a.Range, b.Range) && SameLeaf(a, b),
            _ => left is null && right is null,
        };
    }

    private bool SameLeaf(BoundLeaf left, BoundLeaf right) => (left, right) switch
    {
        (BoundTableSource a, BoundTableSource b) => ReferenceEquals(a.Table, b.Table) && Same(a.Policy, b.Policy),
        (BoundVirtualSource a, BoundVirtualSource b) => ReferenceEquals(a.Table, b.Table),
        (BoundSubquerySource a, BoundSubquerySource b) => SameQuery(a.Query, b.Query),
        (BoundCteSource a, BoundCteSource b) => a.Cte == ctes.GetValueOrDefault(b.Cte, b.Cte),
        (BoundFunctionSource { Function: { } x } a, BoundFunctionSource { Function: { } y } b) =>
            x.Definition == y.Definition && All(a.Arguments, b.Arguments, Same),
        _ => false,
    };

    private bool Same(BoundExpression? left, BoundExpression? right)
    {
        StackGuard.Check();
        if (left is null || right is null)
        {
            return left is null && right is null;
        }

        var subqueries = new Queue<BoundSubquery>();
        ExpressionRewriter.Visit(left, node =>
        {
            if (node is BoundSubquery subquery)
            {
                subqueries.Enqueue(subquery);
            }

            return node is not BoundSubquery;
        });
        return left.Equals(ExpressionRewriter.Rewrite(right, node => node switch
        {
            BoundColumn column when ranges.TryGetValue(column.Range, out BoundRange? range) => column with { Range = range },
            BoundLocal local => locals.GetValueOrDefault(local),
            BoundSubquery own => subqueries.TryDequeue(out BoundSubquery? other) && SameSubquery(other, own) ? other : own,
            _ => null,
        }));
    }
}
