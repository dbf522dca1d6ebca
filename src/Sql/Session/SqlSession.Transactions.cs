using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>How the session's transaction begins and ends: by commands, by the end of a message, by an error.</summary>
public sealed partial class SqlSession
{
    /// <summary>Rows in a commit that is applied in some tens of microseconds.</summary>
    private const int BriefCommit = 64;

    /// <summary>Behind a statement that has no block around it: commits, and waits until the answer may be told.</summary>
    private async ValueTask EndImplicitAsync()
    {
        if (transaction.InBlock)
        {
            return;
        }

        if (transaction.HasBegun)
        {
            await CommitAsync().ConfigureAwait(false);
        }
        else
        {
            settings.Commit();
        }

        await transaction.WaitDurableLastAsync().ConfigureAwait(false);
    }

    /// <summary>Commits what runs, here and elsewhere. The client is told of it behind <see cref="SessionTransaction.WaitDurableAsync"/>.</summary>
    private async ValueTask CommitAsync()
    {
        if (transaction.Elsewhere is not null)
        {
            await Reach;
        }

        await FinishDeferredAsync().ConfigureAwait(false);
        if (dropAtCommit.Count > 0)
        {
            await DropAtCommitAsync().ConfigureAwait(false);
        }

        if (transaction.Storage is not null)
        {
            KeepHoldCursors();
        }

        bool hasUserChanges = transaction.HasUserChanges;
        long stamp = transaction.FirstStamp;
        try
        {
            await CommitWithChannelsAsync().ConfigureAwait(false);
        }
        catch (DbException)
        {
            ClosePortalsSince(stamp);
            throw;
        }
        finally
        {
            LeaveTransaction();
        }

        if (hasUserChanges)
        {
            engine.DismissSessions(except: this);
        }
    }

    /// <summary>Triggers and checks that were put off until the end of the transaction.</summary>
    private async ValueTask FinishDeferredAsync()
    {
        SettleRunning();
        if (deferredTriggers.Count > 0)
        {
            await FireDeferredAsync(isCommit: true).ConfigureAwait(false);
        }

        if (DeferredKeys.HasWaiting)
        {
            await CheckDeferredKeysAsync(isCommit: true).ConfigureAwait(false);
        }

        if (pendingChecks.HasRows(transaction.Storage))
        {
            await FinishPendingAsync().ConfigureAwait(false);
        }
    }

    private void Rollback()
    {
        ClosePortalsSince(transaction.FirstStamp);
        running = null;
        transaction.Rollback();
        LeaveTransaction();
    }

    private void LeaveTransaction()
    {
        CloseAllPortals(false);
        dropAtCommit.Clear();
        ReleaseLocksSince(0);
    }

    /// <summary>What was read and written is given up; a block stays one.</summary>
    private void GiveUpTransaction()
    {
        running = null;
        transaction.GiveUp();
        ReleaseLocksSince(0);
    }

    /// <summary>N3: after an error.</summary>
    private void AbortTransaction()
    {
        if (!transaction.InBlock)
        {
            Rollback();
            return;
        }

        if (transaction.LastSavepoint is { } savepoint)
        {
            RollbackTo(savepoint);
        }
        else
        {
            ClosePortalsSince(transaction.FirstStamp);
            GiveUpTransaction();
        }

        transaction.Fail();
    }

    private void RollbackTo(string savepoint)
    {
        long stamp = transaction.StampOf(savepoint);
        ClosePortalsSince(stamp);
        transaction.RollbackTo(savepoint);
        ReleaseLocksSince(stamp);
    }

    /// <summary>Closes what was opened from a <see cref="SessionTransaction.Stamp"/> on, and portals that are in the middle of their statement.</summary>
    private void ClosePortalsSince(long stamp)
    {
        foreach (Portal portal in portals.Values.ToArray())
        {
            if (portal.Stamp >= stamp || (call is null && portal is { State: PortalState.Running, Kept: null }))
            {
                ClosePortal(portal.Name);
            }
        }
    }

    /// <summary>Large commits and results that must be kept are work for the pool.</summary>
    private async ValueTask BeforeCommitAsync()
    {
        if (running is not null || transaction.Storage is { WriteCount: > BriefCommit })
        {
            await Reach;
        }
    }

    private Transaction BeginStatement()
    {
        SettleRunning();
        calling = null;
        return transaction.BeginStatement();
    }

    // ---- commands

