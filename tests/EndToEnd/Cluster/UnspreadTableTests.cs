using Npgsql;
using Picodata.EndToEnd.Watching;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>EXPLAIN and a metric name the tables that stay on the home of a sharded cluster.</summary>
public sealed class UnspreadTableTests : IDisposable
{
    private const string Metric = "pico_table_unspread";

    private readonly TempDirectory directory = new();
    private readonly string door = $"127.0.0.1:{Ports.Next()}";

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task They_are_named_from_the_start_of_sharding_until_the_remedy()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(
            directory.Sub("c"),
            replicationFactor: 1,
            ClusterProcesses.Apart(2).Select(plan => plan.Name == "i1" ? plan with { Arguments = Scraped.Listen(door) } : plan));
        await using NpgsqlConnection client = await cluster["i2"].OpenAsync();
        await DirectCluster.RunAsync(client, """
            CREATE TABLE users (id int PRIMARY KEY, email text UNIQUE);
            CREATE TABLE orders (id int PRIMARY KEY);
            CREATE VIEW buyers AS SELECT u.id FROM users u JOIN orders USING (id) JOIN users v USING (id);
            CREATE TABLE visits (id int, day int) PARTITION BY LIST (day) DISTRIBUTED BY (id);
            CREATE TABLE visits_1 PARTITION OF visits FOR VALUES IN (1)
            """);
        Assert.Empty(await NoticesAsync(client, "EXPLAIN SELECT * FROM buyers"));
        Assert.Empty((await Scraped.FromAsync(door)).Series(Metric));

        await DirectCluster.RunAsync(client, "ALTER SYSTEM SET rebalancer_enabled = true");
        await cluster.UntilAsync("the metric names both tables", async () => (await Scraped.FromAsync(door)).Sum(Metric) == 2);
        const string Remedy = "use ALTER COLUMN ... SET NOT NULL on (id), or add a primary key that contains (id)";
        Assert.Equal(1, (await Scraped.FromAsync(door)).Sum(Metric, "table=\"visits\"", "\"no_primary_key\"", $"remedy=\"{Remedy}\""));
        const string Cause = "it has no primary key, and its distribution key (id) is not declared NOT NULL";
        Assert.Equal(
            [$"table \"visits\" stays on the home replicaset: {Cause} / {Remedy}"],
            await NoticesAsync(client, "EXPLAIN INSERT INTO visits_1 VALUES (1, 1)"));
        Assert.StartsWith(
            "table \"users\" stays on the home replicaset: key \"users_email_key\" does not contain the distribution key (id) / replace",
            Assert.Single(await NoticesAsync(client, "EXPLAIN (FORMAT JSON) SELECT * FROM buyers")));
        Assert.Empty(await NoticesAsync(client, "EXPLAIN SELECT * FROM orders WHERE id = 1"));

        await DirectCluster.RunAsync(client, "ALTER TABLE users DROP CONSTRAINT users_email_key, ADD UNIQUE (email, id)");
        Assert.Empty(await NoticesAsync(client, "EXPLAIN SELECT * FROM buyers WHERE id = 1"));
        Assert.Equal(1, (await Scraped.FromAsync(door)).Sum(Metric));
    }

    private static async Task<List<string>> NoticesAsync(NpgsqlConnection client, string sql)
    {
        var notices = new List<string>();
        void Note(object sender, NpgsqlNoticeEventArgs told) => notices.Add($"{told.Notice.MessageText} / {told.Notice.Hint}");
        client.Notice += Note;
        await DirectCluster.RunAsync(client, sql);
        client.Notice -= Note;
        return notices;
    }
}
