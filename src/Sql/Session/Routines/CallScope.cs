using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>One call of a function. It sets the state of the enclosing statement aside, and restores it when it is disposed of.</summary>
internal sealed class CallScope : IDisposable
{
    private readonly SessionTransaction transaction;
    private readonly StatementFrame frame;
    private readonly SessionSettings settings;
    private readonly StatementMemory variables;
    private readonly StoredFunction function;
    private readonly CallScope? outer;
    private readonly (Portal? Running, StatementMemory Memory, OpenStatement? Spare, (uint[]?, ExecutionContext)? Calling) aside;
    private readonly (bool IsAlone, CodeRights Code, int Settings) before;
    private readonly bool hasSuspended;
    private readonly bool hasBegun;
    private readonly bool sharesView;

    /// <param name="variables">The memory of the variables of all nested calls.</param>
    /// <param name="hasSpread">True when tables have rows on other replicasets.</param>
    public CallScope(StoredFunction function, SessionTransaction transaction, StatementFrame frame, SessionSettings settings,
        StatementMemory variables, MemoryShare share, bool hasSpread)
    {
        (this.function, this.transaction, this.frame, this.settings, this.variables) = (function, transaction, frame, settings, variables);
        outer = frame.Call;
        aside = (frame.Running, frame.Memory, frame.Spare, frame.Calling);
        before = (transaction.IsAlone, settings.Identity!.Code, settings.Mark);
        Thread = outer?.Thread is { IsCurrent: true } same ? same : WaitingThreads.OfThisThread();
        (uint[]? Spaces, ExecutionContext Context)? open = transaction.IsStatementOpen ? frame.Calling : null;
        Writer = open?.Context ?? outer?.Writer;
        MayEndTransaction = function is { IsSecurityDefiner: false, Settings.Count: 0 } and ({ IsProcedure: true } or { Id: 0 })
            && !transaction.IsStatementOpen
            && (outer?.MayEndTransaction ?? (transaction.IsAlone && !transaction.InBlock));

        // Other replicasets have no snapshot of the tables that only the function reads.
        sharesView = function.Volatility != Volatility.Volatile && !hasSpread;
        hasSuspended = transaction.IsStatementOpen || sharesView || outer?.sharesView == true;
        hasBegun = hasSuspended && !transaction.IsStatementOpen;
        if (hasBegun)
        {
            transaction.BeginStatement();
        }

        if (hasSuspended)
        {
            transaction.Suspend(hasBegun ? [] : open?.Spaces, sharesView);
        }

        long limit = frame.Memory.Limit;
        variables.Limit = outer is null ? limit : variables.Limit;
        frame.Memory = new StatementMemory(limit <= 0 ? limit : Math.Max(limit - (hasSuspended ? frame.Memory.Used : 0), 1), share);
        (frame.Running, frame.Spare, frame.Calling, transaction.IsAlone, frame.Call) = (null, null, null, false, this);
    }

    /// <summary>The thread on which the statements inside continue after a wait.</summary>
    public WaitingThreads Thread { get; }

    /// <summary>The execution of the nearest suspended plan; null when there is none.</summary>
    public ExecutionContext? Writer { get; }

    /// <summary>True for a procedure or a DO block that the client has sent alone, and for the procedures that those call.</summary>
    public bool MayEndTransaction { get; }

    public void Dispose()
    {
        if (function.Settings.Count > 0)
        {
            settings.EndLocal(before.Settings, function.Settings.Select(setting => setting.Name));
        }

        frame.Memory.End();
        (frame.Running, frame.Memory, frame.Spare, frame.Calling) = aside;
        (transaction.IsAlone, settings.Identity!.Code, frame.Call) = (before.IsAlone, before.Code, outer);
        if (hasSuspended)
        {
            transaction.Resume();
        }

        if (hasBegun)
        {
            transaction.EndStatement();
        }

        if (outer is null)
        {
            variables.End();
        }
    }
}
