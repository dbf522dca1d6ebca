using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>An owner coordinates statements without a key as the home does (docs/internals/direct.md).</summary>
[Trait("speed", "slow")]
[Trait("turn", "5")]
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
    [InlineData("i1", "SELECT count(*) FROM account", 1000L)]
    [InlineData("i2", "SELECT id FROM account ORDER BY team DESC, id LIMIT 1", 99L)]
    [InlineData("i2", "SELECT count(*) FROM account a JOIN account b ON a.team = b.id", 990L)]
    [InlineData("i3", "BEGIN; INSERT INTO item SELECT generate_series(21, 40); SELECT count(*) FROM item; ROLLBACK", 40L)]
    [InlineData("i3", "WITH w AS (UPDATE account SET note = NULL WHERE id > 990 RETURNING 1) SELECT count(*) FROM w", 10L)]
    [InlineData("i2", "SELECT n FROM padded WHERE code = 'c7'", 7L)]
    [InlineData("i3", "INSERT INTO padded VALUES ('c7 ', 0) ON CONFLICT (code) DO UPDATE SET n = 7 RETURNING n", 7L)]
    [InlineData("i3", "SELECT sum(p.n)::bigint FROM placed.note p JOIN account a ON a.id = p.id WHERE a.id < 4", 6L)]
    [InlineData("i2", "SELECT p.n + a.id FROM placed.note p, account a WHERE p.id = 2 AND a.id = 5", 7L)]
    public async Task It_runs_without_the_home(string instance, string sql, long count)
    {
        await using NpgsqlConnection client = await Cluster[instance].OpenAsync();

        await Cluster.UntilAsync("it is direct", async () =>
        {
            Assert.Equal(count, await RunAsync(client, sql));
            return await WasDirectAsync(client);
        });
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task A_binary_COPY_commits_at_all_owners(string instance)
    {
        await using NpgsqlConnection client = await Cluster[instance].OpenAsync();

        await Cluster.UntilAsync("it is direct", async () =>
        {
            await using (NpgsqlBinaryImporter rows = await client.BeginBinaryImportAsync("COPY item (id, buyer) FROM STDIN BINARY"))
            {
                for (long id = 1001; id <= 4000; id++)
                {
                    await rows.WriteRowAsync(default, id, 500 + (id % 500));
                }

                Assert.Equal(3000UL, await rows.CompleteAsync());
            }

            bool wasDirect = await WasDirectAsync(client);
            Assert.Equal(
                "3000 500", await RunAsync(client, "WITH gone AS (DELETE FROM item WHERE id > 1000 RETURNING buyer) "
                    + "SELECT count(*) || ' ' || count(DISTINCT buyer) FROM gone"));
            return wasDirect;
        });
    }

    [Theory]
    [InlineData("SELECT word FROM words ORDER BY word LIMIT 9")]
    [InlineData("SELECT word FROM words WHERE id IN (1, 2, 3, 4, 5, 6, 7, 8) ORDER BY word DESC")]
    [InlineData("SELECT word FROM words WHERE kind = 1 ORDER BY word")]
    [InlineData("SELECT rank FROM words WHERE kind = 1 ORDER BY rank NULLS FIRST LIMIT 9")]
    [InlineData("SELECT min(word) || max(word) FROM words")]
    [InlineData("SELECT sum(id / 7::float8) FROM words")]
    public async Task Its_rows_come_in_the_order_of_the_home(string query)
    {
        await using NpgsqlConnection client = await Cluster["i3"].OpenAsync();
        string sql = $"SELECT array({query})::text";
        object? expected = await Cluster["i1"].ScalarAsync($"SET direct_statements = off; {sql}");

        await Cluster.UntilAsync("it is direct", async () =>
        {
            Assert.Equal(expected, await RunAsync(client, sql));
            return await WasDirectAsync(client);
        });
    }

    [Theory]
    [InlineData("SELECT count(*) FROM (SELECT FROM large l JOIN large r ON l.other = r.id GROUP BY r.other % 7) g", 7L, true)]
    [InlineData("SELECT rows_of('SELECT count(DISTINCT other) FROM large')", "(150000)", true)]
    [InlineData("SELECT id FROM large ORDER BY id", 1, true)]
    [InlineData("SELECT id FROM large ORDER BY id; SELECT 1", 1, false)]
    [InlineData("DO 'BEGIN UPDATE large SET other = other WHERE id < 50000; END'", null, false)]
    public async Task Only_many_held_results_or_writes_send_a_large_one_to_the_home(string sql, object? first, bool isDirect)
    {
        await using NpgsqlConnection client = await Cluster["i2"].OpenAsync();
        await Cluster.UntilAsync(
            "a scan is direct", async () => await RunAsync(client, "SELECT count(*) FROM large") is not 0L && await WasDirectAsync(client));

        await Cluster.UntilAsync("it runs where it belongs", async () =>
        {
            Assert.Equal(first, await RunAsync(client, sql));
            return await WasDirectAsync(client) || !isDirect;
        });

        Assert.Equal(isDirect, await WasDirectAsync(client));
    }

    [Theory]
    [InlineData("true", "CREATE TABLE unrelated (id int PRIMARY KEY); DROP TABLE unrelated")]
    [InlineData("true", "UPDATE rate SET n = n + 1")]
    [InlineData("id = 1", "UPDATE rate SET n = n + 1")]
    public async Task A_long_query_is_not_repeated_for_a_change_that_it_cannot_see(string rows, string change)
    {
        string query = $"SELECT count(*) * 1000 + (SELECT n FROM rate WHERE pg_sleep(2)::text = '') FROM account WHERE {rows}";
        await Cluster.UntilAsync("the query has been direct all the time", async () =>
        {
            await using NpgsqlConnection client = await Cluster["i2"].OpenAsync();
            object? expected = await RunAsync(client, query.Replace("sleep(2)", "sleep(0)"));
            Task<object?> running = RunAsync(client, query);
            string locks = $"SELECT count(*) FROM pg_locks WHERE pid = {client.ProcessID} AND relation = 'rate'::regclass";
            await Cluster.UntilAsync("it runs", async () => running.IsCompleted || await Cluster["i1"].ScalarAsync(locks) is not 0L);
            await Cluster["i1"].ScalarAsync(change);
            return !running.IsCompleted & Equals(expected, await running) & await WasDirectAsync(client);
        });
    }

    [Theory]
    [InlineData("true")]
    [InlineData("id = 1")]
    public async Task DDL_on_its_table_waits_for_a_long_query(string rows)
    {
        await Cluster.UntilAsync("the query has been direct all the time", async () =>
        {
            await using NpgsqlConnection client = await Cluster["i2"].OpenAsync();
            await RunAsync(client, "CREATE TABLE doomed (id int PRIMARY KEY); INSERT INTO doomed VALUES (1)");
            string query = $"SELECT count(*) + (SELECT 0 FROM pg_sleep(3)) FROM doomed WHERE {rows}";
            await Cluster.UntilAsync(
                "it is spread", async () => await RunAsync(client, query.Replace("(3)", "(0)")) is 1L && await WasDirectAsync(client));
            Task<string> running = Outcome.OfAsync(client, query);
            int pid = client.ProcessID;
            string locks = $"SELECT count(*) FROM pg_locks WHERE pid = {pid} AND relation = 'doomed'::regclass";
            await Cluster.UntilAsync("it runs", async () => running.IsCompleted || await Cluster["i1"].ScalarAsync(locks) is not 0L);

            Task dropping = Cluster["i1"].ScalarAsync("DROP TABLE doomed");

            bool isNamed = false;
            string blocked = $"SELECT count(*) FROM pg_stat_activity WHERE {pid} = ANY (pg_blocking_pids(pid))";
            await Cluster.UntilAsync("the query is named or over", async () =>
                running.IsCompleted || (isNamed = await Cluster["i1"].ScalarAsync(blocked) is 1L));
            await dropping;
            return isNamed & await running == "1" & await WasDirectAsync(client);
        });
    }

    /// <summary>One of the two owners has almost no rows of these tables. A nested loop would take minutes.</summary>
    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task One_large_key_does_not_make_a_join_quadratic(string instance)
    {
        await using NpgsqlConnection client = await Cluster[instance].OpenAsync();
        await RunAsync(client, "SET statement_timeout = '20s'");

        object? pairs = await RunAsync(
            client, "SELECT count(*) FROM skewed a JOIN skewed b ON a.n = b.n WHERE a.state = 'new' AND b.state = 'new' AND a.n > 2");

        Assert.Equal(59_998L, pairs);
    }

    /// <summary>A guess of its size would send the batch to the home, for its many results.</summary>
    [Fact]
    public async Task An_owner_learns_the_size_of_a_table_that_is_placed_elsewhere()
    {
        await using NpgsqlConnection client = await Cluster["i3"].OpenAsync();

        await Cluster.UntilAsync("the query is direct", async () =>
            await RunAsync(client, "SELECT l.id FROM large l JOIN placed.note p ON l.id = p.n ORDER BY 1; SELECT 1") is 1
            && await WasDirectAsync(client));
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
                CREATE TABLE rate (id int PRIMARY KEY, n int) DISTRIBUTED GLOBALLY; INSERT INTO rate VALUES (1, 0);
                CREATE TABLE large (id int PRIMARY KEY, other int);
                INSERT INTO large SELECT g, 150001 - g FROM generate_series(1, 150000) g;
                CREATE TABLE skewed (tenant int, id int, n int, state text, PRIMARY KEY (tenant, id)) DISTRIBUTED BY (tenant);
                INSERT INTO skewed
                SELECT t, g, g, 'new' FROM generate_series(1, 30) t, generate_series(1, CASE t WHEN 5 THEN 60000 ELSE 2 END) g;
                CREATE TABLE padded (code char(5) PRIMARY KEY, n bigint);
                INSERT INTO padded SELECT 'c' || g, g FROM generate_series(1, 30) g;
                CREATE TABLE words (id int PRIMARY KEY, kind int, word text COLLATE "sv-x-icu", rank int);
                CREATE INDEX ON words (word); CREATE INDEX ON words (kind, word); CREATE INDEX ON words (kind, rank);
                INSERT INTO words
                SELECT g, g % 20, substr('aÄzBåÖbZäA', g % 11, 2) || g, nullif(g % 7, 0) FROM generate_series(1, 600) g;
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
            await home.ScalarAsync(
                """
                CREATE SCHEMA placed; ALTER SCHEMA placed SET REPLICASET default_2;
                CREATE TABLE placed.note (id int PRIMARY KEY, n bigint);
                INSERT INTO placed.note SELECT g, g FROM generate_series(1, 9) g
                """);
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
