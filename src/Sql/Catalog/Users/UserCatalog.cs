using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>A row of <c>_pico_user</c>.</summary>
/// <param name="Method">md5, scram-sha256, chap-sha1 or ldap; null when the user cannot prove who it is.</param>
/// <param name="Secret">What is stored of the password; empty when none was set.</param>
internal sealed record UserEntry(uint Id, string Name, bool IsRole, uint Owner, string? Method, string Secret)
{
    public const string LdapMethod = "ldap";

    public RoleAttributes Attributes { get; init; } = RoleAttributes.None;

    /// <summary>An LDAP server checks the password, and <see cref="Secret"/> is empty.</summary>
    public bool UsesLdap => !IsRole && Method == LdapMethod;

    /// <summary>What is stored of the password is enough to log in with. Guest's is no secret.</summary>
    public bool HasMd5 => Method == "md5" && Secret.Length > 0 && Id != UserCatalog.Guest;
}

/// <summary>A row of <c>_pico_privilege</c>.</summary>
/// <param name="ObjectType">table, role, routine, user or universe.</param>
/// <param name="ObjectId">Id of the object; -1 for all of the type; 0 for the universe.</param>
internal sealed record PrivilegeEntry(uint GrantorId, uint GranteeId, string Privilege, string ObjectType, long ObjectId)
{
    /// <summary>The row says that the grantee may grant the privilege too.</summary>
    public bool IsOption { get; init; }

    /// <summary>Who has granted it by his own grant option; null when an owner has.</summary>
    public uint? PassedBy { get; init; }

    /// <summary>The attribute number of the column that it is about; 0 for the whole object.</summary>
    public int Column { get; init; }

    /// <summary>
    /// What the column <c>privilege</c> has, a part of the key: <c>read</c>, with the option <c>read*</c>, from the user 40 <c>read/40</c> and <c>read*/40</c>.
    /// On the third column it begins with <c>read(3)</c>.
    /// </summary>
    public string Word => Privilege + (Column > 0 ? $"({Column})" : "") + (IsOption ? "*" : "") + (PassedBy is { } passer ? $"/{passer}" : "");

    /// <summary>Takes apart the word that was read into <see cref="Privilege"/>.</summary>
    public PrivilegeEntry Parsed()
    {
        string[] parts = Privilege.Split('/'), named = parts[0].TrimEnd('*').Split('(', ')');
        PrivilegeEntry parsed = this with
        {
            Privilege = named[0],
            Column = named is [_, var number, _] && int.TryParse(number, out int column) ? column : 0,
            IsOption = parts[0].EndsWith('*'),
            PassedBy = parts is [_, var id] && uint.TryParse(id, out uint passer) ? passer : null,
        };
        return parsed.Word == Privilege ? parsed : this;
    }
}

/// <summary>Users, roles and privileges at one moment; immutable.</summary>
internal sealed class UserCatalog
{
    public const uint Guest = 0, Admin = 1, Public = 2, Replication = 3, Super = 31, PicoService = 32;

    /// <summary>Ids below this are built in.</summary>
    public const uint FirstId = 33;

    /// <summary>Users and roles together.</summary>
    public const int CountMax = 128;

    /// <summary><c>object_id</c> of a grant on all objects of a type.</summary>
    public const long AllObjects = -1;

    /// <summary>The privilege on a role to give it to others, and to take it from them.</summary>
    public const string AdminOption = "admin option";

    /// <summary>The one audit policy: what a user writes is in the audit log.</summary>
    public const string AuditPolicyName = "dml_default";

    public const uint AuditPolicyId = 0;

    private readonly Dictionary<uint, UserEntry> byId = [];
    private readonly Dictionary<string, UserEntry> byName = new(StringComparer.Ordinal);
    private readonly ILookup<uint, PrivilegeEntry> byGrantee;
    private readonly HashSet<uint> granted;
    private ILookup<(string, long), PrivilegeEntry>? byObject;