    private async ValueTask<string> RunTransactionAsync(TransactionStatement statement)
    {
        if (statement.AndChain)
        {
            NeedBlock(statement.Verb == TransactionVerb.Commit ? "COMMIT AND CHAIN" : "ROLLBACK AND CHAIN");
        }

        switch (statement.Verb)
        {
            case TransactionVerb.Begin or TransactionVerb.StartTransaction:
                Begin(statement);
                return statement.Verb == TransactionVerb.Begin ? "BEGIN" : "START TRANSACTION";
            case TransactionVerb.Commit:
                return await CommitCommandAsync(statement.AndChain).ConfigureAwait(false);
            case TransactionVerb.Rollback:
                RollbackCommand(statement.AndChain);
                return "ROLLBACK";
            case TransactionVerb.Savepoint:
                NeedBlock("SAVEPOINT");
                SettleRunning();
                transaction.SetSavepoint(statement.Name!);
                return "SAVEPOINT";
            case TransactionVerb.Release:
                NeedBlock("RELEASE SAVEPOINT");
                transaction.Release(statement.Name!);
                return "RELEASE";
            case TransactionVerb.RollbackTo:
                NeedBlock("ROLLBACK TO SAVEPOINT");
                RollbackTo(statement.Name!);
                return "ROLLBACK";
            case TransactionVerb.PrepareTransaction:
                return await PrepareTransactionAsync(statement.Name!).ConfigureAwait(false);
            default:
                return await EndPreparedAsync(statement.Name!, commits: statement.Verb == TransactionVerb.CommitPrepared).ConfigureAwait(false);
        }
    }

    private void Begin(TransactionStatement statement)
    {
        if (transaction.InBlock)
        {
            AddNotice(NoticeSeverity.Warning, SqlStates.ActiveSqlTransaction, "there is already a transaction in progress");
            SetModes(statement.Modes, false);
            return;
        }

        SetModes(statement.Modes, false);
        transaction.OpenBlock();
    }

    /// <summary>SET TRANSACTION and the modes of BEGIN. They may be changed until the transaction has read or written.</summary>
    private void SetModes(TransactionModes modes, bool isCommand)
    {
        TransactionCharacteristics old = transaction.Modes;
        var next = new TransactionCharacteristics(modes.Isolation ?? old.IsolationName, modes.IsReadOnly ?? old.IsReadOnly, modes.IsDeferrable ?? old.IsDeferrable);
        if (!next.IsReadOnly && engine.IsStandby)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "cannot set transaction read-write mode with \"forward = off\" on this instance", hint: StandbySession.Hint);
        }

        string? late = transaction.Storage is null ? null
            : next.IsolationName != old.IsolationName ? "SET TRANSACTION ISOLATION LEVEL must be called"
            : next.IsDeferrable != old.IsDeferrable ? "SET TRANSACTION [NOT] DEFERRABLE must be called"
            : old.IsReadOnly && !next.IsReadOnly ? "transaction read-write mode must be set"
            : null;
        if (late is not null)
        {
            throw new DbException(SqlStates.ActiveSqlTransaction, $"{late} before any query");
        }

        if (modes.Isolation == "serializable" && engine.IsStandby)
        {
            AddNotice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, "SERIALIZABLE behaves like REPEATABLE READ with \"forward = off\" on this instance");
        }

        transaction.Modes = next;
        if (isCommand && !IsInAnyBlock)
        {
            AddNotice(NoticeSeverity.Warning, SqlStates.NoActiveSqlTransaction, "SET TRANSACTION can only be used in transaction blocks");
        }
    }

    private async ValueTask<string> CommitCommandAsync(bool chain)
    {
        if (!transaction.InBlock)
        {
            AddNotice(NoticeSeverity.Warning, SqlStates.NoActiveSqlTransaction, "there is no transaction in progress");
        }

        RequireNotLost();
        (TransactionCharacteristics modes, bool failed) = (transaction.Modes, transaction.IsFailed);
        if (failed)
        {
            Rollback();
        }
        else
        {
            await BeforeCommitAsync().ConfigureAwait(false);
            await CommitAsync().ConfigureAwait(false);
            await (isLast ? transaction.WaitDurableLastAsync() : transaction.WaitDurableAsync()).ConfigureAwait(false);
        }

        Chain(chain, modes);
        return failed ? "ROLLBACK" : "COMMIT";
    }

    private void RollbackCommand(bool chain)
    {
        if (!transaction.InBlock)
        {
            AddNotice(NoticeSeverity.Warning, SqlStates.NoActiveSqlTransaction, "there is no transaction in progress");
        }

        TransactionCharacteristics modes = transaction.Modes;
        Rollback();
        Chain(chain, modes);
    }

    private void Chain(bool chain, TransactionCharacteristics modes)
    {
        if (chain)
        {
            transaction.Modes = modes;
            transaction.OpenBlock();
        }
    }

    /// <summary>In a block of BEGIN, or in the one that several statements of a message make.</summary>
    private bool IsInAnyBlock => transaction.InBlock || !isAlone;

    private void NeedBlock(string command)
    {
        if (!transaction.InBlock)
        {
            throw new DbException(SqlStates.NoActiveSqlTransaction, $"{command} can only be used in transaction blocks");
        }
    }

    private static bool EndsFailedBlock(Statement statement) =>
        statement is TransactionStatement { Verb: TransactionVerb.Commit or TransactionVerb.Rollback or TransactionVerb.RollbackTo or TransactionVerb.PrepareTransaction };

    /// <summary>25P02 unless the statement may run in a failed block.</summary>
    private void CheckNotFailed(Statement statement)
    {
        if (transaction.IsFailed && !EndsFailedBlock(statement) && statement is not EmptyStatement)
        {
            throw transaction.TakeLoss() ?? new DbException(SqlStates.InFailedSqlTransaction, "current transaction is aborted, commands ignored until end of transaction block");
        }
    }
}
