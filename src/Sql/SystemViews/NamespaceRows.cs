using Picodata.Core;
using Picodata.Sql.Functions;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>What catalogs and functions tell of schemas, databases and the search path.</summary>
internal static class NamespaceRows
{
    public const uint SchemaCatalog = 2615, DatabaseCatalog = 1262;

    /// <summary>The first database is listed as postgres too, where tools look for it.</summary>
    private const uint PostgresDatabase = 5;

    /// <summary>The first database is shown under the name that the session came by.</summary>
    public static IEnumerable<(uint Oid, string Name, DatabaseDef Database)> Databases(SystemScan scan)
    {
        foreach (DatabaseDef database in scan.Catalog.Namespaces.Databases.OrderBy(database => database.Oid))
        {
            string name = database.Oid == scan.Catalog.Path.Database ? scan.Database : database.Name;
            if (database.Oid == DatabaseDef.FirstOid)
            {
                yield return (PostgresDatabase, "postgres", database);
            }

            if (name != "postgres")
            {
                yield return (database.Oid, name, database);
            }
        }
    }

    /// <summary>pg_database.oid for the name that a session came by.</summary>
    public static uint DatabaseOid(CatalogSnapshot catalog, string name) =>
        name == "postgres" ? PostgresDatabase : catalog.Namespaces.FindDatabase(name)?.Oid ?? DatabaseDef.FirstOid;

    /// <summary>pg_database.oid for a database. The session's own has the oid of the name that the session came by.</summary>
    public static uint ShownOid(SystemScan scan, uint database) =>
        database == scan.Catalog.Path.Database ? DatabaseOid(scan.Catalog, scan.Database) : database;

