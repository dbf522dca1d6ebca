using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>A session that acts for one of another instance, and how it plans (docs/internals/direct.md).</summary>
public sealed partial class SqlSession : IDirectSession
{
    /// <summary>Milliseconds. Another direct statement lets go of a row in far less.</summary>
    private const string DirectLockPatience = "10";

    private static readonly string[] DirectBeginnings = ["select", "insert", "update", "delete", "with", "/*", "--"];

    /// <summary>Null in a client's own session.</summary>
    private byte[]? adoptedProfile;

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

    int? IDirectSession.BucketOf(DirectStatement statement, Datum[] parameters) => statement.Plan.Keyed!.BucketOf(parameters, evaluation, statement.Drawn);

    /// <summary>It has no transaction, no statements and no locks to end.</summary>
    internal void EndDirect()
    {
        memory.End();
        settings.End();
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
}
