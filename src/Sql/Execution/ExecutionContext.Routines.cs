using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>
/// Rows that functions and triggers change under the statement that has called them. That statement goes by its view, so it would undo the change, or take it for
/// that of another transaction and run again without end: it fails with 27000 instead.
/// </summary>
public sealed partial class ExecutionContext
{
    /// <summary>The execution of the nearest suspended plan; null when this one is inside of none.</summary>
    internal ExecutionContext? Outer { get; set; }

    /// <summary>Of the client's statement; empty for other executions.</summary>
    internal IReadOnlyList<RelationAccess> Accesses { get; set; } = [];

    /// <summary>Functions or triggers may run, which must find the rows that were written before them.</summary>
    internal bool CallsRoutines { get; set; }

    /// <summary>Those in which it changes or locks rows that it has found; null when nothing runs inside of it.</summary>
    internal uint[]? WatchedSpaces { get; set; }

    internal void RequireUnchanged(uint spaceId, ReadOnlySpan<byte> primaryKey)
    {
        if (Changed.HasInside(spaceId, primaryKey))
        {
            throw new DbException(
                SqlStates.TriggeredDataChangeViolation, "tuple to be updated or deleted was already modified by an operation triggered by the current command",
                hint: "Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.");
        }
    }

    private void TellOuter(uint spaceId, ReadOnlySpan<byte> primaryKey)
    {
        for (ExecutionContext? outer = Outer; outer is not null; outer = outer.Outer)
        {
            if (outer.WatchedSpaces?.Contains(spaceId) == true)
            {
                outer.Changed.AddInside(spaceId, primaryKey);
            }
        }
    }
}
