namespace Picodata.Sql;

/// <summary>How the objects of a kind take part in the restore of a table, a schema or a database.</summary>
public enum KindScope
{
    /// <summary>An object with an oid of its own. A restore gives it a new one.</summary>
    Whole,

    /// <summary>A part of another object, which it comes back with.</summary>
    Part,

    /// <summary>An object of the cluster. It comes back only with the whole cluster.</summary>
    Cluster,
}

/// <summary>
/// A kind of object in the catalog. <see cref="All"/> is the list that restores and <c>backup log</c> go by.
///
/// K1 Every prefix of a key in <c>_schema</c> belongs to a kind or to <see cref="OtherKeys"/>. A test compares them with the sources,
///    and a restore names a row that has none of them.
/// K2 <see cref="CatalogListing"/> lists the objects of every kind. A restore lists them again when it has written them, and names
///    each object that is missing.
/// </summary>
public sealed class CatalogKind
{
    private static readonly List<CatalogKind> Kinds = [];

    private CatalogKind(string name, string word, KindScope scope, params string[] keys)
    {
        (Name, Word, Scope, Keys) = (name, word, scope, keys);
        Kinds.Add(this);
    }

    public static CatalogKind Database { get; } = new("database", "DATABASE", KindScope.Whole, DatabaseDef.Prefix);

    public static CatalogKind Schema { get; } = new("schema", "SCHEMA", KindScope.Whole, SchemaDef.Prefix);

    public static CatalogKind Table { get; } = new("table", "TABLE", KindScope.Whole, "sql:table:", "sql:name:", WidenedColumns.Prefix);

    public static CatalogKind Partition { get; } = new("partition", "TABLE", KindScope.Whole);

    public static CatalogKind View { get; } = new("view", "VIEW", KindScope.Whole, "sql:view:");

    public static CatalogKind Sequence { get; } = new(
        "sequence", "SEQUENCE", KindScope.Whole,
        "sql:sequence:", SequenceRow.CreatorPrefix, SequenceNotes.Prefix, SequenceDdl.RestartPrefix);

    public static CatalogKind Enum { get; } = new("enum", "TYPE", KindScope.Whole, TypeRow.Prefix);

    public static CatalogKind Domain { get; } = new("domain", "DOMAIN", KindScope.Whole);

    public static CatalogKind CompositeType { get; } = new("composite type", "TYPE", KindScope.Whole);

    public static CatalogKind Function { get; } = new("function", "FUNCTION", KindScope.Whole, Routines.StoredFunction.Prefix);

    public static CatalogKind Procedure { get; } = new("procedure", "PROCEDURE", KindScope.Whole);

    public static CatalogKind Column { get; } = new("column", "COLUMN", KindScope.Part);

    public static CatalogKind Default { get; } = new("default", "DEFAULT", KindScope.Part);

    public static CatalogKind Index { get; } = new("index", "INDEX", KindScope.Part);

    public static CatalogKind Check { get; } = new("check", "CONSTRAINT", KindScope.Part);

    public static CatalogKind ForeignKey { get; } = new("foreign key", "CONSTRAINT", KindScope.Part);

    public static CatalogKind Policy { get; } = new("policy", "POLICY", KindScope.Part);

    public static CatalogKind Trigger { get; } = new("trigger", "TRIGGER", KindScope.Part, Routines.StoredTrigger.Prefix);

    public static CatalogKind Privilege { get; } = new("privilege", "PRIVILEGE", KindScope.Part);

    public static CatalogKind DefaultPrivilege { get; } = new("default privilege", "DEFAULT PRIVILEGE", KindScope.Part);

    public static CatalogKind User { get; } = new("user", "USER", KindScope.Cluster, "sql:user:");

    public static CatalogKind Role { get; } = new("role", "ROLE", KindScope.Cluster);

    public static IReadOnlyList<CatalogKind> All => Kinds;

    /// <summary>Keys of <c>_schema</c> that hold no object: counters, and names of locks.</summary>
    public static IReadOnlyList<string> OtherKeys { get; } = [Namespaces.VersionKey, TypeRow.LastIdKey, "sql:users", "sql:key:"];

    /// <summary>As messages call it.</summary>
    public string Name { get; }

    /// <summary>As DROP calls it.</summary>
    public string Word { get; }

    public KindScope Scope { get; }

    /// <summary>Prefixes of the keys in <c>_schema</c> that hold its objects.</summary>
    public IReadOnlyList<string> Keys { get; }

    /// <summary>False for a key of the SQL catalog that this version does not know.</summary>
    public static bool Knows(string key) => !key.StartsWith("sql:", StringComparison.Ordinal)
        || All.SelectMany(kind => kind.Keys).Concat(OtherKeys).Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal));

    public override string ToString() => Name;
}

/// <summary>An object of the catalog, or a part of one.</summary>
/// <param name="Name">Unique in the cluster among the objects of its kind.</param>
public sealed record CatalogObject(CatalogKind Kind, string Name)
{
    /// <summary>Its oid. A part has that of the object that it belongs to; a privilege on the cluster has 0.</summary>
    internal uint Oid { get; init; }

    /// <summary>Its name in its schema, or among the parts of its kind in its object.</summary>
    internal string OwnName { get; init; } = "";

    /// <summary>The schema that it is in; null for a schema, a database and an object of the cluster.</summary>
    internal SchemaDef? Schema { get; init; }

    /// <summary>What the catalog has loaded for it: a <see cref="TableDef"/>, a <see cref="PolicyDef"/>, and so on.</summary>
    internal object? Definition { get; init; }

    /// <summary>Its expressions or its query, which name other objects.</summary>
    internal IReadOnlyList<string?> Texts { get; init; } = [];

    /// <summary>The oids of the tables, types and functions that its definition holds.</summary>
    internal IReadOnlyList<uint> Uses { get; init; } = [];

    public override string ToString() => $"{Kind} {Name}";
}
