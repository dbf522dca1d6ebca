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
/// The table of the kinds of catalog objects. Loading, version checks, rights, audit events, restores and <c>backup log</c> go by it.
///
/// K1 Every <see cref="CatalogKey"/> belongs to a kind or to <see cref="CatalogKey.OfNoKind"/>. A restore names a row with another key.
/// K2 <c>CatalogListing</c> lists the objects of every kind, with what they depend on. A restore lists them again when it has written
///    them, and names each object that is missing.
/// K3 What needs a higher layer is in the kind's <c>KindRules</c>. Tests require them for every kind with an oid.
/// </summary>
public sealed class CatalogKind
{
    private static readonly List<CatalogKind> Kinds = [];
    private static readonly ClusterFeature Namespaces = new("a change of schemas or databases", Releases.V020);
    private static readonly ClusterFeature UserTypes = new("a user-defined type", Releases.V020);

    private CatalogKind(string name, string word, KindScope scope)
    {
        (Name, Word, Scope, Feature) = (name, word, scope, new ClusterFeature(name, Releases.V010));
        Kinds.Add(this);
    }

    public static CatalogKind Database { get; } = new("database", "DATABASE", KindScope.Whole)
    {
        Keys = [CatalogKey.Database],
        Feature = Namespaces,
        Access = AccessClass.Database,
        AuditName = "database",
    };

    public static CatalogKind Schema { get; } = new("schema", "SCHEMA", KindScope.Whole)
    {
        Keys = [CatalogKey.Schema],
        Feature = Namespaces,
        Access = AccessClass.Schema,
        AuditName = "schema",
    };

    public static CatalogKind Table { get; } = new("table", "TABLE", KindScope.Whole)
    {
        Keys = [CatalogKey.Table, CatalogKey.Name, CatalogKey.WidenedColumn],
        Access = AccessClass.Table,
        AuditName = "table",
    };

    public static CatalogKind Partition { get; } = new("partition", "TABLE", KindScope.Whole)
    {
        Keys = [CatalogKey.Table, CatalogKey.Name],
        Feature = new("a partitioned table", Releases.V020),
        Access = AccessClass.Table,
        AuditName = "table",
    };

    public static CatalogKind View { get; } = new("view", "VIEW", KindScope.Whole)
    {
        Keys = [CatalogKey.View, CatalogKey.Name],
        Access = AccessClass.View,
        AuditName = "view",
    };

    public static CatalogKind Sequence { get; } = new("sequence", "SEQUENCE", KindScope.Whole)
    {
        Keys = [CatalogKey.SequenceColumn, CatalogKey.SequenceOwner, CatalogKey.SequenceNotes, CatalogKey.SequenceRestart, CatalogKey.Name],
        Access = AccessClass.Sequence,
    };

    public static CatalogKind Enum { get; } = new("enum", "TYPE", KindScope.Whole)
    {
        Keys = [CatalogKey.Type],
        Feature = UserTypes,
        Access = AccessClass.Type,
        AuditName = "type",
    };

    public static CatalogKind Domain { get; } = new("domain", "DOMAIN", KindScope.Whole)
    {
        Keys = [CatalogKey.Type],
        Feature = UserTypes,
        Access = AccessClass.Type,
        AuditName = "type",
    };

    public static CatalogKind CompositeType { get; } = new("composite type", "TYPE", KindScope.Whole)
    {
        Keys = [CatalogKey.Type],
        Feature = UserTypes,
        Access = AccessClass.Type,
        AuditName = "type",
    };

    public static CatalogKind Range { get; } = new("range type", "TYPE", KindScope.Whole)
    {
        Keys = [CatalogKey.Type],
        Feature = new("CREATE TYPE AS RANGE", Releases.V030),
        Access = AccessClass.Type,
        AuditName = "type",
    };

    public static CatalogKind Function { get; } = new("function", "FUNCTION", KindScope.Whole)
    {
        Keys = [CatalogKey.Function],
        Feature = new("CREATE FUNCTION", Releases.V020),
        Access = AccessClass.Routine,
        AuditName = "function",
    };

