using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// How an owner runs direct statements (docs/internals/direct.md). It gives successes only: whatever fails, waits or takes long is taken back
/// and left to the home, which has the errors, the queues of locks and the means to cancel.
/// </summary>
public sealed partial class SqlSession
{
    private const int DirectRunsSkipped = 32;

    /// <summary>A block has to reach the home before a recalled permit has run out.</summary>
    private static readonly TimeSpan LongestDirectRun = TimeSpan.FromMilliseconds(500), LongestRunInBlock = TimeSpan.FromMilliseconds(100);

    /// <summary>The direct statement that runs.</summary>
    private (DirectStatement Statement, IDirectTicket Ticket)? direct;

    async ValueTask<bool> IDirectSession.RunAsync(DirectStatement statement, Datum[] parameters, IDirectTicket ticket, ISessionOutput output)
    {
        clock.Begin();
        bool isDone = false;
        try
        {
            isDone = await TryRunDirectAsync(statement, parameters, ticket, output, LongestDirectRun).ConfigureAwait(false)
                && await transaction.TryCommitAsync(ticket).ConfigureAwait(false);
        }
        catch (DbException)
        {
            // nothing was committed, and the home will say the same
        }
        finally
        {
            if (transaction.HasBegun)
            {
                Rollback();
            }
        }

        try
        {
            await (isDone ? transaction.WaitDurableLastAsync() : default).ConfigureAwait(false);
        }
        catch (DbException) when (!statement.Writes)
        {
            isDone = false;
        }
        catch (DbException)
        {
            clock.Fail();
            throw;
        }

        return CountDirect(isDone);
    }

    async ValueTask<bool> IDirectSession.RunAsync(DirectStatement statement, Datum[] parameters, IDirectBlock block, BlockState state, ISessionOutput output)
    {
        clock.Begin();
        try
        {
            bool isKept = await TryKeepAsync(statement, parameters, block, state, output).ConfigureAwait(false);
            await (isKept ? transaction.WaitDurableLastAsync() : default).ConfigureAwait(false);
            return CountDirect(isKept);
        }
        catch (DbException)
        {
            block.GiveUp();
            return CountDirect(isDone: false);
        }
    }

    async ValueTask<bool> IDirectSession.CommitAsync(IDirectBlock block, IReadOnlyList<BlockPart> others)
    {
        if (await block.CommitAsync(others).ConfigureAwait(false) is not { } lsn)
        {
            return false;
        }

        // all that it has read was durable before it was shown
        await (lsn == 0 ? default : engine.Database.WaitDurableBrieflyAsync(lsn)).ConfigureAwait(false);
        counts.Count(SqlEvent.DirectBlock);
        counts.Count(SqlEvent.WideBlock, Math.Min(others.Count, 1));
        return true;
    }

    private async ValueTask<bool> TryKeepAsync(DirectStatement statement, Datum[] parameters, IDirectBlock block, BlockState state, ISessionOutput output)
    {
        TransactionMark before = block.Transaction.Mark();
        transaction.OpenBlock(state, block.Transaction);
        try
        {
            if (await TryRunDirectAsync(statement, parameters, block.Ticket, output, LongestRunInBlock).ConfigureAwait(false) && block.TryKeep())
            {
                return true;
            }

            transaction.RollbackStatement();
            block.Transaction.RollbackTo(before, keepsLocks: false);
            return false;
        }
        finally
        {
            transaction.HandOver();
        }
    }

    /// <summary>False when the statement is to be taken back.</summary>
    private async ValueTask<bool> TryRunDirectAsync(DirectStatement statement, Datum[] parameters, IDirectTicket ticket, ISessionOutput output, TimeSpan longest)
    {
        CachedPlan plan = statement.Plan;
        if (plan.DirectRunsToSkip > 0)
        {
            plan.DirectRunsToSkip--;
            return false;
        }

        (direct, sequences.Given) = ((statement, ticket), statement.Drawn);
        work.Begin(null);
        using ITimer? limit = plan.IsBrief ? null : engine.Time.CreateTimer(_ => work.Cancel(CancelReason.StatementTimeout), null, longest, Timeout.InfiniteTimeSpan);
        try
        {
            Recognize();
            if ((statement.Writes && transaction.Users.AreWritesAudited(identity.LoginId)) || MotionLimitOf(plan.Statement, parameters).IsWished)
            {
                return false;
            }

            string tag = await RunPlannedAsync(statement.Planned, parameters, output).ConfigureAwait(false);
            TellClientNotices(output);
            output.CommandComplete(tag);

            // a value may have made its column wider
            return !transaction.HasDdl;
        }
        catch (Exception error) when (IsLeftToHome(error))
        {
            if (error is OperationCanceledException or DbException { SqlState: SqlStates.QueryCanceled or SqlStates.ProgramLimitExceeded })
            {
                plan.DirectRunsToSkip = DirectRunsSkipped;
            }

            return false;
        }
        finally
        {
            direct = null;
            notices.Clear();
            work.End();
        }
    }

    private bool CountDirect(bool isDone)
    {
        if (isDone)
        {
            counts.Count(SqlEvent.DirectRun);
            clock.End();
        }
        else
        {
            clock.Forget();
        }

        return isDone;
    }

    /// <summary>A statement of a trigger or a function runs here when the ticket admits its bucket too. It writes only inside of one that does.</summary>
    private void AdmitInsideDirect(PlannedStatement planned, CachedPlan plan, Datum[] parameters)
    {
        if (!transaction.IsDirect || ReferenceEquals(planned, direct?.Statement.Planned) || plan.IsPortable)
        {
            return;
        }

        RefuseInsideDirect(when: direct is not var (outer, ticket) || plan.Keyed is not { SequenceOid: 0 } keyed || (keyed.Writes && !outer.Writes)
            || !outer.TryUse(keyed.Spaces, ticket) || keyed.BucketOf(parameters, evaluation) is not { } bucket || !Array.TrueForAll(keyed.Tables, table => ticket.Admits(table, bucket)));
    }

    /// <summary>Leaves the running direct statement to the home. Nothing in a client's own session.</summary>
    private void RefuseInsideDirect(bool when = true)
    {
        if (when && transaction.IsDirect)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "a function in a direct statement can run only on the home replicaset");
        }
    }
}
