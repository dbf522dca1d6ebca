using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.SystemViews;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>What functions and catalog relations may ask of the session.</summary>
public sealed partial class SqlSession : ISettingsAccess, ISessionFacts, ISystemAccess, IObjectNames
{
    // ---- settings

    string? ISettingsAccess.Get(string name) => settings.TryGet(name) is null ? null : ShowValue(name);

    void ISettingsAccess.Set(string name, string? value, bool isLocal) => ChangeSetting(name, value, isLocal);

    // ---- facts

    string ISessionFacts.User => Actor.Name;

    string ISessionFacts.SessionUser => identity.Authorized.Name;

    string ISessionFacts.Database => options.Database;

    long ISessionFacts.TransactionId => (ProcessId * 1_000_000L) + transaction.Number;

    string? ISessionFacts.RemoteAddress => options.RemoteAddress;

    // ---- catalog relations

    CatalogSnapshot ISystemAccess.Catalog => Catalog.Catalog;

    UserCatalog ISystemAccess.Users => transaction.Users;

    Transaction? ISystemAccess.Transaction => transaction.Storage;

    long ISystemAccess.EstimateRows(TableDef table) =>
        transaction.Storage is null ? -1 : transaction.Storage.EstimateRows(table.SpaceId) + (engine.Options.Shards?.EstimateRows(table.SpaceId) ?? 0);

    AdvisoryLocks ISystemAccess.AdvisoryLocks => engine.AdvisoryLocks;

    string ISystemAccess.User => Actor.Name;

    string ISystemAccess.Database => options.Database;

    IReadOnlyCollection<RoleEntry> ISystemAccess.Roles
    {
        get
        {
            UserCatalog users = transaction.Users;
            return [.. users.Users.Select(entry => new RoleEntry(
                entry.Id, entry.Name, !entry.IsRole && users.MayLogin(entry.Id), entry.Id == UserCatalog.Admin, users.Holds(entry.Id, "create", "user", UserCatalog.AllObjects), [.. users.RolesOf(entry.Id)])
            {
                CanCreateDatabase = users.Holds(entry.Id, "create", "universe", 0),
                CanCreateTable = users.Holds(entry.Id, "create", "table", UserCatalog.AllObjects),
                Verifier = identity.ActorId == UserCatalog.Admin && Passwords.MethodOf(entry.Secret) is not null ? entry.Secret : null,
                BypassesPolicies = entry.Attributes.BypassesPolicies,
                Inherits = entry.Attributes.Inherits,
                ConnectionLimit = entry.Attributes.ConnectionLimit,
                Settings = [.. entry.Attributes.Settings.Select(setting => $"{setting.Key}={setting.Value}")],
                ValidUntil = entry.Attributes.ValidUntil,
            })];
        }
    }

    IReadOnlyCollection<SettingEntry> ISystemAccess.Settings => [.. SettingDef.Listed.Select(setting => new SettingEntry(setting.Name, setting.Unit is null ? ShowValue(setting.Name) : settings.Get(setting.Name))
    {
        Unit = setting.Unit,
        Description = setting.Description,
        Context = setting.IsReadOnly ? "internal" : "user",
        Type = setting.Kind.ToString().ToLowerInvariant(),
        Minimum = setting.Kind is SettingKind.Integer or SettingKind.Real ? setting.Min.ToString(System.Globalization.CultureInfo.InvariantCulture) : null,
        Maximum = setting.Kind is SettingKind.Integer or SettingKind.Real ? setting.Max.ToString(System.Globalization.CultureInfo.InvariantCulture) : null,
        Values = setting.Kind == SettingKind.Enum ? setting.Values : null,
        BootValue = setting.Default,
        ResetValue = settings.ResetValueOf(setting),
        Source = settings.SourceOf(setting),
    })];

    /// <summary>What others run is for them, who has their role, and admin: a statement may hold a password.</summary>
    IReadOnlyCollection<SessionEntry> ISystemAccess.Sessions
    {
        get
        {
            UserCatalog users = transaction.Users;
            uint actor = identity.ActorId;
            return [.. engine.Sessions.Select(session => users.HasRightsOf(actor, session.LoginId) ? session.Describe() : session.Describe() with { Query = "<insufficient privilege>", RemoteAddress = null, IsHidden = true })];
        }
    }

    private SessionEntry Describe() => new(ProcessId, LoginName, options.Database)
    {
        ApplicationName = settings.Get("application_name"),
        RemoteAddress = options.RemoteAddress,
        StartedAt = StartedAt,
        TransactionStart = transaction.StartedAt,
        QueryStart = work.QueryStart == 0 ? null : work.QueryStart,
        StateChange = work.StateChange,
        State = work.IsRunning ? "active" : !transaction.InBlock ? "idle" : transaction.IsFailed ? "idle in transaction (aborted)" : "idle in transaction",
        Query = work.LastQuery,
        IsWaiting = work.IsWaitingForLock,
    };

