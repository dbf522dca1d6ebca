using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>An object as rights see it.</summary>
/// <param name="Id">As in <c>_pico_privilege</c>.</param>
internal sealed record AccessObject(AccessClass Class, long Id, string Name, uint Owner)
{
    /// <summary>For a sequence: the tables whose columns it fills.</summary>
    public IReadOnlyList<uint> Filled { get; init; } = [];

    /// <summary>A sequence that an earlier release has made, which did not keep its owner: it is one of those who may make tables.</summary>
    public bool IsOwnerUnknown { get; init; }

    /// <summary>Null for other objects than tables, views and sequences.</summary>
    public Relation? Relation { get; init; }

    /// <summary>Type of its rows in <c>_pico_privilege</c>.</summary>
    public string Type => Class switch
    {
        AccessClass.Routine => "routine",
        AccessClass.User => "user",
        AccessClass.Role => "role",
        AccessClass.Schema => "schema",
        AccessClass.Database => "database",
        AccessClass.Universe => "universe",
        AccessClass.Extension => "extension",
        _ => "table",
    };

    public static AccessObject Of(Relation relation) => relation switch
    {
        TableDef table => new(AccessClass.Table, (table.Partition?.Table ?? table).SpaceId, table.Name, table.Owner) { Relation = table },
        SequenceDef sequence => new(AccessClass.Sequence, sequence.Oid, sequence.Name, sequence.Owner) { Filled = sequence.FilledSpaces, IsOwnerUnknown = sequence.IsOwnerUnknown, Relation = sequence },
        _ => new(AccessClass.View, relation.Oid, relation.Name, relation.Owner) { Relation = relation },
    };

    public static AccessObject Of(RoutineDef routine) => new(AccessClass.Routine, routine.Id, routine.Name, routine.Owner);

    public static AccessObject Of(SchemaDef schema) => new(AccessClass.Schema, schema.Oid, schema.Name, schema.Owner);

    public static AccessObject Of(DatabaseDef database) => new(AccessClass.Database, database.Oid, database.Name, database.Owner);

    public static AccessObject Of(UserEntry user) => new(user.IsRole ? AccessClass.Role : AccessClass.User, user.Id, user.Name, user.Owner);
}

/// <summary>Asks <see cref="AccessRules"/> for one user at one moment. Errors are 42501 in Picodata's words.</summary>
internal sealed partial class AccessGate(UserCatalog users, UserEntry actor)
{
    private AccessCommand[]? allowed;

    public UserCatalog Users => users;

    /// <summary>Somebody has asked: a statement may change the catalog only behind that.</summary>
    public bool WasAsked { get; private set; }

    /// <summary>The first object that a statement has asked about. A schema or database counts only until there is another.</summary>
    public AccessObject? Subject { get; private set; }

    /// <summary>A gate for one statement, that may ask for nothing but what the rules say of it.</summary>
    public static AccessGate For(Statement statement, UserCatalog users, UserEntry actor) => new(users, actor) { allowed = CommandsOf(statement) };

    /// <summary>What a statement may do; XX000 for one that nobody has written down.</summary>
    public static AccessCommand[] CommandsOf(Statement statement) => AccessRules.Statements.TryGetValue(statement.GetType(), out AccessCommand[]? commands)
        ? commands
        : throw new DbException(SqlStates.InternalError, $"no rights are written down for {statement.GetType().Name}");

    /// <summary>Offers an object as the <see cref="Subject"/>.</summary>
    public void NoteSubject(AccessObject target)
    {
        if (Subject is null or { Class: AccessClass.Schema or AccessClass.Database or AccessClass.Universe })
        {
            Subject = target;
        }
    }

    /// <summary>Refuses unless the user has the right that the command takes.</summary>
    public void Require(AccessCommand command, AccessObject target)
    {
        if (!May(command, target))
        {
            throw Denied(actor.Name, command, target);
        }
    }

    /// <summary>The same where privileges on columns count (<see cref="MayColumns"/>).</summary>
    public void RequireColumns(AccessCommand command, AccessObject target, IReadOnlyCollection<int> columns)
    {
        if (!May(command, target) && !MayColumns(users, actor.Id, command, target, columns))
        {
            throw Denied(actor.Name, command, target);
        }
    }

    public void Require(AccessCommand command, Relation relation) => Require(command, AccessObject.Of(relation));

    /// <summary>Whether the user may insert, update and delete in the whole table.</summary>
    public bool MayChangeRows(TableDef table) => Array.TrueForAll<AccessCommand>(
        [AccessCommand.Insert, AccessCommand.Update, AccessCommand.Delete], write => May(users, actor.Id, write, AccessObject.Of(table)));

