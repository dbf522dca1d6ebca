using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Savepoints and SET LOCAL stay with a direct block, also when the home takes it over (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "3")]
public sealed class BlockStateTests(DirectCluster cluster)
{
    private long Key => cluster.Keys[0];

    [Theory]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task A_tenants_transaction_runs_without_the_home(string instance)
    {
        string t = await TablesAsync();
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
        await cluster.Processes.UntilAsync("the home does not hear of the block", async () =>
        {
            await RunAsync(client, "BEGIN");
            await RunAsync(client, "SET LOCAL statement_timeout = '30s'");
            await RunAsync(client, "SELECT set_config('app.tenant', 'one', true)");
            Assert.Equal(7, await RunAsync(client, $"SELECT v FROM g_{t} WHERE id = 1"));
            await RunAsync(client, "SAVEPOINT s");
            Assert.Equal("30s one", await RunAsync(
                client,
                $"INSERT INTO log_{t} VALUES ({Key}) "
                    + "RETURNING current_setting('statement_timeout') || ' ' || current_setting('app.tenant')"));
            await RunAsync(client, "RELEASE s");
            await RunAsync(client, "COMMIT");
            return await cluster.AtHomeAsync(WasDirect(client)) is true;
        });

        string settings = $"SELECT current_setting('statement_timeout') || ' ' || coalesce(current_setting('app.tenant', true), 'none') "
            + $"FROM {t} WHERE id = {Key}";
        await using NpgsqlConnection other = await cluster.Processes[instance].OpenAsync();
        Assert.Equal(("0 ", "0 none"), (await RunAsync(client, settings), await RunAsync(other, settings)));
    }

    [Fact]
    public async Task A_rollback_to_a_savepoint_frees_the_locks_that_came_after_it()
    {
        string t = await TablesAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t), other = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(client, "SAVEPOINT s");
        await RunAsync(client, $"UPDATE {t} SET n = 5 WHERE id = {cluster.Keys[1]}");
        await RunAsync(client, $"INSERT INTO log_{t} VALUES ({cluster.OtherKeys[0]})");

        await RunAsync(client, "ROLLBACK TO s");

        await RunAsync(other, $"BEGIN; LOCK TABLE log_{t} NOWAIT; SELECT FROM {t} WHERE id = {cluster.Keys[1]} FOR UPDATE NOWAIT");
        Assert.Equal("55P03", await StateOfAsync(other, $"SELECT FROM {t} WHERE id = {Key} FOR UPDATE NOWAIT"));
        await RunAsync(other, "ROLLBACK");
        await RunAsync(client, "COMMIT");
        Assert.Equal("1 0", await cluster.AtHomeAsync($"SELECT (SELECT sum(n) FROM {t}) || ' ' || (SELECT count(*) FROM log_{t})"));
    }

    [Theory]
    [InlineData("i1", 1)]
    [InlineData("i2", 2)]
    [InlineData("i3", 3)]
    public async Task Generated_blocks_give_what_the_home_gives(string instance, int seed)
    {
        (string t, string twin) = (await TablesAsync(), await TablesAsync());
        (var chance, double before) = (new Random(seed), await cluster.CountAsync());
        for (int connection = 0; connection < 25; connection++)
        {
            await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            await using NpgsqlConnection atHome = await cluster.Processes["i1"].OpenAsync();
            await RunAsync(client, "SET app.a = 'start'");
            await RunAsync(atHome, "SET app.a = 'start'; SET direct_statements = off");
            string[] script = [.. Block(chance), .. Block(chance), Step(chance)];
            Assert.Equal(await RunAllAsync(client, script, t), await RunAllAsync(atHome, script, twin));
        }

        Assert.InRange(await cluster.CountAsync() - before, 10, 1000);
    }

    private static async Task<List<string>> RunAllAsync(NpgsqlConnection client, string[] script, string t)
    {
        List<string> outcomes = [];
        foreach (string sql in script)
        {
            outcomes.Add($"{sql}: {await Outcome.OfAsync(client, sql.Replace("{t}", t))}");
        }

        return outcomes;
    }

    private string[] Block(Random chance) =>
    [
        "BEGIN",
        .. Enumerable.Range(0, chance.Next(3, 12)).Select(_ => Step(chance)),
        .. chance.Next(2) == 0 ? [] : (string[])[$"ROLLBACK TO s{chance.Next(2)}", Step(chance), Step(chance)],
        chance.Next(5) == 0 ? "ROLLBACK" : "COMMIT",
        "SELECT concat_ws(' ', (SELECT sum(n * id) FROM {t}), (SELECT sum(k * id) FROM log_{t}), current_setting('app.a'))",
    ];

    private string Step(Random chance)
    {
        (long key, int number) = (chance.GetItems([.. cluster.Keys[..2], .. cluster.OtherKeys[..2]], 1)[0], chance.Next(1, 100));
        return chance.Next(40) switch
        {
            < 8 => $"SAVEPOINT s{number % 2}",
            < 9 => $"RELEASE s{number % 2}",
            < 12 => $"SET LOCAL app.a = '{number}'",
            < 13 => $"SET LOCAL lock_timeout = {number}000",
            < 15 => $"SELECT set_config('app.a', (n + {number})::text, true) FROM {{t}} WHERE id = {key}",
            < 19 => $"SELECT concat_ws(' ', n, current_setting('app.a'), current_setting('lock_timeout')) FROM {{t}} WHERE id = {key}",
            < 26 => $"UPDATE {{t}} SET n = n + (SELECT v FROM g_{{t}}) WHERE id = {key} RETURNING n",
            < 33 => $"INSERT INTO log_{{t}} VALUES ({key}) RETURNING id",
            < 35 => $"DELETE FROM log_{{t}} WHERE k = {key} AND id % 3 = {number % 3}",
            < 36 => "SELECT lastval()",
            < 37 => $"INSERT INTO log_{{t}} VALUES ({key}, DEFAULT, 2)",
            < 38 => $"SET app.a = 'kept {number}'",
            < 39 => "SET LOCAL TimeZone = 'Asia/Tokyo'",
            _ => $"SELECT current_setting('TimeZone') FROM {{t}} WHERE id = {key}",
        };
    }

    /// <summary>A table with rows at two owners, a global one, and a log with a serial column that refers to both.</summary>
    private async Task<string> TablesAsync()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            INSERT INTO {t} VALUES ({cluster.OtherKeys[0]}), ({cluster.OtherKeys[1]});
            CREATE TABLE g_{t} (id int PRIMARY KEY, v int) DISTRIBUTED GLOBALLY;
            INSERT INTO g_{t} VALUES (1, 7);
            CREATE TABLE log_{t} (k bigint REFERENCES {t}, id serial, g int DEFAULT 1 REFERENCES g_{t}, PRIMARY KEY (k, id))
                DISTRIBUTED BY (k)
            """);
        await cluster.UntilMovedAsync($"log_{t}");
        return t;
    }
}
