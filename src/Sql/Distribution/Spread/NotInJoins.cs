using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>Writes <c>NOT IN (subquery)</c> for a fragment. Without NULLs on either side it is an ordinary anti-join.</summary>
internal static class NotInJoins
{
    public static bool MayMeetNull(HashJoinNode join) => MayBeNull(join.Left, join.LeftKeys[0]) || MayBeNull(join.Right, join.RightKeys[0]);

    /// <summary>Returns null when a key cannot be written.</summary>
    /// <param name="right">Rows that every place has.</param>
    public static PlacedRows? Write(HashJoinNode join, PlacedRows left, PlacedRows right, FragmentText text)
    {
        (BoundExpression value, BoundExpression listed) = (left.Over(join.LeftKeys[0]), right.Over(join.RightKeys[0]));

        // The place chooses the operator again, so the comparison has to keep its meaning as a whole.
        (int, int, int) mark = text.Mark();
        bool isSame = text.Of(new BoundComparison(ComparisonOperator.Equal, value, listed)) is not null;
        text.BackTo(mark);
        return isSame && text.Of(Conditions.Bare(value)) is { } sought && text.Of(Conditions.Bare(listed)) is { } column
            ? left with { Conditions = [.. left.Conditions, $"{sought} NOT IN (SELECT {column} {right.FromWhere})"] }
            : null;
    }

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
