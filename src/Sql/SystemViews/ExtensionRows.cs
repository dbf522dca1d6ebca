using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>pg_extension and pg_available_extensions, and what other catalogs say about extensions.</summary>
internal static class ExtensionRows
{
    public const uint OfExtensions = 3079;

    private const uint OfTypes = 1247, OfSchemas = 2615;

    /// <summary>PostgreSQL installs PL/pgSQL as an extension. Its oid is below those of users, so pg_dump leaves it out.</summary>
    private const uint PlpgsqlOid = RoutineRows.Plpgsql - 4;

    private static readonly Extension Plpgsql = new("plpgsql", "1.0", "PL/pgSQL procedural language");

    /// <summary>Adds to the rows that others have given.</summary>
    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        (RowSourceOfSystem dependencies, RowSourceOfSystem comments) = (rows["pg_depend"], rows["pg_description"]);
        rows["pg_depend"] = scan => dependencies(scan).Concat(Dependencies(scan));
        rows["pg_description"] = scan => comments(scan).Concat(Created(scan).Where(one => one.Record.Comment is not null).Select(one =>
            scan.Row().Set("objoid", one.Known.Oid).Set("classoid", OfExtensions).Set("description", one.Record.Comment).Done()));
        rows["pg_extension"] = scan => Created(scan).Select(one => Row(scan, one.Known, one.Known.Oid, one.Schema, one.Record.Owner))
            .Prepend(Row(scan, Plpgsql, PlpgsqlOid, CatalogOids.PgCatalog, UserCatalog.Admin));
        rows["pg_available_extensions"] = scan => Extension.All.Prepend(Plpgsql).Select(one => scan.Row()
            .Set("name", one.Name)
            .Set("default_version", one.Version)
            .Set("installed_version", one == Plpgsql || scan.Catalog.SchemaOfExtension(one.Name) is not null ? one.Version : null)
            .Set("comment", one.Description)
            .Done());
    }

    /// <summary>A built-in type is in pg_catalog until its extension is created. Drivers then look for it in that schema.</summary>
    public static uint SchemaOfType(CatalogSnapshot catalog, uint oid) =>
        (SqlType.ByOid(oid) is { } type ? catalog.SchemaOfExtension((type.Element ?? type).Extension)?.Oid : null) ?? CatalogOids.PgCatalog;

    private static IEnumerable<(Extension Known, CreatedExtension Record, uint Schema)> Created(SystemScan scan) =>
        from schema in scan.Catalog.Schemas
        from record in schema.Extensions
        let known = Extension.Find(record.Name)
        where known is not null
        orderby known.Oid
        select (known, record, schema.Oid);

    private static Datum[] Row(SystemScan scan, Extension extension, uint oid, uint schema, uint owner) => scan.Row()
        .Set("oid", oid)
        .Set("extname", extension.Name)
        .Set("extowner", CatalogOids.Role(scan.Session.Users?.Find(owner)?.Id ?? UserCatalog.Admin))
        .Set("extnamespace", schema)
        .Set("extrelocatable", extension != Plpgsql)
        .Set("extversion", extension.Version)
        .Done();

    /// <summary>They keep pg_dump from writing the types, and put the extension after its schema.</summary>
    private static IEnumerable<Datum[]> Dependencies(SystemScan scan)
    {
        foreach ((Extension known, _, uint schema) in Created(scan))
        {
            yield return Depends(OfExtensions, known.Oid, OfSchemas, schema, "n");
            foreach (SqlType type in SqlType.All.Where(type => (type.Element ?? type).Extension == known.Name))
            {
                yield return Depends(OfTypes, type.Oid, OfExtensions, known.Oid, "e");
            }
        }

        Datum[] Depends(uint catalog, uint oid, uint onCatalog, uint on, string how) =>
            scan.Row().Set("classid", catalog).Set("objid", oid).Set("refclassid", onCatalog).Set("refobjid", on).Set("deptype", how)
                .Done();
    }
}
