using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Storage;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>
/// The state of the statement that a session has open. A call of a function sets this state aside (<see cref="CallScope"/>).
///
/// At most one statement of storage's transaction is open. If a portal is still pulling its rows when another statement begins,
/// the remaining rows are stored first.
/// </summary>
internal sealed class StatementFrame(SessionTransaction transaction, StatementMemory memory)
{
    /// <summary>The portal whose statement is open and may return more rows.</summary>
    public Portal? Running { get; set; }

    public StatementMemory Memory { get; set; } = memory;

    /// <summary>A finished statement that the next one reuses.</summary>
    public OpenStatement? Spare { get; set; }

    /// <summary>The tables (null for all) and the execution of the open statement, if it calls functions or fires triggers.</summary>
    public (uint[]? Spaces, ExecutionContext Context)? Calling { get; set; }

    /// <summary>The innermost call of a function; null when none runs.</summary>
    public CallScope? Call { get; set; }

    public Transaction BeginStatement()
    {
        Settle();
        Calling = null;
        return transaction.BeginStatement();
    }

    /// <summary>Stores the remaining rows of the running portal, so that another statement can begin.</summary>
    public void Settle()
    {
        if (Running is not { } portal)
        {
            return;
        }

        RowSource rows = portal.Open!.Rows!;
        using StoredResult rest = StoredResult.Read(rows, portal.Open.Context);
        portal.KeepRows(new ResultRange(rest, rows.Width), Memory);
        Close(portal);
    }

    /// <summary>Ends a portal that has returned its last row.</summary>
    public void Finish(Portal portal)
    {
        portal.State = PortalState.Done;
        if (ReferenceEquals(Running, portal))
        {
            Running = null;
            portal.Open!.Complete();
            portal.Open.Dispose();
        }

        portal.Open = null;
    }

    /// <summary>Ends the statement of a portal, if it is the open one.</summary>
    public void Close(Portal portal)
    {
        if (ReferenceEquals(Running, portal))
        {
            Running = null;
            portal.Open!.Close();
            portal.Open = null;
        }
    }
}
