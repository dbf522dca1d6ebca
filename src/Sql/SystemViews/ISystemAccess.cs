using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.SystemViews;

/// <summary>A user or role.</summary>
/// <param name="Id">Id in <c>_pico_user</c>.</param>
/// <param name="Name">Name.</param>
/// <param name="CanLogin">False for roles, and for users with NOLOGIN.</param>
/// <param name="IsSuperuser">True for admin.</param>
/// <param name="CanCreateRole">Holds CREATE USER or CREATE ROLE.</param>
/// <param name="MemberOf">Ids of the roles that were granted to it.</param>
public sealed record RoleEntry(uint Id, string Name, bool CanLogin, bool IsSuperuser, bool CanCreateRole, IReadOnlyList<uint> MemberOf)
{
    /// <summary>CREATEDB.</summary>
    public bool CanCreateDatabase { get; init; }

    /// <summary>Holds CREATE TABLE.</summary>
    public bool CanCreateTable { get; init; }

    /// <summary>Its password as PostgreSQL keeps one (SCRAM or md5). Null when it has none such, and for all who ask but admin.</summary>
    public string? Verifier { get; init; }

    /// <summary>BYPASSRLS.</summary>
    public bool BypassesPolicies { get; init; }

    /// <summary>False with NOINHERIT.</summary>
    public bool Inherits { get; init; } = true;

    /// <summary>CONNECTION LIMIT, -1 for none.</summary>
    public int ConnectionLimit { get; init; } = -1;

    /// <summary>ALTER USER ... SET, as <c>name=value</c>.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>VALID UNTIL: microseconds since 2000-01-01 UTC; null for ever.</summary>
    public long? ValidUntil { get; init; }
}

/// <summary>A row of pg_settings.</summary>
/// <param name="Name">Name in its own spelling (<c>TimeZone</c>).</param>
/// <param name="Value">Present value, as SHOW prints it.</param>
public sealed record SettingEntry(string Name, string Value)
{
    public string? Unit { get; init; }

    public string Category { get; init; } = "Client Connection Defaults";

    public string Description { get; init; } = "";

    /// <summary>user, superuser, sighup, postmaster or internal.</summary>
    public string Context { get; init; } = "user";

    /// <summary>bool, integer, real, string or enum.</summary>
    public string Type { get; init; } = "string";

    /// <summary>default, client, session, configuration file, database.</summary>
    public string Source { get; init; } = "default";

    public string? Minimum { get; init; }

    public string? Maximum { get; init; }

    public IReadOnlyList<string>? Values { get; init; }

    public string? BootValue { get; init; }

    /// <summary>What RESET goes back to.</summary>
    public string? ResetValue { get; init; }
}

/// <summary>A row of pg_stat_activity; times are microseconds since 2000-01-01 UTC, null when there is none.</summary>
public sealed record SessionEntry(int ProcessId, string User, string Database)
{
    public string ApplicationName { get; init; } = "";

    /// <summary>Address and port, null for local sockets.</summary>
    public string? RemoteAddress { get; init; }

    public long StartedAt { get; init; }

    public long? TransactionStart { get; init; }

    public long? QueryStart { get; init; }

    public long? StateChange { get; init; }

    /// <summary>active, idle, idle in transaction, idle in transaction (aborted).</summary>
    public string State { get; init; } = "idle";

    /// <summary>The running or the last statement.</summary>
    public string Query { get; init; } = "";

    /// <summary>True while it waits for a lock.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>What kind of lock it waits for, as <c>wait_event</c> says it.</summary>
    public string AwaitedLock { get; init; } = "tuple";

    /// <summary>It is another user's: only its number, user, database and application are shown.</summary>
    public bool IsHidden { get; init; }

    /// <summary>Null unless its running or last statement is direct.</summary>
    public DirectActivity? Direct { get; init; }
}

/// <summary>A row of pg_prepared_statements.</summary>
public sealed record PreparedEntry(string Name, string Statement, long PreparedAt, IReadOnlyList<SqlType> ParameterTypes, bool FromSql, long Runs = 0);

/// <summary>A row of pg_cursors.</summary>
public sealed record CursorEntry(string Name, string Statement, bool IsHoldable, bool IsBinary, bool IsScrollable, long CreatedAt);

/// <summary>A row of pg_prepared_xacts.</summary>
/// <param name="PreparedAt">Microseconds since 2000.</param>
/// <param name="Owner">Null when the user was dropped.</param>
public sealed record PreparedTransactionEntry(uint Xid, string Name, long PreparedAt, string? Owner, string? Database);

