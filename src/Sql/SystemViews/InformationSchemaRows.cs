using Picodata.Core;
using Picodata.Sql.Deparsing;

namespace Picodata.Sql.SystemViews;

/// <summary>information_schema: tables, columns, views, schemata, sequences, routines, roles and privileges.</summary>
internal static class InformationSchemaRows
{
    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["information_schema.tables"] = Tables;
        rows["information_schema.columns"] = Columns;
        rows["information_schema.views"] = Views;
        rows["information_schema.schemata"] = Schemata;
        rows["information_schema.sequences"] = Sequences;
        rows["information_schema.routines"] = Routines;
        rows["information_schema.enabled_roles"] = EnabledRoles;
        rows["information_schema.applicable_roles"] = ApplicableRoles;
        rows["information_schema.information_schema_catalog_name"] = scan => [scan.Row().Set("catalog_name", scan.Database).Done()];
        rows["information_schema.character_sets"] = CharacterSets;
    }

    /// <summary>
    /// Tables and views that the user has a privilege on, those of the catalogs included; not sequences or materialized views.
    /// </summary>
    public static IEnumerable<Relation> TablesAndViews(SystemScan scan) =>
        scan.Catalog.Relations.Where(relation => relation.Kind is RelationKind.Table or RelationKind.View
            && !scan.Catalog.IsOfOtherSession(relation.SchemaOid) && scan.Visible.Shows(relation)).OrderBy(relation => relation.Oid);

    private static bool IsWanted(SystemScan scan, Relation relation) =>
        scan.Wants("table_name", Datum.Text(relation.Name)) && scan.Wants("table_schema", Datum.Text(ClientView.SchemaOf(relation)));

    private static bool IsView(Relation relation) => relation.Kind == RelationKind.View;

    private static bool IsWritable(SystemScan scan, Relation relation) => Binder.WritableColumns(scan.Catalog, relation)?.Contains(true) == true;

    private static IEnumerable<Datum[]> Tables(SystemScan scan)
    {
        foreach (Relation relation in TablesAndViews(scan).Where(relation => IsWanted(scan, relation)))
        {
            yield return scan.Row()
                .Set("table_catalog", scan.Database)
                .Set("table_schema", ClientView.SchemaOf(relation))
                .Set("table_name", relation.Name)
                .Set("table_type", scan.Catalog.SchemaOf(relation).IsTemporary ? "LOCAL TEMPORARY" : IsView(relation) ? "VIEW" : "BASE TABLE")
                .Yes("is_insertable_into", IsWritable(scan, relation))
                .Yes("is_typed", false)
                .Done();
        }
    }

    private static IEnumerable<Datum[]> Columns(SystemScan scan)
    {
        foreach (Relation relation in TablesAndViews(scan).Where(relation => IsWanted(scan, relation)))
        {
            bool[]? writable = Binder.WritableColumns(scan.Catalog, relation);
            foreach (ColumnDef column in SystemScan.ColumnsOf(relation).Where(column => scan.Visible.Shows(relation, column.Ordinal + 1)))
            {
                yield return Column(scan, relation, column, writable?[column.Ordinal] == true);
            }
        }
    }

    private static Datum[] Column(SystemScan scan, Relation relation, ColumnDef column, bool isWritable)
    {
        int number = SystemScan.NumberOf(relation, column);
        RowBuilder row = scan.Row()
            .Set("table_catalog", scan.Database)
            .Set("table_schema", ClientView.SchemaOf(relation))
            .Set("table_name", relation.Name)
            .Set("column_name", column.Name)
            .Set("ordinal_position", number)
            .Set("column_default", relation is TableDef && column.GeneratedText is null ? scan.Printed(SystemScan.DefaultOf(column), relation) : null)
            .Yes("is_nullable", column.IsNullable)
            .Set("dtd_identifier", number.ToString())
            .Yes("is_self_referencing", false)
            .Yes("is_identity", column.Identity != IdentityKind.None)
            .Yes("identity_cycle", false)
            .Set("is_generated", column.GeneratedText is null ? "NEVER" : "ALWAYS")
            .Set("generation_expression", scan.Printed(column.GeneratedText, relation))
            .Yes("is_updatable", isWritable);
        UserTypeInformation.SetType(scan, row, column);
        SetSizes(row.SetCollation(scan, column.Collation), column);
        if (column.Identity != IdentityKind.None)
        {
            SetIdentity(scan, row, relation, column, number);
        }

        return row.Done();
    }

    public static void SetSizes(RowBuilder row, ColumnDef column)
    {
        foreach ((string name, _, Func<SqlType, int, long?> size) in InformationSchemaFunctions.Sizes)
        {
            if (size(column.Type, column.TypeModifier) is { } number)
            {
                row.Set(name, number);
            }
        }
    }

    private static void SetIdentity(SystemScan scan, RowBuilder row, Relation relation, ColumnDef column, int number)
    {
        SequenceDef? sequence = scan.Sequences().FirstOrDefault(candidate => candidate.OwnerTableOid == relation.Oid && candidate.OwnerColumnNumber == number);
        row.Set("identity_generation", column.Identity == IdentityKind.Always ? "ALWAYS" : "BY DEFAULT")
            .Set("identity_start", sequence?.Start.ToString())
            .Set("identity_increment", sequence?.Increment.ToString())
            .Set("identity_maximum", sequence is null ? null : $"{scan.Described(sequence).Maximum}")
            .Set("identity_minimum", sequence is null ? null : $"{scan.Described(sequence).Minimum}")
            .Yes("identity_cycle", sequence?.IsCycle ?? false);
    }

    /// <summary>data_type: arrays are all ARRAY.</summary>
    public static string DataType(SqlType type) =>
        type.IsArray && type.Name[0] == '_' ? "ARRAY" : type.IsUserDefined || type.IsOfExtension ? "USER-DEFINED" : type.DisplayName;

    private static IEnumerable<Datum[]> Views(SystemScan scan)
    {
        foreach (Relation relation in TablesAndViews(scan).Where(IsView))
        {
            yield return scan.Row()
                .Set("table_catalog", scan.Database)
                .Set("table_schema", relation.Schema)
                .Set("table_name", relation.Name)
                .Set("view_definition", relation is ViewDef view && scan.Visible.Owns(view) ? Definitions.OfView(scan.Catalog, view, scan.Session.Evaluation) : null)
                .Set("check_option", (relation as ViewDef)?.Options.CheckOption?.ToUpperInvariant() ?? "NONE")
                .Yes("is_updatable", IsWritable(scan, relation))
                .Yes("is_insertable_into", IsWritable(scan, relation))
                .Yes("is_trigger_updatable", ViewTriggers.HasInstead(scan.Catalog, relation, Parsing.TriggerKind.Update))
                .Yes("is_trigger_deletable", ViewTriggers.HasInstead(scan.Catalog, relation, Parsing.TriggerKind.Delete))
                .Yes("is_trigger_insertable_into", ViewTriggers.HasInstead(scan.Catalog, relation, Parsing.TriggerKind.Insert))
                .Done();
        }
    }

    private static IEnumerable<Datum[]> Schemata(SystemScan scan)
    {
        foreach (SchemaDef schema in scan.Catalog.Schemas.Where(scan.Catalog.Path.MayUse).OrderBy(schema => schema.Name, StringComparer.Ordinal))
        {
            yield return scan.Row()
                .Set("catalog_name", scan.Database)
                .Set("schema_name", schema.Name)
                .Set("schema_owner", scan.RoleName(schema.Owner))
                .Done();
        }
    }

    private static IEnumerable<Datum[]> Sequences(SystemScan scan)
    {
        // as in PostgreSQL, sequences of identity columns are not listed
        foreach (SequenceDef sequence in scan.Sequences().Where(sequence => !BelongsToIdentity(scan, sequence) && scan.Visible.Shows(sequence)))
        {
            yield return scan.Row()
                .Set("sequence_catalog", scan.Database)
                .Set("sequence_schema", sequence.Schema)
                .Set("sequence_name", sequence.Name)
                .Set("data_type", sequence.Type.DisplayName)
                .Set("numeric_precision", sequence.Type.Length * 8)
                .Set("numeric_precision_radix", 2)
                .Set("numeric_scale", 0)
                .Set("start_value", sequence.Start.ToString())
                .Set("minimum_value", sequence.Minimum.ToString())
                .Set("maximum_value", sequence.Maximum.ToString())
                .Set("increment", sequence.Increment.ToString())
                .Yes("cycle_option", sequence.IsCycle)
                .Done();
        }
    }

    private static bool BelongsToIdentity(SystemScan scan, SequenceDef sequence) =>
        sequence.OwnerTableOid != 0
        && scan.Catalog.FindRelation(sequence.OwnerTableOid)?.Columns.ElementAtOrDefault(sequence.OwnerColumnNumber - 1) is { Identity: not IdentityKind.None };

    private static IEnumerable<Datum[]> Routines(SystemScan scan)
    {
        foreach (RoutineDef routine in scan.Catalog.Routines.Where(routine => scan.Visible.Shows(AccessObject.Of(routine))))
        {
            yield return scan.Row()
                .Set("specific_catalog", scan.Database)
                .Set("specific_schema", routine.Schema.Name)
                .Set("specific_name", RoutineRows.SpecificName(routine.Name, routine.Oid))
                .Set("routine_catalog", scan.Database)
                .Set("routine_schema", routine.Schema.Name)
                .Set("routine_name", routine.Name)
                .Set("routine_type", "PROCEDURE")
                .Set("routine_body", "SQL")
                .Set("routine_definition", scan.Visible.Owns(AccessObject.Of(routine)) ? routine.Body : null)
                .Set("external_language", "SQL")
                .Set("parameter_style", "GENERAL")
                .Yes("is_deterministic", false)
                .Set("sql_data_access", "MODIFIES")
                .Yes("schema_level_routine", true)
                .Set("max_dynamic_result_sets", 0)
                .Set("security_type", "INVOKER")
                .Done();
        }
    }

    private static IEnumerable<Datum[]> EnabledRoles(SystemScan scan)
    {
        var visible = new Visibility(scan.Session);
        return scan.Session.Roles.Where(role => visible.HasRightsOf(role.Name))
            .Select(role => scan.Row().Set("role_name", role.Name).Done());
    }

    private static IEnumerable<Datum[]> ApplicableRoles(SystemScan scan)
    {
        RoleEntry? user = scan.Session.Roles.FirstOrDefault(role => role.Name == scan.Session.User);
        return (user?.MemberOf ?? [])
            .Select(group => scan.Row().Set("grantee", user!.Name).Set("role_name", scan.RoleName(group)).Yes("is_grantable", false).Done());
    }

    private static IEnumerable<Datum[]> CharacterSets(SystemScan scan)
    {
        yield return scan.Row()
            .Set("character_set_name", "UTF8")
            .Set("character_repertoire", "UCS")
            .Set("form_of_use", "UTF8")
            .Set("default_collate_catalog", scan.Database)
            .Set("default_collate_schema", "pg_catalog")
            .Set("default_collate_name", "C")
            .Done();
    }
}
