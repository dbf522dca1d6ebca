namespace Picodata.EndToEnd.Cluster;

/// <summary>Waits until the tables of a <see cref="MixedCluster"/> are spread, so that the next statement of a script finds them so.</summary>
internal sealed class Spreading(MixedCluster cluster)
{
    /// <summary>Oids of the sharded tables of the first database, their names, and their distribution keys.</summary>
    private const string Sharded = """
        WITH t AS MATERIALIZED (SELECT name, distribution::jsonb -> 'ShardedImplicitly' -> 0 AS key FROM _pico_table WHERE id > 1024),
            c AS MATERIALIZED (
                SELECT c.oid, CASE nspname WHEN 'public' THEN '' ELSE nspname || '.' END || relname AS name FROM pg_class c JOIN pg_namespace s ON s.oid = c.relnamespace
                WHERE relkind = 'r' AND relpersistence = 'p')
        SELECT concat_ws(chr(9), c.oid, c.oid::regclass, t.key) FROM t JOIN c USING (name) WHERE t.key IS NOT NULL
        """;

    private const string HasTransactions =
        "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE state LIKE 'idle in transaction%') OR EXISTS (SELECT FROM pg_prepared_xacts)";

    private const string HasPending = "SELECT EXISTS (SELECT FROM _pico_placement WHERE pending_tables > 0)";

    private readonly HashSet<string> spread = [];
    private int weight;

    /// <summary>Tables that were seen spread.</summary>
    public int Count => spread.Count;

    /// <summary>False, without waiting, while a transaction is open: its locks may keep the mover out.</summary>
    public async Task<bool> TryWaitAsync()
    {
        if (await cluster.RunAsync(HasTransactions) is true)
        {
            return false;
        }

        if (cluster.IsPlaced && await cluster.RunAsync(HasPending) is true)
        {
            await WakeMoverAsync();
            await cluster.Processes.UntilAsync("the placed tables have arrived", async () => await cluster.RunAsync(HasPending) is false);
        }

        foreach (string[] table in (await cluster.ListAsync(Sharded)).Select(line => line.Split('\t')))
        {
            (string oid, string name, string key) = (table[0], table[1], table[2]);
            if (!await cluster.HasMovedAsync(name))
            {
                if (await cluster.RunAsync(MustBeSpread(oid, key)) is false)
                {
                    continue;
                }

                await WakeMoverAsync();
                await cluster.Processes.UntilAsync($"{name} is spread", () => cluster.HasMovedAsync(name));
            }

            spread.Add(oid);
        }

        return true;
    }

    /// <summary>
    /// A query that is true when all unique keys of a table contain its distribution key (docs/internals/sharding.md).
    /// A table without a primary key has a hidden one. Keys of rare types and exclusion constraints are not waited for.
    /// </summary>
    private static string MustBeSpread(string oid, string key) => $"""
        WITH a AS MATERIALIZED (SELECT attnum, atttypid FROM pg_attribute WHERE attrelid = {oid} AND $${key}$$::jsonb ? attname::text),
            i AS MATERIALIZED (
                SELECT indkey::int2[] AS columns, indimmediate, indisprimary FROM pg_index WHERE indisunique AND indrelid = {oid})
        SELECT (EXISTS (SELECT FROM i WHERE indisprimary) OR NOT EXISTS (SELECT FROM a))
            AND NOT EXISTS (SELECT FROM a WHERE atttypid::regtype::text NOT IN ('smallint', 'integer', 'bigint', 'text', 'character varying', 'uuid', 'date', 'boolean'))
            AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = {oid} AND contype = 'x')
            AND NOT EXISTS (SELECT FROM i LEFT JOIN a ON true WHERE NOT indimmediate OR attnum IS NULL OR attnum <> ALL (columns))
        """;

    /// <summary>The mover looks once a second, and at each change of the catalog. This one changes nothing else.</summary>
    private async Task WakeMoverAsync()
    {
        weight = weight == 2 ? 1 : 2;
        await cluster.RunAsync($"UPDATE _pico_replicaset SET weight = {weight} WHERE name = 'router_1'");
    }
}
