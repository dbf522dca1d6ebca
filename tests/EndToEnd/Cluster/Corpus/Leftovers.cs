namespace Picodata.EndToEnd.Cluster;

/// <summary>Removes what a script has left in a <see cref="MixedCluster"/>: the next one expects a new database, and a new cluster takes seconds.</summary>
internal static class Leftovers
{
    private const string InPublic = "'public'::regnamespace";

    /// <summary>Each gives statements.</summary>
    private static readonly string[] Queries =
    [
        "SELECT format('ROLLBACK PREPARED %L', gid) FROM pg_prepared_xacts",
        "SELECT format('DROP DATABASE %I WITH (FORCE)', datname) FROM pg_database WHERE datname <> current_database()",
        @"SELECT format('DROP SCHEMA %I CASCADE', nspname) FROM pg_namespace WHERE nspname NOT IN ('public', 'information_schema') AND nspname NOT LIKE 'pg\_%'",
        $"""
        SELECT format('DROP %s IF EXISTS %I CASCADE',
            CASE relkind WHEN 'v' THEN 'VIEW' WHEN 'm' THEN 'MATERIALIZED VIEW' WHEN 'S' THEN 'SEQUENCE' ELSE 'TABLE' END, relname)
        FROM pg_class WHERE relnamespace = {InPublic} AND relkind IN ('r', 'p', 'v', 'm', 'S') AND relname NOT LIKE '\_%'
        ORDER BY relkind = 'S'
        """,
        "SELECT format('DROP EXTENSION %I CASCADE', extname) FROM pg_extension WHERE extname <> 'plpgsql'",
        "SELECT format('SELECT lo_unlink(%s)', oid) FROM pg_largeobject_metadata",
        $"""
        SELECT format('DROP OPERATOR %s (%s, %s) CASCADE', oprname, oprleft::regtype, oprright::regtype)
        FROM pg_operator WHERE oprnamespace = {InPublic}
        """,
        $"SELECT format('DROP TYPE %I CASCADE', typname) FROM pg_type WHERE typnamespace = {InPublic} AND typtype = 'r'",
        $"SELECT format('DROP %s IF EXISTS %s CASCADE', CASE prokind WHEN 'p' THEN 'PROCEDURE' ELSE 'FUNCTION' END, oid::regprocedure) FROM pg_proc WHERE pronamespace = {InPublic}",
        $"""
        SELECT format('DROP %s IF EXISTS %I CASCADE', CASE typtype WHEN 'd' THEN 'DOMAIN' ELSE 'TYPE' END, typname)
        FROM pg_type WHERE typnamespace = {InPublic} AND typtype IN ('c', 'd', 'e') AND typname NOT LIKE '\_%'
        """,
        """
        SELECT format('DROP ROLE %I', rolname) FROM pg_roles
        WHERE rolname NOT IN ('guest', 'admin', 'public', 'replication', 'super', 'pico_service') AND rolname NOT LIKE 'pg\_%'
        ORDER BY oid DESC
        """,
    ];

    /// <summary>The script's sessions have to be closed.</summary>
    public static async Task DropAsync(MixedCluster cluster)
    {
        await cluster.Processes.UntilAsync("the script's sessions have ended", async () => await cluster.RunAsync("SELECT count(*) FROM pg_stat_activity") is 1L);
        foreach (string query in Queries)
        {
            foreach (string statement in await cluster.ListAsync(query))
            {
                await cluster.RunAsync(statement);
            }
        }

        await cluster.RunAsync("ALTER SYSTEM RESET ALL; ALTER SYSTEM SET sql_strict_column_types = true; ALTER SYSTEM SET rebalancer_enabled = true");
    }
}