    /// <summary>The database that a pg_database.oid stands for.</summary>
    public static uint StoredOid(uint shown) => shown == PostgresDatabase ? DatabaseDef.FirstOid : shown;

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["pg_namespace"] = scan => scan.Catalog.Schemas.OrderBy(schema => schema.Oid).Select(schema => scan.Row()
            .Set("oid", schema.Oid)
            .Set("nspname", schema.Name)
            .Set("nspowner", CatalogOids.Role(schema.Owner))
            .Set("nspacl", schema.IsSystem
                ? Datum.Null
                : AccessList(scan, AccessObject.Of(schema), "UC", schema.IsOpen ? "U" : "", wasOpen: schema.Name == "public"))
            .Done());
        rows["pg_shdescription"] = scan => Databases(scan).Where(one => one.Database.Comment is not null)
            .Select(one => scan.Row().Set("objoid", one.Oid).Set("classoid", DatabaseCatalog).Set("description", one.Database.Comment).Done());
    }

    /// <summary>Rows of pg_description.</summary>
    public static IEnumerable<(uint Class, uint Oid, string? Text)> Comments(CatalogSnapshot catalog) => catalog.Schemas.Select(schema => (SchemaCatalog, schema.Oid, schema.Comment));

    /// <summary>pg_database.datacl; NULL while it is as a new database has it.</summary>
    public static Datum AccessList(SystemScan scan, DatabaseDef database) => database.IsOpen && scan.Session.Users?.GrantsOn(AccessObject.Of(database)).Any() != true
        ? Datum.Null
        : AccessList(scan, AccessObject.Of(database), "CTc", database.IsOpen ? "c" : "", wasOpen: true);

    /// <param name="open">The letter that everybody has without a row.</param>
    private static Datum AccessList(SystemScan scan, AccessObject target, string all, string open, bool wasOpen)
    {
        ILookup<uint, char> held = (scan.Session.Users?.GrantsOn(target) ?? []).Select(grant => (grant.GranteeId, grant.Privilege == "connect" ? 'c' : char.ToUpperInvariant(grant.Privilege[0])))
            .Concat(open.Select(letter => (UserCatalog.Public, letter))).ToLookup(grant => grant.Item1, grant => grant.Item2);
        return AccessLists.Of(
            scan, target.Owner, all, held.Select(letters => (letters.Key, string.Concat(all.Where(letters.Contains)))), wasOpen);
    }

    /// <summary>The comment of a schema or a database; null for other objects.</summary>
    public static string? Comment(CatalogSnapshot catalog, uint classOid, uint oid) => classOid switch
    {
        SchemaCatalog => catalog.FindSchema(oid)?.Comment,
        DatabaseCatalog => FindDatabase(catalog, oid)?.Comment,
        ExtensionRows.OfExtensions =>
            catalog.Schemas.SelectMany(schema => schema.Extensions).FirstOrDefault(one => Extension.Find(one.Name)?.Oid == oid)?.Comment,
        _ => null,
    };

    private static DatabaseDef? FindDatabase(CatalogSnapshot catalog, uint oid) => catalog.Namespaces.FindDatabase(StoredOid(oid));

    public static void Register()
    {
        (SqlType o, SqlType n) = (SqlType.Oid_, SqlType.NameType);
        Add("current_schema", n, [], (_, context) =>
            TextOrNull(PathOf(context) is { Named: [var first, ..] } ? first.Name : PathOf(context).Fallback?.Name));
        Add("current_schemas", SqlType.ArrayOf(n), [SqlType.Bool], (arguments, context) =>
        {
            SearchPath path = PathOf(context);
            IEnumerable<SchemaDef> schemas = arguments[0].AsBool ? path.Searched : path.Fallback is { } last ? path.Named.Append(last) : path.Named;
            return Datum.Array(DatumArray.Of(n, [.. schemas.Select(schema => Datum.Text(schema.Name))]));
        });
        Add("pg_my_temp_schema", o, [], (_, context) => Datum.Int(PathOf(context).Temporary?.Oid ?? 0));
        Add("pg_is_other_temp_schema", SqlType.Bool, [o], (arguments, context) => Datum.Bool(context.Catalog().IsOfOtherSession(arguments.Oid(0))));
        AddOverloads("pg_database_size", SqlType.Int8, [[n], [o]], (arguments, context) =>
            Named(context.Catalog(), context.System().Users, arguments[0]) is { } database ? SizeOf(database, context.System()) : Datum.Null);
    }

    private static Datum SizeOf(DatabaseDef database, ISystemAccess session) =>
        session.Users is not { } users || AccessGate.MayConnect(users, users.Get(session.User).Id, database)
            ? RelationSize.OfDatabase(session, database.Oid)
            : throw new DbException(SqlStates.InsufficientPrivilege, $"permission denied for database {database.Name}");

    private static SearchPath PathOf(EvaluationContext context) => context.Catalog().Path;

    /// <summary>has_schema_privilege; NULL for an oid that is no schema's.</summary>
    public static Datum HasOnSchema(CatalogSnapshot catalog, UserCatalog users, uint user, Datum named, string privileges) =>
        (named.Kind == DatumKind.Int ? catalog.FindSchema((uint)named.AsInt) : catalog.GetSchema(named.AsText)) is not { } schema ? Datum.Null
        : PrivilegeFunctions.Any(privileges, AccessGate.IsOwner(users, user, AccessObject.Of(schema)), word => word switch
        {
            "USAGE" => schema == catalog.Path.Temporary || AccessGate.MayUse(users, user, schema),
            "CREATE" => schema == catalog.Path.Temporary || AccessGate.MayCreateIn(users, user, schema, AccessClass.Table),
            _ => null,
        });

    /// <summary>has_database_privilege; NULL for an oid that is no database's.</summary>
    public static Datum HasOnDatabase(CatalogSnapshot catalog, UserCatalog users, uint user, Datum named, string privileges)
    {
        DatabaseDef? database = Named(catalog, users, named);
        return database is null ? Datum.Null : PrivilegeFunctions.Any(privileges, AccessGate.IsOwner(users, user, AccessObject.Of(database)), word => word switch
        {
            "CONNECT" => AccessGate.MayConnect(users, user, database),
            "CREATE" => AccessGate.MayCreateSchema(users, user, database),
            "TEMP" or "TEMPORARY" => AccessGate.MayCreateTemporary(users, user, catalog.Namespaces, database, AccessClass.Table),
            _ => null,
        });
    }

    /// <summary>By oid, or by name: then 3D000 when there is none.</summary>
    private static DatabaseDef? Named(CatalogSnapshot catalog, UserCatalog? users, Datum named) => named.Kind == DatumKind.Int ? FindDatabase(catalog, (uint)named.AsInt)
        : catalog.Namespaces.Reached(named.AsText, users ?? new UserCatalog([], [])) ?? throw Namespaces.NoDatabase(named.AsText);
}
