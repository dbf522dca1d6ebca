using Npgsql;
using Picodata.Peers;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Procedures, functions and DO blocks run at the owner of their first key (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class DirectCallTests(DirectCluster cluster)
{
    private long Key => cluster.Keys[0];

    [Theory]
    [InlineData("CALL add_{t}({key}, NULL)", "i1")]
    [InlineData("CALL add_{t}({key}, NULL)")]
    [InlineData("CALL picodata_{t}({key})")]
    [InlineData("SELECT added_{t}({key})")]
    [InlineData("DO LANGUAGE plpgsql $$ DECLARE k bigint := {key}; BEGIN UPDATE {t} SET n = n + 1 WHERE id = k; END $$")]
    [InlineData("DO $$ BEGIN LET old = (SELECT n FROM {t} WHERE id = {key}); UPDATE {t} SET n = old + 1 WHERE id = {key}; END $$")]
    public async Task A_call_travels_to_the_owner_of_its_first_key(string call, string instance = "i3")
    {
        string t = await RoutinesAsync();
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
        int runs = 0;

        await cluster.Processes.UntilAsync("it runs at i2", async () =>
        {
            await RunAsync(client, Text(call, t));
            runs++;
            return await cluster.AtHomeAsync($"SELECT replicaset FROM _pico_direct_session WHERE pid = {client.ProcessID}") is "default_2";
        });

        Assert.Equal((long)runs, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task A_routine_that_writes_at_the_home_leaves_its_owner_before_its_end()
    {
        string t = await RoutinesAsync();
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await cluster.Processes.UntilAsync("it is left to the home", async () =>
        {
            double before = await cluster.CountAtHomeAsync("home_bucket");
            using var stop = new CancellationTokenSource();
            await using var endless = new NpgsqlCommand($"""
                DO LANGUAGE plpgsql $$ BEGIN
                    UPDATE {t} SET n = 0 WHERE id = {Key}; UPDATE {t} SET n = 0 WHERE id = {cluster.HomeKey}; PERFORM pg_sleep(600);
                END $$
                """, client);
            Task running = endless.ExecuteNonQueryAsync(stop.Token);
            bool isLeft = await Poll.TryUntilAsync(async () => await cluster.CountAtHomeAsync("home_bucket") > before, 2, pauseMs: 20);
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
            return isLeft;
        });
    }

    [Fact]
    public async Task A_prepared_call_gives_its_output_wherever_its_row_is()
    {
        string t = await RoutinesAsync();
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await using var call = new NpgsqlCommand($"CALL add_{t}($1, NULL)", client) { Parameters = { new() { Value = Key } } };
        await call.PrepareAsync();
        int runs = 0;

        await cluster.Processes.UntilAsync("the calls for both owners are direct", async () =>
        {
            (runs, bool areDirect) = (runs + 1, true);
            foreach (long key in (long[])[cluster.HomeKey, Key, cluster.OtherKeys[0]])
            {
                call.Parameters[0].Value = key;
                Assert.Equal(runs, await call.ExecuteScalarAsync());
                areDirect &= await cluster.AtHomeAsync(WasDirect(client)) is true;
            }

            return areDirect;
        });

        await cluster.AtHomeAsync(
            $"CREATE OR REPLACE PROCEDURE add_{t}(key bigint, INOUT total int) LANGUAGE plpgsql AS 'BEGIN total := -1; END'");
        Assert.Equal(-1, await call.ExecuteScalarAsync());
    }

    [Fact]
    public async Task A_function_does_not_get_the_literals_of_another_clients_call()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync($"""
            CREATE FUNCTION read_{t}(k bigint) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
                RETURN (now() = 'now') || ' ' || (SELECT extract(epoch FROM timestamptz '1970-01-02')::int FROM {t} WHERE id = k); END $$;
            CREATE FUNCTION tokyo_{t}(k bigint) RETURNS text LANGUAGE plpgsql SET timezone = 'Asia/Tokyo'
                AS $$ BEGIN RETURN read_{t}(k); END $$
            """);
        int direct = 0;
        await cluster.Processes.UntilAsync("six clients have called directly", async () =>
        {
            await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
            (string function, string expected) = direct % 2 == 0 ? ("tokyo", "true 54000") : ("read", "true 86400");
            Assert.Equal(expected, await RunAsync(client, $"SELECT {function}_{t}(id) FROM {t} WHERE id = {Key}"));
            return await cluster.AtHomeAsync(WasDirect(client)) is true && ++direct == 6;
        });
    }

    [Fact]
    public async Task A_prepared_block_does_not_get_the_time_zone_of_another_clients_block()
    {
        string t = await cluster.TableAsync(", at timestamptz");
        string sql = $"DO $$ BEGIN UPDATE {t} SET at = '1970-01-02' WHERE id = {Key}; END $$";
        await cluster.Processes.UntilAsync("a client has run it directly after another", async () =>
        {
            await using NpgsqlConnection first = await cluster.Processes["i2"].OpenAsync();
            await using NpgsqlConnection second = await cluster.Processes["i2"].OpenAsync();
            await using var prepared = new NpgsqlCommand(sql, first);
            await prepared.PrepareAsync();
            await using var batch = new NpgsqlBatch(first) { BatchCommands = { new("SET LOCAL TimeZone = 'Asia/Tokyo'"), new(sql) } };
            await batch.PrepareAsync();
            await batch.ExecuteNonQueryAsync();

            await using var block = new NpgsqlCommand(sql, second);
            await block.PrepareAsync();
            await block.ExecuteNonQueryAsync();
            bool wasDirect = await cluster.AtHomeAsync(WasDirect(second)) is true;
            Assert.Equal(86400, await RunAsync(second, $"SELECT extract(epoch FROM max(at))::int FROM {t}"));
            return wasDirect;
        });
    }

    [Fact]
    public async Task A_prepared_block_does_not_get_the_time_of_another_clients_block()
    {
        string t = await cluster.TableAsync(", at timestamptz"), sql = $"DO $$ BEGIN UPDATE {t} SET at = 'now' WHERE id = {Key}; END $$";
        var times = new List<object?>();
        await cluster.Processes.UntilAsync("two clients have run it directly", async () =>
        {
            await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
            await using var block = new NpgsqlCommand(sql, client);
            await block.PrepareAsync();
            await block.ExecuteNonQueryAsync();
            bool wasDirect = await cluster.AtHomeAsync(WasDirect(client)) is true;
            times.AddRange(wasDirect ? [await RunAsync(client, $"SELECT max(at) FROM {t}")] : []);
            return times.Count == 2;
        });

        Assert.Distinct(times);
    }

    [Fact]
    public async Task A_handler_undoes_the_writes_at_all_owners_without_the_home()
    {
        string t = await RoutinesAsync();
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        int runs = 0;

        await cluster.Processes.UntilAsync("the block is direct", async () =>
        {
            await RunAsync(client, $"BEGIN; CALL add_{t}({Key}, NULL); CALL add_{t}({cluster.OtherKeys[0]}, NULL)");
            await RunAsync(client, $"""
                DO $$ BEGIN
                    PERFORM added_{t}({Key}); CALL picodata_{t}({cluster.OtherKeys[0]}); INSERT INTO {t} VALUES ({Key});
                EXCEPTION WHEN unique_violation THEN PERFORM added_{t}({cluster.Keys[1]});
                END $$
                """);
            await RunAsync(client, "COMMIT");
            runs++;
            return await cluster.AtHomeAsync(WasDirect(client)) is true;
        });

        Assert.Equal($"{runs} {3 * runs}", await cluster.AtHomeAsync($"SELECT max(n) || ' ' || sum(n) FROM {t}"));
    }

    [Theory]
    [InlineData("COMMIT; PERFORM added_{t}({key});", "no row", 2)]
    [InlineData("COMMIT; PERFORM 1 / 0;", "error 22012", 1)]
    [InlineData("ROLLBACK;", "no row", 0)]
    [InlineData("CREATE TABLE made_{t} (id int PRIMARY KEY);", "no row", 1)]
    [InlineData("BEGIN LOCK TABLE {t}; EXCEPTION WHEN OTHERS THEN PERFORM added_{t}({key}); END;", "no row", 1)]
    [InlineData("LOOP END LOOP;", "error 57014", 0)]
    public async Task A_block_that_needs_the_home_has_its_effect_once(string rest, string outcome, long added)
    {
        string t = await RoutinesAsync();
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await RunAsync(client, "SET statement_timeout = 1500");
        await cluster.UntilDirectAsync(client, $"SELECT n FROM {t} WHERE id = {Key}");

        Assert.Equal(outcome, await Outcome.OfAsync(client, Text($"DO $$ BEGIN PERFORM added_{t}({Key}); {rest} END $$", t)));

        Assert.Equal(added, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task A_call_has_the_rights_of_its_caller_or_of_its_definer()
    {
        string t = await RoutinesAsync(), call = $"CALL add_{t}({Key}, NULL)";
        await cluster.AtHomeAsync($"CREATE USER caller_{t} WITH PASSWORD 'Passw0rd'; GRANT EXECUTE ON PROCEDURE add_{t} TO caller_{t}");
        await using var client = new NpgsqlConnection($"{cluster.Processes["i3"].ConnectionString};Username=caller_{t};Password=Passw0rd");
        await client.OpenAsync();
        Assert.Equal("42501", await StateOfAsync(client, call));

        await cluster.AtHomeAsync($"ALTER PROCEDURE add_{t} SECURITY DEFINER");
        await cluster.UntilDirectAsync(client, call);

        await cluster.AtHomeAsync($"REVOKE EXECUTE ON PROCEDURE add_{t} FROM PUBLIC, caller_{t}");
        Assert.Equal("42501", await StateOfAsync(client, call));
    }

    private string Text(string sql, string t) => sql.Replace("{t}", t).Replace("{key}", $"{Key}");

    /// <summary>A table with rows at all replicasets, and three routines that add 1 to a row.</summary>
    private async Task<string> RoutinesAsync()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            INSERT INTO {t} VALUES ({cluster.OtherKeys[0]}), ({cluster.HomeKey});
            CREATE PROCEDURE add_{t}(key bigint, INOUT total int) LANGUAGE plpgsql
            AS 'BEGIN UPDATE {t} SET n = n + 1 WHERE id = key RETURNING n INTO total; END';
            CREATE FUNCTION added_{t}(key bigint) RETURNS int LANGUAGE sql AS 'UPDATE {t} SET n = n + 1 WHERE id = key RETURNING n';
            CREATE PROCEDURE picodata_{t}(int) AS $$ UPDATE {t} SET n = n + 1 WHERE id = $1 $$
            """);
        return t;
    }
}
