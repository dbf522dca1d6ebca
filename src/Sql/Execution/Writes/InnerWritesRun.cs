using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>A statement with FOR UPDATE in a subquery, or with writes in WITH. A row that one part has changed is left alone by the others.</summary>
internal sealed class InnerWritesRun(WriteRun root, ExecutionContext context) : WriteRun(context, [], root.ReturnWidth)
{
    public override Task? Run()
    {
        StackGuard.Check();
        Context.Changed.RecordOwn(true);
        try
        {
            Task? wait = root.Run();
            (AffectedRows, Returned) = (root.AffectedRows, root.Returned);
            return wait;
        }
        catch (LockWaitException locked)
        {
            return locked.Wait;
        }
        finally
        {
            Context.Changed.RecordOwn(false);
        }
    }
}

/// <summary>FOR UPDATE in a subquery. Throws <see cref="LockWaitException"/> when the statement has to run again.</summary>
/// <param name="isFixed">It reads nothing of the query around it, and runs once: LIMIT 1 with SKIP LOCKED is one row under any join.</param>
internal sealed class LockedRowsSource(LockRowsShape shape, bool isFixed, ExecutionContext context) : RowSource(shape.OutputCount)
{
    private List<Datum[]>? rows;
    private int next;

    public override bool MoveNext()
    {
        if (rows is null)
        {
            var run = new LockRowsRun(shape, context);
            rows = run.Run() is { } wait ? throw new LockWaitException(wait) : run.Returned!;
        }

        if (next == rows.Count)
        {
            return false;
        }

        Row = rows[next++];
        return true;
    }

    internal override void Rescan() => (rows, next) = (isFixed ? rows : null, 0);
}
