namespace Picodata.Bench;

/// <summary>
/// The transaction of <see cref="TenantWorkloads"/> in an application that knows nothing of sharding. Each tenant has a placed schema.
/// </summary>
internal static class PlacedTenants
{
    private const int Projects = 100;

    public static Workload Transaction { get; } = new("placed tenant", AddTicketAsync);

    /// <summary>The sequence has a cache, as docs/operate/placement.md advises.</summary>
    public static string Schema(int tenant, string replicaset) => $"""
        CREATE SCHEMA t{tenant};
        ALTER SCHEMA t{tenant} SET REPLICASET {replicaset};
        CREATE TABLE t{tenant}.project (id int PRIMARY KEY, name text UNIQUE, tariff int REFERENCES tariff, tickets int);
        CREATE TABLE t{tenant}.ticket (
            id int GENERATED ALWAYS AS IDENTITY (CACHE 100) PRIMARY KEY, project int REFERENCES t{tenant}.project, title text);
        INSERT INTO t{tenant}.project SELECT id, 'p' || id, id % 5, 0 FROM generate_series(0, {Projects - 1}) id
        """;

    private static async Task AddTicketAsync(Terminal client)
    {
        (string schema, int project) = ($"t{client.Key}", client.Random.Next(Projects));
        await client.QueryAsync("BEGIN");
        await client.QueryAsync("SET LOCAL statement_timeout = '30s'");
        await client.NumberAsync($"SELECT quota FROM {schema}.project p JOIN tariff t ON t.id = p.tariff WHERE p.name = $1", $"p{project}");
        await client.QueryAsync("SAVEPOINT ticket");
        await client.NumberAsync($"INSERT INTO {schema}.ticket (project, title) VALUES ($1, $2) RETURNING id", project, "title");
        await client.QueryAsync("RELEASE SAVEPOINT ticket");
        await client.QueryAsync($"UPDATE {schema}.project SET tickets = tickets + 1 WHERE id = $1", project);
        await client.QueryAsync("COMMIT");
    }
}