    public UserCatalog(IEnumerable<UserEntry> users, IEnumerable<PrivilegeEntry> privileges)
    {
        foreach (UserEntry user in users)
        {
            byId[user.Id] = user;
            byName[user.Name] = user;
        }

        Users = [.. byId.Values];
        Predefined = [.. PredefinedRoles.All.Where(role => byName.TryAdd(role.Name, role) && byId.TryAdd(role.Id, role))];
        Privileges = privileges.ToArray();
        byGrantee = Privileges.Concat(PredefinedRoles.Privileges).ToLookup(privilege => privilege.GranteeId);
        granted = [.. Privileges.Concat(PredefinedRoles.Privileges)
            .Where(privilege => privilege is { Privilege: "execute", ObjectType: "role" }).Select(privilege => (uint)privilege.ObjectId)];
        Defaults = [.. Privileges.Where(DefaultPrivileges.Is)];
        HasColumnPrivileges = Privileges.Any(privilege => privilege.Column > 0);
    }

    /// <summary>The stored users and roles.</summary>
    public IReadOnlyCollection<UserEntry> Users { get; }

    /// <summary>Those of <see cref="PredefinedRoles"/> that no stored role hides.</summary>
    public IReadOnlyList<UserEntry> Predefined { get; }

    public IReadOnlyList<PrivilegeEntry> Privileges { get; }

    /// <summary>Those of <see cref="Privileges"/> that are about future objects; mostly none.</summary>
    public IReadOnlyList<PrivilegeEntry> Defaults { get; }

    public bool HasColumnPrivileges { get; }

    /// <summary>Users under the audit policy; mostly nobody.</summary>
    private HashSet<uint> Audited { get; init; } = [];

    public static UserCatalog Load(Transaction transaction)
    {
        var users = new List<UserEntry>();
        SystemRows.ForEach(transaction, PicoSystemTables.User, tuple => users.Add(ReadUser(tuple)));
        for (int i = 0; i < users.Count; i++)
        {
            if (transaction.TryGet(SystemSpaces.Schema, 0, RowBuilder.Key(RoleAttributes.Key(users[i].Id)).Span, out ReadOnlySpan<byte> attributes))
            {
                users[i] = users[i] with { Attributes = RoleAttributes.Read(attributes) };
            }
        }

        var privileges = new List<PrivilegeEntry>();
        SystemRows.ForEach(transaction, PicoSystemTables.Privilege, tuple => privileges.Add(ReadPrivilege(tuple)));
        var audited = new HashSet<uint>();
        SystemRows.ForEach(transaction, PicoSystemTables.UserAuditPolicy, tuple =>
        {
            var reader = new MsgPackReader(tuple);
            reader.ReadArrayHead();
            audited.Add(reader.ReadUInt32());
        });
        return new UserCatalog(users, privileges) { Audited = audited };
    }

    public UserEntry? Find(string name) => byName.GetValueOrDefault(name);

    public UserEntry? Find(uint id) => byId.GetValueOrDefault(id);

    /// <summary>The user or role with this name; 42704 when there is none.</summary>
    public UserEntry Get(string name, int position = 0) => Find(name)
        ?? throw new DbException(SqlStates.UndefinedObject, $"role \"{name}\" does not exist", position: position);

    /// <summary>Roles granted to a user or role, directly.</summary>
    public IEnumerable<uint> RolesOf(uint id) =>
        byGrantee[id].Where(privilege => privilege is { Privilege: "execute", ObjectType: "role" }).Select(privilege => (uint)privilege.ObjectId);

    /// <summary>Whether a user holds a privilege, by itself or through its roles. Admin holds all.</summary>
    /// <param name="objectId">The object, or <see cref="AllObjects"/> to ask for the privilege on all of them.</param>
    public bool Holds(uint userId, string privilege, string objectType, long objectId) =>
        userId == Admin || Reaches(userId, entry =>
            entry.Column == 0 && PrivilegeRows.Includes(entry.Privilege, privilege) && entry.ObjectType == objectType && (entry.ObjectId == objectId || entry.ObjectId == AllObjects));

    /// <summary>What was granted on an object, or on all of its type.</summary>
    public IEnumerable<PrivilegeEntry> GrantsOn(AccessObject target)
    {
        ILookup<(string, long), PrivilegeEntry> grants = byObject ??= Privileges.ToLookup(entry => (entry.ObjectType, entry.ObjectId));
        return grants[(target.Type, target.Id)].Concat(grants[(target.Type, AllObjects)]);
    }

