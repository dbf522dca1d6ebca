using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// A session that acts for one of another instance (docs/internals/direct.md). It gives successes only: whatever fails, waits or takes long is rolled back
/// and left to the home, which has the errors, the queues of locks and the means to cancel.
/// </summary>
public sealed partial class SqlSession : IDirectSession
{
    /// <summary>Milliseconds. Another direct statement lets go of a row in far less.</summary>
    private const string DirectLockPatience = "10";

    private const int DirectRunsSkipped = 32;

    private static readonly TimeSpan LongestDirectRun = TimeSpan.FromMilliseconds(500);

    private static readonly string[] DirectBeginnings = ["select", "insert", "update", "delete", "/*", "--"];

    /// <summary>Null in a client's own session.</summary>
    private byte[]? adoptedProfile;

    /// <summary>The direct statement that runs.</summary>
    private PlannedStatement? direct;

    internal static SqlSession ForDirect(SqlEngine engine, UserEntry user, uint databaseOid, string database, byte[] profile, List<(string Name, string Value)> settings)
    {
        var session = new SqlSession(engine, new SessionOptions(user.Name, database), user, engine.NextProcessId(), databaseOid, isDirect: true) { adoptedProfile = profile };
        settings.ForEach(setting => session.settings.Adopt(setting.Name, setting.Value));
        session.settings.Adopt("lock_timeout", DirectLockPatience);
        return session;
    }

    void IDirectSession.GiveBack() => engine.Direct.GiveBack(adoptedProfile!, this);

    async ValueTask<DirectStatement?> IDirectSession.PlanAsync(DirectText text)
    {
        if (text.Sql.Length > DirectText.Longest || !MayBeDirect(text.Sql) || (text.ParameterOids is null && !normalizer.TryNormalize(text.Sql)))
        {
            return null;
        }

        try
        {
            PlannedStatement? planned = text.ParameterOids is null ? KeptPlan() : KeptPlanOf(text);
            if (planned is null)
            {
                await PoolThread.Anew;
                planned = PlanAnew(text);
            }

            Datum[]? literals = null;
            return planned?.Plan is { Keyed: not null } plan && (text.ParameterOids is not null || (!plan.WantsConstants && TryTakeLiterals(plan, out literals)))
                ? new DirectStatement(planned, literals)
                : null;
        }
        catch (Exception wrong) when (IsLeftToHome(wrong))
        {
            return null;
        }
    }

    int? IDirectSession.BucketOf(DirectStatement statement, Datum[] parameters) => statement.Plan.Keyed!.BucketOf(parameters, evaluation);

    async ValueTask<bool> IDirectSession.RunAsync(DirectStatement statement, Datum[] parameters, IDirectTicket ticket, ISessionOutput output)
    {
        clock.Begin();
        bool isDone = await TryCommitDirectAsync(statement, parameters, ticket, output).ConfigureAwait(false);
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

    /// <summary>It has no transaction, no statements and no locks to end.</summary>
    internal void EndDirect()
    {
        memory.End();
        work.Dispose();
    }

    private static bool IsLeftToHome(Exception error) => error is DbException or OperationCanceledException or InsufficientExecutionStackException or OutOfMemoryException;

    /// <summary>The key under which Parse keeps its plans.</summary>
    private static string PlanKeyOf(string sql, IReadOnlyList<uint> oids) => oids.Count == 0 ? sql : $"{sql}\u0002{string.Join(',', oids)}";

    private bool MayBeDirect(string sql)
    {
        ReadOnlySpan<char> start = sql.AsSpan().TrimStart();
        foreach (string beginning in DirectBeginnings)
        {
            if (start.StartsWith(beginning, StringComparison.OrdinalIgnoreCase))
            {
                return !BackslashStrings.AreIn(sql, this);
            }
        }

        return false;
    }

    private PlannedStatement? KeptPlanOf(DirectText text)
    {
        string key = PlanKeyOf(text.Sql, text.ParameterOids!);
        return Plans.Find(key, Catalog, Reader) is { HasOldStatistics: false } kept
            ? new PlannedStatement(kept.Statement, Declared(text.ParameterOids!, kept.Statement), key) { Plan = kept }
            : null;
    }

    private PlannedStatement? PlanAnew(DirectText text)
    {
        work.Begin(null);
        try
        {
            if (text.ParameterOids is not { } oids)
            {
                return NormalizedPlan();
            }

            Statement statement = SqlParser.ParseStatement(text.Sql);
            var planned = new PlannedStatement(statement, Declared(oids, statement), PlanKeyOf(text.Sql, oids));
            return IsData(statement) && PlanOf(planned).Keyed is not null ? planned : null;
        }
        finally
        {
            work.End();
        }
    }

    private async ValueTask<bool> TryCommitDirectAsync(DirectStatement statement, Datum[] parameters, IDirectTicket ticket, ISessionOutput output)
    {
        CachedPlan plan = statement.Plan;
        if (plan.DirectRunsToSkip > 0)
        {
            plan.DirectRunsToSkip--;
            return false;
        }

        direct = statement.Planned;
        work.Begin(null);
        using ITimer? limit = plan.IsBrief ? null : engine.Time.CreateTimer(_ => work.Cancel(CancelReason.StatementTimeout), null, LongestDirectRun, Timeout.InfiniteTimeSpan);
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
            return !transaction.HasDdl && await transaction.TryCommitAsync(ticket).ConfigureAwait(false);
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
            if (transaction.HasBegun)
            {
                Rollback();
            }

            direct = null;
            notices.Clear();
            work.End();
        }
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
