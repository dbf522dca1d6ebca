using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Begins and commits the transaction of a session: by commands such as BEGIN and COMMIT, and at the end of a message.</summary>
internal sealed class TransactionControl(
    SqlEngine engine, SessionLogin login, SessionTransaction transaction, SessionSettings settings, EvaluationContext evaluation,
    PendingNotices notices, StatementFrame frame, StatementRunner runner, Portals portals, ConstraintChecks constraints,
    TransactionUndo undo, DdlRunner ddl) : ITransactionEnd
{
    /// <summary>True when only the answer follows the running statement in its message.</summary>
    public bool IsLast { get; set; }

    public bool HasHoldCursors => portals.HasNewHoldCursors();

    public bool HasUsedChannels => transaction.Channels.Mark > 0;

    /// <summary>Runs a transaction command other than those of two-phase commit. Returns the command tag.</summary>
    public async ValueTask<string> RunAsync(TransactionStatement statement)
    {
        AccessGate.CommandsOf(statement);
        notices.TellUnused(statement);
        if (statement.AndChain)
        {
            transaction.RequireBlock(statement.Verb == TransactionVerb.Commit ? "COMMIT AND CHAIN" : "ROLLBACK AND CHAIN");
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
                transaction.RequireBlock("SAVEPOINT");
                frame.Settle();
                transaction.SetSavepoint(statement.Name!);
                return "SAVEPOINT";
            case TransactionVerb.Release:
                transaction.RequireBlock("RELEASE SAVEPOINT");
                transaction.Release(statement.Name!);
                return "RELEASE";
            default:
                transaction.RequireBlock("ROLLBACK TO SAVEPOINT");
                undo.RollbackTo(statement.Name!);
                return "ROLLBACK";
        }
    }

    /// <summary>After a statement outside of a block: commits, and waits until the answer may be sent.</summary>
    public async ValueTask EndImplicitAsync()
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

    /// <inheritdoc cref="ConstraintChecks.HasDeferred"/>
    public bool HasDeferredWork => constraints.HasDeferred;

    /// <summary>Commits on all replicasets. The client may be told only after <see cref="SessionTransaction.WaitDurableAsync"/>.</summary>
    public async ValueTask CommitAsync()
    {
        await runner.EnterCommitAsync();
        await constraints.FinishDeferredAsync().ConfigureAwait(false);
        if (transaction.DropAtCommit.Count > 0)
        {
            await ddl.DropAtCommitAsync().ConfigureAwait(false);
        }

        if (transaction.Storage is not null)
        {
            portals.KeepHoldCursors();
        }

        bool hasUserChanges = transaction.HasUserChanges;
        if (hasUserChanges || transaction.HasDdl || transaction.HasChangedParameters)
        {
            RequireSealKept();
        }

        long stamp = transaction.FirstStamp;
        try
        {
            await CommitWithChannelsAsync().ConfigureAwait(false);
        }
        catch (DbException)
        {
            portals.CloseSince(stamp);
            throw;
        }
        finally
        {
            undo.Leave();
        }

        if (hasUserChanges)
        {
            engine.Sessions.DismissSessions(except: login);
        }
    }

    /// <summary>SET TRANSACTION and the modes of BEGIN. They may be changed until the transaction has read or written.</summary>
    public void SetModes(TransactionModes modes, bool isCommand)
    {
        TransactionCharacteristics old = transaction.Modes;
        var next = new TransactionCharacteristics(
            modes.Isolation ?? old.IsolationName, modes.IsReadOnly ?? old.IsReadOnly, modes.IsDeferrable ?? old.IsDeferrable);
        evaluation.RequireHome(when: transaction.NeedsHomeFor(next));
        if (!next.IsReadOnly && engine.IsStandby && !transaction.IsDirect)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"cannot set transaction read-write mode {engine.ReadOnlyPlace()}",
                hint: engine.ReadOnlyHint());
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
            notices.Tell($"SERIALIZABLE behaves like REPEATABLE READ {engine.ReadOnlyPlace()}");
        }

        transaction.Modes = next;
        if (isCommand && !transaction.IsInAnyBlock)
        {
            notices.Add(NoticeSeverity.Warning, SqlStates.NoActiveSqlTransaction, "SET TRANSACTION can only be used in transaction blocks");
        }
    }

    /// <summary>25P02 unless the statement may run in a failed block.</summary>
    public void CheckNotFailed(Statement statement)
    {
        if (transaction.IsFailed && !EndsFailedBlock(statement) && statement is not EmptyStatement)
        {
            throw Aborted(transaction);
        }
    }

    /// <summary>The error of a statement in a transaction that has failed.</summary>
    public static DbException Aborted(SessionTransaction failed) => failed.TakeLoss() ?? new DbException(
        SqlStates.InFailedSqlTransaction, "current transaction is aborted, commands ignored until end of transaction block");

    public void RequireNotLost()
    {
        if (transaction.TakeLoss() is { } loss)
        {
            transaction.CloseBlock();
            throw loss;
        }
    }

    public ValueTask FinishDeferredAsync() => constraints.FinishDeferredAsync();

    public void Rollback() => undo.Rollback();

    public void GiveUp() => undo.GiveUp();

    public void HandOver()
    {
        portals.KeepHoldCursors();
        transaction.HandOver();
        undo.Leave();
    }

    private void RequireSealKept()
    {
        try
        {
            new SealedDefinitions(engine).Check(transaction);
        }
        catch (DbException)
        {
            undo.Rollback();
            throw;
        }
    }

    /// <summary>Commits the transaction together with its LISTEN and NOTIFY commands.</summary>
    private ValueTask CommitWithChannelsAsync() => transaction.Channels.Mark == 0 || transaction.IsDirect
        ? transaction.CommitAsync()
        : transaction.Channels.CommitAsync(login.DatabaseOid, transaction.CommitAsync, transaction.WaitDurableAsync);

    private void Begin(TransactionStatement statement)
    {
        if (transaction.InBlock)
        {
            notices.Add(NoticeSeverity.Warning, SqlStates.ActiveSqlTransaction, "there is already a transaction in progress");
            SetModes(statement.Modes, false);
            return;
        }

        SetModes(statement.Modes, false);
        transaction.OpenBlock();
    }

    private async ValueTask<string> CommitCommandAsync(bool chain)
    {
        if (!transaction.InBlock)
        {
            notices.Add(NoticeSeverity.Warning, SqlStates.NoActiveSqlTransaction, "there is no transaction in progress");
        }

        RequireNotLost();
        (TransactionCharacteristics modes, bool failed) = (transaction.Modes, transaction.IsFailed);
        if (failed)
        {
            undo.Rollback();
        }
        else
        {
            await CommitAsync().ConfigureAwait(false);
            await (IsLast ? transaction.WaitDurableLastAsync() : transaction.WaitDurableAsync()).ConfigureAwait(false);
        }

        Chain(chain, modes);
        return failed ? "ROLLBACK" : "COMMIT";
    }

    private void RollbackCommand(bool chain)
    {
        if (!transaction.InBlock)
        {
            notices.Add(NoticeSeverity.Warning, SqlStates.NoActiveSqlTransaction, "there is no transaction in progress");
        }

        TransactionCharacteristics modes = transaction.Modes;
        undo.Rollback();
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

    private static bool EndsFailedBlock(Statement statement) =>
        statement is TransactionStatement
        {
            Verb: TransactionVerb.Commit or TransactionVerb.Rollback or TransactionVerb.RollbackTo
            or TransactionVerb.PrepareTransaction
        };
}
