using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>What a statement about users runs in.</summary>
/// <param name="Transaction">Where rows are written.</param>
/// <param name="Users">Users and privileges as the transaction sees them.</param>
/// <param name="ActorId">Who runs the statement.</param>
/// <param name="SchemaVersion">Version that the rows get.</param>
internal sealed record UserStatementContext(Transaction Transaction, UserCatalog Users, uint ActorId, long SchemaVersion)
{
    public PasswordPolicy Policy { get; init; } = PasswordPolicy.Default;

    /// <summary>Method of passwords whose statement names none.</summary>
    public PasswordMethod DefaultMethod { get; init; } = PasswordMethod.ScramSha256;

    /// <summary>This instance can check passwords at an LDAP server.</summary>
    public bool HasLdap { get; init; }

    /// <summary>The session's dialect is PostgreSQL's, so a grant gives no more than it does there.</summary>
    public bool HasPostgresRules { get; init; }

    /// <summary>16 random bytes for a salt.</summary>
    public required Func<byte[]> Salt { get; init; }

    /// <summary>Asked before anything is done.</summary>
    public required AccessGate Gate { get; init; }

    /// <summary>Reads a moment as the session writes them: microseconds since 2000-01-01 UTC, the largest number for infinity.</summary>
    public required Func<string, long> ParseMoment { get; init; }

    /// <summary>Microseconds since 2000-01-01 UTC.</summary>
    public long Now { get; init; }

    /// <summary>Who has logged in.</summary>
    public required uint LoginId { get; init; }

    /// <summary>Name of SESSION_USER.</summary>
    public string SessionUser { get; init; } = "";

    /// <summary>Finds a table or routine by name; throws 42P01 or 42883.</summary>
    public required Func<ObjectKind, ObjectName, AccessObject> FindObject { get; init; }

    /// <summary>All tables (with views), sequences or procedures of users in a schema; throws 3F000.</summary>
    public required Func<ObjectKind, ObjectName, IReadOnlyList<AccessObject>> AllObjects { get; init; }

    /// <summary>Runs a GRANT or REVOKE on schemas or databases (<see cref="NamespaceGrants.TryRun"/>).</summary>
    public required Func<UserStatementContext, GrantStatement, bool> TryGrantOnNamespaces { get; init; }

    /// <summary>All that a user owns, as lines of DROP USER's error (<c>owner of tables a, b</c>).</summary>
    public required Func<uint, IReadOnlyList<string>> OwnedObjects { get; init; }

    /// <summary>Notices for the client.</summary>
    public Action<Notice> Notify { get; init; } = _ => { };

    /// <summary>Lets a locked-out user try again.</summary>
    public Action<string> Unlock { get; init; } = _ => { };

    /// <summary>Gets title, severity, message and fields of what the audit log is to tell.</summary>
    public Action<string, AuditSeverity, string, (string Name, string Value)[]> Audit { get; init; } = (_, _, _, _) => { };

    /// <summary>Grant options that the statement has taken away so far.</summary>
    public List<PrivilegeEntry> RevokedOptions { get; } = [];

    /// <summary>Name of who runs the statement.</summary>
    public string Actor => Users.Find(ActorId)?.Name ?? "";
}

/// <summary>CREATE, ALTER and DROP of users and roles, GRANT and REVOKE, in Picodata's dialect.</summary>
internal static class UserStatements
{
    /// <summary>Runs the statement inside of the transaction; gives its command tag. The caller reloads the catalog of users afterwards.</summary>
    public static string Execute(UserStatementContext context, Statement statement)
    {
        if (statement is GrantStatement any)
        {
            CheckDone(any);
        }

        if (statement is GrantStatement { Grantor: { } grantor } && Grantee(context, grantor).Id != context.ActorId
            && context.ActorId != UserCatalog.Admin)
        {
            throw new DbException(SqlStates.InsufficientPrivilege, "only admin may grant on behalf of another user", position: statement.Position);
        }

        return statement switch
        {
            CreateUserStatement create => Create(context, create),
            AlterUserStatement alter => Alter(context, alter),
            DropStatement { Kind: ObjectKind.User or ObjectKind.Role } drop => Drop(context, drop),
            GrantStatement { Roles.Count: > 0 } grant => GrantRoles(context, grant),
            GrantStatement grant => GrantPrivileges(context, grant),
            _ => throw new ArgumentException($"{statement.GetType().Name} is not about users", nameof(statement)),
        };
    }

