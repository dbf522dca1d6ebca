using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Which statements go straight to the replicaset that has their rows, and that clients get the same of them (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class DirectStatementTests(DirectCluster cluster)
{
    private long Key => cluster.Keys[0];

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task Statements_of_one_key_run_without_the_home_from_every_instance(string instance)
    {
        string t = await cluster.TableAsync(", note text, at timestamptz DEFAULT now(), price numeric(8, 2)");
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
        long other = cluster.Keys[20];
        foreach (string sql in new[]
        {
            $"SELECT * FROM {t} WHERE id = {Key}",
            $"SELECT count(*), max(upper(note)) FROM {t} WHERE id = {Key} AND n >= 0",
            $"UPDATE {t} SET n = 7, note = 'a' || n, price = 1.005 WHERE id = {Key} RETURNING at",
            $"INSERT INTO {t} (id, n) VALUES ({other}, 1) ON CONFLICT (id) DO UPDATE SET n = 2",
            $"DELETE FROM {t} WHERE id = {cluster.Keys[1]}",
        })
        {
            await cluster.UntilDirectAsync(client, sql);
        }

        Assert.Equal("7 1.01", await cluster.AtHomeAsync($"SELECT n || ' ' || price FROM {t} WHERE id + 0 = {Key}"));
        Assert.Equal(10L, await cluster.AtHomeAsync($"SELECT count(*) FROM {t}"));
        Assert.Equal(true, await cluster.AtHomeAsync($"SELECT abs(extract(epoch FROM now() - at)) < 600 FROM {t} WHERE id + 0 = {other}"));
    }

    [Theory]
    [InlineData("SELECT pg_backend_pid() FROM {t} WHERE id = {key}")]
    [InlineData("SELECT current_setting('application_name') FROM {t} WHERE id = {key}")]
    [InlineData("SELECT set_config('work_mem', '8MB', false) FROM {t} WHERE id = {key}")]
    [InlineData("SELECT setseed(0.5) FROM {t} WHERE id = {key}")]
    [InlineData("SELECT pg_notify('channel', '') FROM {t} WHERE id = {key}")]
    [InlineData("SELECT pg_advisory_xact_lock(1) FROM {t} WHERE id = {key}")]
    [InlineData("SELECT repeat('x', 1100000) FROM {t} WHERE id = {key} FOR SHARE")]
    [InlineData("UPDATE {t} SET id = {home} WHERE id = {key}")]
    public async Task What_needs_more_than_the_owners_have_runs_at_the_home(string sql)
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await ConnectAsync(t);

        sql = sql.Replace("{t}", t).Replace("{key}", $"{Key}").Replace("{home}", $"{cluster.HomeKey}");
        Assert.False((await cluster.TellAsync(client, sql)).IsDirect);
    }

    [Fact]
    public async Task No_function_without_arguments_gives_another_value_than_at_the_home()
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await ConnectAsync(t);
        var functions = (string[])(await cluster.AtHomeAsync(
            """
            SELECT array_agg(DISTINCT proname::text) FROM pg_proc
            WHERE pronargs = 0 AND prokind = 'f' AND pronamespace = 'pg_catalog'::regnamespace AND proname NOT LIKE '%time%'
            """))!;
        int compared = 0;
        foreach (string function in functions)
        {
            Task<string> AskAsync(string id) => Outcome.OfAsync(client, $"SELECT \"{function}\"()::text FROM {t} WHERE {id} = {Key}");
            const string atHome = "pg_backend_pid() > 0 AND id";
            (string before, string direct, string after) = (await AskAsync(atHome), await AskAsync("id"), await AskAsync(atHome));
            Assert.Equal((function, before), (function, before == after ? direct : before));
            compared += before == after ? 1 : 0;
        }

        Assert.InRange(compared, 30, functions.Length);
    }

    [Fact]
    public async Task The_literal_now_is_the_start_of_its_transaction()
    {
        string t = await cluster.TableAsync(), same = $"SELECT now() = 'now' FROM {t} WHERE id = {Key}";
        await using NpgsqlConnection client = await ConnectAsync(t);
        (object? Value, bool IsDirect) told = default;
        await cluster.Processes.UntilAsync("it is direct", async () => (told = await cluster.TellAsync(client, same)).IsDirect);

        Assert.Equal((true, true), (told.Value, await RunAsync(client, "SELECT now() = 'now'")));
        await RunAsync(client, "BEGIN");
        Assert.Equal((true, true), (await RunAsync(client, same), await RunAsync(client, same)));
    }

    [Fact]
    public async Task Random_numbers_follow_the_seed_of_the_session()
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await ConnectAsync(t);
        await cluster.UntilDirectAsync(client, $"SELECT random() FROM {t} WHERE id = {Key}");
        object? first = await cluster.AtHomeAsync("SELECT random() FROM setseed(0.25)");

        await RunAsync(client, "SELECT setseed(0.25)");

        Assert.Equal(first, await RunAsync(client, $"SELECT random() FROM {t} WHERE id = {Key}"));
    }

    [Theory]
    [InlineData("i1", "SELECT 1")]
    [InlineData("i3", "SELECT 1")]
    [InlineData("i3", "BEGIN")]
    public async Task A_cancel_reaches_a_statement_that_begins_at_its_owner(string instance, string begin)
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync($"CREATE SEQUENCE s_{t}");
        string Count(int most) => $"SELECT count(*) FROM {t}, generate_series(1, 1000) a, generate_series(1, {most}) b "
            + $"WHERE id = {Key} AND (SELECT nextval('s_{t}')) > 0";
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
        await cluster.UntilDirectAsync(client, Count(1));
        object? drawn = await RunAsync(client, "SELECT lastval()");
        await RunAsync(client, begin);
        using var cancel = new CancellationTokenSource();
        await using var endless = new NpgsqlCommand(Count(1_000_000), client);

        Task running = endless.ExecuteScalarAsync(cancel.Token);
        await cluster.Processes.UntilAsync(
            "it runs", async () => await cluster.AtHomeAsync($"SELECT last_value > {drawn} FROM s_{t}") is true);
        await cancel.CancelAsync();

        Exception? end = await Record.ExceptionAsync(() => running);
        Assert.Equal("57014", Assert.IsType<PostgresException>(end?.InnerException).SqlState);
    }

    [Theory]
    [InlineData("SET direct_statements = off")]
    [InlineData("SET default_transaction_isolation = 'serializable'")]
    [InlineData("CREATE TEMP TABLE own (id int)")]
    [InlineData("BEGIN ISOLATION LEVEL SERIALIZABLE")]
    public async Task So_does_everything_of_some_sessions(string setting)
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await ConnectAsync(t);
        await RunAsync(client, setting);

        Assert.Equal((0, false), await cluster.TellAsync(client, $"SELECT n FROM {t} WHERE id = {Key}"));
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task Only_a_client_that_is_idle_outside_a_block_reaches_idle_session_timeout(string instance)
    {
        string t = await cluster.TableAsync();
        await cluster.Processes.UntilAsync("the client's work is direct", async () =>
        {
            await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            bool isDirect = false;
            Exception? end = await Record.ExceptionAsync(async () =>
            {
                await RunAsync(client, "SET idle_session_timeout = 1000; SELECT pg_backend_pid()");
                await RunAsync(client, $"SELECT pg_sleep(1.3) FROM {t} WHERE id = {Key}");
                await RunAsync(client, $"BEGIN; SELECT n FROM {t} WHERE id = {Key}");
                await cluster.AtHomeAsync("SELECT pg_sleep(1.3)");
                bool wasDirect = await cluster.AtHomeAsync(WasDirect(client)) is true;
                await RunAsync(client, "COMMIT");
                isDirect = wasDirect;
                await client.WaitAsync(30_000);
            });

            Assert.Equal("57P05", Assert.IsType<PostgresException>(end).SqlState);
            return isDirect;
        });
    }

    [Fact]
    public async Task An_owner_counts_the_rows_that_move_as_the_home_does()
    {
        string t = await cluster.TableAsync(), both = $"id IN ({Key}, {cluster.Keys[1]})";
        string[] statements =
        [
            "SET sql_motion_row_max = 2", $"UPDATE {t} SET n = n + 1 WHERE id = {Key} RETURNING n",
            $"SELECT n FROM {t} WHERE {both} ORDER BY id",
        ];
        string reset = $"UPDATE {t} SET n = 0";
        await using NpgsqlConnection client = await ConnectAsync(t);
        await RunAsync(client, statements[0]);

        Assert.Equal(await cluster.InSessionAsync(reset, statements), await cluster.UntilAllDirectAsync("i3", reset, statements));
        Assert.Equal("54000", await StateOfAsync(client, $"SELECT n FROM {t} WHERE id IN ({string.Join(", ", cluster.Keys[..3])})"));
    }

    [Fact]
    public async Task A_policy_may_ask_for_roles_and_sees_a_revoke_at_once()
    {
        string t = await cluster.TableAsync(", team name");
        await cluster.AtHomeAsync(
            $"""
            CREATE ROLE team_{t}; CREATE ROLE reader_{t}; GRANT team_{t} TO reader_{t}; GRANT SELECT ON {t} TO reader_{t};
            UPDATE {t} SET team = 'team_{t}';
            ALTER TABLE {t} ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON {t} USING (pg_has_role(team, 'member'))
            """);
        await using NpgsqlConnection client = await ConnectAsync(t);
        await RunAsync(client, $"SET ROLE reader_{t}");
        string read = $"SELECT count(*) FROM {t} WHERE id = {Key}";
        await cluster.Processes.UntilAsync("the row is read directly", async () => await cluster.TellAsync(client, read) is (1L, true));

        await cluster.AtHomeAsync($"REVOKE team_{t} FROM reader_{t}");

        Assert.Equal(0L, await RunAsync(client, read));
    }

    [Fact]
    public async Task The_settings_and_the_role_of_the_session_count()
    {
        string t = await cluster.TableAsync(", at timestamptz DEFAULT '2024-01-01 00:00+00', tenant text DEFAULT 'a'");
        await cluster.AtHomeAsync(
            $"""
            CREATE ROLE reader_{t}; GRANT SELECT ON {t} TO reader_{t};
            ALTER TABLE {t} ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON {t} USING (tenant = current_setting('app.tenant'))
            """);
        await using NpgsqlConnection client = await ConnectAsync(t);
        await RunAsync(client, $"SET TimeZone = 'Asia/Tokyo'; SET app.tenant = 'a'; SET ROLE reader_{t}");
        string read = $"SELECT current_user || ' ' || at::text FROM {t} WHERE id = {Key}";
        await cluster.UntilDirectAsync(client, read);

        Assert.Equal($"reader_{t} 2024-01-01 09:00:00+09", await RunAsync(client, read));
        Assert.Equal("42501", await StateOfAsync(client, $"DELETE FROM {t} WHERE id = {Key}"));
        await RunAsync(client, "SET app.tenant = 'b'");
        Assert.Null(await RunAsync(client, read));
        await RunAsync(client, "RESET ROLE; SET default_transaction_read_only = on");
        Assert.Equal("25006", await StateOfAsync(client, $"DELETE FROM {t} WHERE id = {Key}"));
    }

    [Fact]
    public async Task Errors_are_those_of_the_home_and_a_value_may_widen_its_column()
    {
        string t = await cluster.TableAsync(", CHECK (n >= 0)");
        await using NpgsqlConnection client = await ConnectAsync(t);

        Assert.Equal("23505", await StateOfAsync(client, $"INSERT INTO {t} VALUES ({Key}, 1)"));
        Assert.Equal("23514", await StateOfAsync(client, $"UPDATE {t} SET n = -1 WHERE id = {Key}"));
        Assert.Equal("22012", await StateOfAsync(client, $"SELECT 1 / n FROM {t} WHERE id = {Key}"));
        await RunAsync(client, $"UPDATE {t} SET n = 5000000000 WHERE id = {Key}");
        Assert.Equal(5_000_000_000, await RunAsync(client, $"SELECT n FROM {t} WHERE id = {Key}"));
    }

    [Theory]
    [InlineData("ALTER TABLE {t} ADD CHECK (n < 5)", "23514")]
    [InlineData("REVOKE UPDATE ON {t} FROM writer_{t}", "42501")]
    [InlineData("ALTER TABLE {t} RENAME TO gone_{t}", "42P01")]
    [InlineData("CREATE FUNCTION f_{t}() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''no''; END'; CREATE TRIGGER no BEFORE UPDATE ON {t} FOR EACH ROW EXECUTE FUNCTION f_{t}()", "P0001")]
    public async Task What_was_acknowledged_at_the_home_holds_for_the_very_next_statement(string change, string state)
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync($"CREATE ROLE writer_{t}; GRANT SELECT, UPDATE ON {t} TO writer_{t}");
        await using NpgsqlConnection client = await ConnectAsync(t), admin = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(client, $"SET ROLE writer_{t}");
        await cluster.UntilDirectAsync(client, $"UPDATE {t} SET n = 1 WHERE id = {Key}");

        await RunAsync(admin, change.Replace("{t}", t));

        Assert.Equal(state, await StateOfAsync(client, $"UPDATE {t} SET n = 9 WHERE id = {Key}"));
    }

    [Theory]
    [InlineData("UPDATE {t} SET n = 1 WHERE id = {key}")]
    [InlineData("SELECT n FROM {t} WHERE id = {key} FOR SHARE")]
    [InlineData("SELECT n FROM {t} WHERE id = {key} FOR UPDATE; SAVEPOINT s; ROLLBACK TO s")]
    [InlineData("SELECT n FROM {t} FOR UPDATE; SAVEPOINT s; UPDATE {t} SET n = 1; ROLLBACK TO s")]
    [InlineData("SAVEPOINT s; SELECT n FROM {t} FOR UPDATE; SAVEPOINT r; ROLLBACK TO r")]
    [InlineData("SELECT n FROM {t} FOR NO KEY UPDATE; INSERT INTO {t} SELECT generate_series(1001, 1020)")]
    [InlineData("SELECT n FROM {t} WHERE id = {key} FOR UPDATE; PREPARE TRANSACTION '{t}'")]
    [InlineData("SELECT n FROM {t} FOR UPDATE; COMMENT ON TABLE sample IS '{t}'")]
    [InlineData("LOCK TABLE {t} IN SHARE MODE NOWAIT")]
    [InlineData("UPDATE {t} SET n = 1 WHERE id = {key}; PREPARE TRANSACTION '{t}'")]
    public async Task Locks_of_transactions_keep_direct_writers_waiting(string locking)
    {
        string t = await cluster.TableAsync(), write = $"UPDATE {t} SET n = 2 WHERE id = {Key}";
        await using NpgsqlConnection client = await ConnectAsync(t), holder = await cluster.Processes["i3"].OpenAsync();
        await RunAsync(client, "SET lock_timeout = 100");
        await cluster.UntilDirectAsync(client, write);

        await RunAsync(holder, "BEGIN; " + locking.Replace("{t}", t).Replace("{key}", $"{Key}"));

        Assert.Equal("55P03", await StateOfAsync(client, write));
        await RunAsync(holder, locking.Contains("PREPARE", StringComparison.Ordinal) ? $"COMMIT PREPARED '{t}'" : "COMMIT");
        await cluster.UntilDirectAsync(client, write);
    }

    [Theory]
    [InlineData("k varchar(6)", "'k{n}     '", "rpad('k{n}', 6)")]
    [InlineData("k varchar(6)", "'k{n}'", "'k{n}'")]
    [InlineData("k timestamp(0)", "'2024-01-01 00:00:{n}.6'", "'2024-01-01 00:00:{n}'::timestamp + interval '1 s'")]
    [InlineData("k int", "{n}.6", "{n} + 1")]
    [InlineData("k int GENERATED ALWAYS AS (v + 1) STORED", "DEFAULT", "{n} + 1")]
    public async Task A_row_is_put_where_its_stored_key_belongs(string column, string given, string stored)
    {
        string t = await cluster.TableAsync() + "_keys";
        await cluster.AtHomeAsync($"CREATE TABLE {t} (gone int, v int, {column}, PRIMARY KEY (v, k)) DISTRIBUTED BY (k); ALTER TABLE {t} DROP gone");
        await using NpgsqlConnection client = await cluster.Processes["i1"].OpenAsync();
        await cluster.Processes.UntilAsync($"{t} is spread", () => ClusterProcesses.IsSpreadAsync(client, t));
        for (int n = 10; n < 40; n++)
        {
            await RunAsync(client, $"INSERT INTO {t} (k, v) VALUES ({given.Replace("{n}", $"{n}")}, {n})");
        }

        await RunAsync(client, "BEGIN ISOLATION LEVEL SERIALIZABLE");
        for (int n = 10; n < 40; n++)
        {
            Assert.Equal(n, await RunAsync(client, $"SELECT v FROM {t} WHERE v = {n} AND k = {stored.Replace("{n}", $"{n}")}"));
        }
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task A_session_whose_role_was_dropped_can_reset_it(string instance)
    {
        string t = await cluster.TableAsync(), read = $"SELECT n FROM {t} WHERE id = {Key}";
        await cluster.AtHomeAsync($"CREATE ROLE reader_{t}; GRANT SELECT ON {t} TO reader_{t}");
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
        await RunAsync(client, $"SET ROLE reader_{t}");
        await cluster.UntilDirectAsync(client, read);

        await cluster.AtHomeAsync($"REVOKE SELECT ON {t} FROM reader_{t}; DROP ROLE reader_{t}");

        Assert.Equal("42704", await StateOfAsync(client, read));
        await RunAsync(client, "RESET ROLE");
        Assert.Equal(0, await RunAsync(client, read));
    }

    [Fact]
    public async Task Foreign_keys_hold()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync($"CREATE TABLE child_{t} (id bigint PRIMARY KEY REFERENCES {t}); INSERT INTO child_{t} VALUES ({Key})");
        await using NpgsqlConnection client = await ConnectAsync(t);
        await cluster.UntilDirectAsync(client, $"UPDATE {t} SET n = 1 WHERE id = {Key}");

        Assert.Equal("23503", await StateOfAsync(client, $"DELETE FROM {t} WHERE id = {Key}"));
        Assert.Equal("23503", await StateOfAsync(client, $"INSERT INTO child_{t} VALUES ({cluster.Keys[30]})"));
    }

    [Fact]
    public async Task No_increment_is_lost_among_direct_statements_transactions_and_changes_of_definitions()
    {
        const int each = 150;
        string t = await cluster.TableAsync(), add = $"UPDATE {t} SET n = n + 1 WHERE id = {Key}";
        await (await ConnectAsync(t)).DisposeAsync();
        (string Instance, string Sql)[] clients =
        [
            ("i1", add), ("i2", add), ("i3", add), ("i3", $"BEGIN; {add}; COMMIT"), ("i2", $"INSERT INTO {t} VALUES ({Key}, 1) ON CONFLICT (id) DO UPDATE SET n = {t}.n + 1"),
            ("i1", $"BEGIN; INSERT INTO {t} VALUES ({Key}, 1) ON CONFLICT (id) DO UPDATE SET n = {t}.n + 1; COMMIT"), ("i1", $"UPDATE {t} SET n = n + 1 WHERE id + 0 = {Key}"),
        ];

        await Task.WhenAll(clients.Append(("i1", $"COMMENT ON TABLE {t} IS 'x'")).Select(async client =>
        {
            await using NpgsqlConnection connection = await cluster.Processes[client.Item1].OpenAsync();
            for (int i = 0; i < (client.Item2.StartsWith('C') ? each / 10 : each); i++)
            {
                await RunAsync(connection, client.Item2);
            }
        }));

        Assert.Equal(clients.Length * each, await cluster.AtHomeAsync($"SELECT n FROM {t} WHERE id = {Key}"));
    }

    [Fact]
    public async Task Definitions_change_while_an_owner_with_a_lease_stands_still()
    {
        string t = await cluster.TableAsync(), read = $"SELECT n FROM {t} WHERE id = {Key}";
        await cluster.AtHomeAsync($"CREATE ROLE reader_{t}; GRANT SELECT ON {t} TO reader_{t}");
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync(), admin = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(client, $"SET ROLE reader_{t}");
        await cluster.UntilDirectAsync(client, read);
        await cluster.Processes["i2"].PauseAsync();
        Task<string> refused;
        try
        {
            await RunAsync(admin, $"REVOKE SELECT ON {t} FROM reader_{t}");
            refused = StateOfAsync(client, read);
        }
        finally
        {
            await cluster.Processes["i2"].ResumeAsync();
        }

        Assert.Equal("42501", await refused);

        // the next test needs the owner again
        await ScenarioCluster.PatientlyAsync(cluster.Processes["i1"], $"UPDATE {t} SET n = 1");
    }

    /// <summary>A client of i3 whose reads of the table are direct.</summary>
    private async Task<NpgsqlConnection> ConnectAsync(string table)
    {
        NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        await cluster.UntilDirectAsync(client, $"SELECT n FROM {table} WHERE id = {Key}");
        return client;
    }
}
