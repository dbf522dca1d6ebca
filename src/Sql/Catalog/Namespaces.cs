using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// The databases and schemas of a cluster, and the schema that each relation is in. Filled while a catalog is loaded, immutable behind that.
///
/// 1. Spaces, sequences, views and <c>_pico_index</c> have one set of names each for the whole cluster. There an object stands under its <see cref="StoredName"/>, which is for people and for uniqueness.
/// 2. Where a relation is, is told by <c>["sql:name:&lt;oid&gt;", [schema's oid, name]]</c> in <c>_schema</c>. One without such a row is in the schema <see cref="CatalogOids.Public"/>, under its stored name.
/// </summary>
public sealed class Namespaces
{
    private readonly Dictionary<uint, DatabaseDef> databases = new() { [DatabaseDef.FirstOid] = DatabaseDef.First };
    private readonly Dictionary<uint, SchemaDef> schemas = [];
    private readonly Dictionary<(uint Database, string Name), SchemaDef> schemasByName = [];
    private readonly Dictionary<uint, (uint Schema, string Name)> relations = [];

    internal Namespaces()
    {
        Add(SchemaDef.PgCatalog);
        Add(SchemaDef.InformationSchema);
        Add(SchemaDef.Public);
    }

    public IReadOnlyCollection<DatabaseDef> Databases => databases.Values;

    /// <summary>Those of all databases.</summary>
    public IReadOnlyCollection<SchemaDef> Schemas => schemas.Values;

    public DatabaseDef? FindDatabase(uint oid) => databases.GetValueOrDefault(oid);

    public DatabaseDef? FindDatabase(string name) => databases.Values.FirstOrDefault(database => database.Name == name);

    /// <summary>Where a client comes to by a name. One that nobody made leads to the first database until another is made; from then on only <c>postgres</c> and the names of users do.</summary>
    internal DatabaseDef? Reached(string name, UserCatalog users) => FindDatabase(name)
        ?? (databases[DatabaseDef.FirstOid] is var first && (!first.HasOthers || name == "postgres" || users.Find(name) is { IsRole: false }) ? first : null);

    /// <summary>3D000.</summary>
    internal static DbException NoDatabase(string name) =>
        new(SqlStates.InvalidCatalogName, $"database \"{name}\" does not exist", hint: $"the cluster's initial database is called {DatabaseDef.First.Name}");

    public SchemaDef? FindSchema(uint oid) => schemas.GetValueOrDefault(oid);

    public SchemaDef? FindSchema(uint database, string name) => schemasByName.GetValueOrDefault((database, name)) ?? schemasByName.GetValueOrDefault((0u, name));

    /// <summary>Where the sharded tables of a schema are placed, by itself or by its database. Null when they are not.</summary>
    public string? ReplicasetOf(SchemaDef schema) =>
        schema.IsTemporary ? null : schema.Replicaset ?? FindDatabase(schema.Database)?.Replicaset;

    /// <summary>A name that is unique in the cluster: <c>t</c> in public of the first database, <c>app.t</c> in its other schemas, else <c>shop.app.t</c>.</summary>
    public string StoredName(SchemaDef schema, string name) => schema switch
    {
        { IsSystem: true } or { Database: DatabaseDef.FirstOid, Name: "public" } => name,
        { Database: DatabaseDef.FirstOid } => $"{CatalogLoader.Quote(schema.Name)}.{CatalogLoader.Quote(name)}",
        _ => $"{CatalogLoader.Quote(databases[schema.Database].Name)}.{CatalogLoader.Quote(schema.Name)}.{CatalogLoader.Quote(name)}",
    };

    internal static string NameKey(uint relation) => CatalogKey.Name.With(relation);

    /// <summary>The schema of a relation, and its name there.</summary>
    internal (SchemaDef Schema, string Name) Locate(uint relation, string storedName)
    {
        (uint schema, string name) = relations.GetValueOrDefault(relation, (CatalogOids.Public, storedName));
        return (schemas.GetValueOrDefault(schema, SchemaDef.Public), name);
    }

    /// <param name="row">Stands after the key.</param>
    internal void AddName(uint relation, ref MsgPackReader row)
    {
        row.ReadArrayHead();
        relations[relation] = (row.ReadUInt32(), row.ReadString());
    }

    internal void Add(DatabaseDef database) => databases[database.Oid] = database;

    internal void Add(SchemaDef schema)
    {
        // the row of the first public may come behind that of another schema which has taken its name
        if (schemas.Remove(schema.Oid, out SchemaDef? builtIn) && ReferenceEquals(schemasByName[(builtIn.Database, builtIn.Name)], builtIn))
        {
            schemasByName.Remove((builtIn.Database, builtIn.Name));
        }

        if (schema.Name.Length > 0)
        {
            schemas[schema.Oid] = schemasByName[(schema.Database, schema.Name)] = schema;
        }
    }
}
