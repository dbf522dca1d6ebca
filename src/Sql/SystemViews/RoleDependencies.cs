using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>pg_shdepend: who owns what, and was granted something on it, for databases and for the objects of the session's one. As in PostgreSQL, nothing depends on admin.</summary>
internal static class RoleDependencies
{
    private const uint Roles = 1260, Relations = 1259, Functions = 1255, Types = 1247, DefaultLists = 826;

    public static IEnumerable<Datum[]> Rows(SystemScan scan) =>
        from one in Objects(scan)
        from role in one.Grantees.Prepend(one.Owner).Distinct()
        where role is not (UserCatalog.Admin or UserCatalog.Public)
        select scan.Row()
            .Set("dbid", one.Class == NamespaceRows.DatabaseCatalog ? 0 : NamespaceRows.DatabaseOid(scan.Catalog, scan.Database))
            .Set("classid", one.Class)
            .Set("objid", one.Oid)
            .Set("refclassid", Roles)
            .Set("refobjid", CatalogOids.Role(role))
            .Set("deptype", role == one.Owner ? "o" : "a")
            .Done();

    private static IEnumerable<(uint Class, uint Oid, uint Owner, IEnumerable<uint> Grantees)> Objects(SystemScan scan)
    {
        CatalogSnapshot catalog = scan.Catalog;
        return
        [
            .. scan.Tables().Concat<Relation>(scan.Views()).Concat(scan.Sequences()).Select(relation => Of(Relations, relation.Oid, AccessObject.Of(relation))),
            .. catalog.StoredFunctions.Select(function => Of(Functions, function.Oid, function.AsObject)),
            .. catalog.StoredNotations.OfType<StoredOperator>().Select(one => Of(NotationRows.Operators, one.Oid, one.AsObject)),
            .. catalog.Routines.Select(routine => Of(Functions, routine.Oid, AccessObject.Of(routine))),
            .. catalog.Schemas.Select(schema => Of(NamespaceRows.SchemaCatalog, schema.Oid, AccessObject.Of(schema))),
            .. catalog.Namespaces.Databases.Select(database => Of(NamespaceRows.DatabaseCatalog, database.Oid, AccessObject.Of(database))),
            .. catalog.UserTypes.Select(type => (Types, type.Type.Oid, type.Row.Owner, Enumerable.Empty<uint>())),
            .. DefaultPrivilegeRows.Lists(scan).Select(list => (DefaultLists, list.Oid, list.Held.Key.Owner, list.Held.Select(entry => entry.GranteeId))),
        ];

        (uint, uint, uint, IEnumerable<uint>) Of(uint kind, uint oid, AccessObject target) =>
            (kind, oid, target.Owner, (scan.Session.Users?.GrantsOn(target) ?? []).Select(entry => entry.GranteeId));
    }
}
