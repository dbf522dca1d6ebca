using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// All that names stand for at one moment. Immutable; a plan holds the one it was made with, and is made again when the
/// newest one has another <see cref="Version"/>. Made by the catalog loader from the system spaces.
/// </summary>
public sealed partial class CatalogSnapshot
{
    private readonly Dictionary<(uint Schema, string Name), Relation> byName = [];
    private readonly Dictionary<uint, Relation> byOid = [];
    private readonly Dictionary<uint, TableDef> bySpace = [];
    private readonly Dictionary<(uint Schema, string Name), (TableDef Table, TableIndex Index)> indexes = [];
    private readonly Dictionary<uint, (TableDef Table, TableIndex Index)> indexesByOid = [];
    private readonly Dictionary<(uint Schema, string Name), RoutineDef> routines;

    /// <param name="version">Grows with every change of anything in it.</param>
    /// <param name="relations">All tables, views, sequences and virtual relations.</param>
    /// <param name="routines">All procedures.</param>
    /// <param name="namespaces">Null for those that a cluster begins with.</param>
    public CatalogSnapshot(long version, IEnumerable<Relation> relations, IEnumerable<RoutineDef>? routines = null, Namespaces? namespaces = null)
    {
        Version = version;
        Namespaces = namespaces ?? new Namespaces();
        Path = SearchPath.Plain(Namespaces, DatabaseDef.FirstOid);
        int count = relations.TryGetNonEnumeratedCount(out int known) ? known : 0;
        byName.EnsureCapacity(count);
        byOid.EnsureCapacity(count);
        bySpace.EnsureCapacity(count);
        indexes.EnsureCapacity(count);
        indexesByOid.EnsureCapacity(count);
        foreach (Relation relation in relations)
        {
            byName[(relation.SchemaOid, relation.Name)] = relation;
            byOid[relation.Oid] = relation;
            if (relation is TableDef table)
            {
                AddTable(table);
            }
        }

        this.routines = (routines ?? []).ToDictionary(routine => (routine.Schema.Oid, routine.Name));
    }

    public long Version { get; }

    /// <summary>Those of all databases.</summary>
    public IReadOnlyCollection<Relation> AllRelations => byName.Values;

    /// <summary>Those of all databases.</summary>
    public IReadOnlyCollection<RoutineDef> AllRoutines => routines.Values;

    public IEnumerable<RoutineDef> Routines => routines.Values.Where(routine => Holds(routine.Schema.Oid));

    private void AddTable(TableDef table)
    {
        bySpace[table.SpaceId] = table;
        foreach (TableIndex index in table.AllIndexes)
        {
            if (!table.IsSystem)
            {
                indexes.TryAdd((table.SchemaOid, index.Name), (table, index)); // Tarantool's spaces all have a "primary", most a "name"
            }

            indexesByOid[index.Oid] = (table, index);
        }
    }

    /// <summary>The relation of a name, null when there is none. Without a schema it is looked for along the <see cref="Path"/>.</summary>
    public Relation? FindRelation(string? schema, string name)
    {
        IReadOnlyList<SchemaDef> schemas = SchemasFor(schema);
        for (int i = 0; i < schemas.Count; i++)
        {
            if (byName.TryGetValue((schemas[i].Oid, name), out Relation? relation))
            {
                return relation;
            }
        }

        return schema == "public" && RelationIn(CatalogOids.PgCatalog, name) is TableDef system ? system : null;
    }

    /// <summary>The relation of a name in one schema, whoever may use that; null when there is none.</summary>
    public Relation? RelationIn(uint schemaOid, string name) => byName.GetValueOrDefault((schemaOid, name));

    public Relation? FindRelation(uint oid) => byOid.GetValueOrDefault(oid);

    public TableDef? FindTable(string name) => FindRelation(null, name) as TableDef;

    public TableDef? FindTableBySpace(uint spaceId) => bySpace.GetValueOrDefault(spaceId);

    /// <summary>An index by its name, along the <see cref="Path"/>.</summary>
    public (TableDef Table, TableIndex Index)? FindIndex(string name) => FindIndex(null, name);

    /// <summary>An index is in its table's schema.</summary>
    public (TableDef Table, TableIndex Index)? FindIndex(string? schema, string name) =>
        SchemasFor(schema).FirstOrDefault(one => indexes.ContainsKey((one.Oid, name))) is { } found ? indexes[(found.Oid, name)] : null;

    public (TableDef Table, TableIndex Index)? FindIndex(uint oid) =>
        indexesByOid.TryGetValue(oid, out var found) ? found : null;

    public RoutineDef? RoutineIn(uint schemaOid, string name) => routines.GetValueOrDefault((schemaOid, name));

    public RoutineDef? FindRoutine(string? schema, string name) => SchemasOfFunctions(schema).Select(one => RoutineIn(one.Oid, name)).FirstOrDefault(found => found is not null);

    /// <summary>The relation, or 42P01 (3F000 where the schema itself is unknown).</summary>
    public Relation GetRelation(string? schema, string name, int position = 0) =>
        FindRelation(schema, name)
        ?? throw new DbException(SqlStates.UndefinedTable, $"relation \"{(schema is null ? "" : schema + ".")}{name}\" does not exist", position: position);
}
