using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds a query: its WITH clause, its body, and the ORDER BY and LIMIT around the body.</summary>
internal static class QueryBinder
{
    /// <param name="resolveUnknown">False where the caller gives untyped output columns their type (set operations, INSERT).</param>
    public static BoundQuery Bind(BindingContext context, Query syntax, Scope? parent, bool resolveUnknown)
    {
        context.Statement.Enter(syntax.Position);
        context.RefuseOutsideOfViews(
            syntax is { WithTies: true, OrderBy.Count: 0 }, SqlStates.SyntaxError, "WITH TIES cannot be specified without ORDER BY clause",
            syntax.Position);
        context.RefuseOutsideOfViews(
            syntax.WithTies && syntax.Locking.Any(clause => clause.Wait == LockWait.SkipLocked), SqlStates.SyntaxError,
            "SKIP LOCKED and WITH TIES cannot be used together", syntax.Position);
        var scope = new Scope(context, parent);
        IReadOnlyList<BoundCte> ctes = syntax.With is null ? [] : WithBinder.Bind(syntax.With, scope);
        BoundQuery query = syntax.Body is SelectBody select
            ? SelectBinder.Bind(select, syntax, scope, resolveUnknown, ctes)
            : BindOrdered(syntax, scope, resolveUnknown, ctes);
        query = syntax.OrderBy.Count == 0 ? query : CollatedOrder.Apply(context, query, syntax.OrderBy[0].Position);
        context.Notes?.Queries[syntax] = query;
        context.Statement.Leave();
        return query;
    }

    public static BoundBody BindBody(QueryBody body, Scope scope, bool resolveUnknown) => body switch
    {
        ValuesBody values => ValuesBinder.Bind(ValuesBinder.WithStarsSpread(values, scope), scope, resolveUnknown),
        Parsing.SetBody set => SetOperationBinder.Bind(set, scope),
        _ => throw Error(SqlStates.SyntaxError, "unexpected query", body.Position),
    };

    public static BoundExpression? BindLimit(Expr? e, Scope scope, string word)
    {
        if (e is null)
        {
            return null;
        }

        BoundExpression bound = ExpressionBinder.Bind(e, new ExpressionFrame(scope, word));
        if (ExpressionRewriter.Any(bound, n => n is BoundColumn column && scope.Ranges.Contains(column.Range)))
        {
            throw Error(SqlStates.InvalidColumnReference, $"argument of {word} must not contain variables", e.Position);
        }

        return Coercion.To(scope.Context, bound, SqlType.Int8, -1, CastContext.Assignment, e.Position);
    }

    /// <summary>Binds VALUES, a set operation or a query in parentheses. Their ORDER BY sees only output columns.</summary>
    private static BoundQuery BindOrdered(Query syntax, Scope scope, bool resolveUnknown, IReadOnlyList<BoundCte> ctes)
    {
        BindingContext context = scope.Context;
        bool isBare = syntax.OrderBy.Count == 0 && syntax.Limit is null && syntax.Offset is null && ctes.Count == 0
            && syntax.Locking.Count == 0;
        if (syntax.Body is NestedBody nested && isBare)
        {
            return Bind(context, nested.Query, scope, resolveUnknown);
        }

        if (syntax.Locking.Count > 0)
        {
            throw Error(
                SqlStates.FeatureNotSupported, "FOR UPDATE is not allowed with UNION/INTERSECT/EXCEPT, VALUES or a bracketed query",
                syntax.Locking[0].Position);
        }

        BoundBody body = syntax.Body is NestedBody inner
            ? QueryOutputs.Wrap(Bind(context, inner.Query, scope, resolveUnknown))
            : BindBody(syntax.Body, scope, resolveUnknown);
        if (syntax.OrderBy.Count > 0 && body is BoundValues)
        {
            body = QueryOutputs.Wrap(new BoundQuery { Body = body });
        }

        var order = new List<BoundTargetSort>();
        foreach (OrderItem item in syntax.OrderBy)
        {
            int target = FindOutput(body, item.Expr);
            bool descending = OrderByBinder.IsDescending(context, item);
            OrderByBinder.RequireOrdered(body.Targets[target].Column.Type, item.Expr.Position);
            order.Add(new BoundTargetSort(target, descending, OrderByBinder.NullsFirst(context, item, descending)));
        }

        return new BoundQuery
        {
            Body = body,
            Ctes = ctes,
            OrderBy = order,
            Limit = BindLimit(syntax.Limit, scope, "LIMIT"),
            Offset = BindLimit(syntax.Offset, scope, "OFFSET"),
            WithTies = syntax.WithTies,
        };
    }

    private static int FindOutput(BoundBody body, Expr key)
    {
        if (key is LiteralExpr { Value.Kind: DatumKind.Int } literal)
        {
            long place = literal.Value.AsInt;
            return place >= 1 && place <= body.Targets.Count
                ? (int)place - 1
                : throw Error(SqlStates.InvalidColumnReference, $"ORDER BY position {place} is not in select list", key.Position);
        }

        if (key is ColumnExpr { Parts: [var name] })
        {
            for (int i = 0; i < body.Targets.Count; i++)
            {
                if (body.Targets[i].Column.Name == name)
                {
                    return i;
                }
            }

            throw Error(SqlStates.UndefinedColumn, $"column \"{name}\" does not exist", key.Position);
        }

        throw Error(
            SqlStates.FeatureNotSupported, "invalid UNION/INTERSECT/EXCEPT ORDER BY clause", key.Position,
            "Add the expression/function to every SELECT, or move the UNION into a FROM clause.");
    }
}