    /// <summary>Refuses unless the user may make objects of a class.</summary>
    public void RequireCreate(AccessClass target, string name) => Require(AccessCommand.Create, new AccessObject(target, UserCatalog.AllObjects, name, UserCatalog.Admin));

    /// <summary>Refuses an administrator's command to a user whom its rule does not allow it.</summary>
    /// <param name="what">Such as <c>System</c>, <c>Backup</c>, <c>Plugin system</c>, <c>Audit policy</c>.</param>
    public void RequireAdmin(AccessCommand command, string what)
    {
        if (!May(command, new AccessObject(AccessClass.Universe, 0, what, UserCatalog.Admin)))
        {
            string detail = AccessRules.Find(command, AccessClass.Universe) switch
            {
                AccessRight.Checkpoint => "Only admin and the members of pg_checkpoint may do this.",
                AccessRight.Backup => "Only admin and users with the attribute BACKUP may do this.",
                _ => "Only admin may do this.",
            };
            throw new DbException(SqlStates.InsufficientPrivilege, $"{what} access is denied for user '{actor.Name}'", detail)
            {
                Denial = new AccessDenial("admin", "universe", what, actor.Name),
            };
        }
    }

    public bool May(AccessCommand command, AccessObject target)
    {
        WasAsked = true;
        NoteSubject(target);
        return allowed is null || Array.IndexOf(allowed, command) >= 0
            ? May(users, actor.Id, command, target)
            : throw new DbException(SqlStates.InternalError, $"{command} is not among what the statement may do");
    }

    /// <summary>Whether a user may do this.</summary>
    public static bool May(UserCatalog users, uint userId, AccessCommand command, AccessObject target)
    {
        AccessRight right = AccessRules.Find(command, target.Class) ?? throw new DbException(SqlStates.InternalError, $"no right is written down for {command} of {target.Class}");
        if (userId == UserCatalog.Admin || (target is { Class: AccessClass.User, Id: UserCatalog.Admin } && right != AccessRight.Create))
        {
            return userId == UserCatalog.Admin; // who changes the password of admin is admin next
        }

        return right switch
        {
            AccessRight.Admin => false,
            AccessRight.Backup or AccessRight.Checkpoint => users.Holds(userId, Word(right), target.Type, 0),
            AccessRight.Own => Owns(users, userId, target),
            AccessRight.Self => userId == target.Id || Owns(users, userId, target) || Holds(users, userId, "alter", target),
            AccessRight.Refer => Owns(users, userId, target) || Holds(users, userId, "references", target),
            AccessRight.Lock => Owns(users, userId, target) || Holds(users, userId, "update", target) || Holds(users, userId, "delete", target) || Holds(users, userId, "truncate", target),
            AccessRight.Use => Owns(users, userId, target) || Holds(users, userId, "usage", target) || Holds(users, userId, "write", target) || Fills(users, userId, target),
            AccessRight.Look => Owns(users, userId, target) || Holds(users, userId, "usage", target) || Holds(users, userId, "read", target) || Fills(users, userId, target),
            _ => Owns(users, userId, target) || Holds(users, userId, Word(right), target),
        };
    }

    /// <summary>Whether a user may do this to the whole relation, or to each of some columns.</summary>
    /// <param name="columns">Attribute numbers, where 0 stands for the whole relation. Empty: any one column will do.</param>
    public static bool MayColumns(UserCatalog users, uint userId, AccessCommand command, AccessObject target, IReadOnlyCollection<int> columns)
    {
        string word = Word(AccessRules.Find(command, target.Class)!.Value);
        return May(users, userId, command, target) || (columns.Count == 0 ? HoldsOn(null) : columns.All(column => column > 0 && HoldsOn(column)));

        bool HoldsOn(int? column) => users.Reaches(userId, entry => entry.Privilege == word && entry.ObjectType == target.Type && (entry.ObjectId == target.Id
            ? entry.Column > 0 && (column ?? entry.Column) == entry.Column
            : entry.ObjectId == UserCatalog.AllObjects && SystemTableRights.IsCoveredByAll(target, word, column)));
    }

    /// <summary>The privilege that <c>_pico_privilege</c> has for a right.</summary>
    public static string Word(AccessRight right) => right switch
    {
        AccessRight.Read or AccessRight.Look => "read",
        AccessRight.Write or AccessRight.Lock => "write",
        AccessRight.Insert => "insert",
        AccessRight.Update => "update",
        AccessRight.Delete => "delete",
        AccessRight.Truncate => "truncate",
        AccessRight.Trigger => "trigger",
        AccessRight.Create => "create",
        AccessRight.Alter or AccessRight.Self => "alter",
        AccessRight.Drop => "drop",
        AccessRight.Execute => "execute",
        AccessRight.Use => "usage",
        AccessRight.Refer => "references",
        AccessRight.Own => "own",
        AccessRight.Backup => "backup",
        AccessRight.Checkpoint => "checkpoint",
        _ => "admin",
    };

