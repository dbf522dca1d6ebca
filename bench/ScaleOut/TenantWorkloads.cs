using Picodata.ClusterUnit.Scale;

namespace Picodata.Bench;

/// <summary>What an ORM sends for a web application whose tables are distributed by the tenant.</summary>
internal static class TenantWorkloads
{
    public const string Definitions = """
        CREATE TABLE tariff (id int PRIMARY KEY, name text, quota int) DISTRIBUTED GLOBALLY;
        CREATE TABLE project (tenant int, id int, tariff int REFERENCES tariff, tickets int, PRIMARY KEY (tenant, id))
            DISTRIBUTED BY (tenant);
        CREATE TABLE ticket (tenant int, id serial, project int, title text, PRIMARY KEY (tenant, id),
            FOREIGN KEY (tenant, project) REFERENCES project) DISTRIBUTED BY (tenant);
        CREATE TABLE credit (tenant int, id int, amount int, PRIMARY KEY (tenant, id)) DISTRIBUTED BY (tenant);
        CREATE PROCEDURE add_ticket(own int, parent int) LANGUAGE plpgsql AS $$
        BEGIN
            UPDATE project SET tickets = tickets + 1 WHERE tenant = own AND id = parent;
            INSERT INTO ticket (tenant, project, title) VALUES (own, parent, 'title');
        END $$;
        INSERT INTO tariff SELECT id, 'tariff ' || id, 1000 * id FROM generate_series(0, 4) id
        """;

    private const int Projects = 100;

    public static Workload Transaction { get; } = new(
        "tenant", client => AddTicketAsync(client, "BEGIN"),
        "SELECT count(*) FROM project LEFT JOIN (SELECT tenant, project AS id, count(*) AS n FROM ticket GROUP BY 1, 2) counted "
            + "USING (tenant, id) WHERE tickets <> coalesce(n, 0)",
        "SELECT count(*) - count(DISTINCT id) FROM ticket")
    { InModel = ModelledWork.Tenant };

    /// <summary>No two clients write the same row, so none fails with 40001.</summary>
    public static Workload Repeatable { get; } = new(
        "repeatable", client => AddTicketAsync(client, "BEGIN ISOLATION LEVEL REPEATABLE READ"), Transaction.Conditions);

    /// <summary>The writes of <see cref="Transaction"/>, as an ORM saves them in one batch.</summary>
    public static Workload Batch { get; } = new(
        "batch",
        client => client.BatchAsync(
            [
                "INSERT INTO ticket (tenant, project, title) VALUES ($1, $2, 'title') RETURNING id",
                "UPDATE project SET tickets = tickets + 1 WHERE tenant = $1 AND id = $2",
            ],
            client.Key, client.Random.Next(Projects)),
        Transaction.Conditions);

    /// <summary>The same writes in a stored procedure, whose key shows only when it runs.</summary>
    public static Workload Procedure { get; } = new(
        "procedure", client => client.QueryAsync("CALL add_ticket($1, $2)", client.Key, client.Random.Next(Projects)),
        Transaction.Conditions);

    public static Workload Read { get; } = new("read", client =>
        client.NumberAsync("SELECT tickets FROM project WHERE tenant = $1 AND id = $2", client.Key, client.Random.Next(Projects)))
    { InModel = ModelledWork.Read };

    /// <summary>One statement that reads and writes the rows of two tenants. Those are mostly on different replicasets.</summary>
    public static Workload Transfer { get; } = new(
        "transfer",
        client => client.QueryAsync(
            "UPDATE credit SET amount = amount + CASE tenant WHEN $1 THEN -1 ELSE 1 END WHERE tenant IN ($1, $2) AND id = $3",
            client.Key, client.RemoteKey(percent: 100), client.Random.Next(Projects)),
        "SELECT abs(sum(amount)) FROM credit");

    public static string Rows(int tenant) =>
        $"INSERT INTO project SELECT {tenant}, id, id % 5, 0 FROM generate_series(0, {Projects - 1}) id; "
            + $"INSERT INTO credit SELECT {tenant}, id, 0 FROM generate_series(0, {Projects - 1}) id";

    private static async Task AddTicketAsync(Terminal client, string begin)
    {
        (int tenant, int project) = (client.Key, client.Random.Next(Projects));
        await client.QueryAsync(begin);
        await client.QueryAsync("SET LOCAL statement_timeout = '30s'");
        await client.NumberAsync(
            "SELECT quota FROM project p JOIN tariff t ON t.id = p.tariff WHERE p.tenant = $1 AND p.id = $2", tenant, project);
        await client.QueryAsync("SAVEPOINT ticket");
        await client.NumberAsync("INSERT INTO ticket (tenant, project, title) VALUES ($1, $2, $3) RETURNING id", tenant, project, "title");
        await client.QueryAsync("RELEASE SAVEPOINT ticket");
        await client.QueryAsync("UPDATE project SET tickets = tickets + 1 WHERE tenant = $1 AND id = $2", tenant, project);
        await client.QueryAsync("COMMIT");
    }
}
