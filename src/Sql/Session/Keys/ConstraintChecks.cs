using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>
/// Decides when deferrable constraints, foreign keys and deferred triggers run: after a write, at SET CONSTRAINTS, or at COMMIT.
/// </summary>
internal sealed class ConstraintChecks(
    SessionTransaction transaction, EvaluationContext evaluation, PendingNotices notices, StatementFrame frame,
    SpreadStatements spread, StatementRunner runner, PendingChecks pendingChecks, DeferredKeys deferred, ForeignKeyChecks keys,
    TriggerQueue triggers, TransactionUndo undo) : IAfterWrites, IWriteChecks
{
    /// <summary>
    /// Runs after the writes of the open statement. The caller of a foreign key's action checks that action's keys itself.
    /// </summary>
    public ValueTask CheckWritesAsync(PlannedStatement planned, ExecutionContext context)
    {
        bool hasKeys = context.KeyChanges is not null && !planned.IsOfKey;

        // Inside of another statement, the new rows may belong to that statement, which has not finished with them.
        return pendingChecks.HasNewRows(context.Transaction) && context.Outer?.WatchedSpaces is not { Length: > 0 }
            ? CheckAllAsync(context, hasKeys)
            : hasKeys ? keys.KeepKeysAsync(context) : default;
    }

    public async ValueTask CheckBatchesAsync(List<KeyBatch> batches)
    {
        await CheckNewRowsAsync().ConfigureAwait(false);
        await keys.KeepKeysAsync(batches).ConfigureAwait(false);
    }

    public ValueTask FireBeforeTruncateAsync(List<TableDef> tables, PendingTriggers pending) =>
        triggers.FireBeforeTruncateAsync(tables, pending);

    public ValueTask FireAfterAsync(PendingTriggers pending) => triggers.FireAfterAsync(pending);

    /// <summary>True if a commit has to finish an open statement, or to run triggers or checks.</summary>
    public bool HasDeferred =>
        frame.Running is not null || triggers.HasDeferred || deferred.HasWaiting || pendingChecks.HasRows(transaction.Storage);

    /// <summary>Runs the triggers and checks that were deferred to the end of the transaction.</summary>
    public async ValueTask FinishDeferredAsync()
    {
        if (triggers.HasDeferred)
        {
            frame.Settle(); // a trigger may fetch from the suspended portal
            await FinishTriggersAsync().ConfigureAwait(false);
        }
        else if (frame.Running is { } abandoned)
        {
            frame.Close(abandoned);
        }

        if (deferred.HasWaiting)
        {
            await keys.CheckDeferredKeysAsync(isCommit: true).ConfigureAwait(false);
        }

        if (pendingChecks.HasRows(transaction.Storage))
        {
            await FinishPendingAsync().ConfigureAwait(false);
        }
    }

    public async ValueTask<string> SetConstraintsAsync(SetConstraintsStatement set)
    {
        await spread.FixMomentAsync().ConfigureAwait(false);
        pendingChecks.SetMode(transaction.Ensure(), set.Names.Count == 0 ? null : [.. set.Names.SelectMany(Keys)], set.IsDeferred);
        if (set.Names.Count == 0)
        {
            deferred.SetMode(null, set.IsDeferred, transaction.Stamp);
        }

        await CheckNewRowsAsync().ConfigureAwait(false);
        await keys.CheckDeferredKeysAsync(isCommit: false).ConfigureAwait(false);
        await triggers.FireDeferredAsync(isCommit: false).ConfigureAwait(false);
        return "SET CONSTRAINTS";

        TableIndex[] Keys(ObjectName name)
        {
            (TableDef? table, TableIndex? index) = transaction.Catalog.Catalog.FindIndex(name.Name).GetValueOrDefault();
            if (keys.SetKeysMode(name, set.IsDeferred) | triggers.SetTriggersMode(name, set.IsDeferred) || index is { IsDeferrable: true })
            {
                return index is not { IsDeferrable: true } ? []
                    : transaction.Catalog.Catalog.PartitionOf(table) is not { } named ? [index]
                    : [.. named.Leaves.Select(leaf => IndexShapes.InHolder(named, index, leaf)).OfType<TableIndex>()];
            }

            if (index is null && !transaction.Catalog.Extras.Values.Any(extras => extras.Checks.Any(check => check.Name == name.Name)))
            {
                throw new DbException(SqlStates.UndefinedObject, $"constraint \"{name}\" does not exist", position: name.Position);
            }

            // The constraint may have been declared DEFERRABLE, without effect.
            notices.Tell($"constraint \"{name}\" is checked row by row");
            return [];
        }
    }

    private async ValueTask CheckAllAsync(ExecutionContext context, bool hasKeys)
    {
        await CheckPendingAsync(isCommit: false).ConfigureAwait(false);
        if (hasKeys)
        {
            await keys.KeepKeysAsync(context).ConfigureAwait(false);
        }
    }

    /// <summary>Runs the pending checks within the open statement.</summary>
    private ValueTask CheckPendingAsync(bool isCommit) =>
        runner.RepeatAsync(() => pendingChecks.Check(transaction.Catalog.Catalog, evaluation, isCommit));

    /// <summary>Checks the new rows in a statement of its own.</summary>
    private async ValueTask CheckNewRowsAsync()
    {
        if (pendingChecks.HasNewRows(transaction.Ensure()))
        {
            runner.BeginStatement();
            await CheckPendingAsync(isCommit: false).ConfigureAwait(false);
            transaction.EndStatement();
        }
    }

    /// <summary>A COMMIT that fails ends its block.</summary>
    private async ValueTask FinishTriggersAsync()
    {
        try
        {
            await triggers.FireDeferredAsync(isCommit: true).ConfigureAwait(false);
        }
        catch (Exception error) when (error is DbException or OperationCanceledException)
        {
            undo.Rollback();
            throw;
        }
    }

    /// <summary>A COMMIT that fails ends its block.</summary>
    private async ValueTask FinishPendingAsync()
    {
        try
        {
            runner.BeginStatement();
            await CheckPendingAsync(isCommit: true).ConfigureAwait(false);
            pendingChecks.Finish(transaction.Catalog.Catalog);
            transaction.EndStatement();
        }
        catch (Exception error) when (error is DbException or OperationCanceledException)
        {
            transaction.Rollback();
            throw;
        }
    }
}
