using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Makes ORDER BY sort texts by their collations. Each such key becomes a hidden column with the wrapped text.</summary>
internal static class CollatedOrder
{
    public static BoundQuery Apply(BindingContext context, BoundQuery query, int position)
    {
        if (!query.OrderBy.Any(sort => KeyOf(context, query.Body.Targets[sort.Target], sort, position) is not null))
        {
            return query;
        }

        BoundSelect select = query.Body as BoundSelect ?? QueryOutputs.Wrap(new BoundQuery { Body = query.Body });
        (List<BoundTarget> targets, List<int> distinctOn) = ([.. select.Targets], [.. select.DistinctOn]);
        var order = new List<BoundTargetSort>();
        foreach (BoundTargetSort sort in query.OrderBy)
        {
            BoundTarget target = targets[sort.Target];
            int place = sort.Target;
            if (KeyOf(context, target, sort, position) is { } key)
            {
                // A value that must be computed once is wrapped where it stands, and unwrapped after the sort.
                if (target.IsHidden || (key is not BoundRow && (Conditions.IsVolatile(key) || Conditions.HasSubquery(key))))
                {
                    targets[place] = target with { Expression = key, Column = target.Column with { Type = key.Type } };
                }
                else
                {
                    place = targets.Count;
                    targets.Add(new BoundTarget(key, new ResultColumn("?column?", key.Type), IsHidden: true));
                    distinctOn = distinctOn.ConvertAll(on => on == sort.Target ? place : on);
                }
            }

            order.Add(sort with { Target = place });
        }

        BoundQuery sorted = QueryOutputs.WithBody(query, QueryOutputs.WithTargets(select, targets, distinctOn), order);
        return sorted.ResultColumns.Any(column => column.Type == SqlType.Collated)
            ? Unwrapped(context, sorted, query.ResultColumns)
            : sorted;
    }

    /// <summary>Null if the target needs no language.</summary>
    private static BoundExpression? KeyOf(BindingContext context, BoundTarget target, BoundTargetSort sort, int position) =>
        Collations.ForOrder(context, [target.Expression], position, sort.Collation ?? target.Column.Collation) is [var key]
        && !ReferenceEquals(key, target.Expression)
            ? key
            : null;

    private static BoundQuery Unwrapped(BindingContext context, BoundQuery sorted, IReadOnlyList<ResultColumn> columns)
    {
        BoundSelect outer = QueryOutputs.Wrap(sorted);
        BoundTarget[] targets =
            [.. outer.Targets.Zip(columns, (target, column) =>
                new BoundTarget(Collations.Unwrap(context, target.Expression, column.Type), column))];
        return new BoundQuery { Body = QueryOutputs.WithTargets(outer, targets) };
    }
}
