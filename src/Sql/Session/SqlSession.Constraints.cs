using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>When <see cref="PendingChecks"/> are done.</summary>
public sealed partial class SqlSession
{
    private readonly PendingChecks pendingChecks = new();

    /// <summary>Behind the writes of the open statement. Those of a foreign key's action are checked by who runs it.</summary>
    private ValueTask CheckWritesAsync(PlannedStatement planned, Execution.ExecutionContext context)
    {
        bool hasKeys = context.KeyChanges is not null && !planned.IsOfKey;

        // inside of another statement the new rows may be that one's, which is not done with them
        return pendingChecks.HasNewRows(context.Transaction) && context.Outer?.WatchedSpaces is not { Length: > 0 } ? CheckAllAsync(context, hasKeys) : hasKeys ? KeepKeysAsync(context) : default;
    }

    private async ValueTask CheckAllAsync(Execution.ExecutionContext context, bool hasKeys)
    {
        await CheckPendingAsync(isCommit: false).ConfigureAwait(false);
        if (hasKeys)
        {
            await KeepKeysAsync(context).ConfigureAwait(false);
        }
    }

    /// <summary>Within the open statement.</summary>
    private async ValueTask CheckPendingAsync(bool isCommit)
    {
        await Reach;
        while (pendingChecks.Check(Catalog.Catalog, evaluation, isCommit) is { } wait)
        {
            await work.WaitLockAsync(wait).ConfigureAwait(false);
            await Reach;
        }
    }

    /// <summary>As a statement of its own.</summary>
    private async ValueTask CheckNewRowsAsync()
    {
        if (pendingChecks.HasNewRows(transaction.Ensure()))
        {
            BeginStatement();
            await CheckPendingAsync(isCommit: false).ConfigureAwait(false);
            transaction.EndStatement();
        }
    }

    /// <summary>A COMMIT that fails ends its block.</summary>
    private async ValueTask FinishPendingAsync()
    {
        try
        {
            BeginStatement();
            await CheckPendingAsync(isCommit: true).ConfigureAwait(false);
            pendingChecks.Finish(Catalog.Catalog);
            transaction.EndStatement();
        }
        catch (Exception error) when (error is DbException or OperationCanceledException)
        {
            transaction.Rollback();
            throw;
        }
    }

    private async ValueTask<string> SetConstraintsAsync(SetConstraintsStatement set)
    {
        await FixMomentAsync().ConfigureAwait(false);
        pendingChecks.SetMode(transaction.Ensure(), set.Names.Count == 0 ? null : [.. set.Names.SelectMany(Keys)], set.IsDeferred);
        if (set.Names.Count == 0)
        {
            DeferredKeys.SetMode(null, set.IsDeferred, transaction.Stamp);
        }

        await CheckNewRowsAsync().ConfigureAwait(false);
        await CheckDeferredKeysAsync(isCommit: false).ConfigureAwait(false);
        await FireDeferredAsync(isCommit: false).ConfigureAwait(false);
        return "SET CONSTRAINTS";

        TableIndex[] Keys(ObjectName name)
        {
            TableIndex? index = Catalog.Catalog.FindIndex(name.Name)?.Index;
            if (SetKeysMode(name, set.IsDeferred) | SetTriggersMode(name, set.IsDeferred) || index is { IsDeferrable: true })
            {
                return index is { IsDeferrable: true } ? [index] : [];
            }

            if (index is null && !Catalog.Extras.Values.Any(extras => extras.Checks.Any(check => check.Name == name.Name)))
            {
                throw new DbException(SqlStates.UndefinedObject, $"constraint \"{name}\" does not exist", position: name.Position);
            }

            // it may have been declared DEFERRABLE, to no effect
            AddNotice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, $"constraint \"{name}\" is checked row by row");
            return [];
        }
    }
}
