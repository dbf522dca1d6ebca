namespace Picodata.Sql;

/// <summary>CLUSTER ON and REPLICA IDENTITY. Nothing goes by them here; they are kept so that catalogs, and so a dump, say what was said.</summary>
internal static class TableMarks
{
    /// <summary>The letter of REPLICA IDENTITY DEFAULT.</summary>
    public const string Default = "d";

    /// <summary>pg_class.relreplident.</summary>
    public static string ReplicaIdentityOf(TableDef table) => table.AllIndexes.Any(index => index.Options.IsReplicaIdentity) ? "i" : table.ReplicaIdentity;
}
