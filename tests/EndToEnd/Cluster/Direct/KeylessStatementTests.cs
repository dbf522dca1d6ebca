using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>When the home has no buckets, an owner also coordinates short statements without a key (docs/internals/direct.md).</summary>
[Trait("speed", "slow")]
public sealed class KeylessStatementTests(KeylessStatementTests.DrainedHome drained) : IClassFixture<KeylessStatementTests.DrainedHome>
{
    private ClusterProcesses Cluster => drained.Processes;

    [Theory]
    [InlineData("i1", "SELECT count(*) FROM account WHERE team = 3", 10L)]
    [InlineData("i2", "SELECT count(*) FROM account WHERE team IN (3, 4)", 20L)]
    [InlineData("i2", "SELECT count(*) FROM account WHERE id = ANY ('{1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20}')", 20L)]
    [InlineData("i3", "UPDATE account SET n = 0 WHERE id = abs(-9) RETURNING id", 9L)]
    [InlineData("i3", "SELECT count(*) FROM account WHERE id = NULL::bigint", 0L)]
    [InlineData("i3", "BEGIN; UPDATE account SET note = 'a' WHERE team = 5; SELECT count(note) FROM account WHERE team = 5; ROLLBACK", 10L)]
    public async Task A_search_in_an_index_runs_without_the_home(string instance, string sql, long count)
    {
        await using NpgsqlConnection client = await Cluster[instance].OpenAsync();

        await Cluster.UntilAsync("it is direct", async () =>
        {
            Assert.Equal(count, await RunAsync(client, sql));
            return await WasDirectAsync(client);
        });
    }

    [Fact]
    public async Task A_scan_runs_at_the_home_and_EXPLAIN_says_so()
    {
        await using NpgsqlConnection client = await Cluster["i2"].OpenAsync();
        List<string> notices = [];
        client.Notice += (_, told) => notices.Add(told.Notice.MessageText);

        await RunAsync(client, "EXPLAIN SELECT sum(n) FROM account WHERE team = 3");
        Assert.Empty(notices);
        await RunAsync(client, "EXPLAIN SELECT sum(n) FROM account");
        Assert.Single(notices);
        await RunAsync(client, "SELECT sum(n) FROM account");
        Assert.False(await WasDirectAsync(client));
    }

    [Fact]
    public async Task A_long_search_moves_to_the_home()
    {
        await using NpgsqlConnection client = await Cluster["i2"].OpenAsync();
        const string search = "SELECT count(*) FROM account WHERE team = 3 AND pg_sleep({0})::text = ''";
        await Cluster.UntilAsync("a short one is direct", async () =>
            await RunAsync(client, search.Replace("{0}", "0")) is 10L && await WasDirectAsync(client));

        Assert.Equal(10L, await RunAsync(client, search.Replace("{0}", "0.2")));

        Assert.False(await WasDirectAsync(client));
    }

    [Fact]
    public async Task A_function_scans_a_large_table_at_the_home()
    {
        await using NpgsqlConnection client = await Cluster["i2"].OpenAsync();
        await RunAsync(client, "CREATE TABLE large (id int PRIMARY KEY); INSERT INTO large VALUES (0)");
        const string count = "SELECT rows_of('SELECT count(*) FROM large')";
        await Cluster.UntilAsync(
            "a small one is direct", async () => await RunAsync(client, count) is "(1)" && await WasDirectAsync(client));

        await RunAsync(client, "INSERT INTO large SELECT generate_series(1, 25000)");

        Assert.Equal("(25001)", await RunAsync(client, count));
        Assert.False(await WasDirectAsync(client));
    }

    [Fact]
    public async Task A_foreign_key_finds_children_at_all_owners()
    {
        await using NpgsqlConnection client = await Cluster["i2"].OpenAsync();

        await Cluster.UntilAsync("the block is direct", async () =>
        {
            await RunAsync(client, "BEGIN; SAVEPOINT s");
            Assert.Equal("23503", await StateOfAsync(client, "DELETE FROM account WHERE id = 1"));
            await RunAsync(client, "ROLLBACK TO s");
            await RunAsync(client, "DELETE FROM account WHERE id = 2");
            Assert.Equal(0L, await RunAsync(client, "SELECT count(*) FROM item WHERE seller = 2"));
            await RunAsync(client, "ROLLBACK");
            return await WasDirectAsync(client);
        });

        Assert.Equal(20L, await RunAsync(client, "SELECT count(*) FROM item"));
    }

