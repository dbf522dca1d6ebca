using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>
/// Rows that functions and triggers change under the statement that has called them. That statement goes by its view, so it would undo the change, or take it for
/// that of another transaction and run again without end: it fails with 27000 instead.
/// </summary>
public sealed partial class ExecutionContext
{
    private Dictionary<uint, FoundKeys>? changedInside;

    /// <summary>The execution of the nearest suspended plan; null when this one is inside of none.</summary>
    internal ExecutionContext? Outer { get; set; }

    /// <summary>Of the client's statement; empty for other executions.</summary>
    internal IReadOnlyList<RelationAccess> Accesses { get; set; } = [];

    /// <summary>Functions or triggers may run, which must find the rows that were written before them.</summary>
    internal bool CallsRoutines { get; set; }

    /// <summary>Those in which it changes or locks rows that it has found; null when nothing runs inside of it.</summary>
    internal uint[]? WatchedSpaces { get; set; }

    /// <summary>True when a statement inside of this one has updated or deleted the row.</summary>
    internal bool WasChangedInside(uint spaceId, ReadOnlySpan<byte> primaryKey) => changedInside?.GetValueOrDefault(spaceId)?.Contains(primaryKey.ToArray()) == true;

    internal void RequireUnchanged(uint spaceId, ReadOnlySpan<byte> primaryKey)
    {
        if (changedInside is not null && WasChangedInside(spaceId, primaryKey))
        {
            throw new DbException(
                SqlStates.TriggeredDataChangeViolation, "tuple to be updated or deleted was already modified by an operation triggered by the current command",
                hint: "Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.");
        }
    }

    private void TellOuter(uint spaceId, ReadOnlySpan<byte> primaryKey)
    {
        const int entryBytes = 48;
        for (ExecutionContext? outer = Outer; outer is not null; outer = outer.Outer)
        {
            if (outer.WatchedSpaces?.Contains(spaceId) == true)
            {
                outer.changedInside ??= [];
                FoundKeys keys = outer.changedInside.GetValueOrDefault(spaceId) ?? (outer.changedInside[spaceId] = new FoundKeys(unique: true));
                outer.Memory.Charge(keys.Add(primaryKey.ToArray()) ? entryBytes + primaryKey.Length : 0);
            }
        }
    }
}
