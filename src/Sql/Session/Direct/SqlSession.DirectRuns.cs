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
    private PlannedStatement? direct;

    async ValueTask<bool> IDirectSession.RunAsync(DirectStatement statement, Datum[] parameters, IDirectTicket ticket, ISessionOutput output)
    {
        clock.Begin();
        bool isDone = false;
        try
        {
            isDone = await TryRunDirectAsync(statement, parameters, output, LongestDirectRun).ConfigureAwait(false)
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

    async ValueTask<bool> IDirectSession.CommitAsync(IDirectBlock block)
    {
        if (await block.CommitAsync().ConfigureAwait(false) is not { } lsn)
        {
            return false;
        }

        // all that it has read was durable before it was shown
        await (lsn == 0 ? default : engine.Database.WaitDurableBrieflyAsync(lsn)).ConfigureAwait(false);
        counts.Count(SqlEvent.DirectBlock);
        return true;
    }

    private async ValueTask<bool> TryKeepAsync(DirectStatement statement, Datum[] parameters, IDirectBlock block, BlockState state, ISessionOutput output)
    {
        TransactionMark before = block.Transaction.Mark();
        transaction.OpenBlock(state, block.Transaction);
        try
        {
            if (await TryRunDirectAsync(statement, parameters, output, LongestRunInBlock).ConfigureAwait(false) && block.TryKeep())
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
    private async ValueTask<bool> TryRunDirectAsync(DirectStatement statement, Datum[] parameters, ISessionOutput output, TimeSpan longest)
    {
        CachedPlan plan = statement.Plan;
        if (plan.DirectRunsToSkip > 0)
        {
            plan.DirectRunsToSkip--;
            return false;
        }

        (direct, sequences.Given) = (statement.Planned, statement.Drawn);
        work.Begin(null);
        using ITimer? limit = plan.IsBrief ? null : engine.Time.CreateTimer(_ => work.Cancel(CancelReason.StatementTimeout), null, longest, Timeout.InfiniteTimeSpan);
        try
        {
            Recognize();
            if ((statement.Writes && transaction.Users.AreWritesAudited(identity.LoginId)) || MotionLimitOf(plan.Statement, parameters).IsWished)
            {
                return false;
            }

            string tag = await RunPlannedAsync(direct, parameters, output).ConfigureAwait(false);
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

    /// <summary>A function of a domain or an index may have statements of its own. The ticket admits none of them.</summary>
    private void RequireNotInsideDirect(PlannedStatement planned)
    {
        if (adoptedProfile is not null && !ReferenceEquals(planned, direct))
        {
            throw new DbException(SqlStates.FeatureNotSupported, "a direct statement cannot run others");
        }
    }
}