    /// <summary>What somebody gets who lacks a right.</summary>
    public static DbException Denied(string user, AccessCommand command, AccessObject target)
    {
        if (command != AccessCommand.Grant && AccessRules.Find(command, target.Class) == AccessRight.Own)
        {
            string kind = target.Relation is TableDef { Materialized: not null }
                ? "materialized view" : target.Class.ToString().ToLowerInvariant();
            return new DbException(SqlStates.InsufficientPrivilege, $"must be owner of {kind} {target.Name}") { Denial = new AccessDenial("own", target.Type, target.Name, user) };
        }

        string exact = command == AccessCommand.Grant ? "grant" : Word(AccessRules.Find(command, target.Class) ?? AccessRight.Admin), right = InMessages(exact);
        string? detail = exact != right ? $"The statement needs the {exact.ToUpperInvariant()} privilege." : Need(command, target, exact);
        string type = target.Class switch { AccessClass.Routine => "function", AccessClass.User => "user", AccessClass.Role => "role", AccessClass.Schema or AccessClass.Database => target.Type, _ => "space" };
        return new DbException(SqlStates.InsufficientPrivilege, $"{Capital(right)} access to {type} '{target.Name}' is denied for user '{user}'", detail)
        {
            Denial = new AccessDenial(right, target.Type, target.Name, user),
        };
    }

    /// <summary>What nobody may do to a system table.</summary>
    public static DbException DeniedForAll(string privilege, string tableName) =>
        new(SqlStates.InsufficientPrivilege, $"{Capital(InMessages(privilege))} access to table '{tableName}' is denied for all users");

    /// <summary>Whether a user has all rights on an object, and may grant them.</summary>
    public static bool IsOwner(UserCatalog users, uint userId, AccessObject target) => userId == UserCatalog.Admin || Owns(users, userId, target);

    /// <summary>The detail of a refusal whose message does not name the missing privilege.</summary>
    private static string? Need(AccessCommand command, AccessObject target, string right) => (command, target.Class) switch
    {
        (_, AccessClass.Table) when right == "read" => "The statement needs the SELECT privilege on every column that it reads.",
        (AccessCommand.Grant, _) => "Only the owner can grant this, or a user who has it with the grant or admin option.",
        (AccessCommand.LockForWriting, _) => "The statement needs the UPDATE, DELETE or TRUNCATE privilege.",
        (AccessCommand.SetValue, _) => "The statement needs the UPDATE privilege on the sequence.",
        (AccessCommand.NextValue, _) => "The statement needs the USAGE or UPDATE privilege on the sequence.",
        (AccessCommand.CreateIndex, _) => "The statement needs the table's ownership or the CREATE TABLE privilege.",
        (AccessCommand.Create, AccessClass.Table) =>
            "The statement needs CREATE on the schema. A temporary table needs TEMPORARY on the database.",
        _ => null,
    };

    /// <summary>Who has the rights of the owner's role is an owner too.</summary>
    private static bool Owns(UserCatalog users, uint userId, AccessObject target) =>
        userId == target.Owner
        || (target.Owner != UserCatalog.Admin && users.HasRightsOf(userId, target.Owner))
        || (target.IsOwnerUnknown && users.Holds(userId, "create", "table", UserCatalog.AllObjects));

    private static bool Holds(UserCatalog users, uint userId, string privilege, AccessObject target) => SystemTableRights.IsCoveredByAll(target, privilege, 0)
        ? users.Holds(userId, privilege, target.Type, target.Id)
        : users.Reaches(userId, entry => entry.Column == 0 && PrivilegeRows.Includes(entry.Privilege, privilege) && (entry.ObjectType, entry.ObjectId) == (target.Type, target.Id));

    /// <summary>Messages and audit events name the parts of write as Picodata does.</summary>
    private static string InMessages(string privilege) => PrivilegeRows.WriteParts.Contains(privilege) ? PrivilegeRows.Write : privilege;

    /// <summary>Who writes a table draws from the sequences that fill its columns.</summary>
    private static bool Fills(UserCatalog users, uint userId, AccessObject sequence)
    {
        foreach (uint table in sequence.Filled)
        {
            if (users.Reaches(userId, entry => entry is { Privilege: "write" or "insert" or "update", ObjectType: "table" } && (entry.ObjectId == table || entry.ObjectId == UserCatalog.AllObjects)))
            {
                return true;
            }
        }

        return false;
    }

    private static string Capital(string word) => char.ToUpperInvariant(word[0]) + word[1..];
}
