using Picodata.Core;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds one SELECT, clause by clause.</summary>
internal static class SelectBinder
{
    /// <summary>PostgreSQL's limit. The protocol counts columns in 16 bits.</summary>
    private const int MostTargets = 1664;

    public static BoundQuery Bind(SelectBody body, Query syntax, Scope parent, bool resolveUnknown, IReadOnlyList<BoundCte> ctes)
    {
        if (body.Into is { } into)
        {
            throw Error(SqlStates.SyntaxError, "SELECT ... INTO is not allowed here", into.Position);
        }

        var scope = new Scope(parent);
        BoundSource? from = FromBinder.Bind(body.From, scope);
        BoundExpression? where = ExpressionBinder.BindWhere(body.Where, scope);
        var frame = new ExpressionFrame(scope, "SELECT")
        {
            AllowAggregates = true,
            AllowWindows = true,
            AllowSets = true,
            Windows = WindowBinder.NamedWindows(body),
        };
        scope.Aggregates = [];
        scope.Subqueries = body.GroupBy.Count > 0 || body.IsDistinct ? [] : null;
        List<BoundTarget> targets = SelectListBinder.Bind(body.Items, frame, resolveUnknown);
        if (targets.Count > MostTargets)
        {
            throw Error(SqlStates.TooManyColumns, $"target lists can have at most {MostTargets} entries", 0);
        }

        int visible = targets.Count;
        WindowBinder.NoteWindows(body, frame);
        var grouping = new Grouping();
        GroupByBinder.Bind(body, scope, targets, grouping);
        BoundExpression? having = BindHaving(body, scope, frame);
        List<int> distinctOn =
            [.. body.DistinctOn.Select(e => OrderByBinder.FindTarget(e, targets, visible, frame, "DISTINCT ON")).Distinct()];
        List<BoundTargetSort> order = OrderByBinder.Bind(syntax.OrderBy, targets, visible, frame);
        CheckDistinct(body, targets, visible, distinctOn, order);
        if (frame.HasSets)
        {
            CheckConditionalSets(parent.Context, targets, body.Position);
        }

        List<OuterAggregate> outerAggregates = scope.Aggregates;
        scope.Aggregates = null;
        bool isGrouped = frame.HasAggregates || outerAggregates.Count > 0 || body.GroupBy.Count > 0 || having is not null;
        if (isGrouped)
        {
            GroupingRules.Check(from, [.. targets.Select(t => t.Expression), .. outerAggregates.Select(a => a.Call)], having, grouping);
            scope.Context.Uses.GroupingKeys.AddRange(scope.Context.IsInView ? [] : grouping.PrimaryKeys);
        }

        var select = new BoundSelect
        {
            Targets = targets,
            From = from,
            Where = where,
            GroupBy = grouping.Keys,
            GroupingSets = grouping.Sets,
            IsGrouped = isGrouped,
            Having = having,
            OuterAggregates = outerAggregates,
            IsDistinct = body.IsDistinct && distinctOn.Count == 0,
            DistinctOn = distinctOn,
            HasWindows = frame.HasWindows,
            HasSetReturning = frame.HasSets,
        };
        return WithLimitAndLocks(select, syntax, scope, ctes, order);
    }

    private static BoundQuery WithLimitAndLocks(
        BoundSelect select, Query syntax, Scope scope, IReadOnlyList<BoundCte> ctes, List<BoundTargetSort> order)
    {
        bool mergesRows = select.IsGrouped || select.IsDistinct || select.DistinctOn.Count > 0;
        return new BoundQuery
        {
            Body = select,
            Ctes = ctes,
            OrderBy = order,
            Limit = QueryBinder.BindLimit(syntax.Limit, scope, "LIMIT"),
            Offset = QueryBinder.BindLimit(syntax.Offset, scope, "OFFSET"),
            WithTies = syntax.WithTies,
            LockedTables = LockingBinder.Bind(scope.Context, syntax.Locking, select.From, mergesRows),
            LockWait = syntax.Locking.Count == 0 ? RowLockWait.Wait : (RowLockWait)(int)syntax.Locking.Max(l => l.Wait),
            LockMode = LockingBinder.LockModeOf(syntax.Locking),
        };
    }

    private static BoundExpression? BindHaving(SelectBody body, Scope scope, ExpressionFrame frame)
    {
        if (body.Having is null)
        {
            return null;
        }

        var inner = new ExpressionFrame(scope, "HAVING") { AllowAggregates = true };
        BoundExpression having = ExpressionBinder.BindCondition(body.Having, inner, "HAVING");
        frame.HasAggregates |= inner.HasAggregates;
        return having;
    }

    /// <summary>
    /// Refuses set-returning calls in CASE and COALESCE. They run before the enclosing expression, so no condition can skip them.
    /// </summary>
    private static void CheckConditionalSets(BindingContext context, List<BoundTarget> targets, int position) =>
        context.RefuseOutsideOfViews(
            targets.Exists(target => ExpressionRewriter.Any(
                target.Expression,
                node => node is BoundCase or BoundCoalesce && ExpressionRewriter.Any(node, part => part is BoundSetReturning))),
            SqlStates.FeatureNotSupported, "set-returning functions are not allowed in CASE or COALESCE", position);

    private static void CheckDistinct(
        SelectBody body, List<BoundTarget> targets, int visible, List<int> distinctOn, List<BoundTargetSort> order)
    {
        if (!body.IsDistinct)
        {
            return;
        }

        if (distinctOn.Count > 0)
        {
            for (int i = 0; i < Math.Min(order.Count, distinctOn.Count); i++)
            {
                if (!distinctOn.Contains(order[i].Target))
                {
                    throw Error(
                        SqlStates.InvalidColumnReference, "SELECT DISTINCT ON expressions must match initial ORDER BY expressions",
                        body.DistinctOn[0].Position);
                }
            }

            return;
        }

        if (targets.Count > visible)
        {
            throw Error(
                SqlStates.InvalidColumnReference, "for SELECT DISTINCT, ORDER BY expressions must appear in select list", body.Position);
        }

        foreach (BoundTarget target in targets)
        {
            OrderByBinder.RequireOrdered(
                target.Expression.Type == SqlType.Unknown ? SqlType.Text : target.Expression.Type, body.Position, "equality");
        }
    }
}
