using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Plans;

/// <summary>Tells which kinds of functions a plan calls, with all its inputs and subqueries.</summary>
internal static class PlanCalls
{
    public static bool IsVolatile(BoundExpression expression) => Any(expression, IsVolatile, _ => true);

    /// <summary>True when a second run, or a row too many, may change something. A random value or the time does not count.</summary>
    public static bool HasEffects(PlanNode node) =>
        Any(node, function => IsVolatile(function) && !SessionCalls.IsHarmless(function.Definition), _ => true)
        || LocksPerRow(node, isCorrelated: false);

    /// <summary>True when a volatile stored function may run between two rows. One in FROM that needs no row runs before them.</summary>
    public static bool RunsRoutineBetweenRows(PlanNode node) => Any(
        node,
        function => IsVolatile(function) && function.Definition.StoredCall is not null,
        part => part is not FunctionScanNode
            || ExpressionsOf(part).Any(argument => ExpressionRewriter.Any(argument, value => value is BoundExecParameter)));

    private static bool IsVolatile(ResolvedFunction function) => function.Volatility == Volatility.Volatile;

    private static bool LocksPerRow(PlanNode node, bool isCorrelated) => StackGuard.Checked(node) switch
    {
        LockRowsNode when isCorrelated => true,
        _ => node.Children.Any(child => LocksPerRow(child, isCorrelated || IsLateral(child, node)))
            || NodeExpressions.SubqueriesOf(node).Any(inner => LocksPerRow(inner.Plan, isCorrelated || inner.Bindings.Count > 0)),
    };

    private static bool IsLateral(PlanNode input, PlanNode node) =>
        node is NestedLoopJoinNode { Bindings.Count: > 0 } join && ReferenceEquals(input, join.Right);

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
