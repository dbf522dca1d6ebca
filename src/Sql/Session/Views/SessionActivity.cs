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

    private bool IsAtRest => !work.IsRunning && !transaction.InBlock;

    /// <param name="direct">What the client's instance has reported; null for nothing. It counts only while the session is at rest.</param>
    /// <param name="isWaiting">That direct statement waits for a lock.</param>
    public SessionEntry Describe(DirectActivity? direct, bool isWaiting) => direct is not { } away || !IsAtRest ? Own() : Own() with
    {
        TransactionStart = (away.BlockStartedAt ?? (away.EndedAt is null ? away.StartedAt : null)) is { } began
            ? EvaluationContext.TimestampOf(began)
            : null,
        QueryStart = EvaluationContext.TimestampOf(away.StartedAt),
        StateChange = EvaluationContext.TimestampOf(away.EndedAt ?? away.StartedAt),
        State = away.EndedAt is null ? "active" : away.BlockStartedAt is null ? "idle"
            : away.IsFailed ? "idle in transaction (aborted)" : "idle in transaction",
        Query = away.Query,
        IsWaiting = isWaiting && away.EndedAt is null,
        Direct = away,
    };

    /// <param name="away">The locks of the client's direct transaction at its owners.</param>
    public IEnumerable<LockEntry> Locks(CatalogSnapshot catalog, IEnumerable<TicketLock> away) => namedLocks.Describe(
        catalog, login.ProcessId, (transaction.Storage?.TableLocks() ?? []).Union(away.Select(held => (held.SpaceId, held.Mode, true))));

    private SessionEntry Own() => new(login.ProcessId, login.Name, login.Options.Database)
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
}