    /// <summary>Asked for every statement that writes.</summary>
    public bool AreWritesAudited(uint userId) => Audited.Count > 0 && Audited.Contains(userId);

    /// <summary>A member of another user does not get that one's right to log in.</summary>
    public bool MayLogin(uint userId) => Reaches(userId, entry => entry is { Privilege: "login", ObjectType: "universe" } && (entry.GranteeId == userId || Find(entry.GranteeId) is { IsRole: true }));

    /// <summary>Whether a user, or a role that it is a member of, was given a role WITH ADMIN OPTION.</summary>
    public bool HasAdminOption(uint userId, uint roleId) =>
        Memberships(userId, inheritedOnly: false).Append(userId).Any(id => byGrantee[id].Any(entry => entry is { Privilege: AdminOption, ObjectType: "role" } && entry.ObjectId == roleId));

    /// <summary>Whether a user may take the rights of a role (SET ROLE): it is itself, or one that was granted to it, directly or through others.</summary>
    public bool IsMember(uint userId, uint roleId) => userId == roleId || Memberships(userId, inheritedOnly: false).Contains(roleId);

    /// <summary>Whether a role's rights are a user's own, without SET ROLE.</summary>
    public bool HasRightsOf(uint userId, uint roleId) => userId == Admin || userId == roleId || (granted.Contains(roleId) && Memberships(userId, inheritedOnly: true).Contains(roleId));

    /// <summary>Whether a user may see the statements and statistics of another.</summary>
    public bool SeesActivityOf(uint userId, uint otherId) =>
        HasRightsOf(userId, otherId) || HasRightsOf(userId, PredefinedRoles.ReadAllStats);

    /// <summary>Whether granting <paramref name="role"/> to <paramref name="grantee"/> would make a role its own member.</summary>
    public bool WouldLoop(uint role, uint grantee) => role == grantee || Memberships(role, inheritedOnly: false).Contains(grantee);

    /// <summary>Whether the user, or a role whose rights he has, holds a fitting privilege. Roles have the rights of public without being its members.</summary>
    public bool Reaches(uint userId, Func<PrivilegeEntry, bool> fits)
    {
        StackGuard.Check();
        return byGrantee[userId].Any(fits) || Memberships(userId, inheritedOnly: true).Any(role => byGrantee[role].Any(fits))
            || (userId != Public && Find(userId) is { IsRole: true } && Reaches(Public, fits));
    }

    /// <summary>All roles that a user has, directly or through other roles.</summary>
    /// <param name="inheritedOnly">Not those that NOINHERIT keeps for SET ROLE.</param>
    private HashSet<uint> Memberships(uint userId, bool inheritedOnly)
    {
        var seen = new HashSet<uint>();
        var open = new Stack<uint>(Next(userId));
        while (open.TryPop(out uint role))
        {
            if (seen.Add(role))
            {
                foreach (uint next in Next(role))
                {
                    open.Push(next);
                }
            }
        }

        return seen;

        // public is everybody's: it stands for the rights that PostgreSQL grants to PUBLIC
        IEnumerable<uint> Next(uint id) => !inheritedOnly || Find(id) is not { Attributes.Inherits: false } ? RolesOf(id) : RolesOf(id).Where(role => role == Public);
    }

    private static UserEntry ReadUser(ReadOnlySpan<byte> tuple)
    {
        var reader = new MsgPackReader(tuple);
        reader.ReadArrayHead();
        uint id = reader.ReadUInt32();
        string name = reader.ReadString();
        reader.Skip();
        string? method = null;
        string secret = "";
        if (!reader.TryReadNil())
        {
            reader.ReadArrayHead();
            method = reader.ReadString();
            secret = reader.ReadString();
        }

        uint owner = reader.ReadUInt32();
        return new UserEntry(id, name, reader.ReadString() == "role", owner, method, secret);
    }

    private static PrivilegeEntry ReadPrivilege(ReadOnlySpan<byte> tuple)
    {
        var reader = new MsgPackReader(tuple);
        reader.ReadArrayHead();
        return new PrivilegeEntry(reader.ReadUInt32(), reader.ReadUInt32(), reader.ReadString(), reader.ReadString(), reader.ReadInt64()).Parsed();
    }
}
