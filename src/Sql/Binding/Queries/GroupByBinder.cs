using Picodata.Core;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds GROUP BY: positions, aliases, expressions and grouping sets.</summary>
internal static class GroupByBinder
{
    public static void Bind(SelectBody body, Scope scope, List<BoundTarget> targets, Grouping grouping)
    {
        if (body.GroupBy.Count == 0)
        {
            return;
        }

        var frame = new ExpressionFrame(scope, "GROUP BY") { AllowSets = true };
        var sets = new List<IReadOnlyList<int>> { Array.Empty<int>() };
        bool hasSets = false;
        foreach (Expr item in body.GroupBy)
        {
            List<IReadOnlyList<int>> parts = BindGroupItem(item, frame, targets, grouping);
            hasSets |= item is GroupingSetExpr;
            sets = [.. from a in sets from b in parts select (IReadOnlyList<int>)[.. a.Union(b)]];
            if (sets.Count > 4096)
            {
                throw Error(SqlStates.StatementTooComplex, "too many grouping sets present (maximum 4096)", item.Position);
            }
        }

        if (hasSets)
        {
            grouping.Sets = body.IsGroupByDistinct ? [.. sets.DistinctBy(set => string.Join(',', set.Order()))] : sets;
        }
    }

    private static List<IReadOnlyList<int>> BindGroupItem(Expr item, ExpressionFrame frame, List<BoundTarget> targets, Grouping grouping)
    {
        StackGuard.Check();
        switch (item)
        {
            case RowExpr row:
                return [row.Items.Select(i => grouping.Add(BindGroupKey(i, frame, targets))).ToArray()];
            case GroupingSetExpr { Items.Count: 0 }:
                return [Array.Empty<int>()];
            case GroupingSetExpr set:
                List<List<IReadOnlyList<int>>> parts = set.Items.Select(i => BindGroupItem(i, frame, targets, grouping)).ToList();
                return ExpandSet(set, parts);
            default:
                return [new[] { grouping.Add(BindGroupKey(item, frame, targets)) }];
        }
    }

    private static List<IReadOnlyList<int>> ExpandSet(GroupingSetExpr set, List<List<IReadOnlyList<int>>> parts)
    {
        var result = new List<IReadOnlyList<int>>();
        switch (set.Kind.ToLowerInvariant())
        {
            case "rollup":
                for (int n = parts.Count; n >= 0; n--)
                {
                    result.Add(parts.Take(n).SelectMany(p => p[0]).Distinct().ToArray());
                }

                return result;
            case "cube":
                if (parts.Count > 12)
                {
                    throw Error(SqlStates.StatementTooComplex, "CUBE is limited to 12 elements", set.Position);
                }

                for (int mask = (1 << parts.Count) - 1; mask >= 0; mask--)
                {
                    result.Add(
                        parts.Where((_, i) => (mask & (1 << (parts.Count - 1 - i))) != 0).SelectMany(p => p[0]).Distinct().ToArray());
                }

                return result;
            default:
                return parts.SelectMany(p => p).ToList();
        }
    }

    private static BoundExpression BindGroupKey(Expr key, ExpressionFrame frame, List<BoundTarget> targets)
    {
        BoundExpression e;
        if (key is LiteralExpr { Value.Kind: DatumKind.Int } literal)
        {
            e = targets[OrderByBinder.Ordinal(literal, targets.Count, "GROUP BY")].Expression;
        }
        else if (key is ColumnExpr { Parts: [var name] } && frame.Scope.FindColumn(name, key.Position) is null
            && OrderByBinder.FindAlias(name, targets, targets.Count, key.Position, "GROUP BY") is { } place)
        {
            e = targets[place].Expression;
        }
        else
        {
            e = Coercion.ResolveUnknown(frame.Context, ExpressionBinder.Bind(key, frame));
        }

        if (ExpressionRewriter.Any(e, n => n is BoundAggregate or BoundGrouping) || AggregateBinder.ReadsOuterAggregate(e, frame.Scope))
        {
            throw Error(SqlStates.GroupingError, "aggregate functions are not allowed in GROUP BY", key.Position);
        }

        if (ExpressionRewriter.Any(e, n => n is BoundWindowCall))
        {
            throw Error(SqlStates.WindowingError, "window functions are not allowed in GROUP BY", key.Position);
        }

        OrderByBinder.RequireOrdered(e.Type, key.Position, "equality");
        return Collations.WithoutClause(e);
    }
}
