using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Routines;

/// <summary>The session as the body of a function uses it. Calls block while they wait for locks and for other replicasets.</summary>
internal interface IRoutineSession
{
    EvaluationContext Evaluation { get; }

    /// <summary>What the next statement sees.</summary>
    CatalogState Catalog { get; }

    /// <summary>Begins a call, or throws 42501 without the right to execute the function.</summary>
    /// <param name="asksRight">False for a trigger, whose creator needed that right.</param>
    /// <returns>True when <see cref="Enter"/> would change nothing for expressions that do not use the session.</returns>
    bool Admit(StoredFunction function, bool asksRight);

    /// <summary>Suspends the running statement, and takes the function's rights and settings, until the result is disposed of.</summary>
    IDisposable Enter(StoredFunction function);

    /// <summary>The statement's plan for the present catalog.</summary>
    CachedPlan PlanOf(PlannedStatement statement);

    /// <summary>Runs a statement to its end, or takes it back.</summary>
    /// <param name="mostRows">A query stops behind so many; 0 runs it to its end and keeps none.</param>
    UtilityResult Run(PlannedStatement statement, Datum[] parameters, long mostRows);

    void Notify(Notice notice);

    /// <summary>Sets a savepoint that no statement can name.</summary>
    string BeginSubtransaction();

    void EndSubtransaction(string savepoint, bool takesBack);

    /// <summary>COMMIT or ROLLBACK in a procedure; 2D000 inside of a statement, of a transaction block or of a subtransaction.</summary>
    void EndTransaction(bool commits, bool chains);

    bool HasCursor(string name);

    /// <summary>A pinned cursor outlasts its transaction. Does nothing if there is no such cursor.</summary>
    void PinCursor(string name, bool isPinned);

    /// <summary>Opens a cursor of the session.</summary>
    /// <param name="declare">A <see cref="DeclareCursorStatement"/>, whose own name does not count.</param>
    void OpenCursor(string name, PlannedStatement declare, Datum[] parameters);
}
