using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Plans;

/// <summary>Tells which kinds of functions a plan calls, with all its inputs and subqueries.</summary>
internal static class PlanCalls
{
    public static bool IsVolatile(BoundExpression expression) => Any(expression, IsVolatile, _ => true);

    /// <summary>True when a second run may change something. A random value or the time does not count.</summary>
    public static bool HasEffects(PlanNode node) =>
        Any(node, function => IsVolatile(function) && !SessionCalls.IsHarmless(function.Definition), _ => true);

    /// <summary>True when a volatile stored function may run between two rows. One in FROM that needs no row runs before them.</summary>
    public static bool RunsRoutineBetweenRows(PlanNode node) => Any(
        node,
        function => IsVolatile(function) && function.Definition.StoredCall is not null,
        part => part is not FunctionScanNode
            || ExpressionsOf(part).Any(argument => ExpressionRewriter.Any(argument, value => value is BoundExecParameter)));

    private static bool IsVolatile(ResolvedFunction function) => function.Volatility == Volatility.Volatile;

    private static IEnumerable<BoundExpression> ExpressionsOf(PlanNode node) => (NodeExpressions.Of(node) ?? []).OfType<BoundExpression>();

    private static bool Any(PlanNode node, Func<ResolvedFunction, bool> isMeant, Func<PlanNode, bool> counts)
    {
        IEnumerable<ResolvedFunction?> sets = StackGuard.Checked(node) switch
        {
            FunctionScanNode scan => scan.Functions.Select(function => function.SetReturning),
            ProjectSetNode project => project.Items.Select(item => item.Function),
            _ => [],
        };
        return counts(node) && (sets.OfType<ResolvedFunction>().Any(isMeant) || node.Children.Any(child => Any(child, isMeant, counts))
            || ExpressionsOf(node).Any(expression => Any(expression, isMeant, counts)));
    }

    private static bool Any(BoundExpression expression, Func<ResolvedFunction, bool> isMeant, Func<PlanNode, bool> counts) =>
        ExpressionRewriter.Any(expression, part =>
            (part is BoundCall call && isMeant(call.Function)) || (part is SubPlanExpression inner && Any(inner.Plan, isMeant, counts)));
}
