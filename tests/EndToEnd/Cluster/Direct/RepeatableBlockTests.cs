using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A REPEATABLE READ block runs at the owners, and takes its snapshot along to the home (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "3")]
public sealed class RepeatableBlockTests(DirectCluster cluster)
{
    private const string Begin = "BEGIN ISOLATION LEVEL REPEATABLE READ";

    private long Key => cluster.Keys[0];

    private long Other => cluster.OtherKeys[0];

    [Theory]
    [InlineData("i1", Begin)]
    [InlineData("i2", "BEGIN|SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")]
    [InlineData("i3", "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL REPEATABLE READ|BEGIN")]
    public async Task All_owners_and_global_tables_are_read_at_one_moment(string instance, string beginning)
    {
        string t = await TablesAsync();
        await UntilDirectAsync(instance, async client =>
        {
            await RunEachAsync(client, beginning);
            var first = (int)(await RunAsync(client, Read(t, Key)))!;
            await RaiseAllAsync(t);

            Assert.Equal(first, await RunAsync(client, Read(t, Other)));
            Assert.Equal(first, await RunAsync(client, $"SELECT g.n FROM {t} JOIN g_{t} g ON g.id = 1 WHERE {t}.id = {Other}"));
            Assert.Equal(2L * first, await RunAsync(client, $"SELECT sum(n) FROM {t} WHERE id IN ({Key}, {Other})"));
            Assert.Equal("repeatable read", await RunAsync(client, "SHOW transaction_isolation"));
            await RunAsync(client, "COMMIT");
        });
    }

    [Fact]
    public async Task A_block_can_choose_READ_COMMITTED_against_its_default()
    {
        string t = await TablesAsync();
        await UntilDirectAsync("i3", async client =>
        {
            await RunEachAsync(client, "SET default_transaction_isolation = 'repeatable read'|BEGIN ISOLATION LEVEL READ COMMITTED");
            var first = (int)(await RunAsync(client, Read(t, Key)))!;
            await RaiseAllAsync(t);
            Assert.Equal(first + 1, await RunAsync(client, Read(t, Key)));
            await RunAsync(client, "COMMIT");
        });
    }

    [Theory]
    [InlineData("SELECT 1")]
    [InlineData("SAVEPOINT s|{read}|ROLLBACK TO s")]
    [InlineData("SAVEPOINT s|SELECT 1 / (n - n) FROM {t} WHERE id = {key}|ROLLBACK TO s")]
    [InlineData("{read}|UPDATE {t}_own SET n = 1 WHERE id = {key}|SELECT pg_backend_pid()")]
    [InlineData("{read}|ALTER TABLE {t}_own ADD more int")]
    public async Task The_first_query_takes_the_snapshot_of_all_rows(string first)
    {
        string t = await TablesAsync();
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        await cluster.UntilDirectAsync(client, Read(t, Key));
        await RunAsync(client, Begin);
        foreach (string sql in first.Replace("{read}", Read(t, Key)).Replace("{t}", t).Replace("{key}", $"{Key}").Split('|'))
        {
            Assert.Equal(sql.Contains("1 / "), (await Outcome.OfAsync(client, sql)).StartsWith("error"));
        }

        await RaiseAllAsync(t);

        foreach (long key in (long[])[Key, Other, cluster.HomeKey])
        {
            Assert.Equal(0, await RunAsync(client, Read(t, key)));
        }

        Assert.Equal(0L, await RunAsync(client, $"SELECT sum({t}.n + g.n) FROM {t}, g_{t} g"));
        await RunAsync(client, "COMMIT");
    }

    [Fact]
    public async Task A_block_keeps_its_snapshot_for_longer_than_the_home_lends_it()
    {
        string t = await TablesAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t, Begin, Read(t, Key));
        await RaiseAllAsync(t);

        string isOld = $"SELECT clock_timestamp() - xact_start > '11 s' FROM pg_stat_activity WHERE pid = {client.ProcessID}";
        await Peers.Poll.UntilAsync(async () => await cluster.AtHomeAsync(isOld) is true, pauseMs: 500);

