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

    /// <summary>Sets the running statement aside, and takes the rights and settings that the function runs with; 42501 without the right to execute it. Until the result is disposed of.</summary>
    /// <param name="asksRight">False for a trigger: that was asked of who made it.</param>
    IDisposable Enter(StoredFunction function, bool asksRight);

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

    /// <summary>Opens a cursor of the session.</summary>
    /// <param name="declare">A <see cref="DeclareCursorStatement"/>, whose own name does not count.</param>
    void OpenCursor(string name, PlannedStatement declare, Datum[] parameters);
}
