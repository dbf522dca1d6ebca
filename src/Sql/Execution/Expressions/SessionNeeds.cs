using Picodata.Core;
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

    /// <summary>
    /// False only for a query without FROM whose one expression uses no more of the session than its clock, time zone and random numbers.
    /// </summary>
    public static bool OfPlan(PlanNode root) => root is not ProjectNode { Input: OneRowNode, Outputs: [var only] }
        || ExpressionRewriter.Any(only.Expression, node => OfNode(node) && !GivesTimeOrUuid(node));

    private static bool GivesTimeOrUuid(BoundExpression node) =>
        node is BoundCall { Function.Definition: { Stored: null, StoredCall: null } } or BoundCast { Operand.Type.Definition: null }
        && node.Type is { Definition: null, Kind: DatumKind.Date or DatumKind.Time or DatumKind.Timestamp or DatumKind.Uuid };
}