    /// <summary>0A000 for what a GRANT or REVOKE says that is not done here.</summary>
    public static void CheckDone(GrantStatement grant)
    {
        RelationGrants.CheckColumns(grant);
        bool takesOption = grant is { Objects.Count: > 0, Kind: ObjectKind.Table or ObjectKind.Sequence or ObjectKind.Function or ObjectKind.Procedure or ObjectKind.Routine };
        if ((grant.HasGrantOption && !takesOption ? "the grant option for this kind of object" : grant.NotDone) is { } what)
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"{what} is not supported", position: grant.Position);
        }
    }

    public static DbException TypesAreOpen(GrantStatement grant) => new(
        SqlStates.FeatureNotSupported, "USAGE of a type is granted to every user, and cannot be revoked", hint: "put the type into a schema, and revoke USAGE on the schema", position: grant.Position);

    /// <summary>The stored names of a statement's privileges. ALL gives ALTER, which serves for REFERENCES too, and takes both.</summary>
    public static string[] Stored(UserStatementContext context, GrantStatement grant)
    {
        string[] words = [.. grant.Privileges.Concat(grant.IsRevoke && grant.Privileges.Contains("all") ? ["references"] : []).SelectMany(word => Stored(word, grant.Kind)).Distinct()];
        words = RelationGrants.ForDialect(context, grant, words);
        return RelationGrants.ForMembers(context, grant, PrivilegeRows.WriteParts.All(words.Contains) ? [.. words.Except(PrivilegeRows.WriteParts).Union([PrivilegeRows.Write])] : words);
    }

    private static string Create(UserStatementContext context, CreateUserStatement create)
    {
        context.Gate.RequireCreate(create.IsRole ? AccessClass.Role : AccessClass.User, create.Name);
        if (context.Users.Find(create.Name) is { } existing)
        {
            // Scripts for earlier releases create the predefined roles themselves.
            if (PredefinedRoles.Has(existing.Id) && (!create.IsRole || create.Options.CanLogin == true))
            {
                throw PredefinedRoles.Reserved(existing);
            }

            if (!create.IfNotExists && !PredefinedRoles.Has(existing.Id))
            {
                throw new DbException(SqlStates.DuplicateObject, $"role \"{create.Name}\" already exists");
            }

            context.Notify(new Notice(NoticeSeverity.Notice, SqlStates.DuplicateObject, $"role \"{create.Name}\" already exists, skipping"));
            return "CREATE ROLE";
        }

        if (context.Users.Users.Count >= UserCatalog.CountMax)
        {
            throw new DbException(
                SqlStates.ConfigurationLimitExceeded,
                $"a limit on the total number of users has been reached: {UserCatalog.CountMax.ToString(CultureInfo.InvariantCulture)}");
        }

        uint id = UserRows.TakeId(context.Transaction, context.Users);
        bool isRole = create.IsRole && create.Options.CanLogin != true;
        UserEntry user = UserPasswords.OfNew(
            context, new UserEntry(id, create.Name, isRole, context.ActorId, isRole ? null : "md5", ""), create.Options);
        UserRows.Put(context.Transaction, user, context.SchemaVersion);
        if (!isRole)
        {
            Put(context, id, "execute", "role", UserCatalog.Public);
            if (create.Options.CanLogin != false)
            {
                Put(context, id, "login", "universe", 0);
            }
        }

        string kind = isRole ? "role" : "user";
        context.Audit("create_" + kind, AuditSeverity.High, $"created {kind} `{create.Name}`", isRole ? [("role", create.Name)] : [("user", create.Name), ("auth_type", user.Method!)]);
        PasswordAging.Apply(context, RoleOptions.Apply(context, user, create.Options) with { Secret = "" }, create.Options.Password);
        foreach (UserEntry role in create.Options.InRoles.Select(name => RoleToGrant(context, name)))
        {
            Put(context, id, "execute", "role", role.Id);
            TellRole(context, isRevoke: false, role, create.Name, kind);
        }

        return "CREATE ROLE";
    }

    private static string Alter(UserStatementContext context, AlterUserStatement alter)
    {
        UserEntry user = Grantee(context, alter.Name, alter.Position);
        CheckMayAlter(context, alter, user);
        if (PredefinedRoles.Has(user.Id))
        {
            throw PredefinedRoles.Reserved(user);
        }

        if (alter.SetParameter is { } parameter)
        {
            RoleOptions.ApplySetting(context, user, parameter, alter.ParameterValue);
            return "ALTER ROLE";
        }

        if (user.IsRole && alter.Options.CanLogin == true)
        {
            user = MakeUser(context, user);
        }

        user = RoleOptions.Apply(context, user, alter.Options);
        if (alter.NewName is { } name)
        {
            Rename(context, user, name);
        }

        UserPasswords.Change(context, user, alter.Options);
        if (alter.Options.CanLogin is { } canLogin && !user.IsRole)
        {
            AllowLogin(context, user, canLogin);
        }

        return "ALTER ROLE";
    }

    /// <summary>ALTER ROLE ... LOGIN, by which PostgreSQL's dumps make users.</summary>
    private static UserEntry MakeUser(UserStatementContext context, UserEntry role)
    {
        context.Gate.RequireCreate(AccessClass.User, role.Name);
        if (role.Id < UserCatalog.FirstId || context.Users.Privileges.Any(entry => entry.ObjectType == "role" && entry.ObjectId == role.Id
            && !(entry.Privilege is "execute" or UserCatalog.AdminOption && MemberVersions.Know(context.Transaction, ClusterFeature.AdminOptions))))
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"role \"{role.Name}\" cannot log in: it is built in, is granted to others, or others have privileges on it", hint: "create a user, and GRANT the role to that user");
        }

        UserEntry user = role with { IsRole = false, Method = "md5" };
        UserRows.Put(context.Transaction, user, context.SchemaVersion);
        Put(context, user.Id, "execute", "role", UserCatalog.Public);
        context.Audit("create_user", AuditSeverity.High, $"created user `{user.Name}` of the role of that name", [("user", user.Name), ("auth_type", "md5")]);
        return user;
    }

    /// <summary>Of himself, somebody without the right to alter users changes his password and what his sessions begin with: nothing that others have decided of him.</summary>
    private static void CheckMayAlter(UserStatementContext context, AlterUserStatement alter, UserEntry user)
    {
        bool isOwn = alter.NewName is null && alter.Options == UserOptions.None with { Password = alter.Options.Password, PasswordIsNull = alter.Options.PasswordIsNull, Method = alter.Options.Method };
        isOwn &= !UserPasswords.ChangesAuthority(user, alter.Options);
        context.Gate.Require(isOwn ? AccessCommand.AlterOwn : AccessCommand.Alter, AccessObject.Of(user));
    }

    private static void Rename(UserStatementContext context, UserEntry user, string name)
    {
        if (user.Id < UserCatalog.FirstId)
        {
            throw new DbException(SqlStates.InsufficientPrivilege, $"renaming '{user.Name}' is not allowed: it is built in");
        }

        if (context.Users.Find(name) is not null)
        {
            throw new DbException(SqlStates.DuplicateObject, $"role \"{name}\" already exists");
        }

        if (user is { Method: "md5", Secret: not "" })
        {
            context.Notify(new Notice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, "MD5 password cleared because of role rename"));
            user = user with { Secret = "" };
        }

        UserRows.Put(context.Transaction, user with { Name = name }, context.SchemaVersion);
        context.Audit("rename_user", AuditSeverity.High, $"name of {(user.IsRole ? "role" : "user")} `{user.Name}` was changed to `{name}`", [("old_name", user.Name), ("new_name", name)]);
    }

    private static void AllowLogin(UserStatementContext context, UserEntry user, bool canLogin)
    {
        if (user.IsRole)
        {
            throw new DbException(SqlStates.WrongObjectType, $"\"{user.Name}\" is a role: only users log in");
        }

        var login = new PrivilegeEntry(context.ActorId, user.Id, "login", "universe", 0);
        if (canLogin)
        {
            Change(context, isRevoke: false, login, user, null);
            context.Unlock(user.Name);
        }
        else if (user.Id is UserCatalog.Admin or UserCatalog.PicoService)
        {
            throw new DbException(SqlStates.InsufficientPrivilege, $"revoking LOGIN from '{user.Name}' is not allowed");
        }
        else
        {
            Change(context, isRevoke: true, login, user, null);
        }
    }

    private static string Drop(UserStatementContext context, DropStatement drop)
    {
        foreach (ObjectName target in drop.Names)
        {
            if (context.Users.Find(target.Name) is not { } user)
            {
                if (!drop.IfExists)
                {
                    throw new DbException(SqlStates.UndefinedObject, $"role \"{target.Name}\" does not exist");
                }

                context.Notify(new Notice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, $"role \"{target.Name}\" does not exist, skipping"));
                continue;
            }

            context.Gate.Require(AccessCommand.Drop, AccessObject.Of(user));
            if (user.Id < UserCatalog.FirstId)
            {
                throw new DbException(
                    PredefinedRoles.Has(user.Id) ? SqlStates.DependentObjectsStillExist : SqlStates.InsufficientPrivilege,
                    $"dropping '{user.Name}' is not allowed: it is built in");
            }

            if (user.Id == context.ActorId || user.Id == context.LoginId)
            {
                throw new DbException(SqlStates.ObjectInUse, "current user cannot be dropped");
            }

            bool hasGranted = context.Users.Privileges.Any(entry => entry.PassedBy == user.Id && !drop.Names.Any(name => name.Name == context.Users.Find(entry.GranteeId)?.Name));
            IReadOnlyList<string> owned = [.. context.OwnedObjects(user.Id), .. hasGranted ? (string[])["grantor of privileges: run DROP OWNED, or REVOKE this user's privileges with CASCADE"] : []];
            if (owned.Count > 0)
            {
                throw new DbException(
                    SqlStates.DependentObjectsStillExist, "user cannot be dropped because some objects depend on it", detail: string.Join('\n', owned));
            }

            foreach (PrivilegeEntry privilege in context.Users.Privileges.Where(entry =>
                entry.GranteeId == user.Id || (entry.ObjectType is "role" or "user" && entry.ObjectId == user.Id) || (DefaultPrivileges.Is(entry) && DefaultPrivileges.OwnerOf(entry) == user.Id)))
            {
                UserRows.Delete(context.Transaction, privilege);
            }

            UserRows.Delete(context.Transaction, user);
            string kind = user.IsRole ? "role" : "user";
            context.Audit("drop_" + kind, AuditSeverity.Medium, $"dropped {kind} `{user.Name}`", [(kind, user.Name)]);
        }

        return "DROP ROLE";
    }

    private static string GrantRoles(UserStatementContext context, GrantStatement grant)
    {
        foreach (string roleName in grant.Roles)
        {
            UserEntry role = RoleToGrant(context, roleName);
            foreach (UserEntry grantee in grant.Grantees.Select(name => Grantee(context, name)))
            {
                if (grant.IsRevoke && role.Id == UserCatalog.Public)
                {
                    throw new DbException(SqlStates.InsufficientPrivilege, "Revoking role 'public' is denied");
                }

                if (!grant.IsRevoke && context.Users.WouldLoop(role.Id, grantee.Id))
                {
                    throw new DbException(SqlStates.InvalidObjectDefinition, $"Granting role {role.Name} to role {grantee.Name} would create a loop");
                }

                ChangeMembership(context, grant, role, grantee);
            }
        }

        return grant.IsRevoke ? "REVOKE ROLE" : "GRANT ROLE";
    }

    private static void ChangeMembership(UserStatementContext context, GrantStatement grant, UserEntry role, UserEntry grantee)
    {
        var membership = new PrivilegeEntry(grant.Grantor is { } grantor ? Grantee(context, grantor).Id : context.ActorId, grantee.Id, "execute", "role", role.Id);
        if (grant is { HasAdminOption: true, IsRevoke: false })
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.AdminOptions);
        }

        if (grant is not { HasAdminOption: true, IsRevoke: true } && Change(context, grant.IsRevoke, membership))
        {
            TellRole(context, grant.IsRevoke, role, grantee.Name, grantee.IsRole ? "role" : "user");
        }

        if (grant.HasAdminOption || grant.IsRevoke)
        {
            Change(context, grant.IsRevoke, membership with { Privilege = UserCatalog.AdminOption }, grantee, role.Name);
        }
    }

    /// <summary>Everybody has USAGE of every type, and there is no other right on one: nothing is written.</summary>
    private static string GrantOnTypes(UserStatementContext context, GrantStatement grant)
    {
        foreach (ObjectName name in grant.Objects)
        {
            context.Gate.Require(AccessCommand.Grant, context.FindObject(grant.Kind!.Value, name));
        }

        if (grant.Privileges.FirstOrDefault(word => word is not ("usage" or "all")) is { } other)
        {
            throw new DbException(SqlStates.InvalidGrantOperation, $"invalid privilege type {other.ToUpperInvariant()} for type");
        }

        return grant.Grantees.Select(name => Grantee(context, name).Id).ToArray().Contains(UserCatalog.Public) && grant.IsRevoke
            ? throw TypesAreOpen(grant)
            : grant.IsRevoke ? "REVOKE" : "GRANT";
    }

    private static string GrantPrivileges(UserStatementContext context, GrantStatement grant)
    {
        if (grant.Kind is ObjectKind.Type or ObjectKind.Domain)
        {
            return GrantOnTypes(context, grant);
        }

        if (grant.Kind is ObjectKind.Schema or ObjectKind.Database && grant.Objects.Count > 0)
        {
            if (!context.TryGrantOnNamespaces(context, grant))
            {
                GrantOnWhole(context, grant);
            }

            return grant.IsRevoke ? "REVOKE" : "GRANT";
        }

        foreach (GrantStatement ofKind in ByKind(context, grant))
        {
            string[] privileges = Stored(context, ofKind);
            RelationGrants.WarnOfOpenCatalogs(context, ofKind);
            foreach (UserEntry grantee in grant.Grantees.Select(name => Grantee(context, name)))
            {
                RelationGrants.ChangeColumns(context, ofKind, grantee);

                // older members have no foreign keys, and know no such right
                foreach (string privilege in privileges.Where(word => word != "references" || grant.IsRevoke || MemberVersions.Know(context.Transaction, ClusterFeature.ReferencesPrivilege)))
                {
                    GrantOne(context, ofKind, grantee, privilege);
                }
            }
        }

        GrantOptions.RevokeDependents(context, grant.IsCascade);
        return grant.IsRevoke ? "REVOKE" : "GRANT";
    }

    /// <summary>Sequences may stand among tables, and have privileges of their own.</summary>
    private static IEnumerable<GrantStatement> ByKind(UserStatementContext context, GrantStatement grant) =>
        grant is not { Kind: ObjectKind.Table, IsAllInSchema: false, Objects.Count: > 0 } ? [grant]
        : grant.Objects.GroupBy(name => context.FindObject(ObjectKind.Table, name).Class == AccessClass.Sequence ? ObjectKind.Sequence : ObjectKind.Table)
            .Select(names => grant with { Kind = names.Key, Objects = [.. names] });

    private static UserEntry Grantee(UserStatementContext context, string name, int position = 0) =>
        context.Users.Get(RoleWords.NameOf(name, context.Actor, context.SessionUser), position);

    /// <summary>
    /// Where schemas exist by name only. To create in public is the right to create tables and procedures; everybody has the others who can log in, and that cannot be taken away.
    /// </summary>
    private static void GrantOnWhole(UserStatementContext context, GrantStatement grant)
    {
        bool creates = grant.Kind == ObjectKind.Schema && grant.Privileges.Any(word => word is "create" or "all");
        string[] others = [.. grant.Privileges.Where(word => word is not "create" || !creates)];
        if (creates)
        {
            context.Gate.RequireAdmin(AccessCommand.GrantOnAll, "Grant");
            foreach (UserEntry grantee in grant.Grantees.Select(name => Grantee(context, name)))
            {
                Change(context, grant.IsRevoke, new PrivilegeEntry(context.ActorId, grantee.Id, "create", "table", UserCatalog.AllObjects), grantee, null);
                Change(context, grant.IsRevoke, new PrivilegeEntry(context.ActorId, grantee.Id, "create", "routine", UserCatalog.AllObjects), grantee, null);
            }
        }

        if (others is ["all"] or [])
        {
            return;
        }

        string told = $"{string.Join(", ", others).ToUpperInvariant()} on the {(grant.Kind == ObjectKind.Schema ? "schema" : "database")} is always granted to every user who may log in";
        if (grant.IsRevoke)
        {
            throw new DbException(SqlStates.FeatureNotSupported, told, hint: "REVOKE rights on its tables, or ALTER USER ... NOLOGIN", position: grant.Position);
        }

        context.Notify(new Notice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, told));
    }

    private static void GrantOne(UserStatementContext context, GrantStatement grant, UserEntry grantee, string privilege)
    {
        if (privilege == "login")
        {
            context.Gate.Require(AccessCommand.Alter, AccessObject.Of(grantee));
            AllowLogin(context, grantee, !grant.IsRevoke);
            return;
        }

        if (grantee.Id == UserCatalog.Admin && grant.IsRevoke)
        {
            throw new DbException(SqlStates.InsufficientPrivilege, "Revoking privileges from 'admin' is denied");
        }

        string type = TypeOf(grant.Kind ?? ObjectKind.Table);
        if (grant.IsAllInSchema)
        {
            foreach (AccessObject target in grant.Objects.SelectMany(schema => context.AllObjects(grant.Kind ?? ObjectKind.Table, schema)))
            {
                GrantOptions.Change(context, grant, target, new PrivilegeEntry(context.ActorId, grantee.Id, privilege, type, target.Id), grantee);
            }

            return;
        }

        if (grant.Objects.Count == 0)
        {
            context.Gate.RequireAdmin(AccessCommand.GrantOnAll, "Grant");
            Change(context, grant.IsRevoke, new PrivilegeEntry(context.ActorId, grantee.Id, privilege, type, UserCatalog.AllObjects), grantee, null);
            return;
        }

        foreach (ObjectName name in grant.Objects)
        {
            AccessObject target = Find(context, grant.Kind ?? ObjectKind.Table, name);
            GrantOptions.Change(context, grant, target, new PrivilegeEntry(context.ActorId, grantee.Id, privilege, type, target.Id), grantee);
        }
    }

    private static AccessObject Find(UserStatementContext context, ObjectKind kind, ObjectName name) =>
        kind is ObjectKind.User or ObjectKind.Role ? AccessObject.Of(context.Users.Get(name.Name)) : context.FindObject(kind, name);

    private static void Put(UserStatementContext context, uint granteeId, string privilege, string type, long id) =>
        UserRows.Put(context.Transaction, new PrivilegeEntry(context.ActorId, granteeId, privilege, type, id), context.SchemaVersion);

    /// <summary>False when nothing was changed: it was so before.</summary>
    private static bool Change(UserStatementContext context, bool isRevoke, PrivilegeEntry privilege) =>
        PrivilegeRows.Change(context.Transaction, privilege, isRevoke, context.SchemaVersion);

    /// <summary>The same, and the audit log is told.</summary>
    /// <param name="name">Of the object; null for all of its type.</param>
    internal static bool Change(UserStatementContext context, bool isRevoke, PrivilegeEntry privilege, UserEntry grantee, string? name)
    {
        if (!Change(context, isRevoke, privilege))
        {
            return false;
        }

        if (isRevoke && privilege.IsOption)
        {
            context.RevokedOptions.Add(privilege);
        }

        string word = privilege.IsOption ? privilege.Privilege + " with grant option" : privilege.Privilege;
        string type = privilege.ObjectType, on = name is null ? type : $"{type} `{name}`", kind = grantee.IsRole ? "role" : "user";
        (string, string)[] fields = [("privilege", word), ("object_type", type), ("grantee", grantee.Name), ("grantee_type", kind)];
        context.Audit(
            isRevoke ? "revoke_privilege" : "grant_privilege", AuditSeverity.High,
            $"{(isRevoke ? "revoked" : "granted")} privilege {word} on {on} {(isRevoke ? "from" : "to")} {kind} `{grantee.Name}`",
            name is null ? fields : [.. fields, ("object", name)]);
        return true;
    }

    private static void TellRole(UserStatementContext context, bool isRevoke, UserEntry role, string grantee, string granteeType) => context.Audit(
        isRevoke ? "revoke_role" : "grant_role", AuditSeverity.High,
        $"{(isRevoke ? "revoked" : "granted")} role `{role.Name}` {(isRevoke ? "from" : "to")} {granteeType} `{grantee}`",
        [("role", role.Name), ("grantee", grantee), ("grantee_type", granteeType)]);

    /// <summary>A role that the actor may give and take: GRANT and CREATE USER ... IN ROLE ask for the same.</summary>
    private static UserEntry RoleToGrant(UserStatementContext context, string name)
    {
        UserEntry role = context.Users.Get(name);
        if (!role.IsRole)
        {
            if (role.Id < UserCatalog.FirstId)
            {
                throw new DbException(SqlStates.FeatureNotSupported, $"granting the built-in user \"{name}\" is not supported", hint: "use GRANT to give individual privileges");
            }

            MemberVersions.Require(context.Transaction, ClusterFeature.GrantedUsers);
        }

        if (context.Users.HasAdminOption(context.ActorId, role.Id))
        {
            context.Gate.RequireNothing();
        }
        else
        {
            context.Gate.Require(AccessCommand.Grant, AccessObject.Of(role));
        }

        return role;
    }

    private static string TypeOf(ObjectKind kind) => kind switch
    {
        ObjectKind.Procedure or ObjectKind.Function or ObjectKind.Routine => "routine",
        ObjectKind.User => "user",
        ObjectKind.Role => "role",
        _ => "table",
    };

    /// <summary>The stored names of a privilege as written; PostgreSQL's words are mapped, those without a meaning here give none.</summary>
    private static IEnumerable<string> Stored(string word, ObjectKind? kind) => word switch
    {
        "select" => ["read"],
        "insert" or "update" or "delete" or "truncate" => [kind is ObjectKind.Table ? word : "write"],
        "session" or "usage" when kind is null => ["login"],
        "usage" when kind is ObjectKind.Sequence => ["usage"],
        "references" or "trigger" when kind is ObjectKind.Table => [word],
        "usage" or "references" or "trigger" or "connect" or "temporary" or "temp" => [],
        "all" => kind is ObjectKind.Procedure or ObjectKind.Function or ObjectKind.Routine ? ["execute", "drop"]
            : kind is ObjectKind.Sequence ? ["usage", "read", "write", "alter", "drop"]
            : kind is ObjectKind.Table or null ? ["read", "write", "create", "alter", "drop", "trigger"]
            : [],
        _ => [word],
    };
}
