namespace Picodata.Sql;

/// <summary>The versions that introduced a <see cref="ClusterFeature"/>.</summary>
internal static class Releases
{
    public static Version V010 { get; } = new(0, 1, 0);

    public static Version V011 { get; } = new(0, 1, 1);

    public static Version V020 { get; } = new(0, 2, 0);

    public static Version V030 { get; } = new(0, 3, 0);
}

/// <summary>
/// Rows or messages that older versions do not understand. <see cref="MemberVersions"/> permits them when all members do.
/// The feature of a whole kind of catalog object is in its <see cref="CatalogKind"/>; this is the table of the others.
/// </summary>
/// <param name="Name">The subject of the error that refuses it.</param>
/// <param name="Since">The first version that knows it.</param>
public sealed record ClusterFeature(string Name, Version Since)
{
    public static ClusterFeature InstanceReports { get; } = new("a report of paths and health", Releases.V011);

    public static ClusterFeature AddedTypes { get; } = new("a column of this type", Releases.V020);

    public static ClusterFeature DeclaredTypes { get; } = new("keeping the declared type of a column", Releases.V020);

    public static ClusterFeature ArrayBounds { get; } = new("storing an array whose first subscript is not 1", Releases.V020);

    public static ClusterFeature NumericInfinities { get; } = new("storing a numeric that is NaN or infinite", Releases.V020);

    public static ClusterFeature GeneratedColumns { get; } = new("a generated column", Releases.V020);

    public static ClusterFeature TemporaryObjects { get; } = new("a temporary object", Releases.V020);

    public static ClusterFeature RowsDeletedAtCommit { get; } = new("ON COMMIT DELETE ROWS", Releases.V020);

    public static ClusterFeature UnderscoreNames { get; } = new("a table whose name begins with an underscore", Releases.V020);

    public static ClusterFeature TableMarks { get; } = new("CLUSTER ON or REPLICA IDENTITY", Releases.V020);

    public static ClusterFeature EqualNulls { get; } = new("NULLS NOT DISTINCT", Releases.V020);

    public static ClusterFeature DeferredKeys { get; } = new("a deferrable key", Releases.V020);

    public static ClusterFeature IndexDefinitions { get; } = new("a partial or expression index", Releases.V020);

    public static ClusterFeature UnbuiltIndexes { get; } = new("an index that is kept only in the catalog", Releases.V020);

    public static ClusterFeature ViewOptions { get; } = new("a view with parameters", Releases.V020);

    public static ClusterFeature SequenceNotes { get; } = new("the type or comment of a sequence", Releases.V020);

    public static ClusterFeature LdapUsers { get; } = new("USING ldap", Releases.V030);

    public static ClusterFeature BackupRoles { get; } = new("the attribute BACKUP", Releases.V030);

    public static ClusterFeature OwnerBackups { get; } = new("BACKUP DATABASE or RESTORE DATABASE", Releases.V030);

    public static ClusterFeature PasswordAging { get; } = new("a lifetime or history of passwords", Releases.V030);

    public static ClusterFeature UserAttributes { get; } = new("an attribute of a user", Releases.V020);

    public static ClusterFeature GrantOptions { get; } = new("WITH GRANT OPTION", Releases.V020);

    public static ClusterFeature AdminOptions { get; } = new("WITH ADMIN OPTION", Releases.V020);

    public static ClusterFeature GrantedUsers { get; } = new("granting a user", Releases.V020);

    public static ClusterFeature ReferencesPrivilege { get; } = new("the privilege REFERENCES", Releases.V020);

    public static ClusterFeature NamedTransactions { get; } = new("PREPARE TRANSACTION", Releases.V020);

    public static ClusterFeature SerializableShards { get; } =
        new("SERIALIZABLE on tables that are sharded over several replicasets", Releases.V020);

    public static ClusterFeature WorkAtOwners { get; } = new("running locks, exchanges and whole statements at owners", Releases.V020);

    /// <summary>Also archiving every replicaset, loading stored rows and settling a lost replicaset.</summary>
    public static ClusterFeature ClusterRestores { get; } = new("a restore into a running cluster", Releases.V030);

    /// <summary>An older member would fire a partition's copy of a trigger beside its origin.</summary>
    public static ClusterFeature TriggerCopies { get; } = new("enabling or disabling an inherited trigger in one partition", Releases.V030);

    public static ClusterFeature KeySwitches { get; } = new("enabling or disabling foreign keys in one partition", Releases.V030);

    public static ClusterFeature SchemaChangesAtOwners { get; } = new("checking and filling rows at their owners", Releases.V030);

    public static ClusterFeature SpreadWithoutKey { get; } = new("spreading a table without a primary key", Releases.V030);

    public static ClusterFeature Placement { get; } = new("placing a database or schema at a replicaset", Releases.V030);

    public static ClusterFeature MissingValues { get; } = new("adding a column without rewriting the rows", Releases.V030);

    public static ClusterFeature ConcurrentIndexes { get; } = new("building an index concurrently", Releases.V030);

    public static ClusterFeature PartitionStorage { get; } = new("a partition with its own storage", Releases.V030);

    public static ClusterFeature Scrubbing { get; } = new("a comparison of replicas", Releases.V030);

    public static ClusterFeature ExclusionConstraints { get; } = new("an exclusion constraint", Releases.V030);

    public static ClusterFeature Dialects { get; } = new("keeping a choice of SQL rules", Releases.V030);

    public static ClusterFeature Extensions { get; } = new("recording an extension", Releases.V030);

    public static ClusterFeature MaterializedViews { get; } = new("a materialized view", Releases.V030);

    public static ClusterFeature PredefinedRoles { get; } = new("a predefined role", Releases.V030);

    public static ClusterFeature LaterTypes { get; } = new("a column of this type", Releases.V030);

    public static ClusterFeature BuiltInTriggers { get; } = new("a built-in trigger function", Releases.V030);

    public static ClusterFeature Collations { get; } = new("a collation", Releases.V030);

    public static ClusterFeature DroppedDatabases { get; } = new("keeping the OID of a dropped database", Releases.V030);

    public static ClusterFeature LargeObjects { get; } = new("a large object", Releases.V030);

    public static ClusterFeature ExportedSnapshots { get; } = new("exporting a snapshot of several replicasets", Releases.V030);

    public static ClusterFeature LaterFunctions { get; } = new("a built-in function of this release", Releases.V030);

    public static ClusterFeature SharedKeyBatches { get; } = new("locking many parents by their keys", Releases.V030);

    public static ClusterFeature IndexParameters { get; } = new("keeping the storage parameters of an index", Releases.V030);

    public static ClusterFeature Plugins { get; } = new("a plugin", Releases.V030);

    public static ClusterFeature KeyImages { get; } = new("a unique key over jsonb or an array", Releases.V030);

    public static ClusterFeature ColumnPrivileges { get; } = new("a privilege on columns", Releases.V030);

    public static ClusterFeature WritePrivileges { get; } =
        new("INSERT, UPDATE, DELETE, TRUNCATE or TRIGGER as a privilege of its own", Releases.V030);
}
