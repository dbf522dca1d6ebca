using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.SystemViews;

/// <summary>What information_schema shows of domains and composite types.</summary>
internal static class UserTypeInformation
{
    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["information_schema.domains"] = scan => scan.Catalog.UserTypes.OfType<DomainType>().Select(domain => Domain(scan, domain));
        rows["information_schema.domain_constraints"] = scan => UserTypeRows.Checks(scan.Catalog).Select(one =>
            Named(scan, Constraint(scan, one.Domain, one.Check), "domain", one.Domain.Type).Yes("is_deferrable", false).Yes("initially_deferred", false).Done());
        UserTypeRows.Append(rows, "information_schema.check_constraints", scan => OwnChecks(scan).Select(one =>
            Constraint(scan, one.Domain, one.Check).Set("check_clause", $"(({UserTypeRows.Shown(scan.Catalog, one.Check.Text)}))").Done()));
        rows["information_schema.column_domain_usage"] = DomainColumns;
        rows["information_schema.user_defined_types"] = scan => scan.Catalog.UserTypes.OfType<CompositeType>().Select(type =>
            Named(scan, scan.Row(), "user_defined_type", type.Type).Set("user_defined_type_category", "STRUCTURED").Yes("is_instantiable", true).Done());
        rows["information_schema.attributes"] = scan => scan.Catalog.UserTypes.OfType<CompositeType>().SelectMany(type => type.Fields.Select(field => Attribute(scan, type, field)));
    }

    /// <summary>Sets the columns of information_schema.columns that tell a type: of a domain they tell what is under it.</summary>
    public static void SetType(SystemScan scan, RowBuilder row, ColumnDef column)
    {
        SqlType type = column.DeclaredType;
        if (type.Definition is DomainType domain)
        {
            Named(scan, row, "domain", type).Yes("is_nullable", column.IsNullable && !domain.Row.IsNotNull);
            type = domain.Over;
        }

        Named(scan, row, "udt", type).Set("data_type", InformationSchemaRows.DataType(type));
    }

    private static IEnumerable<(UserType Domain, CheckDef Check)> OwnChecks(SystemScan scan) =>
        from one in UserTypeRows.Checks(scan.Catalog)
        where scan.Visible.Owns(new AccessObject(AccessClass.Type, one.Domain.Type.Oid, one.Domain.Type.Name, one.Domain.Row.Owner))
        select (one.Domain, one.Check);

    private static RowBuilder Named(SystemScan scan, RowBuilder row, string prefix, SqlType type) =>
        row.Set(prefix + "_catalog", scan.Database).Set(prefix + "_schema", UserType.Of(type)?.Schema ?? "pg_catalog").Set(prefix + "_name", type.Name);

    private static RowBuilder Constraint(SystemScan scan, UserType domain, CheckDef check) =>
        scan.Row().Set("constraint_catalog", scan.Database).Set("constraint_schema", domain.Schema).Set("constraint_name", check.Name);

    private static Datum[] Domain(SystemScan scan, DomainType domain)
    {
        RowBuilder row = Named(scan, Named(scan, scan.Row(), "domain", domain.Type), "udt", domain.Over)
            .Set("data_type", domain.Over.IsUserDefined || domain.Over.IsOfExtension ? "USER-DEFINED" : domain.Over.DisplayName)
            .Set("domain_default", UserTypeRows.DefaultOf(scan, domain))
            .Set("dtd_identifier", "1");
        row.SetCollation(scan, domain.Row.Collation);
        InformationSchemaRows.SetSizes(row, new ColumnDef(domain.Name, domain.Over) { TypeModifier = domain.Row.Modifier });
        return row.Done();
    }

    private static IEnumerable<Datum[]> DomainColumns(SystemScan scan) =>
        from table in scan.Tables()
        from column in SystemScan.ColumnsOf(table)
        where column.Domain is { IsArray: false } && scan.Visible.Shows(table, column.Ordinal + 1)
        select Named(scan, scan.Row(), "domain", column.Domain!)
            .Set("table_catalog", scan.Database).Set("table_schema", table.Schema).Set("table_name", table.Name).Set("column_name", column.Name).Done();

    private static Datum[] Attribute(SystemScan scan, CompositeType type, ColumnDef field)
    {
        RowBuilder row = Named(scan, Named(scan, scan.Row(), "udt", type.Type), "attribute_udt", field.DeclaredType)
            .Set("attribute_name", field.Name)
            .Set("ordinal_position", field.Ordinal + 1)
            .Yes("is_nullable", field.Domain?.Definition is not DomainType { Row.IsNotNull: true })
            .Set("data_type", InformationSchemaRows.DataType(field.DeclaredType))
            .Set("dtd_identifier", (field.Ordinal + 1).ToString(CultureInfo.InvariantCulture))
            .Yes("is_derived_reference_attribute", false);
        InformationSchemaRows.SetSizes(row, field);
        return row.Done();
    }
}