    IReadOnlyCollection<PreparedEntry> ISystemAccess.PreparedStatements =>
        [.. statements.Values.Where(statement => statement.Name.Length > 0).Select(statement => new PreparedEntry(statement.Name, statement.Text, statement.PreparedAt, statement.ParameterTypes, statement.IsFromSql, statement.Runs))];

    IReadOnlyCollection<CursorEntry> ISystemAccess.Cursors =>
        [.. portals.Values.Where(portal => portal.IsCursor).Select(portal => new CursorEntry(portal.Name, portal.Statement.Text, portal.IsHold, portal.IsBinary, portal.IsScroll ?? CursorMove.IsScrollable(portal.Statement.Planned.Plan?.Bound as BoundQuery), portal.CreatedAt))];

    string? ISystemAccess.Comment(uint classOid, uint objectOid, int column)
    {
        const uint relations = 1259;
        if (classOid is NamespaceRows.SchemaCatalog or NamespaceRows.DatabaseCatalog)
        {
            return NamespaceRows.Comment(Catalog.Catalog, classOid, objectOid);
        }

        Relation? relation = classOid == relations ? Catalog.Catalog.FindRelation(objectOid) : null;
        if (relation is null && UserTypeRows.Comment(Catalog.Catalog, classOid, objectOid, column) is { } ofType)
        {
            return ofType;
        }

        if (relation is not TableDef table)
        {
            return column != 0 ? null
                : relation is SequenceDef sequence ? sequence.Notes.Comment
                : relation is not null ? (relation as ViewDef)?.Options.Comment
                : IndexRows.Comments(Catalog.Catalog).FirstOrDefault(comment => comment.Class == classOid && comment.Oid == objectOid).Text;
        }

        TableExtras extras = Catalog.ExtrasOf(table.SpaceId);
        return column == 0 ? extras.Comment
            : column <= table.Columns.Count ? extras.ColumnComments.GetValueOrDefault(table.Columns[column - 1].Name)
            : null;
    }

    bool ISystemAccess.HasPolicies(TableDef table) => Reader.Count(table, Reader.Actor);

    bool ISystemAccess.HasPrivilege(string role, uint relationOid, string privilege, int[]? columns)
    {
        CatalogState catalog = Catalog;
        UserCatalog users = transaction.Users;
        if (users.Find(role) is not { } entry || catalog.Catalog.FindRelation(relationOid) is not { } relation)
        {
            return false;
        }

        if (relation is VirtualTableDef)
        {
            return privilege == "SELECT" || entry.Id == UserCatalog.Admin;
        }

        AccessCommand command = (privilege.ToUpperInvariant(), relation) switch
        {
            ("SELECT", _) => AccessCommand.Select,
            ("USAGE", SequenceDef) => AccessCommand.NextValue,
            (_, SequenceDef) => AccessCommand.SetValue,
            ("TRIGGER", _) => AccessCommand.CreateTrigger,
            ("REFERENCES", _) => AccessCommand.Reference,
            ("TRUNCATE", _) => AccessCommand.Truncate,
            ("UPDATE", _) => AccessCommand.Update,
            ("DELETE", _) => AccessCommand.Delete,
            _ => AccessCommand.Insert,
        };

        // a view has the privileges of a table, though some of them allow nothing
        var target = AccessObject.Of(relation);
        return AccessGate.MayColumns(users, entry.Id, command, relation is ViewDef ? target with { Class = AccessClass.Table } : target, columns ?? [0]);
    }

    bool ISystemAccess.CancelSession(int processId)
    {
        if (engine.FindSession(processId) is not { } session)
        {
            return false;
        }

        CheckMayEnd(session);
        session.Cancel();
        return true;
    }

    bool ISystemAccess.TerminateSession(int processId)
    {
        if (engine.FindSession(processId) is not { } session)
        {
            return false;
        }

        CheckMayEnd(session);
        session.End(new DbException(SqlStates.AdminShutdown, "terminating connection due to administrator command"));
        return true;
    }

    private void CheckMayEnd(SqlSession session)
    {
        if (Actor.Id != UserCatalog.Admin && session.LoginId != Actor.Id)
        {
            throw new DbException(SqlStates.InsufficientPrivilege, "must be admin or the same user to end another session's work");
        }
    }

    // ---- names of objects

    uint? IObjectNames.FindRelation(string name) => new CatalogNames(Catalog.Catalog).FindRelation(name);

    string? IObjectNames.RelationName(uint oid) => new CatalogNames(Catalog.Catalog).RelationName(oid);

    uint? IObjectNames.FindNamespace(string name) => new CatalogNames(Catalog.Catalog).FindNamespace(name);

    string? IObjectNames.NamespaceName(uint oid) => new CatalogNames(Catalog.Catalog).NamespaceName(oid);
}
