using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>Computes a part of a scan's filter or of a projection once in an execution, when the first row needs it.</summary>
internal sealed class StatementConstant(Evaluator value, int state) : Evaluator
{
    /// <summary>True for a costly expression that has the same value for all rows, such as <c>to_tsquery('english', $1)</c>.</summary>
    public static bool Fits(BoundExpression expression) =>
        expression is BoundCall or BoundCast or BoundArray && expression.Type.Kind is DatumKind.Custom or DatumKind.Array or DatumKind.Text
        && ExpressionRewriter.Any(expression, part => part is BoundParameter || part.Type == SqlType.TsQuery)
        && !ExpressionRewriter.Any(expression, part => !IsSteady(part));

    public static bool HasTextQuery(BoundExpression expression) => ExpressionRewriter.Any(expression, part => part.Type == SqlType.TsQuery);

    public override Datum Evaluate(Datum[] row, ExecutionContext context) =>
        (Datum)(context.States[state] ??= value.Evaluate(row, context));

    private static bool IsSteady(BoundExpression part) => part switch
    {
        BoundConstant or BoundParameter or BoundRelabel or BoundArray => true,
        BoundCast cast => cast.Cast.Volatility != Volatility.Volatile,
        BoundCall { Function.Volatility: var volatility } call => volatility == Volatility.Immutable
            || (volatility == Volatility.Stable && call.Type == SqlType.TsQuery && call.Function.Definition.Stored is null),
        _ => false,
    };
}
