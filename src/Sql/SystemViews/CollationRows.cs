using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.SystemViews;

/// <summary>pg_collation and information_schema.collations, and the collations of columns in other catalogs.</summary>
internal static class CollationRows
{
    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["pg_collation"] = scan => All(scan.Catalog).Select(collation => scan.Row()
            .Set("oid", collation.Oid)
            .Set("collname", collation.Name)
            .Set("collnamespace", CatalogOids.PgCatalog)
            .Set("collowner", CatalogOids.Role(UserCatalog.Admin))
            .Set("collprovider", collation == Collation.Default ? "d" : collation.HasIcuName ? "i" : "c")
            .Set("collisdeterministic", true)
            .Set("collencoding", -1)
            .Set("collcollate", collation == Collation.Default || collation.HasIcuName ? null : collation.Name)
            .Set("collctype", collation == Collation.Default || collation.HasIcuName ? null : collation.Name)
            .Set("colliculocale", collation.HasIcuName ? collation.Locale : null)
            .Done());
        rows["information_schema.collations"] = scan => All(scan.Catalog).Select(collation => scan.Row()
            .SetCollation(scan, collation).Set("pad_attribute", "NO PAD").Done());
    }

    /// <summary>Those in use are listed also where ICU is missing, or a dump would lose them.</summary>
    public static IEnumerable<Collation> All(CatalogSnapshot? catalog) => catalog is null ? Collation.Installed : Collation.Installed.Union(
        catalog.Relations.SelectMany(relation => relation.Columns).Select(column => column.Collation)
            .Concat(catalog.UserTypes.Select(type => type.Row.Collation)).OfType<Collation>());

    /// <summary>As pg_attribute.attcollation.</summary>
    public static uint OidOf(ColumnDef column) => column.Collation?.Oid ?? SystemScan.CollationOf(column.Type);

    /// <summary>As pg_database.datcollate.</summary>
    public static string LibcNameOf(Collation collation) =>
        collation.HasIcuName ? "C" : collation.Name.Replace(".utf8", ".UTF-8", StringComparison.Ordinal);

    /// <summary>Sets the three columns by which information_schema names a collation.</summary>
    public static RowBuilder SetCollation(this RowBuilder row, SystemScan scan, Collation? collation) => collation is null ? row
        : row.Set("collation_catalog", scan.Database).Set("collation_schema", "pg_catalog").Set("collation_name", collation.Name);
}
