using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Runs the statements on users, roles, privileges and audit policies in the session's transaction.</summary>
internal sealed class UserCommands(
    IInstance instance, ISessionLogin login, ICommandTransaction transaction, SessionSettings settings, SessionIdentity identity,
    PendingNotices notices, IStatementRights rights, DdlRunner ddl)
{
    public async ValueTask<string> RunAsync(Statement statement)
    {
        string tag = await ddl.RunAsync(statement, context => RunUsers(context, statement)).ConfigureAwait(false);
        transaction.HasUserChanges = true;
        return tag;
    }

    /// <summary>Locks the users and privileges, and loads their newest state. No other transaction can change them afterwards.</summary>
    public UserCatalog LockUsers(DdlContext context)
    {
        foreach (SystemTable table in (SystemTable[])[PicoSystemTables.User, PicoSystemTables.Privilege])
        {
            SystemRows.Lock(context.Transaction, table);
            if (!context.Transaction.SeesAll(SystemRows.SpaceOf(context.Transaction, table)))
            {
                throw transaction.Isolation != IsolationLevel.ReadCommitted
                    ? new DbException(
                        SqlStates.SerializationFailure, "users were changed since the transaction began to read",
                        hint: "run the transaction again")
                    : new LockWaitException(Task.CompletedTask);
            }
        }

        return UserCatalog.Load(context.Transaction);
    }

    /// <summary>Runs <c>AUDIT POLICY dml_default BY user</c>. <c>EXCEPT</c> turns the policy off for the user.</summary>
    public static string SetAuditPolicy(DdlContext context, AuditPolicyStatement statement)
    {
        context.Gate.RequireAdmin(AccessCommand.AuditPolicy, "Audit policy");
        if (statement.Policy != UserCatalog.AuditPolicyName)
        {
            throw new DbException(
                SqlStates.UndefinedObject, $"audit policy \"{statement.Policy}\" does not exist",
                hint: $"the only audit policy is {UserCatalog.AuditPolicyName}", position: statement.Position);
        }

        UserEntry target = context.State.Users.Get(statement.User);
        if (target.IsRole)
        {
            throw new DbException(SqlStates.WrongObjectType, $"\"{target.Name}\" is a role: audit policies are for users");
        }

        UserRows.PutAuditPolicy(context.Transaction, target.Id, !statement.IsExcept);
        context.Audit(
            "audit_policy", AuditSeverity.High,
            $"audit policy `{statement.Policy}` for user `{target.Name}` was turned {(statement.IsExcept ? "off" : "on")}",
            ("policy", statement.Policy), ("user", target.Name));
        return "AUDIT POLICY";
    }

    private string RunUsers(DdlContext context, Statement statement)
    {
        UserCatalog current = LockUsers(context);
        context.Gate = AccessGate.For(statement, current, current.Find(rights.Actor.Id) ?? rights.Actor);
        var users = new UserStatementContext(context.Transaction, current, rights.Actor.Id, 1)
        {
            Gate = context.Gate,
            Policy = context.State.Config.PasswordPolicy,
            DefaultMethod = settings.Get("password_encryption") == "md5" ? PasswordMethod.Md5 : PasswordMethod.ScramSha256,
            Salt = instance.NewSalt,
            HasLdap = instance.HasLdap,
            HasPostgresRules = settings.Types.Rules.ArePostgres,
            ParseMoment = text => TypeCodec.For(SqlType.TimestampTz).ParseText(text, settings.Types).AsInt,
            Now = context.Evaluation.ClockTimestamp(),
            LoginId = login.UserId,
            SessionUser = identity.Authorized.Name,
            FindObject = (kind, name) =>
                FindGrantObject(context, kind, name, (statement as GrantStatement)?.ArgumentTypes.GetValueOrDefault(name)),
            AllObjects = (kind, schema) => AllObjects(context.Catalog, kind, context.Catalog.GetSchema(schema.Name, schema.Position).Oid),
            TryGrantOnNamespaces = (granting, grant) => NamespaceGrants.TryRun(context, granting, grant),
            OwnedObjects = id => OwnedObjects(context, id),
            Notify = notices.AddUnfiltered,
            Unlock = instance.Logins.Unlock,
            Audit = context.Audit,
        };
        return statement switch
        {
            DefaultPrivilegesStatement defaults => DefaultPrivilegeDdl.Alter(context, users, defaults),
            ReassignOwnedStatement reassign => ReassignOwned.Run(context, users, reassign),
            DropOwnedStatement drop => DropOwned.Run(context, users, drop),
            _ => UserStatements.Execute(users, statement),
        };
    }

    private static AccessObject FindGrantObject(DdlContext context, ObjectKind kind, ObjectName name, IReadOnlyList<TypeName>? types)
    {
        if (kind is ObjectKind.Type or ObjectKind.Domain)
        {
            return TypeDdl.AccessOf(context, name, kind == ObjectKind.Domain);
        }

        if (kind is ObjectKind.Procedure or ObjectKind.Function or ObjectKind.Routine)
        {
            return FunctionChanges.ToGrant(context, kind, name, types);
        }

        Relation relation = context.Find(name)
            ?? throw new DbException(SqlStates.UndefinedTable, $"relation \"{name}\" does not exist", position: name.Position);
        return AccessObject.Of(relation);
    }

    private static List<AccessObject> AllObjects(CatalogSnapshot catalog, ObjectKind kind, uint schema) =>
        kind is ObjectKind.Procedure or ObjectKind.Function or ObjectKind.Routine ? [.. FunctionChanges.AllToGrant(catalog, kind, schema)]
        : [.. catalog.Relations.Where(relation => relation.SchemaOid == schema)
            .Where(relation => kind == ObjectKind.Sequence ? relation is SequenceDef : relation is ViewDef or TableDef { IsSystem: false })
            .Select(AccessObject.Of)];

    private static List<string> OwnedObjects(DdlContext context, uint id)
    {
        IEnumerable<(string Kinds, string Name)> users = context.State.Users.Users
            .Where(other => other.Owner == id && (other.IsRole || other.Id != id)).OrderBy(other => other.IsRole)
            .Select(other => (other.IsRole ? "roles" : "users", other.Name));
        return
        [
            .. KindRules.AllOwnedBy(context.Catalog, id).Concat(LargeObjectOwners.OwnedBy(context, id)).Concat(users)
                .GroupBy(one => one.Kinds, one => one.Name)
                .Select(names => $"owner of {names.Key} {string.Join(", ", names.Order(StringComparer.Ordinal))}"),
        ];
    }
}
