using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds sort keys, and resolves keys that refer to the select list by position or alias.</summary>
internal static class OrderByBinder
{
    public static List<BoundTargetSort> Bind(IReadOnlyList<OrderItem> items, List<BoundTarget> targets, int visible, ExpressionFrame frame)
    {
        var order = new List<BoundTargetSort>(items.Count);
        foreach (OrderItem item in items)
        {
            int target = FindTarget(item.Expr, targets, visible, frame, "ORDER BY");
            RequireOrdered(targets[target].Expression.Type, item.Expr.Position);
            bool descending = IsDescending(frame.Context, item);
            if (!order.Exists(o => o.Target == target))
            {
                order.Add(new BoundTargetSort(target, descending, NullsFirst(frame.Context, item, descending))
                {
                    Collation = CollationOf(item),
                });
            }
        }

        return order;
    }

    public static BoundSortKey[] BindSortKeys(IReadOnlyList<OrderItem> items, ExpressionFrame frame)
    {
        var keys = new BoundSortKey[items.Count];
        for (int i = 0; i < keys.Length; i++)
        {
            BoundExpression key = Coercion.ResolveUnknown(frame.Context, ExpressionBinder.Bind(items[i].Expr, frame));
            RequireOrdered(key.Type, items[i].Expr.Position);
            bool descending = IsDescending(frame.Context, items[i]);
            key = Collations.ForOrder(frame.Context, [key], items[i].Position, CollationOf(items[i]))[0];
            keys[i] = new BoundSortKey(key, descending, NullsFirst(frame.Context, items[i], descending));
        }

        return keys;
    }

    /// <summary>The collation that the item itself asks for. The operators for patterns compare code points.</summary>
    private static Collation? CollationOf(OrderItem item) => item.Operator is "~<~" or "~>~" ? Collation.C
        : item.Expr is CollateExpr clause ? Collation.Find(clause.Collation.Name)
        : null;

    public static bool IsDescending(BindingContext context, OrderItem item)
    {
        context.RefuseOutsideOfViews(
            item.Operator is not (null or "<" or "<=" or ">" or ">=" or "~<~" or "~>~"), SqlStates.WrongObjectType,
            "the operator after USING is not a valid ordering operator", item.Position);
        return item.IsDescending || item.Operator is ">" or ">=" or "~>~";
    }

    /// <summary>Without NULLS FIRST or NULLS LAST, NULL sorts lowest by Picodata's rules and highest by PostgreSQL's.</summary>
    public static bool NullsFirst(BindingContext context, OrderItem item, bool descending) => item.Nulls switch
    {
        NullsOrder.First => true,
        NullsOrder.Last => false,
        _ => descending == context.HasPostgresRules,
    };

    public static void RequireOrdered(SqlType type, int position, string need = "ordering")
    {
        if (type != SqlType.Record && !OperatorTable.IsOrdered(type))
        {
            throw Error(SqlStates.UndefinedFunction, $"could not identify an {need} operator for type {TypeNames.Display(type)}", position);
        }
    }

    /// <summary>Finds the target that a key names by position, alias or expression. Adds a hidden target if there is none.</summary>
    public static int FindTarget(Expr key, List<BoundTarget> targets, int visible, ExpressionFrame frame, string clause)
    {
        if (key is LiteralExpr { Value.Kind: DatumKind.Int } literal)
        {
            return Ordinal(literal, visible, clause);
        }

        if (key is LiteralExpr other && other.Type != SqlType.Unknown)
        {
            throw Error(SqlStates.SyntaxError, $"non-integer constant in {clause}", key.Position);
        }

        if (key is ColumnExpr { Parts: [var name] } && FindAlias(name, targets, visible, key.Position, clause) is { } place)
        {
            return place;
        }

        BoundExpression e = Coercion.ResolveUnknown(frame.Context, ExpressionBinder.Bind(key, frame));
        foreach (BoundExpression form in (ReadOnlySpan<BoundExpression>)[e, Collations.WithoutClause(e)])
        {
            if (targets.FindIndex(target => target.Expression.Equals(form)) is >= 0 and var found)
            {
                return found;
            }
        }

        e = Collations.WithoutClause(e);
        targets.Add(new BoundTarget(e, new ResultColumn("?column?", e.Type), true));
        return targets.Count - 1;
    }

    public static int Ordinal(LiteralExpr literal, int visible, string clause)
    {
        long place = literal.Value.AsInt;
        return place >= 1 && place <= visible
            ? (int)place - 1
            : throw Error(SqlStates.InvalidColumnReference, $"{clause} position {place} is not in select list", literal.Position);
    }

    public static int? FindAlias(string name, List<BoundTarget> targets, int visible, int position, string clause)
    {
        int? found = null;
        for (int i = 0; i < visible; i++)
        {
            if (targets[i].Column.Name != name)
            {
                continue;
            }

            if (found is { } first && !targets[first].Expression.Equals(targets[i].Expression))
            {
                throw Error(SqlStates.AmbiguousColumn, $"{clause} \"{name}\" is ambiguous", position);
            }

            found ??= i;
        }

        return found;
    }
}
