using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>The views of information_schema that list grants. A user sees those that the user's roles gave or received.</summary>
internal static class PrivilegeViewRows
{
    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["information_schema.table_privileges"] = OnTables;
        rows["information_schema.role_table_grants"] = OnTables;
        rows["information_schema.column_privileges"] = OnColumns;
        rows["information_schema.routine_privileges"] = OnRoutines;
        rows["information_schema.usage_privileges"] = OnSequences;
    }

    private static IEnumerable<Datum[]> OnTables(SystemScan scan) =>
        from relation in InformationSchemaRows.TablesAndViews(scan)
        where relation is TableDef or ViewDef
        from grant in Shown(scan, AccessObject.Of(relation), AccessLists.OfTables)
        select Row(scan, grant).Named(scan, "table", relation).Yes("with_hierarchy", grant.Privilege == "SELECT").Done();

    /// <summary>A privilege on a table is listed for each of its columns too.</summary>
    private static IEnumerable<Datum[]> OnColumns(SystemScan scan) =>
        from relation in InformationSchemaRows.TablesAndViews(scan)
        where relation is TableDef or ViewDef
        let onWhole = Shown(scan, AccessObject.Of(relation), AccessLists.OfColumns).ToArray()
        from column in SystemScan.ColumnsOf(relation)
        from grant in onWhole.Union(Shown(scan, AccessObject.Of(relation), AccessLists.OfColumns, column.Ordinal + 1))
        select Row(scan, grant).Named(scan, "table", relation).Set("column_name", column.Name).Done();

    private static IEnumerable<Datum[]> OnRoutines(SystemScan scan) =>
        from routine in scan.Catalog.StoredFunctions
            .Select(one => (Target: one.AsObject, Schema: scan.Catalog.SchemaName(one.SchemaOid), one.Name, one.Oid))
            .Concat(scan.Catalog.Routines.Select(one => (Target: AccessObject.Of(one), Schema: one.Schema.Name, one.Name, one.Oid)))
        from grant in Shown(scan, routine.Target, "X")
        select Row(scan, grant)
            .Named(scan, "specific", routine.Schema, RoutineRows.SpecificName(routine.Name, routine.Oid))
            .Named(scan, "routine", routine.Schema, routine.Name)
            .Done();

    private static IEnumerable<Datum[]> OnSequences(SystemScan scan) =>
        from sequence in scan.Sequences()
        from grant in Shown(scan, AccessObject.Of(sequence), "U")
        select Row(scan, grant).Named(scan, "object", sequence).Set("object_type", "SEQUENCE").Done();

    private static IEnumerable<AccessLists.Grant> Shown(SystemScan scan, AccessObject target, string letters, int column = 0) =>
        AccessLists.Granted(scan, target, letters, column).Where(grant => scan.Visible.ShowsGrant(grant.Grantor, grant.Role));

    private static RowBuilder Row(SystemScan scan, AccessLists.Grant grant) => scan.Row()
        .Set("grantor", scan.RoleName(grant.Grantor))
        .Set("grantee", grant.Role == UserCatalog.Public ? "PUBLIC" : scan.RoleName(grant.Role))
        .Set("privilege_type", grant.Privilege)
        .Yes("is_grantable", grant.IsGrantable);

    private static RowBuilder Named(this RowBuilder row, SystemScan scan, string prefix, Relation relation) =>
        row.Named(scan, prefix, ClientView.SchemaOf(relation), relation.Name);

    private static RowBuilder Named(this RowBuilder row, SystemScan scan, string prefix, string schema, string name) =>
        row.Set($"{prefix}_catalog", scan.Database).Set($"{prefix}_schema", schema).Set($"{prefix}_name", name);
}
