using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>Statements that lock or write rows elsewhere than at the root of their plan.</summary>
internal sealed partial class PlanCompiler
{
    private bool hasInnerWrites;

    /// <summary>A query is run to its end before it gives a row: it may have to wait, and begin again.</summary>
    private static Func<ExecutionContext, WriteRun> WithInnerWrites(Func<ExecutionContext, WriteRun>? write, CompiledNode? query) =>
        context => new InnerWritesRun(write?.Invoke(context) ?? new WithWritesRun([], null, query, query!.Width, context), context);

    private Func<ExecutionContext, RowSource> InnerLocks(LockRowsNode rows)
    {
        hasInnerWrites = true;
        LockRowsShape shape = LockRows(rows);
        bool isFixed = scope.Cells.Count == 0 && scope.WorkTables.Count == 0;
        scope.LocksPerRow |= !isFixed;
        return context => new LockedRowsSource(shape, isFixed, context);
    }
}