    /// <summary>Picodata's procedures are rows of <c>_pico_routine</c> instead, which every version knows.</summary>
    public static CatalogKind Procedure { get; } = new("procedure", "PROCEDURE", KindScope.Whole)
    {
        Keys = [CatalogKey.Function],
        Feature = new("CREATE PROCEDURE", Releases.V020),
        Access = AccessClass.Routine,
        AuditName = "procedure",
    };

    public static CatalogKind Aggregate { get; } = new("aggregate", "AGGREGATE", KindScope.Whole)
    {
        Keys = [CatalogKey.Function],
        Feature = new("CREATE AGGREGATE", Releases.V030),
        Access = AccessClass.Routine,
        AuditName = "aggregate",
    };

    public static CatalogKind Operator { get; } = new("operator", "OPERATOR", KindScope.Whole)
    {
        Keys = [CatalogKey.Function],
        Feature = new("CREATE OPERATOR", Releases.V030),
        Access = AccessClass.Routine,
        AuditName = "operator",
    };

    public static CatalogKind Cast { get; } = new("cast", "CAST", KindScope.Whole)
    {
        Keys = [CatalogKey.Function],
        Feature = new("CREATE CAST", Releases.V030),
        Access = AccessClass.Routine,
        AuditName = "cast",
    };

    public static CatalogKind Column { get; } = new("column", "COLUMN", KindScope.Part);

    public static CatalogKind Default { get; } = new("default", "DEFAULT", KindScope.Part);

    public static CatalogKind Index { get; } = new("index", "INDEX", KindScope.Part)
    {
        Keys = [CatalogKey.Table],
        AuditName = "index",
    };

    public static CatalogKind Check { get; } = new("check", "CONSTRAINT", KindScope.Part)
    {
        Keys = [CatalogKey.Table, CatalogKey.Type],
    };

    public static CatalogKind ForeignKey { get; } = new("foreign key", "CONSTRAINT", KindScope.Part)
    {
        Keys = [CatalogKey.Table],
        Feature = new("FOREIGN KEY", Releases.V020),
    };

    public static CatalogKind Policy { get; } = new("policy", "POLICY", KindScope.Part)
    {
        Keys = [CatalogKey.Table],
        Feature = new("row-level security", Releases.V020),
        AuditName = "policy",
    };

    public static CatalogKind Trigger { get; } = new("trigger", "TRIGGER", KindScope.Part)
    {
        Keys = [CatalogKey.Trigger],
        Feature = new("CREATE TRIGGER", Releases.V020),
        AuditName = "trigger",
    };

    public static CatalogKind Privilege { get; } = new("privilege", "PRIVILEGE", KindScope.Part);

    public static CatalogKind DefaultPrivilege { get; } = new("default privilege", "DEFAULT PRIVILEGE", KindScope.Part)
    {
        Feature = new("ALTER DEFAULT PRIVILEGES", Releases.V020),
    };

    public static CatalogKind User { get; } = new("user", "USER", KindScope.Cluster)
    {
        Keys = [CatalogKey.User],
        Access = AccessClass.User,
        AuditName = "user",
    };

    public static CatalogKind Role { get; } = new("role", "ROLE", KindScope.Cluster)
    {
        Keys = [CatalogKey.User],
        Access = AccessClass.Role,
        AuditName = "role",
    };

    public static IReadOnlyList<CatalogKind> All => Kinds;

    /// <summary>As messages call it.</summary>
    public string Name { get; }

    /// <summary>As DROP calls it.</summary>
    public string Word { get; }

    public KindScope Scope { get; }

    /// <summary>The rows of <c>_schema</c> that hold its objects. Empty for a kind that only other system tables hold.</summary>
    internal IReadOnlyList<CatalogKey> Keys { get; private init; } = [];

    /// <summary>All members of the cluster must know this before an object is created.</summary>
    internal ClusterFeature Feature { get; private init; }

    /// <summary>Selects its lines of <see cref="AccessRules"/>. Null for a part, which has the rights of its object.</summary>
    internal AccessClass? Access { get; private init; }

    /// <summary>The last word in the titles of its audit events, as in <c>create_table</c>. Null when it has no such events.</summary>
    internal string? AuditName { get; private init; }

    public override string ToString() => Name;
}
