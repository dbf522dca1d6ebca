using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>Writes <c>NOT IN (subquery)</c> for a fragment. Without NULLs on either side it is an ordinary anti-join.</summary>
internal static class NotInJoins
{
    public static bool MayMeetNull(HashJoinNode join) => MayBeNull(join.Left, join.LeftKeys[0]) || MayBeNull(join.Right, join.RightKeys[0]);

    /// <summary>Returns null when a key cannot be written.</summary>
    /// <param name="right">Rows that every place has.</param>
    public static PlacedRows? Write(HashJoinNode join, PlacedRows left, PlacedRows right, FragmentText text) =>
        text.Of(Conditions.Bare(left.Over(join.LeftKeys[0]))) is { } value
        && text.Of(Conditions.Bare(right.Over(join.RightKeys[0]))) is { } listed
            ? left with { Conditions = [.. left.Conditions, $"{value} NOT IN (SELECT {listed} {right.FromWhere})"] }
            : null;

    /// <param name="value">Over the node's row.</param>
    private static bool MayBeNull(PlanNode node, BoundExpression value)
    {
        Core.StackGuard.Check();
        return Conditions.Bare(value) is not BoundSlot slot || node switch
        {
            TableScanNode scan => scan.Table.Columns[scan.Ordinals[slot.Slot]].IsNullable,
            FilterNode filter => MayBeNull(filter.Input, slot),
            ProjectNode project => MayBeNull(project.Input, project.Outputs[slot.Slot].Expression),
            _ => true,
        };
    }
}
