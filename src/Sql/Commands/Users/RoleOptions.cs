using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>What CREATE and ALTER USER say of a user besides its name and password: checked, and put into what is kept of it.</summary>
internal static class RoleOptions
{
    /// <summary>Writes the attributes that the options change, and returns the user with them.</summary>
    /// <param name="user">As it is, or as it is just being made.</param>
    public static UserEntry Apply(UserStatementContext context, UserEntry user, UserOptions options)
    {
        CheckSuperuser(user, options);
        if (options.Ignored.Contains("replication"))
        {
            context.Notify(new Notice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, "REPLICATION has no effect here: instances replicate as the service user"));
        }

        RoleAttributes old = user.Attributes;
        RoleAttributes changed = old with
        {
            ValidUntil = options.ValidUntil is null ? old.ValidUntil : Moment(context, options.ValidUntil),
            ConnectionLimit = (int)(options.ConnectionLimit ?? old.ConnectionLimit),
            BypassesPolicies = options.BypassesPolicies ?? old.BypassesPolicies,
            Inherits = options.Inherits ?? old.Inherits,
            Replicates = options.Ignored is [.., var said] && context.ActorId == UserCatalog.Admin && MemberVersions.Know(context.Transaction, ClusterFeature.UserAttributes) ? said == "replication" : old.Replicates,
        };
        if (options.ConnectionLimit is < -1 or > int.MaxValue)
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"invalid connection limit: {options.ConnectionLimit}");
        }

        if (changed.BypassesPolicies != old.BypassesPolicies && context.ActorId != UserCatalog.Admin)
        {
            throw new DbException(SqlStates.InsufficientPrivilege, "must be superuser to change bypassrls attribute");
        }

        Put(context, user, changed);
        if (options.CanCreateRoles is { } may)
        {
            AllowRoles(context, user, may);
        }

        if (options.CanCreateDatabases is { } mayCreate)
        {
            AllowDatabases(context, user, mayCreate);
        }

        if (options.CanBackUp is { } mayBackUp)
        {
            AllowBackups(context, user, mayBackUp);
        }

        return user with { Attributes = changed };
    }

    /// <summary>ALTER USER ... SET and RESET: what the user's sessions begin with.</summary>
    public static void ApplySetting(UserStatementContext context, UserEntry user, string name, string? value)
    {
        var settings = new Dictionary<string, string>(user.Attributes.Settings, StringComparer.OrdinalIgnoreCase);
        if (name == "all" && value is null)
        {
            settings.Clear();
        }
        else if (value is null)
        {
            settings.Remove(name);
        }
        else
        {
            SystemParameter.RequireKnown(context.Transaction, name);
            settings[name] = KeptValue(name, value, "a user", context.ActorId);
        }

        Put(context, user, user.Attributes with { Settings = settings });
    }

    /// <summary>The value of a setting as it is kept for sessions to begin with; 55P02, 42704, 22023.</summary>
    /// <param name="whose">As <c>a user</c>.</param>
    public static string KeptValue(string name, string value, string whose, uint actor) => SessionIdentity.Keeps(name) || SettingDef.TryFind(name) is { IsOfStart: true }
        || (SettingDef.TryFind(name) is { Name: "standard_conforming_strings" } strings && strings.Normalize(value) == "off") // pg_dump would take printed definitions to follow it
        ? throw new DbException(SqlStates.CantChangeRuntimeParameter, $"parameter \"{name}\" cannot be kept for {whose}")
        : SettingDef.IsCustom(name) ? value : Keepable(SettingDef.Find(name), actor).Normalize(value);

    /// <summary>42501 for a setting that only admin may change: a value that is kept would reach admin's sessions too.</summary>
    public static SettingDef Keepable(SettingDef setting, uint actor) => !setting.IsOfAdmin || actor == UserCatalog.Admin
        ? setting
        : throw new DbException(SqlStates.InsufficientPrivilege, $"permission denied to set parameter \"{setting.Name}\"");

    /// <summary>CREATEDB is the right to create on the universe; nobody gives it who has it not.</summary>
    private static void AllowDatabases(UserStatementContext context, UserEntry user, bool may)
    {
        if (may && !AccessGate.May(context.Users, context.ActorId, AccessCommand.CreateDatabase, AccessGate.Universe))
        {
            context.Notify(new Notice(NoticeSeverity.Warning, SqlStates.Warning, "CREATEDB was not granted: only a user with CREATEDB can grant it"));
            return;
        }

        UserStatements.Change(context, !may, new PrivilegeEntry(context.ActorId, user.Id, "create", "universe", 0), user, null);
    }

    private static void AllowBackups(UserStatementContext context, UserEntry user, bool may)
    {
        if (context.ActorId != UserCatalog.Admin)
        {
            throw new DbException(SqlStates.InsufficientPrivilege, "only admin may change the attribute BACKUP");
        }

        MemberVersions.Require(context.Transaction, ClusterFeature.BackupRoles);
        var privilege = new PrivilegeEntry(context.ActorId, user.Id, AccessGate.Word(AccessRight.Backup), "universe", 0);
        UserStatements.Change(context, !may, privilege, user, null);
    }

    private static void Put(UserStatementContext context, UserEntry user, RoleAttributes changed)
    {
        if (changed == user.Attributes)
        {
            return;
        }

        if (!changed.IsNone)
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.UserAttributes);
        }

        UserRows.PutAttributes(context.Transaction, user.Id, changed);
        context.Audit("change_user", AuditSeverity.High, $"attributes of {(user.IsRole ? "role" : "user")} `{user.Name}` were changed", [("user", user.Name)]);
    }

    private static void CheckSuperuser(UserEntry user, UserOptions options)
    {
        if (options.IsSuperuser is { } wanted && wanted != (user.Id == UserCatalog.Admin))
        {
            throw new DbException(SqlStates.FeatureNotSupported, wanted ? "SUPERUSER is not supported: there is one superuser, admin" : "admin stays superuser", hint: "use GRANT to give individual privileges");
        }
    }

    /// <summary>CREATEROLE is the right to create users and roles; nobody gives it who has it not.</summary>
    private static void AllowRoles(UserStatementContext context, UserEntry user, bool may)
    {
        foreach (AccessClass type in (AccessClass[])[AccessClass.User, AccessClass.Role])
        {
            context.Gate.RequireCreate(type, user.Name);
            UserStatements.Change(context, !may, new PrivilegeEntry(context.ActorId, user.Id, "create", type == AccessClass.User ? "user" : "role", UserCatalog.AllObjects), user, null);
        }
    }

    private static long? Moment(UserStatementContext context, string text) => context.ParseMoment(text) is var moment && moment == long.MaxValue ? null : moment;
}
