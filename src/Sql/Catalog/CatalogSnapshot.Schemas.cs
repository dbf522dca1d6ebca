using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// What names mean from one database and along one search path.
public sealed partial class CatalogSnapshot
{
    private CatalogSnapshot? ofTexts;
    private IReadOnlyCollection<Relation>? ofDatabase;

    /// <summary>The databases and schemas of the whole cluster.</summary>
    public Namespaces Namespaces { get; }

    public SearchPath Path { get; private set; }

    /// <summary>The one that names are looked up in.</summary>
    public DatabaseDef Database => Namespaces.FindDatabase(Path.Database) ?? throw new DbException(SqlStates.AdminShutdown, "the session's database was dropped");

    /// <summary>Those of the database, with pg_catalog and information_schema.</summary>
    public IEnumerable<SchemaDef> Schemas => Namespaces.Schemas.Where(schema => Holds(schema.Oid));

    /// <summary>The queries of the database's views and materialized views.</summary>
    internal IEnumerable<ViewDef> StoredQueries => Relations.Select(relation => relation.Query).OfType<ViewDef>().OrderBy(view => view.Oid);

    /// <summary>Those of the database, and those of the system.</summary>
    public IReadOnlyCollection<Relation> Relations =>
        Namespaces.Databases.Count == 1 ? AllRelations : ofDatabase ??= [.. AllRelations.Where(relation => Holds(relation.SchemaOid))];

    /// <summary>The catalog as texts that are kept in it are bound: names without a schema are those of pg_catalog and public, whoever asks.</summary>
    public CatalogSnapshot OfTexts => Path.IsOfTexts ? this : ofTexts ??= Along(SearchPath.Plain(Namespaces, Path.Database, isOfTexts: true));

    /// <summary>The same for the texts of any database.</summary>
    public CatalogSnapshot OfTextsIn(uint database) => database == Path.Database ? OfTexts : Along(SearchPath.Plain(Namespaces, database, isOfTexts: true));

    /// <summary>The same objects along another path. Nothing is copied.</summary>
    public CatalogSnapshot Along(SearchPath path)
    {
        var seen = (CatalogSnapshot)MemberwiseClone();
        (seen.Path, seen.ofTexts, seen.ofDatabase) = (path, null, null);
        return seen;
    }

    /// <summary>False for a schema of another database: lists of objects leave out what is in it.</summary>
    public bool Holds(uint schemaOid) => (Namespaces.FindSchema(schemaOid) ?? SchemaDef.Public) is var schema && (schema.IsSystem || schema.Database == Path.Database);

    /// <summary>A schema of the database, null when there is none. <c>pg_temp</c> is the session's own.</summary>
    public SchemaDef? FindSchema(string name) => name == "pg_temp" ? Path.Temporary : Namespaces.FindSchema(Path.Database, name);

    public SchemaDef? FindSchema(uint oid) => Namespaces.FindSchema(oid);

    /// <summary>The schema, or 3F000.</summary>
    public SchemaDef GetSchema(string name, int position = 0) =>
        FindSchema(name) ?? throw new DbException(SqlStates.InvalidSchemaName, $"schema \"{name}\" does not exist", position: position);

    /// <summary>The name of the schema that an object keeps the oid of.</summary>
    public string SchemaName(uint oid) => (FindSchema(oid) ?? SchemaDef.Public).Name;

    public SchemaDef SchemaOf(Relation relation) => FindSchema(relation.SchemaOid) ?? SchemaDef.Public;

    /// <summary>True for the temporary schema of another session.</summary>
    public bool IsOfOtherSession(uint schemaOid) => FindSchema(schemaOid) is { IsTemporary: true } && schemaOid != Path.Temporary?.Oid;

    /// <summary>0A000 when the name begins with that of another database.</summary>
    public void CheckDatabase(ObjectName name)
    {
        if (name.Parts.Count > 2 && (Namespaces.FindDatabase(name.Parts[0])?.Oid ?? DatabaseDef.FirstOid) != Path.Database)
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"cross-database references are not implemented: \"{name}\"", position: name.Position);
        }
    }

    /// <summary>Where a name is looked up, in order: the path, or the one schema that is written before it. None when that does not exist; 42501 without USAGE on it.</summary>
    public IReadOnlyList<SchemaDef> SchemasFor(string? qualifier)
    {
        if (qualifier is null)
        {
            return Path.Searched;
        }

        return FindSchema(qualifier) switch
        {
            null => [],
            { } others when !Path.IsOfTexts && IsOfOtherSession(others.Oid) =>
                throw new DbException(SqlStates.FeatureNotSupported, "cannot access temporary tables of other sessions"),
            { } schema when Path.MayUse(schema) => [schema],
            _ => throw new DbException(SqlStates.InsufficientPrivilege, $"permission denied for schema {qualifier}", hint: "its owner can GRANT USAGE ON SCHEMA"),
        };
    }

    /// <summary>Whether an object is the one that its bare name leads to.</summary>
    /// <param name="hasName">Tells whether the schema with this oid has an object of that kind and name.</param>
    public bool IsVisible(uint schemaOid, Func<uint, bool> hasName) =>
        Path.Searched.FirstOrDefault(schema => schema.Oid == schemaOid || hasName(schema.Oid))?.Oid == schemaOid;

    /// <summary>An object's name as SQL text: quoted as needed, with its schema unless it <see cref="IsVisible"/>.</summary>
    public string Written(uint schemaOid, string name, Func<uint, bool> hasName) =>
        IsVisible(schemaOid, hasName) ? Identifiers.Quote(name) : Identifiers.Qualify(SchemaName(schemaOid), name);

    /// <summary>The same for a relation or an index.</summary>
    public string Written(uint schemaOid, string name) => Written(schemaOid, name, schema => HasRelation(schema, name));

    /// <inheritdoc cref="Written(uint, string)"/>
    public string Written(Relation relation) => Written(relation.SchemaOid, relation.Name);

    /// <summary>Whether a schema has a relation or an index of this name.</summary>
    public bool HasRelation(uint schemaOid, string name) => byName.ContainsKey((schemaOid, name)) || indexes.ContainsKey((schemaOid, name));
}
