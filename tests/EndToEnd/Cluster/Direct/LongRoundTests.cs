using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>
/// A direct statement runs and waits for as long as it needs (docs/internals/direct.md). A late renewal of a lease still sends it to the
/// home, so the tests that require the owner repeat themselves.
/// </summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "3")]
public sealed class LongRoundTests(DirectCluster cluster)
{
    private long Key => cluster.Keys[0];

    [Theory]
    [InlineData("i1", "")]
    [InlineData("i2", "BEGIN")]
    [InlineData("i3", "BEGIN; SET LOCAL idle_in_transaction_session_timeout = 60000")]
    public async Task A_long_statement_stays_at_its_owner(string instance, string begin)
    {
        string t = await cluster.TableAsync();
        int runs = 0;

        await cluster.Processes.UntilAsync("a long statement is direct", async () =>
        {
            await using NpgsqlConnection client = await ConnectAsync(t, instance);
            await RunAsync(client, $"{begin}; {Add(t, Key)}");
            await RunAsync(client, $"{Slow(t, 0.7)}; COMMIT");
            runs++;
            return await cluster.AtHomeAsync(WasDirect(client)) is true;
        });

        Assert.Equal(2L * runs, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    [Theory]
    [InlineData("statement_timeout", "57014")]
    [InlineData("lock_timeout", "55P03")]
    public async Task The_owner_raises_a_timeout_and_the_block_goes_on_there(string setting, string state)
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection holder = await cluster.BeginAsync(t);

        await cluster.Processes.UntilAsync("the block is direct after its timeout", async () =>
        {
            await using NpgsqlConnection client = await cluster.BeginAsync(t, statement: Add(t, cluster.Keys[1]));
            await RunAsync(client, $"SAVEPOINT s; SET LOCAL {setting} = 400");
            Assert.Equal(state, await StateOfAsync(client, Add(t, Key)));
            await RunAsync(client, "ROLLBACK TO s");
            Assert.Equal(1, await RunAsync(client, $"SELECT n FROM {t} WHERE id = {cluster.Keys[1]}"));
            return await cluster.AtHomeAsync(WasDirect(client)) is true;
        });
    }

    [Theory]
    [InlineData("i1", "pg_cancel_backend", "57014")]
    [InlineData("i2", "pg_cancel_backend", "57014")]
    [InlineData("i1", "pg_terminate_backend", "57P01")]
    [InlineData("i3", "pg_terminate_backend", "57P01")]
    public async Task An_administrator_sees_and_ends_it(string instance, string function, string state)
    {
        string t = await cluster.TableAsync();

        await cluster.Processes.UntilAsync("the locks of a direct statement are seen", async () =>
        {
            await using NpgsqlConnection client = await ConnectAsync(t, instance);
            int pid = client.ProcessID;
            Task<string> sleeping = StateOfAsync(client, Slow(t, 1000));
            await UntilLockedAsync(t);
            object? holder = await cluster.AtHomeAsync($"SELECT min(pid) FROM pg_locks WHERE relation = '{t}'::regclass");
            bool isLocked = await cluster.AtHomeAsync($"SELECT n FROM {t} WHERE id + 0 = {Key} FOR UPDATE SKIP LOCKED") is null;
            bool isStillDirect = await cluster.AtHomeAsync(WasDirect(client)) is true;
            await cluster.AtHomeAsync($"SELECT {function}({pid})");

            Assert.Equal(state, await sleeping);
            return isStillDirect && isLocked && pid.Equals(holder);
        });

        Assert.Equal(1, await cluster.AtHomeAsync(Add(t, Key)));
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task It_ends_when_its_client_has_gone(string instance)
    {
        string t = await cluster.TableAsync();
        using (RawClient client = await RawClient.ConnectAsync(cluster.Processes[instance], default))
        {
            await cluster.AtHomeAsync($"CREATE USER u_{t} WITH PASSWORD 'Passw0rd' USING md5; GRANT ALL ON {t} TO u_{t}");
            await client.LogInAsync($"u_{t}", "Passw0rd", default);
            await RawRounds.AskAsync(client, RawRounds.Query($"SELECT n FROM {t} WHERE id = {Key}"), default);
            await client.SendAsync(RawRounds.Query(Slow(t, 1000)), default);
            await UntilLockedAsync(t);
        }

        Assert.Equal(1, await cluster.AtHomeAsync(Add(t, Key)));
    }

    [Fact]
    public async Task It_ends_when_the_instance_of_its_client_stands_still()
    {
        string t = await cluster.TableAsync();
        await cluster.Processes.UntilAsync("the statement is direct when its instance stands still", async () =>
        {
            await using NpgsqlConnection client = await ConnectAsync(t, "i3");
            Task<string> sleeping = Outcome.OfAsync(client, Slow(t, 1000));
            await UntilLockedAsync(t);
            await cluster.Processes["i3"].PauseAsync();
            Exception? kept = await Record.ExceptionAsync(() => cluster.AtHomeAsync($"SET lock_timeout = '10s'; {Add(t, Key)}"));
            await cluster.Processes["i3"].ResumeAsync();
            await cluster.AtHomeAsync($"SELECT pg_terminate_backend({client.ProcessID})");
            await Record.ExceptionAsync(() => sleeping);
            return kept is null;
        });

        // The next test needs the rows of that instance again.
        await ScenarioCluster.PatientlyAsync(cluster.Processes["i1"], "UPDATE sample SET id = id");
        Assert.Equal(1L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task Rows_that_it_has_locked_at_another_owner_are_skipped_and_name_it()
    {
        (string t, long other) = (await cluster.TableAsync(), cluster.OtherKeys[0]);
        await cluster.AtHomeAsync($"INSERT INTO {t} VALUES ({other})");
        await using NpgsqlConnection holder = await ConnectAsync(t, "i3"), waiter = await cluster.Processes["i1"].OpenAsync();
        string all = $"{other}, {string.Join(", ", cluster.Keys[..10])}";
        Task<string> sleeping = StateOfAsync(holder, $"DO $$ BEGIN UPDATE {t} SET n = 1 WHERE id IN ({all}); PERFORM pg_sleep(99); END $$");
        await UntilLockedAsync(t);

        // Each of the ten rows once cost a second.
        await RunAsync(waiter, "SET direct_statements = off; SET statement_timeout = '8s'");
        await cluster.Processes.UntilAsync("all rows are skipped", async () =>
            await RunAsync(waiter, $"SELECT n FROM {t} FOR UPDATE SKIP LOCKED") is null);
        Task<object?> waiting = RunAsync(waiter, Add(t, Key));
        await UntilBlockedAsync(waiter, holder);
        await cluster.AtHomeAsync($"SELECT pg_cancel_backend({holder.ProcessID})");

        Assert.Equal(("57014", 1), (await sleeping, await waiting));
    }

    [Theory]
    [InlineData("i1", "BEGIN")]
    [InlineData("i3", "BEGIN ISOLATION LEVEL SERIALIZABLE")]
    public async Task A_long_wait_is_shown_and_ends_at_the_owner(string instance, string begin)
    {
        string t = await cluster.TableAsync();

        await cluster.Processes.UntilAsync("a statement that has waited is direct", async () =>
        {
            await using NpgsqlConnection holder = await ConnectAsync(t, "i2"), waiter = await ConnectAsync(t, instance);
            await RunAsync(holder, begin);
            int held = (int)(await RunAsync(holder, Add(t, Key)))!;
            Task<object?> waiting = RunAsync(waiter, Add(t, Key));
            await UntilBlockedAsync(waiter, holder, "wait_event_type = 'Lock' AND clock_timestamp() - query_start > '700 ms'");
            await RunAsync(holder, "COMMIT");

            Assert.Equal(held + 1, await waiting);
            return await cluster.AtHomeAsync(WasDirect(waiter)) is true;
        });
    }

    [Theory]
    [InlineData("BEGIN", false)]
    [InlineData("BEGIN", true)]
    [InlineData("BEGIN ISOLATION LEVEL SERIALIZABLE", false)]
    public async Task The_younger_block_of_a_deadlock_fails_at_its_owner(string olderBegin, bool isCoordinated)
    {
        (string t, long other) = (await cluster.TableAsync(), cluster.OtherKeys[0]);
        await cluster.AtHomeAsync($"INSERT INTO {t} VALUES ({other}), ({cluster.OtherKeys[1]})");
        string closing = isCoordinated ? $"UPDATE {t} SET n = 9 WHERE id IN ({cluster.OtherKeys[1]}, {Key})" : Add(t, Key);

        await cluster.Processes.UntilAsync("a direct block is the victim", async () =>
        {
            await using NpgsqlConnection older = await ConnectAsync(t, "i2"), younger = await ConnectAsync(t, "i3");
            await RunAsync(older, olderBegin);
            await RunAsync(older, Add(t, Key));
            await cluster.AtHomeAsync("SELECT pg_sleep(0.002)");
            await RunAsync(younger, $"BEGIN; {Add(t, other)}");
            Task<string> first = Outcome.OfAsync(older, Add(t, other));
            await UntilBlockedAsync(older, younger);
            string[] outcomes = await Task.WhenAll(first, Outcome.OfAsync(younger, closing));

            Assert.Equal("error 40P01", Assert.Single(outcomes, outcome => outcome.StartsWith("error", StringComparison.Ordinal)));
            return outcomes[1] == "error 40P01" && await cluster.AtHomeAsync(WasDirect(younger)) is true;
        });
    }

    [Fact]
    public async Task A_deadlock_with_a_table_lock_is_found_too()
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection locker = await cluster.BeginAsync(t), waiter = await ConnectAsync(t, "i2");
        Task<string> waiting = Outcome.OfAsync(waiter, Add(t, Key));
        await UntilBlockedAsync(waiter, locker);

        string locked = await Outcome.OfAsync(locker, $"LOCK TABLE {t}");
        await RunAsync(locker, "ROLLBACK");

        // The waiter may give up its table lock first, by being taken back.
        Assert.Contains($"{locked}, {await waiting}", (string[])["no row, 1", "no row, error 40P01", "error 40P01, 1"]);
    }

    private static string Add(string table, long key) => $"UPDATE {table} SET n = n + 1 WHERE id = {key} RETURNING n";

    private string Slow(string table, double seconds) => FormattableString.Invariant($"{Add(table, Key)}, pg_sleep({seconds})::text");

    private async Task<NpgsqlConnection> ConnectAsync(string table, string instance)
    {
        NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
        await cluster.UntilDirectAsync(client, $"SELECT n FROM {table} WHERE id = {Key}");
        return client;
    }

    private Task UntilLockedAsync(string table) => cluster.Processes.UntilAsync("the statement has locked its row", async () =>
        await cluster.AtHomeAsync($"SELECT count(*) FROM pg_locks WHERE relation = '{table}'::regclass") is not 0L
        && await cluster.AtHomeAsync($"SELECT n FROM {table} WHERE id = {Key} FOR UPDATE SKIP LOCKED") is null);

    private Task UntilBlockedAsync(NpgsqlConnection waiter, NpgsqlConnection holder, string condition = "true") =>
        cluster.Processes.UntilAsync("the home knows who is in the way", async () => await cluster.AtHomeAsync(
            $"SELECT pg_blocking_pids(pid) = ARRAY[{holder.ProcessID}] AND {condition} "
                + $"FROM pg_stat_activity WHERE pid = {waiter.ProcessID}") is true);
}
