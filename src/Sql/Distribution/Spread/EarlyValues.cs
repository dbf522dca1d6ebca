using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>Tells the parts of an expression that become a fragment's parameters. The coordinator computes them before any row.</summary>
internal static class EarlyValues
{
    /// <summary>True for a part that is the same for all rows, and that only the coordinator can know.</summary>
    public static bool Include(BoundExpression part) =>
        part is BoundConstant or BoundParameter or BoundExecParameter or BoundField { Record: BoundParameter }
        || ((IsStable(part) || IsStableChoice(part) || IsPadding(part)) && IsFixed(part));

    /// <summary>True when such a part may fail, and a CASE or COALESCE would spare some rows its computation.</summary>
    public static bool MayFailInVain(BoundExpression expression) => ExpressionRewriter.Any(expression, part =>
        Spared(part).Any(branch => ExpressionRewriter.Any(branch, inner => MayFail(inner) && IsFixed(inner))) && !Include(part));

    private static bool IsStable(BoundExpression part) => part is BoundCall { Function.Volatility: Volatility.Stable };

    /// <summary>A fragment cannot write the padding of a <c>char(n)</c>. Other casts may fail, so they must wait for a row.</summary>
    private static bool IsPadding(BoundExpression part) =>
        part is BoundCast { TypeModifier: -1, Operand: BoundParameter or BoundExecParameter } cast && cast.Type == cast.Operand.Type
        && (cast.Type.Element ?? cast.Type) == SqlType.Bpchar;

    /// <summary>One with a subquery is left out, because the plan of a parameter does not get fragments of its own.</summary>
    private static bool IsStableChoice(BoundExpression part) => part is BoundCase or BoundCoalesce
        && ExpressionRewriter.Any(part, IsStable) && !ExpressionRewriter.Any(part, inner => inner is SubPlanExpression);

    private static bool IsFixed(BoundExpression part) => !PlanCalls.IsVolatile(part) && !ExpressionRewriter.Any(
        part, node => node is BoundColumn or BoundSlot or BoundAggregate or BoundWindowCall or BoundSubquery
            or SubPlanExpression { Bindings.Count: > 0 } or SubPlanExpression { Left.Count: > 0 });

    /// <summary>Arithmetic on moments is too frequent in reports to be left at the home, and fails only outside their range.</summary>
    private static bool MayFail(BoundExpression part) => IsStable(part) && !ZonedExpressions.Include(part)
        && part is BoundCall { Arguments.Count: > 0 } or BoundCall { Function.Definition.StoredCall: not null };

    private static IEnumerable<BoundExpression> Spared(BoundExpression part) => part switch
    {
        BoundCase choice =>
            choice.Whens.SelectMany(when => new[] { when.Condition, when.Result }).Skip(1).Append(choice.Else).OfType<BoundExpression>(),
        BoundCoalesce coalesce => coalesce.Operands.Skip(1),
        _ => [],
    };
}