    [Fact]
    public async Task A_search_sees_each_transfer_whole()
    {
        using var stop = new CancellationTokenSource();
        Task transfers = Task.WhenAll(((string[])["i2", "i3"]).Select(async (instance, seed) =>
        {
            await using NpgsqlConnection payer = await Cluster[instance].OpenAsync();
            for (var chance = new Random(seed); !stop.IsCancellationRequested;)
            {
                int[] ids = [.. Enumerable.Range(0, 2).Select(_ => (chance.Next(10) * 100) + 7).Order()];
                await RunAsync(
                    payer, $"UPDATE account SET n = n - 1 WHERE id = {ids[0]}; UPDATE account SET n = n + 1 WHERE id = {ids[1]}");
            }
        }));
        await using NpgsqlConnection reader = await Cluster["i2"].OpenAsync();
        int direct = 0;

        await Cluster.UntilAsync("enough searches were direct", async () =>
        {
            Assert.Equal(0L, await RunAsync(reader, "SELECT sum(n) FROM account WHERE team = 7"));
            return (direct += await WasDirectAsync(reader) ? 1 : 0) == 50;
        });

        await stop.CancelAsync();
        await transfers;
        Assert.NotEqual(0L, await RunAsync(reader, "SELECT sum(abs(n)) FROM account WHERE team = 7"));
    }

    [Fact]
    public async Task Generated_joins_in_a_function_give_what_the_home_gives()
    {
        const int statements = 200;
        await using NpgsqlConnection client = await Cluster["i3"].OpenAsync(), atHome = await Cluster["i1"].OpenAsync();
        await RunAsync(atHome, "SET direct_statements = off");
        (var chance, int direct) = (new Random(1), 0);

        for (int i = 0; i < statements; i++)
        {
            string sql = $"SELECT rows_of($${DirectJoinTests.Generate(chance, "j", chance.Next(1, 25))}$$)";
            Assert.Equal((sql, await RunAsync(atHome, sql)), (sql, await RunAsync(client, sql)));
            direct += await WasDirectAsync(client) ? 1 : 0;
        }

        Assert.InRange(direct, statements / 2, statements);
    }

    private async Task<bool> WasDirectAsync(NpgsqlConnection client) => await Cluster["i1"].ScalarAsync(WasDirect(client)) is true;

    /// <summary>Three replicasets. Those of i2 and i3 have all buckets.</summary>
    public sealed class DrainedHome : IAsyncLifetime
    {
        private readonly TempDirectory directory = new();

        internal ClusterProcesses Processes { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Processes = await ClusterProcesses.StartAsync(directory.Sub("c"), replicationFactor: 1, ClusterProcesses.Apart(3));
            InstanceProcess home = Processes["i1"];
            await home.ScalarAsync(
                $"""
                CREATE TABLE account (id bigint PRIMARY KEY, team int, n int, note text);
                CREATE TABLE item (
                    id bigint PRIMARY KEY, buyer bigint REFERENCES account, seller bigint REFERENCES account ON DELETE CASCADE);
                CREATE INDEX ON account (team); CREATE INDEX ON item (seller);
                INSERT INTO account SELECT id, id % 100, 0 FROM generate_series(1, 1000) id;
                INSERT INTO item SELECT id, CASE id WHEN 20 THEN 1 END, 2 FROM generate_series(1, 20) id;
                {DirectJoinTests.TablesToJoin("j")};
                CREATE FUNCTION rows_of(query text) RETURNS text LANGUAGE plpgsql AS $$
                DECLARE rows text;
                BEGIN
                    EXECUTE format('SELECT string_agg(r::text, '' '' ORDER BY r::text) FROM (%s) r', query) INTO rows;
                    RETURN rows;
                END $$
                """);
            await home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
            await Processes.UntilAsync("each replicaset has buckets", () => HaveBucketsAsync("default_1 default_2 default_3"));
            await home.ScalarAsync("UPDATE _pico_replicaset SET weight = 0 WHERE name = 'default_1'");
            await Processes.UntilAsync("the home is drained", () => HaveBucketsAsync("default_2 default_3"));
        }

        public async ValueTask DisposeAsync()
        {
            await Processes.DisposeAsync();
            directory.Dispose();
        }

        private async Task<bool> HaveBucketsAsync(string replicasets) => Equals(replicasets, await Processes.AskAsync(
            "SELECT string_agg(DISTINCT coalesce(target_replicaset_name || '?', current_replicaset_name), ' ') FROM _pico_bucket"));
    }
}
