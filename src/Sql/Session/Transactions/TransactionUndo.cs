using Picodata.Sql.Execution;

namespace Picodata.Sql;

/// <summary>Rolls a transaction back, whole or to a savepoint, with everything that the session holds for it besides rows.</summary>
internal sealed class TransactionUndo(
    SqlEngine engine, SessionLogin login, SessionTransaction transaction, StatementFrame frame, Portals portals,
    DeferredKeys deferred, TriggerQueue triggers, NamedLocks namedLocks)
{
    public void Rollback()
    {
        portals.CloseSince(transaction.FirstStamp);
        frame.Running = null;
        transaction.Rollback();
        Leave();
    }

    public void RollbackTo(string savepoint)
    {
        long stamp = transaction.StampOf(savepoint);
        portals.CloseSince(stamp);
        transaction.RollbackTo(savepoint);
        ReleaseLocksSince(stamp);
    }

    /// <summary>Discards what was read and written. A block stays open.</summary>
    public void GiveUp()
    {
        frame.Running = null;
        transaction.GiveUp();
        ReleaseLocksSince(0);
    }

    /// <summary>After an error: rolls an implicit transaction back, or makes the block fail.</summary>
    public void Abort()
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
            portals.CloseSince(transaction.FirstStamp);
            GiveUp();
        }

        transaction.Fail();
    }

    /// <summary>Releases what the session has held for a transaction that has ended in any way.</summary>
    public void Leave()
    {
        portals.CloseAll(false);
        transaction.DropAtCommit.Clear();
        ReleaseLocksSince(0);
        if (engine.Database.SearchIndexes.HasUncommitted)
        {
            // Loading the committed catalog keeps the indexes that it has.
            _ = engine.State;
            engine.Database.SearchIndexes.DropUncommitted(login.ProcessId);
        }
    }

    /// <summary>Releases what the session holds besides storage's locks, from a <see cref="SessionTransaction.Stamp"/> on.</summary>
    private void ReleaseLocksSince(long stamp)
    {
        engine.AdvisoryLocks.ReleaseTransaction(login.ProcessId, stamp);
        deferred.RollBack(stamp);
        triggers.RollBack(stamp);
        namedLocks.RollBack(stamp);
    }
}
