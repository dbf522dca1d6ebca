using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>Writes rows of <c>_pico_user</c> and <c>_pico_privilege</c>.</summary>
internal static class UserRows
{
    public static void Put(Transaction transaction, UserEntry user, long schemaVersion) => SystemRows.Put(
        transaction,
        PicoSystemTables.User,
        SystemRows.Of(user.Id),
        SystemRows.Of(user.Name),
        SystemRows.Of(schemaVersion),
        user.Method is null ? SystemRows.Nil : SystemRows.Array(SystemRows.Of(user.Method), SystemRows.Of(user.Secret)),
        SystemRows.Of(user.Owner),
        SystemRows.Of(user.IsRole ? "role" : "user"));

    public static void Put(Transaction transaction, PrivilegeEntry privilege, long schemaVersion)
    {
        if (PredefinedRoles.AreNamedIn(privilege))
        {
            MemberVersions.Require(transaction, ClusterFeature.PredefinedRoles);
        }

        SystemRows.Put(
            transaction,
            PicoSystemTables.Privilege,
            SystemRows.Of(privilege.GrantorId),
            SystemRows.Of(privilege.GranteeId),
            SystemRows.Of(privilege.Word),
            SystemRows.Of(privilege.ObjectType),
            SystemRows.Of(privilege.ObjectId),
            SystemRows.Of(schemaVersion));
    }

    /// <summary>Sees what the running statement has written.</summary>
    public static bool Has(Transaction transaction, PrivilegeEntry privilege) => new SystemWriter(transaction).Lock(
        SystemRows.SpaceOf(transaction, PicoSystemTables.Privilege),
        new RowBuilder(4).Number(privilege.GranteeId).Text(privilege.Word).Text(privilege.ObjectType).Number(privilege.ObjectId).Row());

    public static bool Delete(Transaction transaction, PrivilegeEntry privilege) => SystemRows.Delete(
        transaction,
        PicoSystemTables.Privilege,
        SystemRows.Of(privilege.GranteeId),
        SystemRows.Of(privilege.Word),
        SystemRows.Of(privilege.ObjectType),
        SystemRows.Of(privilege.ObjectId));

    /// <summary>
    /// An id that nobody has had: sessions, and rows of tables, may know a user by it who was dropped. The newest one is kept in <c>_schema</c> as <c>["sql:users", id]</c>.
    /// </summary>
    public static uint TakeId(Transaction transaction, UserCatalog users)
    {
        var writer = new SystemWriter(transaction);
        ReadOnlyMemory<byte> key = RowBuilder.Key(CatalogKey.LastUserId.Prefix);
        uint newest = Math.Max(UserCatalog.FirstId - 1, users.Users.Select(user => user.Id).DefaultIfEmpty(0u).Max());
        if (writer.Read(SystemSpaces.Schema, key) is { } row)
        {
            var reader = new MsgPackReader(row);
            reader.ReadArrayHead();
            reader.Skip();
            newest = Math.Max(newest, reader.ReadUInt32());
        }

        writer.Put(SystemSpaces.Schema, key, new RowBuilder(2).Text(CatalogKey.LastUserId.Prefix).Number(newest + 1).Row());
        return newest + 1;
    }

    public static void PutAttributes(Transaction transaction, uint userId, RoleAttributes attributes)
    {
        var writer = new SystemWriter(transaction);
        ReadOnlyMemory<byte> key = RowBuilder.Key(RoleAttributes.Key(userId));
        if (attributes.IsNone)
        {
            writer.Delete(SystemSpaces.Schema, key);
        }
        else
        {
            writer.Put(SystemSpaces.Schema, key, attributes.ToRow(userId));
        }
    }

    /// <summary>Removes a user or role, its attributes and its audit policy.</summary>
    public static void Delete(Transaction transaction, UserEntry user)
    {
        PutAuditPolicy(transaction, user.Id, isOn: false);
        PutAttributes(transaction, user.Id, RoleAttributes.None);
        SystemRows.Delete(transaction, PicoSystemTables.User, SystemRows.Of(user.Id));
    }

    public static void PutAuditPolicy(Transaction transaction, uint userId, bool isOn)
    {
        FieldWriter user = SystemRows.Of(userId), policy = SystemRows.Of(UserCatalog.AuditPolicyId);
        if (isOn)
        {
            SystemRows.Put(transaction, PicoSystemTables.UserAuditPolicy, user, policy);
        }
        else
        {
            SystemRows.Delete(transaction, PicoSystemTables.UserAuditPolicy, user, policy);
        }
    }

    /// <summary>
    /// Built-in users and roles with their privileges, for a new directory. Admin has no password until one is set, guest may
    /// not log in, pico_service is for instances among themselves.
    /// </summary>
    /// <param name="instanceTable">Space id of <c>_pico_instance</c>, which everybody may read.</param>
    /// <param name="addressTable">Space id of <c>_pico_peer_address</c>, likewise.</param>
    public static void PutBuiltIn(Transaction transaction, uint instanceTable, uint addressTable)
    {
        UserEntry[] users =
        [
            new(UserCatalog.Guest, "guest", false, UserCatalog.Admin, "md5", Passwords.Md5("guest", "")),
            new(UserCatalog.Admin, "admin", false, UserCatalog.Admin, "md5", ""),
            new(UserCatalog.Public, "public", true, UserCatalog.Admin, null, ""),
            new(UserCatalog.Replication, "replication", true, UserCatalog.Admin, null, ""),
            new(UserCatalog.Super, "super", true, UserCatalog.Admin, null, ""),
            new(UserCatalog.PicoService, "pico_service", false, UserCatalog.Admin, "chap-sha1", ""),
        ];
        foreach (UserEntry user in users)
        {
            Put(transaction, user, 0);
        }

        PrivilegeEntry[] privileges =
        [
            new(UserCatalog.Admin, UserCatalog.Admin, "login", "universe", 0),
            new(UserCatalog.Admin, UserCatalog.Guest, "execute", "role", UserCatalog.Public),
            new(UserCatalog.Admin, UserCatalog.PicoService, "execute", "role", UserCatalog.Public),
            new(UserCatalog.Admin, UserCatalog.Public, "read", "table", instanceTable),
            new(UserCatalog.Admin, UserCatalog.Public, "read", "table", addressTable),
        ];
        foreach (PrivilegeEntry privilege in privileges)
        {
            Put(transaction, privilege, 0);
        }
    }
}