        Assert.Equal(0, await RunAsync(client, Read(t, Other)));
        await RunAsync(client, "COMMIT");
    }

    [Theory]
    [InlineData("UPDATE {t} SET n = 100 WHERE id = {other}")]
    [InlineData("DELETE FROM {t} WHERE id IN ({key}, {other})")]
    [InlineData("SELECT FROM {t} WHERE id = {key} FOR UPDATE")]
    public async Task A_row_that_has_changed_since_cannot_be_written(string write)
    {
        string t = await TablesAsync();
        await UntilDirectAsync("i2", async client =>
        {
            await RunAsync(client, $"{Begin}; {Read(t, Key)}");
            await RaiseAllAsync(t);
            string sql = write.Replace("{t}", t).Replace("{key}", $"{Key}").Replace("{other}", $"{Other}");
            Assert.Equal("40001", await StateOfAsync(client, sql));
            await RunAsync(client, "ROLLBACK");
        });
    }

    [Theory]
    [InlineData("", "23503")]
    [InlineData("ON DELETE CASCADE", "40001")]
    public async Task A_child_that_the_snapshot_lacks_keeps_its_parent(string action, string error)
    {
        string t = await TablesAsync();
        await cluster.AtHomeAsync(
            $"CREATE TABLE c_{t} (id bigint REFERENCES {t} {action}, k int, PRIMARY KEY (id, k)) DISTRIBUTED BY (id)");
        await cluster.UntilMovedAsync($"c_{t}");
        await UntilDirectAsync("i2", async client =>
        {
            await cluster.AtHomeAsync($"DELETE FROM c_{t}");
            await RunAsync(client, $"{Begin}; {Read(t, Key)}");
            await cluster.AtHomeAsync($"INSERT INTO c_{t} VALUES ({Key}, 1)");
            Assert.Equal(error, await StateOfAsync(client, $"DELETE FROM {t} WHERE id = {Key}"));
            await RunAsync(client, "ROLLBACK");
        });
    }

    [Fact]
    public async Task A_parent_that_the_snapshot_lacks_gets_no_child()
    {
        string t = await TablesAsync();
        await cluster.AtHomeAsync($"CREATE TABLE c_{t} (id bigint PRIMARY KEY, parent bigint REFERENCES {t})");
        await cluster.UntilMovedAsync($"c_{t}");
        await UntilDirectAsync("i2", async client =>
        {
            await cluster.AtHomeAsync($"DELETE FROM {t} WHERE id = {cluster.OtherKeys[1]}");
            await RunAsync(client, $"{Begin}; INSERT INTO c_{t} VALUES ({Key}, {Other})");
            await cluster.AtHomeAsync($"INSERT INTO {t} VALUES ({cluster.OtherKeys[1]})");
            Assert.Equal("23503", await StateOfAsync(client, $"INSERT INTO c_{t} VALUES ({cluster.Keys[1]}, {cluster.OtherKeys[1]})"));
            await RunAsync(client, "ROLLBACK");
        });
    }

    [Theory]
    [InlineData("SET TRANSACTION ISOLATION LEVEL READ COMMITTED", "25001")]
    [InlineData("SET TRANSACTION READ ONLY; DELETE FROM {t}", "25006")]
    public async Task Later_changes_of_the_modes_have_their_usual_effects(string sql, string error)
    {
        string t = await TablesAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t, Begin, Read(t, Key));

        Assert.Equal(error, await StateOfAsync(client, sql.Replace("{t}", t)));
    }

    [Fact]
    public async Task Transfers_that_write_what_they_have_read_keep_the_sum()
    {
        string t = await TablesAsync();
        long[] keys = [Key, cluster.Keys[1], Other, cluster.HomeKey];
        double before = await cluster.CountAsync("direct_blocks");

        await Task.WhenAll(Enumerable.Range(0, 6).Select(seed => Task.Run(() => WorkAsync(seed))));

        Assert.Equal(0L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
        Assert.True(await cluster.CountAsync("direct_blocks") > before, "no block was direct");

        async Task WorkAsync(int seed)
        {
            var chance = new Random(seed);
            await using NpgsqlConnection client = await cluster.Processes[$"i{(seed % 3) + 1}"].OpenAsync();
            for (int i = 0; i < 60; i++)
            {
                // Half of the clients never need the home's rows.
                long[] order = keys[..(seed < 3 ? 3 : 4)];
                chance.Shuffle(order);
                await RunAsync(client, Begin);
                await (order.Length == 4 && i % 2 == 0 ? SumAsync(client, order) : TransferAsync(client, order[0], order[1]));
                await RunAsync(client, "COMMIT");
            }
        }

        async Task SumAsync(NpgsqlConnection client, long[] order)
        {
            int sum = 0;
            foreach (long key in order)
            {
                sum += (int)(await RunAsync(client, Read(t, key)))!;
            }

            Assert.Equal(0, sum);
        }

        async Task TransferAsync(NpgsqlConnection client, long from, long to)
        {
            foreach ((long key, int amount) in new[] { (from, -1), (to, 1) }.Order())
            {
                var seen = (int)(await RunAsync(client, Read(t, key)))!;
                if (await Outcome.OfAsync(client, $"UPDATE {t} SET n = {seen + amount} WHERE id = {key}") is not "no row" and var error)
                {
                    Assert.Equal("error 40001", error);
                    return;
                }
            }
        }
    }

    private static string Read(string t, long key) => $"SELECT n FROM {t} WHERE id = {key}";

    private static async Task RunEachAsync(NpgsqlConnection client, string messages)
    {
        foreach (string sql in messages.Split('|'))
        {
            await RunAsync(client, sql);
        }
    }

    private Task<object?> RaiseAllAsync(string t) => cluster.AtHomeAsync($"UPDATE {t} SET n = n + 1; UPDATE g_{t} SET n = n + 1");

    /// <summary>Repeats a block on new connections until the home has not heard of it.</summary>
    private Task UntilDirectAsync(string instance, Func<NpgsqlConnection, Task> block) =>
        cluster.Processes.UntilAsync("the block is direct", async () =>
        {
            await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            await block(client);
            return await cluster.AtHomeAsync(WasDirect(client)) is true;
        });

    private async Task<string> TablesAsync()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            INSERT INTO {t} VALUES ({Other}), ({cluster.HomeKey});
            CREATE TABLE g_{t} (id int PRIMARY KEY, n int) DISTRIBUTED GLOBALLY; INSERT INTO g_{t} VALUES (1, 0);
            CREATE TABLE {t}_own (id bigint PRIMARY KEY, n int); INSERT INTO {t}_own VALUES ({Key}, 0)
            """);
        await cluster.UntilMovedAsync($"{t}_own");
        return t;
    }
}
