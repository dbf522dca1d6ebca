using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Statements that give the distribution key of a partitioned table are direct (docs/operate/sharding.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "5")]
public sealed class DirectPartitionTests(DirectCluster cluster)
{
    /// <summary>The partition {p}_b has its columns in another order, and {p}_c has partitions itself.</summary>
    private const string Definitions = """
        CREATE TABLE {p} (tenant bigint NOT NULL, day int NOT NULL, n int {primary}) DISTRIBUTED BY (tenant) PARTITION BY RANGE (day);
        CREATE TABLE {p}_a PARTITION OF {p} FOR VALUES FROM (0) TO (10);
        CREATE TABLE {p}_b (n int, day int NOT NULL, tenant bigint NOT NULL {primary}) DISTRIBUTED BY (tenant);
        ALTER TABLE {p} ATTACH PARTITION {p}_b FOR VALUES FROM (10) TO (20);
        CREATE TABLE {p}_c PARTITION OF {p} FOR VALUES FROM (20) TO (40) PARTITION BY RANGE (day);
        CREATE TABLE {p}_d PARTITION OF {p}_c FOR VALUES FROM (20) TO (30)
        """;

    private static readonly string[] Statements =
    [
        "INSERT INTO {p} VALUES ({key}, 1, 1)",
        "INSERT INTO {p} VALUES ({key}, 11, 2), ({key}, 21, 3)",
        "INSERT INTO {p} VALUES ({other}, 12, 4)",
        "INSERT INTO {p} VALUES ({home}, 2, 5) ON CONFLICT DO NOTHING",
        "INSERT INTO {p}_b VALUES (6, 13, {key})",
        "INSERT INTO {p}_c VALUES ({key}, 22, 7)",
        "INSERT INTO {p} VALUES ({key}, 99, 0)",
        "INSERT INTO {p}_a VALUES ({key}, 15, 0)",
        "SELECT sum(n) FROM {p} WHERE tenant = {key}",
        "SELECT n FROM {p} WHERE tenant = {key} AND day = 11",
        "SELECT n FROM {p} WHERE tenant = {key} ORDER BY day DESC LIMIT 1",
        "SELECT count(*) FROM {p}_c WHERE tenant = {key}",
        "SELECT sum(n) FROM {p} WHERE tenant IN ({key}, {other}, {home})",
        "SELECT sum(p.n + t.n) FROM {p} p JOIN {t} t ON t.id = p.tenant WHERE p.tenant = {key}",
        "UPDATE {p} SET day = day + 4 WHERE tenant = {key} AND day = 21 RETURNING tableoid::int > 0",
        "UPDATE {p} SET day = 16 WHERE tenant = {key} AND day = 1 RETURNING n",
        "BEGIN",
        "SELECT n FROM {p} WHERE tenant = {key} AND day = 16 FOR UPDATE",
        "UPDATE {p} SET tenant = {other}, day = 3 WHERE tenant = {key} AND day = 16",
        "DELETE FROM {p} WHERE tenant = {home} RETURNING n",
        "COMMIT",
        "SELECT string_agg(day || '=' || n, ' ' ORDER BY day) FROM {p} WHERE tenant = {other}",
    ];

    [Theory]
    [InlineData("i1", ", PRIMARY KEY (tenant, day)")]
    [InlineData("i3", ", PRIMARY KEY (tenant, day)")]
    [InlineData("i2", "")]
    public async Task They_give_what_the_session_gives(string instance, string primary)
    {
        string t = await cluster.TableAsync(), reset = Text("DELETE FROM {p}", t);
        await cluster.AtHomeAsync(Text(Definitions.Replace("{primary}", primary), t));
        string[] statements = Array.ConvertAll(Statements, sql => Text(sql, t));
        string expected = await cluster.InSessionAsync(reset, statements), rows = await RowsAsync(t);

        Assert.Equal(expected, await cluster.UntilAllDirectAsync(instance, reset, statements));

        Assert.Equal(rows, await RowsAsync(t));
        Assert.EndsWith("|3=1 12=4|", expected);
    }

    [Fact]
    public async Task A_prepared_upsert_is_direct()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(Text(Definitions.Replace("{primary}", ", PRIMARY KEY (tenant, day)"), t));
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        string sql = Text("INSERT INTO {p} AS p VALUES ($1, $2, 1) ON CONFLICT (tenant, day) DO UPDATE SET n = p.n + 1 RETURNING n", t);
        await using var upsert = new NpgsqlCommand(sql, client);
        upsert.Parameters.AddRange(new NpgsqlParameter[] { new() { Value = cluster.Keys[0] }, new() { Value = 11 } });
        await upsert.PrepareAsync();
        int runs = 0;

