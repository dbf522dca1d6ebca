using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Blocks that begin at the replicaset that has their rows, and that clients cannot tell whether they end there (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class DirectBlockTests(DirectCluster cluster)
{
    private long Key => cluster.Keys[0];

    private long Second => cluster.Keys[1];

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task A_block_of_one_replicaset_runs_without_the_home(string instance)
    {
        string t = await cluster.TableAsync(), other = await cluster.TableAsync(", at timestamptz");
        int runs = 0;
        await cluster.Processes.UntilAsync("the home does not hear of a block", async () =>
        {
            await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            double blocks = await cluster.CountAsync("direct_blocks");
            await using NpgsqlTransaction block = await client.BeginTransactionAsync();
            await RunAsync(client, $"UPDATE {t} SET n = n + 1 WHERE id = {Key}");
            object? now = await RunAsync(client, $"UPDATE {other} SET n = n - 1, at = now() WHERE id = {Second} RETURNING at");
            Assert.Equal(++runs, await RunAsync(client, $"SELECT n FROM {t} WHERE id = {Key}"));
            Assert.Equal(now, await RunAsync(client, $"SELECT now() FROM {t} WHERE id = {Key}"));
            await block.CommitAsync();
            return await cluster.CountAsync("direct_blocks") > blocks;
        });

        Assert.Equal($"{runs} {-runs}", await cluster.AtHomeAsync($"SELECT (SELECT sum(n) FROM {t}) || ' ' || (SELECT sum(n) FROM {other})"));
    }

    [Theory]
    [InlineData("SELECT sum(n), pg_backend_pid() FROM {t}", "COMMIT", 1)]
    [InlineData("UPDATE {t} SET n = n + 1 RETURNING pg_backend_pid()", "COMMIT", 11)]
    [InlineData("INSERT INTO {t} SELECT g, 1 FROM generate_series(1001, 1020) g RETURNING pg_backend_pid()", "COMMIT", 21)]
    [InlineData("INSERT INTO {t} SELECT g, 1 FROM generate_series(1001, 1020) g RETURNING pg_backend_pid()", "ROLLBACK", 0)]
    [InlineData("SAVEPOINT s; DELETE FROM {t}; ROLLBACK TO s", "COMMIT", 1)]
    [InlineData("SELECT n, pg_backend_pid() FROM {t} FOR UPDATE", "COMMIT", 1)]
    [InlineData("ALTER TABLE {t} ADD CHECK (n < 2)", "COMMIT", 1)]
    [InlineData("TRUNCATE {t}", "COMMIT", 0)]
    [InlineData("PREPARE TRANSACTION '{t}'", "COMMIT PREPARED '{t}'", 1)]
    [InlineData("UPDATE {t} SET n = 5000000000 WHERE id = {second}", "COMMIT", 5_000_000_001)]
    [InlineData("COMMIT AND CHAIN", "ROLLBACK", 1)]
    public async Task The_home_goes_on_with_what_the_owner_cannot_run(string next, string end, long sum)
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t);

        await RunAsync(client, next.Replace("{t}", t).Replace("{second}", $"{Second}"));
        await RunAsync(client, end.Replace("{t}", t));

        Assert.Equal(sum, await cluster.AtHomeAsync($"SELECT coalesce(sum(n), 0)::bigint FROM {t}"));
    }

    [Fact]
    public async Task It_keeps_its_time_its_mode_and_its_writes_and_an_error_fails_it()
    {
        string t = await cluster.TableAsync(", at timestamptz");
        await using NpgsqlConnection client = await cluster.BeginAsync(t, statement: $"UPDATE {t} SET at = now() WHERE id = {Key}");
        await using NpgsqlConnection reader = await cluster.BeginAsync(t, "START TRANSACTION READ ONLY", $"SELECT n FROM {t} WHERE id = {Key}");

        Assert.Equal(true, await RunAsync(client, $"SELECT max(at) = now() FROM {t}"));
        Assert.Equal("23505", await StateOfAsync(client, $"INSERT INTO {t} VALUES ({Second})"));
        Assert.Equal("25P02", await StateOfAsync(client, $"SELECT n FROM {t} WHERE id = {Key}"));
        await RunAsync(client, "COMMIT");

        Assert.Equal("25006", await StateOfAsync(reader, $"DELETE FROM {t} WHERE id = {Second}"));
        Assert.Equal(0L, await cluster.AtHomeAsync($"SELECT count(at) FROM {t}"));
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task An_error_of_Parse_fails_it(string instance)
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t, at: instance);

        Assert.Equal("42703", await StateOfAsync(client, $"SELECT absent FROM {t} WHERE id = {Key}"));
        Assert.Equal("25P02", await StateOfAsync(client, $"SELECT n FROM {t} WHERE id = {Key}"));
        await RunAsync(client, "COMMIT");

        Assert.Equal(0L, await RunAsync(client, $"SELECT sum(n) FROM {t}"));
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task Its_search_path_finds_its_tables(string instance)
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync($"CREATE SCHEMA s_{t}; CREATE VIEW s_{t}.own AS SELECT id, n + 10 AS n FROM {t}");
        await using NpgsqlConnection client = await cluster.BeginAsync(t, at: instance);

        await RunAsync(client, $"SET LOCAL search_path = s_{t}");
        Assert.Equal(11L, Convert.ToInt64(await RunAsync(client, $"SELECT n FROM own WHERE id = {Key}")));
        await RunAsync(client, "COMMIT");

        Assert.Equal("42P01", await StateOfAsync(client, $"SELECT n FROM own WHERE id = {Key}"));
    }

    [Theory]
    [InlineData("i1", "")]
    [InlineData("i3", "")]
    [InlineData("i1", "LOCK TABLE {t}; ")]
    [InlineData("i3", "LOCK TABLE {t}; ")]
    public async Task An_idle_block_meets_the_limit_of_its_session(string instance, string first)
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t, at: instance);

        await RunAsync(client, "SET LOCAL idle_in_transaction_session_timeout = 600");

        string write = $"BEGIN; {first.Replace("{t}", t)}UPDATE {t} SET n = n + 10 WHERE id = {Key} RETURNING n; COMMIT";
        Assert.Equal(10, await cluster.AtHomeAsync(write));
        Assert.Equal("25P03", (await Assert.ThrowsAsync<PostgresException>(() => client.WaitAsync())).SqlState);
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task A_block_that_is_left_open_shows_at_the_home_and_can_be_ended_there(string instance)
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t, at: instance);
        await using NpgsqlConnection waiter = await cluster.Processes["i1"].OpenAsync();
        Task<object?> waiting = RunAsync(waiter, $"UPDATE {t} SET n = n + 10 WHERE id + 0 = {Key} RETURNING n");

        await cluster.Processes.UntilAsync("the waiter is seen", async () =>
            await cluster.AtHomeAsync($"SELECT wait_event_type FROM pg_stat_activity WHERE pid = {waiter.ProcessID}") is "Lock");
        Assert.Equal($"idle in transaction: UPDATE {t} SET n = n + 1 WHERE id = {Key}", await cluster.AtHomeAsync($"SELECT state || ': ' || query FROM pg_stat_activity WHERE pid = {client.ProcessID}"));
        await cluster.AtHomeAsync($"SELECT pg_terminate_backend({client.ProcessID})");

        Assert.Equal(10, await waiting);
    }

    [Fact]
    public async Task A_worker_that_skips_its_row_stays_direct()
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection worker = await cluster.Processes["i2"].OpenAsync();

        // A block that was handed over meanwhile sends the worker to the home.
        await cluster.Processes.UntilAsync("the worker is direct", async () =>
        {
            await using NpgsqlConnection holder = await cluster.BeginAsync(t);
            (object? found, bool isDirect) = await cluster.TellAsync(worker, $"SELECT n FROM {t} WHERE id = {Key} FOR UPDATE SKIP LOCKED");
            await RunAsync(holder, "ROLLBACK");
            Assert.Null(found);
            return isDirect;
        });
    }

    [Fact]
    public async Task A_row_that_it_has_only_locked_stays_locked_and_other_rows_stay_direct()
    {
        string t = await cluster.TableAsync(), write = $"UPDATE {t} SET n = 1 WHERE id = {Key}";
        await using NpgsqlConnection client = await cluster.BeginAsync(t, statement: $"SELECT n FROM {t} WHERE id = {Key} FOR UPDATE"), other = await cluster.Processes["i2"].OpenAsync();

        Assert.Equal(9L, await RunAsync(other, $"SELECT count(*) FROM (SELECT id FROM {t} FOR UPDATE SKIP LOCKED) free"));
        Assert.Equal(Second, await RunAsync(other, $"SELECT id FROM {t} ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"));
        await RunAsync(client, $"SAVEPOINT s; UPDATE {t} SET n = 5; ROLLBACK TO s");
        await RunAsync(other, "SET lock_timeout = 100");
        Assert.Equal("55P03", await StateOfAsync(other, $"SELECT n FROM {t} WHERE id = {Key} FOR UPDATE NOWAIT"));
        Assert.Equal("55P03", await StateOfAsync(other, write));
        await cluster.UntilDirectAsync(other, $"UPDATE {t} SET n = 1 WHERE id = {Second}");

        await RunAsync(client, "COMMIT");
        await cluster.UntilDirectAsync(other, write);
    }

    [Fact]
    public async Task No_update_is_lost_under_FOR_UPDATE_at_any_instance()
    {
        const int each = 60;
        string t = await cluster.TableAsync();
        string[] instances = ["i1", "i2", "i3", "i3"];
        await Task.WhenAll(instances.Select(async instance =>
        {
            await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            for (int i = 0; i < each; i++)
            {
                await using NpgsqlTransaction block = await client.BeginTransactionAsync();
                int n = (int)(await RunAsync(client, $"SELECT n FROM {t} WHERE id = {cluster.Keys[i % 3]} FOR UPDATE"))!;
                await RunAsync(client, $"UPDATE {t} SET n = {n + 1} WHERE id = {cluster.Keys[i % 3]}");
                await block.CommitAsync();
            }
        }));

        Assert.Equal((long)instances.Length * each, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task A_change_of_its_table_waits_for_it()
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t), admin = await cluster.Processes["i1"].OpenAsync();
        Task<string> refused = StateOfAsync(admin, $"ALTER TABLE {t} ADD CHECK (n = 0)");
        await cluster.Processes.UntilAsync("it waits", async () => await cluster.AtHomeAsync($"SELECT wait_event_type FROM pg_stat_activity WHERE pid = {admin.ProcessID}") is "Lock");

        await RunAsync(client, $"UPDATE {t} SET n = 2 WHERE id = {Second}");
        await RunAsync(client, "COMMIT");

        Assert.Equal("23514", await refused);
    }

    [Fact]
    public async Task One_of_two_blocks_that_wait_for_each_other_is_told_so()
    {
        string t = await cluster.TableAsync(), first = $"UPDATE {t} SET n = n + 1 WHERE id = {Key}", second = $"UPDATE {t} SET n = n + 1 WHERE id = {Second}";
        await using NpgsqlConnection one = await cluster.BeginAsync(t, statement: first), two = await cluster.BeginAsync(t, statement: second);

        Exception?[] ends = await Task.WhenAll(Record.ExceptionAsync(() => RunAsync(one, second)).AsTask(), Record.ExceptionAsync(() => RunAsync(two, first)).AsTask());
        await Task.WhenAll(RunAsync(one, "COMMIT"), RunAsync(two, "COMMIT"));

        Assert.Equal("40P01", Assert.Single(ends.OfType<PostgresException>()).SqlState);
        Assert.Equal(2L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    [Theory]
    [InlineData("COMMIT", "SELECT 1")]
    [InlineData("PREPARE TRANSACTION 'lost'", "SELECT 1")]
    [InlineData("SELECT count(*) FROM pg_class", "ROLLBACK")]
    [InlineData("ROLLBACK TO s; COMMIT", "ROLLBACK")]
    public async Task A_block_whose_instance_stands_still_loses_its_locks_and_is_told_so(string told, string next)
    {
        // the instance may have handed it over before it stands still; then the home keeps it
        await cluster.Processes.UntilAsync("it stands still in time", async () =>
        {
            string t = await cluster.TableAsync();
            await using NpgsqlConnection client = await cluster.BeginAsync(t);
            await RunAsync(client, "SAVEPOINT s");
            await cluster.Processes["i3"].PauseAsync();
            Exception? kept = await Record.ExceptionAsync(
                () => cluster.AtHomeAsync($"SET lock_timeout = '4s'; UPDATE {t} SET n = n + 10 WHERE id = {Key}"));
            await cluster.Processes["i3"].ResumeAsync();
            if (kept is null)
            {
                Assert.Equal("40001", await StateOfAsync(client, told));
                await RunAsync(client, next);
                Assert.Equal(10, await RunAsync(client, $"SELECT n FROM {t} WHERE id = {Key}"));
            }

            return kept is null;
        });

        // the next test needs i3's rows again
        await ScenarioCluster.PatientlyAsync(cluster.Processes["i1"], "UPDATE sample SET id = id");
    }

    [Fact]
    public async Task A_block_whose_owner_dies_fails_as_a_whole_and_its_connection_goes_on()
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t);
        cluster.Processes.Kill("i2");
        await cluster.Processes.StartAgainAsync("i2");
        await ScenarioCluster.PatientlyAsync(cluster.Processes["i1"], $"SELECT sum(n) FROM {t}");

        Assert.Contains(await StateOfAsync(client, $"UPDATE {t} SET n = 1 WHERE id = {Second}"), (string[])["08006", "40001"]);
        await RunAsync(client, "COMMIT");

        Assert.Equal(0L, await RunAsync(client, $"SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task No_transfer_is_lost_among_blocks_of_all_kinds_and_changes_of_definitions()
    {
        const int each = 100;
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync($"INSERT INTO {t} SELECT generate_series(1001, 1003)");
        long[] keys = [.. cluster.Keys[..4], 1001, 1002, 1003];
        int[] expected = new int[keys.Length];
        await (await cluster.BeginAsync(t, statement: $"SELECT n FROM {t} WHERE id = {Key}")).DisposeAsync();

        await Task.WhenAll(((string[])["i1", "i2", "i2", "i3", "i3"]).Select(async (instance, seed) =>
        {
            var chance = new Random(seed);
            await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            for (int i = 1; i <= each; i++)
            {
                (int from, int to) = (chance.Next(4), chance.Next(chance.Next(4) == 0 ? keys.Length : 4));
                await RunAsync(client, "BEGIN");
                Exception? failure = await Record.ExceptionAsync(async () =>
                {
                    await RunAsync(client, $"UPDATE {t} SET n = n - 1 WHERE id = {keys[from]}");
                    await RunAsync(client, $"UPDATE {t} SET n = n + 1 WHERE id = {keys[to]}");
                });
                await RunAsync(client, "COMMIT");
                Assert.True(failure is null or PostgresException { SqlState: "40P01" }, failure?.Message);
                Interlocked.Add(ref expected[from], failure is null ? -1 : 0);
                Interlocked.Add(ref expected[to], failure is null ? 1 : 0);
                Assert.Equal(0L, await RunAsync(client, i % 10 == 0 ? $"SELECT sum(n) FROM {t}" : "SELECT 0::bigint"));
                await RunAsync(client, seed == 0 && i % 25 == 0 ? $"CREATE ROLE r{i}_{t}" : "SELECT 1");
            }
        }));

        Assert.Equal(expected, await cluster.AtHomeAsync($"SELECT array_agg(n ORDER BY id) FROM {t} WHERE id IN ({string.Join(',', keys)})"));
    }
}
