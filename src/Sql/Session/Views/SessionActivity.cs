using Picodata.Sql.Functions;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>What other sessions see of a session in pg_stat_activity and pg_locks. Any thread may ask.</summary>
internal sealed class SessionActivity(
    SessionLogin login, SessionTransaction transaction, SessionSettings settings, EvaluationContext evaluation, SessionWork work,
    NamedLocks namedLocks)
{
    /// <summary>Microseconds since 2000.</summary>
    private readonly long startedAt = evaluation.ClockTimestamp();

    /// <summary>Storage's transaction, which holds the session's locks; null when there is none.</summary>
    public Transaction? Storage => transaction.Storage;

    public SessionEntry Describe() => new(login.ProcessId, login.Name, login.Options.Database)
    {
        ApplicationName = settings.Get("application_name"),
        RemoteAddress = login.Options.RemoteAddress,
        StartedAt = startedAt,
        TransactionStart = transaction.StartedAt,
        QueryStart = work.QueryStart == 0 ? null : work.QueryStart,
        StateChange = work.StateChange,
        State = work.IsRunning
            ? "active"
            : !transaction.InBlock ? "idle" : transaction.IsFailed ? "idle in transaction (aborted)" : "idle in transaction",
        Query = work.LastQuery,
        IsWaiting = work.IsWaitingForLock,
    };

    public IEnumerable<LockEntry> Locks(CatalogSnapshot catalog) => namedLocks.Describe(catalog, login.ProcessId, transaction.Storage);
}
