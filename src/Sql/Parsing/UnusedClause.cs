namespace Picodata.Sql.Parsing;

/// <summary>Clauses and statements that are read, and from which nothing follows here. What would change a row, a right or a guarantee is not among them: it is built, or refused.</summary>
public enum UnusedClause
{
    Clustering, Collation, ColumnStorage, Concurrently, Deferrable, Estimators, Freeze, NoInherit, NotValid, Reindex,
    ReplicaIdentity, Rules, SchemaTimeout, Storage, SubtypeDifference, Tablespace, Tier, Vacuum, Vinyl,
}

/// <summary>What a client is told of a clause that has no effect.</summary>
public static class UnusedClauses
{
    public static readonly IReadOnlyDictionary<UnusedClause, string> Notices = new Dictionary<UnusedClause, string>
    {
        [UnusedClause.Clustering] = "CLUSTER has no effect here: rows are stored in primary key order",
        [UnusedClause.Collation] = "COLLATE has no effect here: attributes and the columns of a partition cannot have their own",
        [UnusedClause.ColumnStorage] = "options of columns have no effect here: rows are in memory",
        [UnusedClause.Concurrently] = "CONCURRENTLY has no effect here: REINDEX locks the table while it computes keys",
        [UnusedClause.Deferrable] = "DEFERRABLE has no effect here: this constraint is checked row by row",
        [UnusedClause.Estimators] = "RESTRICT and JOIN have no effect here: an operator is estimated like a function",
        [UnusedClause.Freeze] = "FREEZE has no effect here",
        [UnusedClause.NoInherit] = "NO INHERIT has no effect here: partitions get all checks, and INHERITS is not supported",
        [UnusedClause.NotValid] = "NOT VALID has no effect here: existing rows are checked",
        [UnusedClause.Reindex] = "REINDEX of a plain index has no effect here: it is rebuilt at every start",
        [UnusedClause.ReplicaIdentity] = "REPLICA IDENTITY has no effect here: replicas have the whole log",
        [UnusedClause.SchemaTimeout] = "OPTION (TIMEOUT) has no effect here: schema changes are limited, like other statements, by sql_statement_timeout",
        [UnusedClause.Storage] = "storage parameters have no effect here: tables are in memory",
        [UnusedClause.SubtypeDifference] = "SUBTYPE_DIFF has no effect here: the indexes of ranges do not use it",
        [UnusedClause.Tablespace] = "TABLESPACE has no effect here: tables are in memory",
        [UnusedClause.Tier] = "IN TIER has no effect here: every replicaset has a copy of a global table",
        [UnusedClause.Rules] = "there are no rules to enable or disable",
        [UnusedClause.Vacuum] = "VACUUM has no effect here: dead rows are removed automatically",
        [UnusedClause.Vinyl] = "USING VINYL has no effect here: the table is kept in memory, and counts against memtx.memory",
    };
}
