using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>Databases, tablespaces, roles.</summary>
internal static class ServerRows
{
    private const int Utf8 = 6;

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        NamespaceRows.AddTo(rows);
        rows["pg_database"] = Databases;
        rows["pg_tablespace"] = Tablespaces;
        rows["pg_roles"] = scan => Roles(scan, scan.Session.Roles, (row, role) => role.Settings.Count == 0 ? row : row.SetArray("rolconfig", role.Settings));
        rows["pg_authid"] = scan => Roles(scan, scan.Session.Roles.Where(role => IsDumped(role.Id)), (row, role) => row.Set("rolpassword", role.Verifier));
        rows["pg_db_role_setting"] = RoleSettings;
        rows["pg_user"] = Users;
        rows["pg_shadow"] = Users;
        rows["pg_group"] = Groups;
        rows["pg_auth_members"] = Members;
        rows["pg_shdepend"] = RoleDependencies.Rows;
        rows["pg_default_acl"] = DefaultPrivilegeRows.Rows;
        rows["pg_stat_database"] = DatabaseStatistics;
    }

    private static IEnumerable<Datum[]> Databases(SystemScan scan)
    {
        foreach ((uint oid, string name, DatabaseDef database) in NamespaceRows.Databases(scan))
        {
            yield return scan.Row()
                .Set("oid", oid)
                .Set("datname", name)
                .Set("datdba", CatalogOids.Role(database.Owner))
                .Set("encoding", Utf8)
                .Set("datlocprovider", database.Collation.HasIcuName ? "i" : "c")
                .Set("daticulocale", database.Collation.HasIcuName ? database.Collation.Locale : null)
                .Set("datallowconn", database.AllowsConnections)
                .Set("datconnlimit", database.ConnectionLimit)
                .Set("datacl", NamespaceRows.AccessList(scan, database))
                .Set("dattablespace", 1663)
                .Set("datcollate", CollationRows.LibcNameOf(database.Collation))
                .Set("datctype", CollationRows.LibcNameOf(database.Collation))
                .Done();
        }
    }

    private static IEnumerable<Datum[]> DatabaseStatistics(SystemScan scan)
    {
        foreach ((uint oid, string name, _) in NamespaceRows.Databases(scan))
        {
            yield return scan.Row()
                .Set("datid", oid)
                .Set("datname", name)
                .Set("numbackends", scan.Session.Sessions.Count(session => session.Database == name))
                .Done();
        }
    }

    private static IEnumerable<Datum[]> Tablespaces(SystemScan scan)
    {
        yield return scan.Row().Set("oid", 1663).Set("spcname", "pg_default").Set("spcowner", CatalogOids.Role(1)).Done();
        yield return scan.Row().Set("oid", 1664).Set("spcname", "pg_global").Set("spcowner", CatalogOids.Role(1)).Done();
    }

    /// <summary>
    /// pg_dumpall makes all roles of pg_authid, and their memberships. Those that every cluster has are left out there, but for admin and
    /// the predefined ones, which it skips itself.
    /// </summary>
    private static bool IsDumped(uint role) => role is UserCatalog.Admin or >= UserCatalog.FirstId || PredefinedRoles.Has(role);

    private static IEnumerable<Datum[]> RoleSettings(SystemScan scan) => scan.Session.Roles.Where(role => role.Settings.Count > 0)
        .Select(role => scan.Row().Set("setrole", CatalogOids.Role(role.Id)).SetArray("setconfig", role.Settings).Done())
        .Concat(NamespaceRows.Databases(scan).Where(one => one.Database.Settings.Count > 0)
            .Select(one => scan.Row().Set("setdatabase", one.Oid).SetArray("setconfig", one.Database.Settings.Select(setting => $"{setting.Key}={setting.Value}")).Done()));

    private static IEnumerable<Datum[]> Roles(SystemScan scan, IEnumerable<RoleEntry> roles, Func<RowBuilder, RoleEntry, RowBuilder> more)
    {
        foreach (RoleEntry role in roles)
        {
            RowBuilder row = scan.Row()
                .Set("oid", CatalogOids.Role(role.Id))
                .Set("rolname", role.Name)
                .Set("rolsuper", role.IsSuperuser)
                .Set("rolinherit", role.Inherits)
                .Set("rolcreaterole", role.CanCreateRole || role.IsSuperuser)
                .Set("rolcreatedb", role.IsSuperuser || role.CanCreateDatabase)
                .Set("rolcanlogin", role.CanLogin)
                .Set("rolreplication", Replicates(scan, role))
                .Set("rolbypassrls", role.IsSuperuser || role.BypassesPolicies)
                .Set("rolconnlimit", role.ConnectionLimit)
                .Set("rolvaliduntil", role.ValidUntil is { } end ? Datum.Timestamp(end) : Datum.Null)
                .Set("rolpassword", "********");
            yield return more(row, role).Done();
        }
    }

    private static IEnumerable<Datum[]> Users(SystemScan scan)
    {
        foreach (RoleEntry role in scan.Session.Roles.Where(role => role.CanLogin))
        {
            yield return scan.Row()
                .Set("usename", role.Name)
                .Set("usesysid", CatalogOids.Role(role.Id))
                .Set("usecreatedb", role.IsSuperuser || role.CanCreateDatabase)
                .Set("usesuper", role.IsSuperuser)
                .Set("userepl", Replicates(scan, role))
                .Set("usebypassrls", role.IsSuperuser || role.BypassesPolicies)
                .Set("valuntil", role.ValidUntil is { } end ? Datum.Timestamp(end) : Datum.Null)
                .Set("passwd", "********")
                .Done();
        }
    }

    private static IEnumerable<Datum[]> Groups(SystemScan scan)
    {
        foreach (RoleEntry role in scan.Session.Roles.Where(role => !role.CanLogin))
        {
            yield return scan.Row()
                .Set("groname", role.Name)
                .Set("grosysid", CatalogOids.Role(role.Id))
                .SetArray("grolist", scan.Session.Roles.Where(member => member.MemberOf.Contains(role.Id)).Select(member => (long)CatalogOids.Role(member.Id)))
                .Done();
        }
    }

    private static bool Replicates(SystemScan scan, RoleEntry role) => scan.Session.Users?.Find(role.Id) is { Attributes.Replicates: true };

    private static IEnumerable<Datum[]> Members(SystemScan scan)
    {
        if (scan.Session.Users is not { } users)
        {
            yield break;
        }

        ILookup<string, PrivilegeEntry> onRoles = users.Privileges.Where(entry => entry is { ObjectType: "role", ObjectId: >= 0 }).ToLookup(entry => entry.Privilege);
        foreach (PrivilegeEntry member in onRoles["execute"].Where(entry => IsDumped((uint)entry.ObjectId) && IsDumped(entry.GranteeId)))
        {
            yield return scan.Row()
                .Set("roleid", CatalogOids.Role((uint)member.ObjectId))
                .Set("member", CatalogOids.Role(member.GranteeId))
                .Set("grantor", CatalogOids.Role(users.Find(member.GrantorId)?.Id ?? UserCatalog.Admin))
                .Set("admin_option", onRoles[UserCatalog.AdminOption].Any(option => (option.GranteeId, option.ObjectId) == (member.GranteeId, member.ObjectId)))
                .Done();
        }
    }
}
