using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;
using Picodata.Storage;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql.Commands;

/// <summary>
/// Runs the statements of a session. Every wait returns a <see cref="Resumed{T}"/>, so the caller continues on the right thread.
/// </summary>
internal interface IStatementRunner
{
    /// <summary>Cancelled when the running call must end early.</summary>
    CancellationToken Token { get; }

    /// <summary>The memory of the running statement.</summary>
    StatementMemory Memory { get; }

    /// <summary>Begins a statement that has no plan. The caller ends it through the transaction.</summary>
    Transaction BeginStatement();

    /// <summary>Makes an execution the outer one of the functions that the open statement calls from now on.</summary>
    void EncloseCalls(ExecutionContext context);

    /// <summary>Plans a statement, runs its writes, and leaves it open for the caller to pull its rows.</summary>
    /// <param name="statistics">Gets the figures of EXPLAIN ANALYZE.</param>
    Resumed<IOpenStatement> OpenAsync(PlannedStatement planned, Datum[] parameters, PlanStatistics? statistics = null);

    /// <summary>Runs a statement to its end and returns its rows.</summary>
    /// <param name="mostRows">The statement stops after this many rows. With 0 it computes all rows and keeps none.</param>
    ValueTask<UtilityResult> CollectAsync(PlannedStatement planned, Datum[] parameters, long mostRows = long.MaxValue);

    /// <summary>Locks the table that a plan loads in batches. False when the caller must make the plan again.</summary>
    ValueTask<bool> TryLockForBatchesAsync(CachedPlan plan);

    /// <summary>Begins a statement that runs a plan once for each row of a batch.</summary>
    Resumed<ExecutionContext> BeginBatchAsync(CachedPlan plan);

    /// <summary>Begins a statement that holds a table's lock, at the home and on the replicasets that have its buckets.</summary>
    /// <param name="find">Looks the table up in the current catalog.</param>
    /// <param name="reads">False when the statement only writes rows by their keys.</param>
    Resumed<ExecutionContext> BeginOnTableAsync(Func<TableDef> find, TableLockMode mode, bool reads);

    /// <summary>Waits for a step that may complete on the thread of a socket or of the log.</summary>
    Resumed<bool> WaitAsync(ValueTask wait);

    /// <summary>Repeats an attempt that may take long, until it returns no lock to wait for.</summary>
    ValueTask RepeatAsync(Func<Task?> attempt);

    /// <summary>Encloses the attempts of a statement without a plan, if these may call functions.</summary>
    IAttempts OpenAttempts();

    /// <summary>Waits until a lock may be free; 55P03 after lock_timeout, 57014 when cancelled, 40P01 on a deadlock.</summary>
    Resumed<bool> WaitLockAsync(Task wait);

    /// <summary>Reads the next piece of COPY data; empty at its end.</summary>
    Resumed<ReadOnlyMemory<byte>> ReadAsync(ICommandOutput output);

    /// <summary>Sends the pending output, once everything that it shows is durable.</summary>
    Resumed<bool> FlushAsync(ICommandOutput output);
}

/// <summary>The attempts of a statement that is repeated after each wait for a lock.</summary>
internal interface IAttempts : IDisposable
{
    /// <summary>Takes back what the functions of the previous attempt have left in the session besides rows.</summary>
    void Begin();
}

/// <summary>A statement whose writes are done and whose rows can be pulled. Disposing of it releases the rows.</summary>
internal interface IOpenStatement : IDisposable
{
    CachedPlan Plan { get; }

    /// <summary>Null when the statement returns no rows.</summary>
    RowSource? Rows { get; }

    /// <summary>Closes the rows while the statement stays open.</summary>
    void ReleaseRows();

    /// <summary>Ends the statement successfully. Without this call it stays open until its error rolls it back.</summary>
    void Complete();
}
