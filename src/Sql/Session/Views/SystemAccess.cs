using System.Globalization;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Functions;
using Picodata.Sql.SystemViews;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Gives the relations, functions and casts of pg_catalog what they show of the session and the instance.</summary>
internal sealed class SystemAccess(
    SqlEngine engine, SessionLogin login, SessionTransaction transaction, SessionSettings settings, EvaluationContext evaluation,
    SessionIdentity identity, MemoryShare share, StatementRights rights, Portals portals, KeptStatements statements,
    SettingCommands settingCommands, Lazy<SessionCommands> commands, ClusterActivity activity, PendingNotices notices)
    : ISystemAccess, IObjectNames
{
    MemoryShare ISystemAccess.Memory => share;

    CatalogSnapshot ISessionCatalog.Catalog => transaction.Catalog.Catalog;

    UserCatalog ISessionCatalog.Users => transaction.Users;

    UserEntry ISessionCatalog.Viewer => rights.Viewer;

    EvaluationContext ISessionCatalog.Evaluation => evaluation;

    Datum ISessionCatalog.CursorKey(string cursor, TableDef table, int part) => portals.KeyOf(cursor, table, part);

    Transaction? ISystemAccess.Transaction => transaction.Storage;

    long ISystemAccess.EstimateRows(TableDef table)
    {
        // In this order: the estimate asks the other replicasets, and their answer may come just after a guess.
        bool isGuess = engine.Options.Shards?.IsCounted(table.SpaceId) == false;
        long elsewhere = engine.Options.Shards?.EstimateRows(table.SpaceId) ?? 0;
        return transaction.Storage is null || isGuess ? -1 : transaction.Storage.EstimateRows(table.SpaceId) + elsewhere;
    }

    IReadOnlyList<byte[]>? ISystemAccess.SampleOf(TableDef table) => engine.Options.Shards?.SampleOf(table.SpaceId);

    SearchIndexes ISystemAccess.SearchIndexes => engine.Database.SearchIndexes;

    IStatementStatistics ISystemAccess.Statements => new ClusterStatements(engine, evaluation, rights, notices);

    AdvisoryLocks ISystemAccess.AdvisoryLocks => engine.AdvisoryLocks;

    TimeSpan ISystemAccess.LockTimeout => settings.GetTime("lock_timeout");

    string ISystemAccess.User => rights.Viewer.Name;

    string ISystemAccess.Database => login.Options.Database;

    IReadOnlyCollection<RoleEntry> ISystemAccess.Roles
    {
        get
        {
            UserCatalog users = transaction.Users;
            return [.. users.Users.Concat(users.Predefined).Select(entry => new RoleEntry(
                entry.Id, entry.Name, !entry.IsRole && users.MayLogin(entry.Id), entry.Id == UserCatalog.Admin,
                users.Holds(entry.Id, "create", "user", UserCatalog.AllObjects), [.. users.RolesOf(entry.Id)])
            {
                CanCreateDatabase = users.Holds(entry.Id, "create", "universe", 0),
                CanCreateTable = users.Holds(entry.Id, "create", "table", UserCatalog.AllObjects),
                Verifier = identity.ViewerId == UserCatalog.Admin && Passwords.MethodOf(entry.Secret) is not null ? entry.Secret : null,
                BypassesPolicies = entry.Attributes.BypassesPolicies,
                Inherits = entry.Attributes.Inherits,
                ConnectionLimit = entry.Attributes.ConnectionLimit,
                Settings = [.. entry.Attributes.Settings.Select(setting => $"{setting.Key}={setting.Value}")],
                ValidUntil = entry.Attributes.ValidUntil,
            })];
        }
    }

    IReadOnlyCollection<SettingEntry> ISystemAccess.Settings => [.. SettingDef.Listed.Select(EntryOf)];

    IReadOnlyCollection<SessionEntry> ISystemAccess.Sessions => activity.Sessions(withDirectWork: false);

    IReadOnlyCollection<SessionEntry> ISystemAccess.Activity => activity.Sessions(withDirectWork: true);

    IReadOnlyCollection<PreparedEntry> ISystemAccess.PreparedStatements =>
        [.. statements.Values.Where(statement => statement.Name.Length > 0).Select(statement => new PreparedEntry(
            statement.Name, statement.Text, statement.PreparedAt, statement.ParameterTypes, statement.IsFromSql, statement.Runs))];

    IReadOnlyCollection<CursorEntry> ISystemAccess.Cursors =>
        [.. portals.All.Where(portal => portal.IsCursor).Select(portal => new CursorEntry(
            portal.Name, portal.Statement.Text, portal.IsHold, portal.IsBinary,
            portal.IsScroll ?? CursorMove.IsScrollable(portal.Statement.Planned.Plan?.Bound as BoundQuery), portal.CreatedAt))];

    string? ISessionCatalog.Comment(uint classOid, uint objectOid, int column) =>
        ObjectComments.Of(transaction.Catalog, classOid, objectOid, column);

    bool ISessionCatalog.HasPolicies(TableDef table) => rights.Reader.Count(table, rights.Reader.Actor);

    bool ISystemAccess.CancelSession(int processId)
    {
        if (engine.Sessions.Find(processId) is not { } session)
        {
            return false;
        }

        rights.CheckMayEnd(session.Login);
        Audit("cancel_statement", "cancelled a statement", session.Login);
        session.Cancel();
        return true;
    }

    bool ISystemAccess.TerminateSession(int processId)
    {
        if (engine.Sessions.Find(processId) is not { } session)
        {
            return false;
        }

        rights.CheckMayEnd(session.Login);
        Audit("terminate_session", "ended a session", session.Login);
        var reason = new DbException(SqlStates.AdminShutdown, "terminating connection due to administrator command");
        session.Login.End(reason);
        return processId == login.ProcessId ? throw reason : true;
    }

    private void Audit(string title, string action, Commands.ISessionLogin other) => engine.Options.Audit?.Tell(
        new AuditEvent(title, AuditSeverity.Medium, login.Name, $"{action} of user `{other.Name}`")
        {
            Fields = [("user", other.Name), ("pid", $"{other.ProcessId}")],
        });

    IReadOnlyCollection<RecoverySpan> ISystemAccess.RecoveryWindow => engine.Options.RecoveryWindow?.Invoke() ?? [];

    BackupProgress? ISystemAccess.BackupProgress => engine.Options.BackupProgress?.Invoke();

    IReadOnlyCollection<BackupEntry> ISystemAccess.Backups => engine.Options.Backups?.Invoke() ?? [];

    void ISystemAccess.WriteLog(string text)
    {
        rights.Gate.RequireAdmin(AccessCommand.WriteLog, "Log");
        if (text.Any(char.IsControl))
        {
            throw new DbException(SqlStates.InvalidParameterValue, "a log message must not contain control characters");
        }

        engine.Log.LogInformation("message from user {User}: {Text}", login.Name, text);
    }

    bool ISystemAccess.Reload()
    {
        rights.Gate.RequireAdmin(AccessCommand.ReloadFiles, "Reload");
        return engine.Options.Reload?.Invoke() ?? true;
    }

    long ISystemAccess.TransactionStamp => transaction.Stamp;

    IReadOnlyCollection<LockEntry> ISystemAccess.Locks => activity.Locks();

    IEnumerable<int> ISystemAccess.BlockersOf(int processId) => activity.BlockersOf(processId);

    IEnumerable<int> ISystemAccess.BlockersQuietly(int processId) => activity.BlockersQuietly(processId);

    IReadOnlyCollection<PreparedTransactionEntry> ISystemAccess.PreparedTransactions
    {
        get
        {
            if (engine.Options.HoldsGlobalRowsOnly)
            {
                // A transaction manager would read an empty list as "nothing is in doubt".
                throw new DbException(
                    SqlStates.FeatureNotSupported, "cannot satisfy \"forward = off\": prepared transactions are on another replicaset",
                    hint: Refusals.StandbyHint);
            }

            return [.. NamedRecord.All(transaction.Ensure()).Select(record => new PreparedTransactionEntry(
                record.Xid, record.Name, record.PreparedAt, transaction.Users.Find(record.Owner)?.Name,
                record.Database == login.DatabaseOid
                    ? login.Options.Database
                    : transaction.Catalog.Catalog.Namespaces.FindDatabase(record.Database)?.Name))];
        }
    }

    long ISystemAccess.MarkRestorePoint(string name) => commands.Value.Backups.OfCluster.MarkRestorePoint(name);

    IEnumerable<string> ISystemAccess.ListeningChannels => transaction.Channels.Names;

    double ISystemAccess.NotificationQueueUsage => engine.Notifications.Usage;

    uint? IObjectNames.FindRelation(string name) => new CatalogNames(transaction.Catalog.Catalog).FindRelation(name);

    string? IObjectNames.RelationName(uint oid) => new CatalogNames(transaction.Catalog.Catalog).RelationName(oid);

    uint? IObjectNames.FindNamespace(string name) => new CatalogNames(transaction.Catalog.Catalog).FindNamespace(name);

    string? IObjectNames.NamespaceName(uint oid) => new CatalogNames(transaction.Catalog.Catalog).NamespaceName(oid);

    private SettingEntry EntryOf(SettingDef setting) => new(setting.Name, ValueOf(setting))
    {
        Unit = setting.Unit,
        Description = setting.Description,
        Context = setting.IsReadOnly ? "internal" : "user",
        Type = setting.Kind.ToString().ToLowerInvariant(),
        Minimum = setting.Kind is SettingKind.Integer or SettingKind.Real ? setting.Min.ToString(CultureInfo.InvariantCulture) : null,
        Maximum = setting.Kind is SettingKind.Integer or SettingKind.Real ? setting.Max.ToString(CultureInfo.InvariantCulture) : null,
        Values = setting.Kind == SettingKind.Enum ? setting.Values : null,
        BootValue = setting.Default,
        ResetValue = setting.IsReadOnly ? ValueOf(setting) : settings.ResetValueOf(setting),
        Source = settings.SourceOf(setting),
    };

    /// <summary>pg_settings shows a setting that has a unit as a plain number.</summary>
    private string ValueOf(SettingDef setting) =>
        setting.Unit is null ? settingCommands.ShowValue(setting.Name) : settings.Get(setting.Name);
}
