using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Computes immutable casts and calls of constants during binding.</summary>
internal static class ConstantFolding
{
    /// <summary>Computes an immutable cast of a constant.</summary>
    public static BoundExpression FoldCast(BindingContext context, BoundCast cast)
    {
        if (cast.Operand is not BoundConstant constant || cast.Cast.Volatility != Volatility.Immutable)
        {
            return cast;
        }

        if (constant.Value.IsNull)
        {
            return new BoundConstant(Datum.Null, cast.Type);
        }

        Datum value;
        try
        {
            value = cast.Cast.Convert(constant.Value, context.Evaluation);
            value = CastTable.ApplyModifier(cast.Type, cast.TypeModifier, value, cast.IsExplicit);
        }
        catch (DbException e) when (!RunningStatement.IsInterruption(e))
        {
            // The cast may be in a branch that is never taken, so its error is raised at run time.
            return cast;
        }

        context.Statement.Size.AddConstant(value, constant.Value);
        return new BoundConstant(value, cast.Type);
    }

    /// <summary>Computes an immutable function of constants. If it fails, the call stays, and the error is raised at run time.</summary>
    public static BoundExpression FoldCall(BindingContext context, BoundCall call)
    {
        if (call.Function.Volatility != Volatility.Immutable || call.Type == SqlType.Record || call.Function.Body is null)
        {
            return call;
        }

        var values = new Datum[call.Arguments.Count];
        for (int i = 0; i < values.Length; i++)
        {
            if (call.Arguments[i] is not BoundConstant constant)
            {
                return call;
            }

            values[i] = constant.Value;
        }

        Datum result;
        try
        {
            result = call.Function.Invoke(values, context.Evaluation);
        }
        catch (DbException e) when (!RunningStatement.IsInterruption(e))
        {
            return call;
        }

        context.Statement.Size.AddConstant(result, values);
        return new BoundConstant(result, call.Type);
    }

    /// <summary>
    /// Raises the error of a condition of constants that could not be folded. PostgreSQL does so even if no row meets it.
    /// </summary>
    public static void RaiseFailure(BindingContext context, BoundExpression? condition)
    {
        while (condition is not null)
        {
            IReadOnlyList<BoundExpression> operands = condition switch
            {
                BoundComparison comparison => [comparison.Left, comparison.Right],
                BoundCast cast => [cast.Operand],
                BoundCall { Function: { Volatility: Volatility.Immutable, Body: not null } } call => call.Arguments,
                _ => [],
            };
            BoundExpression[] open = [.. operands.Where(operand => operand is not BoundConstant)];
            if (open.Length == 0 && operands.Count > 0 && condition is BoundCall failed)
            {
                failed.Function.Invoke([.. operands.Select(operand => ((BoundConstant)operand).Value)], context.Evaluation);
            }

            condition = open is [var only] ? only : null;
        }
    }

    /// <summary>
    /// Folds a call. By Picodata's rules, arithmetic on narrow integers uses the function for bigint (see <see cref="NarrowIntegers"/>),
    /// and a constant that exceeds its type becomes a bigint.
    /// </summary>
    public static BoundExpression FoldArithmetic(BindingContext context, BoundCall call, Expr? written)
    {
        if (!NarrowArithmetic.IsChecked(call) || context.HasPostgresRules || (written is not null && HasWrittenType(written)))
        {
            return FoldCall(context, call);
        }

        BoundExpression result = FoldCall(context, NarrowArithmetic.Unchecked(call));
        return result is BoundConstant constant && !NarrowIntegers.Fits(constant.Value, call.Type)
            ? constant with { Type = SqlType.Int8 }
            : result;
    }

    /// <summary>True for a cast, and for arithmetic over casts only. In these the user has chosen the integer width.</summary>
    private static bool HasWrittenType(Expr e)
    {
        StackGuard.Check();
        return e switch
        {
            CastExpr => true,
            UnaryExpr x => HasWrittenType(x.Operand),
            BinaryExpr x => HasWrittenType(x.Right) && HasWrittenType(x.Left),
            FunctionCallExpr x => x.Arguments.Count > 0 && x.Arguments.All(HasWrittenType),
            _ => false,
        };
    }
}
