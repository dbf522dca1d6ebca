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
        CREATE TABLE member (id int PRIMARY KEY, email text UNIQUE);
        CREATE TABLE event (tenant int, day int, n int, PRIMARY KEY (tenant, day)) DISTRIBUTED BY (tenant) PARTITION BY RANGE (day);
        CREATE TABLE event_a PARTITION OF event FOR VALUES FROM (0) TO (25);
        CREATE TABLE event_b PARTITION OF event FOR VALUES FROM (25) TO (50);
        CREATE TABLE event_c PARTITION OF event FOR VALUES FROM (50) TO (75);
        CREATE TABLE event_d PARTITION OF event FOR VALUES FROM (75) TO (100);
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

    /// <summary>It first looks its user up in a table whose second unique key keeps it at the home.</summary>
    public static Workload WithHomeTable { get; } = new(
        "home-table", client => AddTicketAsync(client, "BEGIN", findsMember: true), Transaction.Conditions);

    public static Workload Partitioned { get; } = new("partitioned", async client =>
    {
        int day = client.Random.Next(Projects);
        await client.QueryAsync("BEGIN");
        await client.QueryAsync(
            "INSERT INTO event VALUES ($1, $2, 1) ON CONFLICT (tenant, day) DO UPDATE SET n = event.n + 1", client.Key, day);
        await client.NumberAsync("SELECT n FROM event WHERE tenant = $1 AND day = $2", client.Key, day);
        await client.QueryAsync("COMMIT");
    });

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
            + $"INSERT INTO credit SELECT {tenant}, id, 0 FROM generate_series(0, {Projects - 1}) id; "
            + $"INSERT INTO member VALUES ({tenant}, 'user{tenant}@example.org')";

    private static async Task AddTicketAsync(Terminal client, string begin, bool findsMember = false)
    {
        (int tenant, int project) = (client.Key, client.Random.Next(Projects));
        await client.QueryAsync(begin);
        if (findsMember)
        {
            await client.NumberAsync("SELECT id FROM member WHERE email = $1", $"user{tenant}@example.org");
        }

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