/// <summary>A row of pg_locks.</summary>
/// <param name="TableOid">The locked table.</param>
/// <param name="ProcessId">Who holds it or waits; negative for a prepared transaction.</param>
/// <param name="Mode">PostgreSQL's name, such as <c>RowExclusiveLock</c>.</param>
public sealed record LockEntry(uint TableOid, int ProcessId, string Mode, bool IsGranted);

/// <summary>
/// What pg_catalog's relations and functions look at. The session implements it, gives it to functions by
/// <c>EvaluationContext.SetFeature&lt;ISystemAccess&gt;</c>, and to virtual relations as <see cref="VirtualScanContext.Session"/>.
/// Valid within one statement of one session.
/// </summary>
public interface ISystemAccess : ISessionCatalog
{
    /// <summary>The statement's transaction, for row counts and values of sequences; null outside of one.</summary>
    Transaction? Transaction { get; }

    /// <summary>Rows of a table as the statement sees them, roughly; -1 outside of a transaction.</summary>
    long EstimateRows(TableDef table) => Transaction?.EstimateRows(table.SpaceId) ?? -1;

    /// <summary>Some rows of a table from other replicasets; null when there is no sample.</summary>
    IReadOnlyList<byte[]>? SampleOf(TableDef table) => null;

    /// <summary>Name of the user that privileges are asked for.</summary>
    string User { get; }

    /// <summary>Database name that the client asked for.</summary>
    string Database { get; }

    IReadOnlyCollection<RoleEntry> Roles { get; }

    IReadOnlyCollection<SettingEntry> Settings { get; }

    /// <summary>All sessions of the instance.</summary>
    IReadOnlyCollection<SessionEntry> Sessions { get; }

    /// <summary>The same sessions, with the direct statements of their clients. Blocks while other instances are asked.</summary>
    IReadOnlyCollection<SessionEntry> Activity => Sessions;

    /// <summary>Of this session.</summary>
    IReadOnlyCollection<PreparedEntry> PreparedStatements { get; }

    /// <summary>Of this session.</summary>
    IReadOnlyCollection<CursorEntry> Cursors => [];

    IReadOnlyCollection<LockEntry> Locks => [];

    /// <summary>Process ids of the sessions that a session waits for; 0 stands for a prepared transaction.</summary>
    IEnumerable<int> BlockersOf(int processId) => [];

    /// <summary>The same, without a warning to the client about instances that do not answer.</summary>
    IEnumerable<int> BlockersQuietly(int processId) => [];

    /// <summary>Of all databases.</summary>
    IReadOnlyCollection<PreparedTransactionEntry> PreparedTransactions => [];

    /// <summary>Tells behind which savepoint a lock is taken.</summary>
    long TransactionStamp => 0;

    /// <summary>Of the instance.</summary>
    AdvisoryLocks AdvisoryLocks { get; }

    /// <summary>The setting <c>lock_timeout</c>; zero for no limit.</summary>
    TimeSpan LockTimeout => TimeSpan.Zero;

    /// <summary>Of the instance; null without a session.</summary>
    Storage.SearchIndexes? SearchIndexes => null;

    /// <summary>The session's share of the memory for clients.</summary>
    Core.MemoryShare Memory => Core.MemoryShare.Free;

    /// <summary>Rows of <c>_pico_recovery_window</c>.</summary>
    IReadOnlyCollection<RecoverySpan> RecoveryWindow => [];

    /// <summary>The backup that is being made, if any.</summary>
    BackupProgress? BackupProgress => null;

    /// <summary>Rows of <c>_pico_backup</c>.</summary>
    IReadOnlyCollection<BackupEntry> Backups => [];

    /// <summary>pico_create_restore_point: gives the present moment a name, and its LSN.</summary>
    long MarkRestorePoint(string name) => throw new NotSupportedException();

    /// <summary>pico_log: an administrator's words in the log of the instance.</summary>
    void WriteLog(string text) => throw new NotSupportedException();

    /// <summary>Null outside of a session.</summary>
    internal IStatementStatistics? Statements => null;

    /// <summary>pg_reload_conf.</summary>
    bool Reload() => throw new NotSupportedException();

    /// <summary>pg_listening_channels.</summary>
    IEnumerable<string> ListeningChannels => throw NoNotifications();

    /// <summary>pg_notification_queue_usage.</summary>
    double NotificationQueueUsage => throw NoNotifications();

    /// <summary>pg_cancel_backend: false when there is no such session.</summary>
    bool CancelSession(int processId);

    /// <summary>pg_terminate_backend: false when there is no such session.</summary>
    bool TerminateSession(int processId);

    private static DbException NoNotifications() =>
        new(SqlStates.FeatureNotSupported, "notifications are not available outside of a session");
}
