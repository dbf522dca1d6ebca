using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>Stands at intervals in deep plans, and turns a stack that is about to overflow into 54001.</summary>
internal sealed class StackGuardSource(RowSource inner) : RowSource(inner.Width)
{
    internal override bool RowsStay => StackGuard.Checked(inner).RowsStay;

    public static RowSource Open(Func<ExecutionContext, RowSource> open, ExecutionContext context) =>
        new StackGuardSource(StackGuard.Checked(open)(context));

    public override bool MoveNext()
    {
        bool found = StackGuard.Checked(inner).MoveNext();
        Row = inner.Row;
        return found;
    }

    public override void Dispose() => inner.Dispose();

    internal override void Rescan() => StackGuard.Checked(inner).Rescan();
}
