using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Which clauses and arguments the calls of aggregates, window functions and set-returning functions may have.
public sealed partial class Binder
{
    /// <summary>Refuses a form that has no defined answer. A stored view may be older than the rule, and stays readable.</summary>
    private void RefuseOutsideOfViews(bool isWrong, string state, string message, int position)
    {
        if (isWrong && openViews.Count == 0)
        {
            throw Error(state, message, position);
        }
    }

    private void CheckCallClauses(FunctionCallExpr x, ResolvedFunction function, BoundExpression[] arguments)
    {
        if (function.Kind == FunctionKind.Scalar)
        {
            return;
        }

        RefuseOutsideOfViews(
            function.Kind == FunctionKind.Set && (x.IsDistinct || x.OrderBy.Count > 0 || x.Filter is not null || x.IsStar),
            SqlStates.WrongObjectType, $"{function.Name} is not an aggregate function", x.Position);
        RefuseOutsideOfViews(
            x.Over is not null && x.OrderBy.Count > 0, SqlStates.FeatureNotSupported, "aggregate ORDER BY is not implemented for window functions", x.Position);
        RefuseOutsideOfViews(
            x.Over is not null && arguments.Any(argument => ExpressionRewriter.Any(argument, node => node is BoundWindowCall)),
            SqlStates.WindowingError, "window function calls cannot be nested", x.Position);
    }

    /// <summary>Set-returning calls run before the expression around them, so a condition cannot keep them from it.</summary>
    private void CheckConditionalSets(List<BoundTarget> targets, int position) => RefuseOutsideOfViews(
        targets.Exists(target => ExpressionRewriter.Any(
            target.Expression, node => node is BoundCase or BoundCoalesce && ExpressionRewriter.Any(node, part => part is BoundSetReturning))),
        SqlStates.FeatureNotSupported, "set-returning functions are not allowed in CASE or COALESCE", position);

    /// <summary><c>rank(a, b) WITHIN GROUP (ORDER BY x, y)</c> and its kin.</summary>
    private BoundExpression BindHypothetical(FunctionCallExpr x, ExpressionFrame frame)
    {
        BoundExpression[] values = BindArguments(x, frame);
        BoundSortKey[] order = BindSortKeys(x.OrderBy, frame);
        if (values.Length != order.Length)
        {
            throw Error(SqlStates.UndefinedFunction, $"{x.Name.Name} needs one argument for each of its {order.Length} ordering columns", x.Position);
        }

        for (int i = 0; i < values.Length; i++)
        {
            BoundExpression[] pair = [order[i].Expression, values[i]];
            pair = CoerceAll(pair, CommonType(pair, "WITHIN GROUP", x.Position), x.Position);
            (order[i], values[i]) = (order[i] with { Expression = pair[0] }, pair[1]);
        }

        ResolvedFunction function = HypotheticalRanks.Resolve(x.Name.Name, order);
        CheckOrderedSet(x, function);
        BoundExpression? filter = x.Filter is null ? null : CoerceBool(BindExpression(x.Filter, frame), "FILTER", x.Filter.Position);
        var call = new BoundAggregate(function, [.. values, .. order.Select(key => key.Expression)], false, order, filter, function.ResultType);
        return PlaceAggregate(call, frame, x.Position);
    }

    /// <summary>The type of the distance in a RANGE frame over a key; 0A000 where there is none.</summary>
    private SqlType RangeOffsetType(SqlType key, SqlType offset, int position)
    {
        SqlType type = key.Category is 'D' or 'T' ? SqlType.Interval : key.IsInteger ? SqlType.Int8 : key.Kind == DatumKind.Double ? SqlType.Float8 : key;
        RefuseOutsideOfViews(
            key.Category is not ('D' or 'T' or 'N') || (offset != SqlType.Unknown && offset != type && CastTable.Find(offset, type, CastContext.Implicit) is null),
            SqlStates.FeatureNotSupported,
            $"RANGE with offset PRECEDING/FOLLOWING is not supported for column type {TypeNames.Display(key)} and offset type {TypeNames.Display(offset)}",
            position);
        return type;
    }
}
