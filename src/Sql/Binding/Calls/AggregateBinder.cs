using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>
/// Binds calls of aggregates and assigns each to its query. An aggregate belongs to the nearest query whose columns it reads; a subquery of
/// that query sees it as an outer column.
/// </summary>
internal static class AggregateBinder
{
    public static BoundExpression Make(FunctionCallExpr x, ResolvedFunction function, BoundExpression[] arguments, ExpressionFrame frame)
    {
        IReadOnlyList<BoundSortKey> order = OrderByBinder.BindSortKeys(x.OrderBy, frame);
        BoundExpression? filter = x.Filter is null ? null : ExpressionBinder.BindCondition(x.Filter, frame, "FILTER");
        frame.Context.RefuseOutsideOfViews(
            x.IsDistinct && order.Select(key => Conditions.Bare(Collations.Inside(key.Expression).Value))
                .Any(key => !arguments.Any(argument => Conditions.Bare(argument).Equals(key))),
            SqlStates.InvalidColumnReference, "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list",
            x.Position);
        if (x.IsDistinct && arguments.Length > 0 && !OperatorTable.IsOrdered(arguments[0].Type))
        {
            throw Error(
                SqlStates.UndefinedFunction, $"could not identify an equality operator for type {TypeNames.Display(arguments[0].Type)}",
                x.Position);
        }

        // DISTINCT alone sorts the values that an aggregate collects.
        if (x.IsDistinct && order.Count == 0 && function.Name.EndsWith("_agg", StringComparison.Ordinal)
            && Collations.ForOrder(frame.Context, [arguments[0]], x.Position) is [var sorted] && sorted.Type == SqlType.Collated)
        {
            order = [new BoundSortKey(sorted, Descending: false, NullsFirst: false)];
        }

        return Place(new BoundAggregate(function, arguments, x.IsDistinct, order, filter, function.ResultType), frame, x.Position);
    }

    /// <summary>Binds <c>rank(a, b) WITHIN GROUP (ORDER BY x, y)</c> and the other hypothetical-set aggregates.</summary>
    public static BoundExpression BindHypothetical(FunctionCallExpr x, ExpressionFrame frame)
    {
        BoundExpression[] values = CallBinder.BindArguments(x, frame);
        BoundSortKey[] order = OrderByBinder.BindSortKeys(x.OrderBy, frame);
        if (values.Length != order.Length)
        {
            throw Error(
                SqlStates.UndefinedFunction, $"{x.Name.Name} needs one argument for each of its {order.Length} ordering columns",
                x.Position);
        }

        for (int i = 0; i < values.Length; i++)
        {
            BoundExpression[] pair = [Collations.Inside(order[i].Expression).Value, values[i]];
            pair = Coercion.AllTo(frame.Context, pair, Coercion.CommonType(pair, "WITHIN GROUP", x.Position), x.Position);
            pair = Collations.ForOrder(frame.Context, pair, x.Position);
            (order[i], values[i]) = (order[i] with { Expression = pair[0] }, pair[1]);
        }

        ResolvedFunction function = HypotheticalRanks.Resolve(x.Name.Name, order);
        CheckOrderedSet(x, function);
        BoundExpression? filter = x.Filter is null ? null : ExpressionBinder.BindCondition(x.Filter, frame, "FILTER");
        var call = new BoundAggregate(
            function, [.. values, .. order.Select(key => key.Expression)], false, order, filter, function.ResultType);
        return Place(call, frame, x.Position);
    }

    public static void CheckOrderedSet(FunctionCallExpr x, ResolvedFunction function)
    {
        string? wrong = (x.IsWithinGroup, function.Definition.IsOrderedSet) switch
        {
            (true, false) when function.Kind != FunctionKind.Aggregate =>
                $"WITHIN GROUP specified, but {function.Name} is not an aggregate function",
            (true, false) => $"{function.Name} is not an ordered-set aggregate, so it cannot have WITHIN GROUP",
            (false, true) => $"WITHIN GROUP is required for ordered-set aggregate {function.Name}",
            (true, true) when x.IsDistinct => "cannot use DISTINCT with WITHIN GROUP",
            (true, true) when x.Over is not null => $"OVER is not supported for ordered-set aggregate {function.Name}",
            _ => null,
        };
        if (wrong is not null)
        {
            throw Error(SqlStates.WrongObjectType, wrong, x.Position);
        }
    }

    /// <summary>Assigns an aggregate or GROUPING call to its query. Returns the expression that replaces it where it was written.</summary>
    public static BoundExpression Place(BoundExpression call, ExpressionFrame frame, int position)
    {
        string kind = call is BoundGrouping ? "grouping operations" : "aggregate functions";
        var read = new HashSet<BoundRange>();
        QueryWalker.VisitExpression(call, node => _ = node is BoundColumn column && read.Add(column.Range));
        Scope? nearest = frame.Scope;
        while (nearest is not null && !read.Any(nearest.Gives))
        {
            nearest = nearest.Parent;
        }

        Scope owner = nearest ?? frame.Scope;
        if (ReadsOuterAggregate(call, owner)
            || ExpressionRewriter.Any(call, node => !ReferenceEquals(node, call) && node is BoundAggregate))
        {
            throw Error(SqlStates.GroupingError, "aggregate function calls cannot be nested", position);
        }

        if (owner == frame.Scope)
        {
            frame.HasAggregates = true;
            return frame.AllowAggregates
                ? call
                : throw Error(SqlStates.GroupingError, $"{kind} are not allowed in {frame.Place}", position);
        }

        if (owner.Aggregates is null)
        {
            throw Error(
                SqlStates.GroupingError,
                $"{kind} are allowed only in the select list, HAVING and ORDER BY of the query whose columns they read", position);
        }

        var value = new BoundColumn(new BoundRange("", [new RangeColumn("aggregate", call.Type)]), 0, call.Type);
        owner.Aggregates.Add(new OuterAggregate(value, call));
        return value;
    }

    public static bool ReadsOuterAggregate(BoundExpression expression, Scope owner)
    {
        bool found = false;
        if (owner.Aggregates is { Count: > 0 } aggregates)
        {
            QueryWalker.VisitExpression(expression, node => found |= aggregates.Exists(aggregate => aggregate.Column.Equals(node)));
        }

        return found;
    }
}
