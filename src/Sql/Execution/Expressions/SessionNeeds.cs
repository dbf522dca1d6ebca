using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>Tells which expressions use their session. The others depend on nothing but their operands.</summary>
internal static class SessionNeeds
{
    /// <summary>Looks at one node, without its operands. User-defined types have checks and casts that may call anything.</summary>
    public static bool OfNode(BoundExpression node) => node is SubPlanExpression
        or BoundCall { Function: { Volatility: not Volatility.Immutable } or { Definition.Stored: not null } }
        or BoundCast { Cast.Volatility: not Volatility.Immutable }
        or BoundCast { Type: { Definition: not null } or { Element.Definition: not null } };

    /// <summary>False only for a query without FROM whose one expression does not use the session.</summary>
    public static bool OfPlan(PlanNode root) =>
        root is not ProjectNode { Input: OneRowNode, Outputs: [var only] } || ExpressionRewriter.Any(only.Expression, OfNode);
}
