using Picodata.Core;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds the constructs that look like calls but have no function: COALESCE, GREATEST, LEAST, NULLIF and GROUPING.</summary>
internal static class SpecialFormBinder
{
    public static BoundExpression? TryBind(FunctionCallExpr x, string name, ExpressionFrame frame)
    {
        switch (name)
        {
            case "coalesce":
                (BoundExpression[] items, SqlType type) = BindCommon(x, frame, "COALESCE");
                return items.Length == 1 ? items[0] : new BoundCoalesce(items, type);
            case "greatest" or "least":
                (items, type) = BindCommon(x, frame, name.ToUpperInvariant());
                items = Collations.ForOrder(frame.Context, items, x.Position);
                return Collations.Unwrap(frame.Context, new BoundGreatest(items, name == "least", items[0].Type), type);
            case "nullif" when x.Arguments.Count == 2:
                return BindNullIf(x, frame);
            case "grouping" when x.Arguments.Count > 0:
                return BindGrouping(x, frame);
            default:
                return JsonRecordBinder.MakesRowsOfJson(x) ? JsonRecordBinder.Bind(x, null, frame) : null;
        }
    }

    private static (BoundExpression[] Items, SqlType Type) BindCommon(FunctionCallExpr x, ExpressionFrame frame, string construct)
    {
        BoundExpression[] items = CallBinder.BindArguments(x, frame);
        if (items.Length == 0)
        {
            throw Error(SqlStates.SyntaxError, $"{construct} needs at least one argument", x.Position);
        }

        SqlType type = Coercion.CommonType(items, construct, x.Position);
        return (Coercion.AllTo(frame.Context, items, type, x.Position), type);
    }

    private static BoundNullIf BindNullIf(FunctionCallExpr x, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        BoundExpression value = ExpressionBinder.Bind(x.Arguments[0], frame), other = ExpressionBinder.Bind(x.Arguments[1], frame);
        if (value.Type == SqlType.Unknown)
        {
            value = Coercion.Implicit(context, value, other.Type == SqlType.Unknown ? SqlType.Text : other.Type, x.Position);
        }

        var local = new BoundLocal(value.Type);
        BoundExpression equal = OperatorBinder.Make(context, "=", local, other, x.Position);
        if (equal is BoundComparison { Left: BoundCast { Type: var compared } } && compared.Category == 'N')
        {
            // If the comparison converts a number, the result is the converted number.
            value = Coercion.Implicit(context, value, compared, x.Position);
            local = new BoundLocal(compared);
            equal = OperatorBinder.Make(context, "=", local, other, x.Position);
        }

        return new BoundNullIf(value, local, equal);
    }

    private static BoundExpression BindGrouping(FunctionCallExpr x, ExpressionFrame frame)
    {
        if (x.Arguments.Count > 31)
        {
            throw Error(SqlStates.TooManyArguments, "GROUPING must have fewer than 32 arguments", x.Position);
        }

        BoundExpression[] arguments = CallBinder.BindArguments(x, frame);
        return AggregateBinder.Place(new BoundGrouping(arguments, x.Position), frame, x.Position);
    }
}
