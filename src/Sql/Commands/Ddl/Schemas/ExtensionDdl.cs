using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>
/// CREATE, DROP and COMMENT ON EXTENSION. Types and functions of extensions are built in, so these statements only keep the record that
/// migrations, drivers and dumps read. The record is a part of its schema's row, and so comes back with every restore of that schema.
/// </summary>
internal static class ExtensionDdl
{
    private const string Plpgsql = "plpgsql";

    public static void Create(DdlContext context, CreateExtensionStatement statement)
    {
        string name = statement.Name;
        Extension? extension = Extension.Find(name);
        if (name == Plpgsql || context.Catalog.SchemaOfExtension(name) is not null)
        {
            string exists = $"extension \"{name}\" already exists";
            context.Notice(SqlStates.DuplicateObject, statement.IfNotExists || extension is { IsAlwaysAccepted: true }
                ? exists + ", skipping"
                : throw new DbException(SqlStates.DuplicateObject, exists));
            return;
        }

        CheckAvailable(statement, extension);
        DatabaseDef database = context.Catalog.Database;
        SchemaDef? schema = SchemaFor(context.Catalog, statement.Schema);
        if (!context.MembersKnow(ClusterFeature.Extensions)
            || (extension!.IsAlwaysAccepted && (schema is null || !context.Gate.MayCreateSchema(database))))
        {
            context.Notice(SqlStates.SuccessfulCompletion, $"extension \"{name}\" is built in, and is not recorded in pg_extension");
            return;
        }

        context.Gate.RequireCreateSchema(database);
        context.LockCatalog();
        context.Locks.Exclude(NameOf(context, name));
        schema ??= context.Catalog.GetSchema(statement.Schema ?? "public");
        context.PutSchema(schema with { Extensions = [.. schema.Extensions, new(name, context.User.Id, extension.Description)] });
        Audit(context, "create", "created", name);
    }

    public static void Drop(DdlContext context, DropStatement statement)
    {
        context.LockCatalog();
        foreach (string name in statement.Names.Select(name => name.ToString()).Distinct())
        {
            if (statement.IfExists && name != Plpgsql && context.Catalog.SchemaOfExtension(name) is null)
            {
                context.Notice(SqlStates.SuccessfulCompletion, $"extension \"{name}\" does not exist, skipping");
                continue;
            }

            Require(context, name, AccessCommand.Drop);
            DropColumns(context, name, statement.IsCascade);
            SchemaDef schema = context.Catalog.SchemaOfExtension(name)!;
            context.PutSchema(schema with { Extensions = [.. schema.Extensions.Where(one => one.Name != name)] });
            Audit(context, "drop", "dropped", name);
        }
    }

    public static void Comment(DdlContext context, CommentStatement statement)
    {
        string name = statement.Name.ToString();
        if (context.Catalog.SchemaOfExtension(name) is not { } schema)
        {
            // Dumps comment on extensions that are not recorded here, such as plpgsql.
            CommentDdl.Run(context, statement);
            return;
        }

        Require(context, name, AccessCommand.Comment);
        context.PutSchema(schema with
        {
            Extensions = [.. schema.Extensions.Select(one => one.Name == name ? one with { Comment = statement.Text } : one)],
        });
    }

    private static void CheckAvailable(CreateExtensionStatement statement, Extension? extension)
    {
        if (extension is null || (statement.Version ?? extension.Version) != extension.Version)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported,
                $"extension \"{statement.Name}\" is not available{(extension is null ? "" : $" in version {statement.Version}")}",
                hint: "pg_available_extensions lists the extensions that are built in.", position: statement.Position);
        }
    }

    /// <summary>Null if the named schema does not exist. A schema of the system has no row, so it counts as none named.</summary>
    private static SchemaDef? SchemaFor(CatalogSnapshot catalog, string? named)
    {
        IReadOnlyList<SchemaDef> written = named is null ? [SchemaDef.PgCatalog] : catalog.SchemasFor(named);
        return written.Count == 0 ? null : written.Concat(catalog.Path.Named).Append(catalog.FindSchema("public"))
            .FirstOrDefault(schema => schema is { IsSystem: false, IsTemporary: false });
    }

    /// <summary>A schema cannot have this name, because it is reserved.</summary>
    private static CatalogPart NameOf(DdlContext context, string name) =>
        CatalogPart.Name(context.Catalog.Database.Oid, "pg_extension " + name);

    private static void Require(DdlContext context, string name, AccessCommand command)
    {
        CreatedExtension created = context.Catalog.SchemaOfExtension(name)?.Extensions.First(one => one.Name == name)
            ?? throw (name == Plpgsql
                ? new DbException(SqlStates.FeatureNotSupported, "dropping the extension plpgsql is not supported")
                : new DbException(SqlStates.UndefinedObject, $"extension \"{name}\" does not exist"));
        context.Gate.Require(command, new AccessObject(AccessClass.Extension, Extension.Find(name)!.Oid, name, created.Owner));
        context.LockCatalog();
        context.Locks.Exclude(NameOf(context, name));
    }

    /// <summary>Drops the columns of the extension's types, or refuses with 2BP01.</summary>
    private static void DropColumns(DdlContext context, string name, bool isCascade)
    {
        while (Columns().FirstOrDefault() is ({ } table, { } column))
        {
            string what = $"column {column.Name} of table {table.Name}";
            context.Notice(SqlStates.SuccessfulCompletion, isCascade ? $"drop cascades to {what}" : throw new DbException(
                SqlStates.DependentObjectsStillExist, $"cannot drop extension {name} because other objects depend on it",
                $"{what} depends on type {column.Type.DisplayName}", "Use DROP ... CASCADE to drop the dependent objects too."));
            AlterTable.DropColumn(context, table, column.Name);
            context.Reload();
        }

        IEnumerable<(TableDef?, ColumnDef?)> Columns() =>
            from table in context.Catalog.Relations.OfType<TableDef>().OrderBy(table => table.Oid)
            from column in table.Columns
            where !column.IsHidden && (column.Type.Element ?? column.Type).Extension == name
            select ((TableDef?)table, (ColumnDef?)column);
    }

    private static void Audit(DdlContext context, string verb, string done, string name) =>
        context.Audit($"{verb}_extension", AuditSeverity.Medium, $"{done} extension `{name}`", ("name", name));
}
