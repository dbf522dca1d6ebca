using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>
/// A statement whose writes are done and whose rows can be pulled. A completed statement is reused after it is disposed of,
/// so that running a statement allocates neither this object nor its context.
/// </summary>
/// <param name="frame">The frame that reuses the object; null for a statement with a context of its own.</param>
internal sealed class OpenStatement(SessionTransaction transaction, ExecutionContext context, StatementFrame? frame = null) : IOpenStatement
{
    private bool isComplete;

    public ExecutionContext Context => context;

    public CachedPlan Plan { get; private set; } = null!;

    public RowSource? Rows { get; private set; }

    public long AffectedRows { get; private set; }

    /// <summary>Takes the outcome of the run that has succeeded.</summary>
    public OpenStatement Opened(CachedPlan plan, in StatementOutcome outcome)
    {
        (Plan, Rows, AffectedRows) = (plan, outcome.Rows, outcome.AffectedRows);
        return this;
    }

    public void Complete()
    {
        Close();
        isComplete = true;
    }

    /// <summary>Ends a statement whose rows may have failed half-way. The object is not reused.</summary>
    public void Close()
    {
        ReleaseRows();
        transaction.EndStatement();
        context.End();
    }

    public void Dispose()
    {
        if (Rows is not null)
        {
            ReleaseRows();
            context.End();
        }

        if (isComplete)
        {
            (isComplete, Plan) = (false, null!);
            if (frame is not null)
            {
                (context.Parameters, frame.Spare) = ([], this);
            }
        }
    }

    public void ReleaseRows()
    {
        Rows?.Dispose();
        Rows = null;
    }

    /// <summary>Guards the start of a statement: if that fails, nobody gets the statement, and its execution is ended here.</summary>
    internal readonly struct Start(OpenStatement statement) : IDisposable
    {
        public void Dispose()
        {
            if (statement.Plan is null)
            {
                statement.Context.End();
            }
        }
    }
}
