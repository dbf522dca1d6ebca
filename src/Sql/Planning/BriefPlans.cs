using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>
/// Tells plans whose run is a matter of microseconds whatever the tables hold: one row of each of a few tables by its whole key, or one
/// row inserted, and expressions whose cost does not depend on values.
/// Such statements may run on threads that serve many sessions.
/// </summary>
internal static class BriefPlans
{
    /// <summary>A plan with more joins takes too long to make again.</summary>
    private const int MostJoins = 3;

    private static readonly string[] ControlWords = ["begin", "commit", "end", "rollback", "start", "savepoint", "release", "set local"];

    /// <summary>True for a short text that begins as a transaction command or SET LOCAL does. These have no plan to keep, and are parsed at every use.</summary>
    public static bool IsBriefCommand(string sql)
    {
        foreach (string word in sql.Length <= 100 ? ControlWords : [])
        {
            if (sql.StartsWith(word, StringComparison.OrdinalIgnoreCase))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True when every node is of the brief kinds.</summary>
    public static bool IsBrief(PlanNode root)
    {
        int joins = 0;
        return IsBrief(root, ref joins);
    }

    /// <summary>Each brief node gives one row at most.</summary>
    private static bool IsBrief(PlanNode node, ref int joins)
    {
        StackGuard.Check();
        return node switch
        {
            OneRowNode => true,
            ProjectNode n => IsBrief(n.Input, ref joins) && AreBrief(n.Outputs),
            FilterNode n => IsBrief(n.Input, ref joins) && IsBrief(n.Condition),
            LimitNode { TieKeys: null } n => IsBrief(n.Input, ref joins) && IsBrief(n.Count) && IsBrief(n.Offset),
            LockRowsNode n => IsBrief(n.Input, ref joins),
            MaterialiseNode n => IsBrief(n.Input, ref joins),
            IndexLookupJoinNode { Index.IsUnique: true } n => n.Key.Count == n.Index.Parts.Count && ++joins <= MostJoins
                && IsBrief(n.Left, ref joins) && AreBrief(n.Key) && IsBrief(n.Condition),
            NestedLoopJoinNode { Kind: not (JoinKind.Right or JoinKind.Full) } n => ++joins <= MostJoins && IsBrief(n.Left, ref joins)
                && IsBrief(n.Right, ref joins) && IsBrief(n.Condition) && AreBrief(n.Bindings.Select(binding => binding.Value)),
            PointGetNode n => AreBrief(n.Key) && IsBrief(n.Filter),
            InsertNode { Source: OneRowNode } n => AreBrief(n.Values) && IsBrief(n.Conflict) && AreBrief(n.Checks) && AreBrief(n.Returning),
            PointUpdateNode n => AreBrief(n.Key) && IsBrief(n.Filter) && AreBrief(n.Assignments) && AreBrief(n.Checks) && AreBrief(n.Returning),
            PointDeleteNode n => AreBrief(n.Key) && IsBrief(n.Filter) && AreBrief(n.Returning),
            _ => false,
        };
    }

    private static bool IsBrief(ConflictClause conflict) => AreBrief(conflict.Assignments) && IsBrief(conflict.Where);

    private static bool AreBrief(IEnumerable<PlanOutput> outputs) => outputs.All(output => IsBrief(output.Expression));

    private static bool AreBrief(IEnumerable<BoundAssignment> assignments) => assignments.All(assignment => IsBrief(assignment.Value));

    private static bool AreBrief(IEnumerable<BoundCheck> checks) => checks.All(check => IsBrief(check.Condition));

    private static bool AreBrief(IEnumerable<BoundExpression> expressions) => expressions.All(IsBrief);

    private static bool IsBrief(BoundExpression? expression) => expression is null || !ExpressionRewriter.Any(expression, IsLong);

    private static bool IsLong(BoundExpression expression) => expression switch
    {
        BoundConstant or BoundParameter or BoundColumn or BoundSlot or BoundLocal or BoundExecParameter => false,
        BoundComparison or BoundDistinctFrom or BoundAnd or BoundOr or BoundNot or BoundIsNull or BoundIsBool => false,
        BoundCase or BoundCoalesce or BoundGreatest or BoundNullIf or BoundInList or BoundRelabel => false,
        BoundCast cast => !(IsFixed(cast.Operand.Type) || IsFixed(cast.Type)),
        BoundCall call => !IsBriefCall(call),
        _ => true,
    };

    /// <summary>Calls over values of fixed length, none of which can wait; and the sequence of an identity column.</summary>
    private static bool IsBriefCall(BoundCall call) =>
        call.Function.Name == "nextval"
        || (call.Function.Definition.Volatility != Functions.Volatility.Volatile && IsFixed(call.Type) && call.Arguments.All(argument => IsFixed(argument.Type)));

    private static bool IsFixed(Core.SqlType type) => type.Length > 0;
}
