using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// Writes the rows of a table that has exclusion constraints. It checks those that are not deferrable, and leaves the others to
/// <see cref="PendingChecks"/>. Immutable.
///
/// 1. Every wait comes before the write, because COPY repeats only the row that waited.
/// 2. A conflict is raised after the write, because a duplicate key takes precedence, and ON CONFLICT may handle that.
/// </summary>
internal sealed class ExclusionGuard(uint spaceId, ExclusionShape[] shapes)
{
    /// <summary>Returns null for a table without exclusion constraints.</summary>
    public static ExclusionGuard? Of(TableDef table) => !table.Indexes.Any(index => index.IsExclusion) ? null
        : new(table.SpaceId, [.. table.Indexes.Where(index => index.IsExclusion).Select(index => new ExclusionShape(table, index))]);

    /// <summary>Inserts a row; 23P01. A row that DO NOTHING leaves out is a Duplicate in the constraint's index.</summary>
    public WriteResult Insert(ReadOnlySpan<byte> tuple, ConflictAction action, TableIndex? arbiter, ExecutionContext context)
    {
        // Two upserts of one row would otherwise both share its lock, and then deadlock when they change it.
        if (action != ConflictAction.Fail && context.Transaction.LockKeys(spaceId, tuple, []) is { Wait: not null } locked)
        {
            return locked;
        }

        (ExclusionShape Shape, byte[] Row)? first = null;
        foreach (ExclusionShape shape in shapes.Where(shape => !shape.Index.IsDeferrable))
        {
            if (new ExclusionCheck(shape, context).Find(tuple, ownKey: null, out byte[]? conflict) is { } wait)
            {
                return new WriteResult(WriteOutcome.MustWait, Wait: wait);
            }

            if (conflict is not null && action == ConflictAction.Nothing && (arbiter ?? shape.Index).Oid == shape.Index.Oid)
            {
                return LeaveOut(shape, conflict, context.Transaction);
            }

            first ??= conflict is null ? null : (shape, conflict);
        }

        return Unless(first, context.Insert(spaceId, tuple), tuple, context);
    }

    /// <summary>Replaces a row that the transaction has locked; 23P01.</summary>
    public WriteResult Update(ReadOnlySpan<byte> primaryKey, ReadOnlySpan<byte> tuple, ExecutionContext context)
    {
        if (!context.Transaction.TryGetLatest(spaceId, primaryKey, out ReadOnlySpan<byte> latest))
        {
            return new WriteResult(WriteOutcome.Gone);
        }

        byte[] old = latest.ToArray();
        bool freesKey = false;
        (ExclusionShape Shape, byte[] Row)? first = null;
        foreach (ExclusionShape shape in shapes)
        {
            bool isChanged = !shape.HaveSameKey(old, tuple);
            freesKey |= isChanged && shape.KeyOf(old) is not null;
            if (isChanged && first is null && !shape.Index.IsDeferrable)
            {
                if (new ExclusionCheck(shape, context).Find(tuple, shape.PrimaryKeyOf(old), out byte[]? conflict) is { } wait)
                {
                    return new WriteResult(WriteOutcome.MustWait, Wait: wait);
                }

                first = conflict is null ? null : (shape, conflict);
            }
        }

        // This lock comes last: while the update waits for a group, the holder of that group must be able to share the row.
        return freesKey && first is null
            && context.Transaction.LockRow(spaceId, primaryKey, RowLockMode.Update) is { Outcome: not WriteOutcome.Done } refusal
            ? refusal
            : Unless(first, context.Update(spaceId, primaryKey, tuple), tuple, context);
    }

    /// <summary>Gives Conflict if the row in the way is newer than the transaction's view.</summary>
    private WriteResult LeaveOut(ExclusionShape shape, byte[] conflict, Transaction transaction) =>
        transaction.KeepsView
        && transaction.LockRow(spaceId, shape.PrimaryKeyOf(conflict), RowLockMode.KeyShare) is { Outcome: not WriteOutcome.Done } refusal
            ? refusal
            : new WriteResult(WriteOutcome.Duplicate, shape.Index.Storage);

    private static WriteResult Unless(
        (ExclusionShape Shape, byte[] Row)? conflict, WriteResult written, ReadOnlySpan<byte> tuple, ExecutionContext context) =>
        conflict is { } found && written.Outcome == WriteOutcome.Done ? throw found.Shape.Violation(tuple, found.Row, context) : written;
}
