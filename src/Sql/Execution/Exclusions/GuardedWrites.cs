using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>The writes of statements. They pass the table's <see cref="ExclusionGuard"/> if it has one.</summary>
internal static class GuardedWrites
{
    extension(WriteTarget target)
    {
        public WriteResult Insert(ReadOnlySpan<byte> tuple, ConflictAction action, TableIndex? arbiter, ExecutionContext context) =>
            target.Exclusions is { } guard ? guard.Insert(tuple, action, arbiter, context) : context.Insert(target.SpaceId, tuple);

        public WriteResult Update(ReadOnlySpan<byte> primaryKey, ReadOnlySpan<byte> tuple, ExecutionContext context) =>
            target.Exclusions is { } guard ? guard.Update(primaryKey, tuple, context) : context.Update(target.SpaceId, primaryKey, tuple);
    }
}