        await cluster.Processes.UntilAsync("the upsert is direct", async () =>
        {
            Assert.Equal(++runs, await upsert.ExecuteScalarAsync());
            return await cluster.AtHomeAsync(WasDirect(client)) is true && runs > 1;
        });
    }

    /// <summary>The first key says nothing about the bucket of a row in the second partition.</summary>
    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    public async Task A_partition_with_another_distribution_key_gets_its_rows_in_their_own_buckets(string instance)
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(Text(
            """
            CREATE TABLE {p} (tenant bigint, day bigint, PRIMARY KEY (tenant, day)) DISTRIBUTED BY (tenant) PARTITION BY RANGE (day);
            CREATE TABLE {p}_a (tenant bigint, day bigint, PRIMARY KEY (tenant, day)) DISTRIBUTED BY (day);
            ALTER TABLE {p} ATTACH PARTITION {p}_a FOR VALUES FROM (0) TO (1000)
            """,
            t));
        await cluster.UntilMovedAsync(Text("{p}_a", t));
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();

        foreach (string setting in (string[])["on", "off"])
        {
            await RunAsync(client, Text($"SET direct_statements = {setting}; DELETE FROM {{p}}", t));
            foreach (string tenant in (string[])["{home}", "{key}"])
            {
                await RunAsync(client, Text($"INSERT INTO {{p}} VALUES ({tenant}, {{other}})", t));
                Assert.Equal(1L, await RunAsync(client, Text($"SELECT count(*) FROM {{p}} WHERE tenant = {tenant}", t)));
            }

            Assert.Equal(2L, await RunAsync(client, Text("SELECT count(*) FROM {p}_a WHERE day = {other}", t)));
        }
    }

    [Fact]
    public async Task A_partition_is_not_dropped_under_a_block_that_has_read_it()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(Text($"{Definitions.Replace("{primary}", ", PRIMARY KEY (tenant, day)")}; {Statements[0]}", t));
        string read = Text("SELECT n FROM {p} WHERE tenant = {key}", t);
        await cluster.UntilAllDirectAsync("i3", "SELECT 1", [read]);
        await using NpgsqlConnection client = await cluster.BeginAsync(t, statement: read);
        await using NpgsqlConnection other = await cluster.Processes["i1"].OpenAsync();

        Assert.Equal("55P03", await StateOfAsync(other, Text("SET lock_timeout = 500; DROP TABLE {p}_a", t)));

        Assert.Equal(1, await RunAsync(client, read));
    }

    [Theory]
    [InlineData("on", "{key}")]
    [InlineData("off", "{key}")]
    [InlineData("off", "{home}")]
    public async Task A_waiter_follows_a_row_that_comes_back_to_its_partition(string direct, string tenant)
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(Text(Definitions.Replace("{primary}", ", PRIMARY KEY (tenant, day)"), t));
        await cluster.UntilAllDirectAsync("i3", Text("DELETE FROM {p}", t), [Text($"INSERT INTO {{p}} VALUES ({tenant}, 1, 0)", t)]);
        await using NpgsqlConnection holder = await cluster.Processes["i3"].OpenAsync(), waiter = await cluster.Processes["i3"].OpenAsync();
        await Task.WhenAll(new[] { holder, waiter }.Select(client => RunAsync(client, $"SET direct_statements = {direct}")));
        string move = Text($"UPDATE {{p}} SET day = 12 - day WHERE tenant = {tenant}", t);
        await RunAsync(holder, $"BEGIN; {move}; {move}");
        Task<object?> waiting = RunAsync(waiter, Text($"UPDATE {{p}} SET n = 5 WHERE tenant = {tenant} RETURNING day", t));
        await cluster.Processes.UntilAsync("the update waits", async () =>
            await cluster.AtHomeAsync($"SELECT pg_blocking_pids({waiter.ProcessID}) <> '{{}}'") is true);

        await RunAsync(holder, "COMMIT");

        Assert.Equal(1, await waiting);
    }

    private async Task<string> RowsAsync(string t) =>
        $"{await cluster.AtHomeAsync(Text("SELECT string_agg(tableoid::regclass || p::text, ' ' ORDER BY day, n) FROM {p} p", t))}";

    private string Text(string sql, string t) => sql.Replace("{p}", "{t}_p").Replace("{t}", t).Replace("{key}", $"{cluster.Keys[0]}")
        .Replace("{other}", $"{cluster.OtherKeys[0]}").Replace("{home}", $"{cluster.HomeKey}");
}
