using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;
using static Picodata.EndToEnd.Cluster.RawRounds;

namespace Picodata.EndToEnd.Cluster;

/// <summary>What pools and frameworks send around each request changes the session without the home (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "3")]
public sealed class SessionCommandTests(DirectCluster cluster)
{
    private static readonly string[] Statements =
    [
        "SET app.a = 'x'", "SET app.a = 'y'", "RESET app.a", "SELECT set_config('app.b', 'z', false)", "SET LOCAL app.a = 'local'",
        "SET search_path = own_{t}, public", "SET LOCAL search_path = own_{t}", "RESET search_path", "SET extra_float_digits = 0",
        "SET ROLE clerk_{t}", "SET LOCAL ROLE clerk_{t}", "RESET ROLE", "SET ROLE admin", "SET SESSION AUTHORIZATION DEFAULT",
        "SET TimeZone = 'UTC'", "SET TimeZone = 'Asia/Tokyo'", "SET application_name = ''", "SET application_name = 'till'",
        "SET lock_timeout = 'wrong'", "SET default_transaction_read_only = on", "SET default_transaction_isolation = 'serializable'",
        "DISCARD ALL", "DISCARD SEQUENCES", "DISCARD TEMP", "RESET ALL", "DEALLOCATE ALL", "CLOSE ALL", "UNLISTEN *", "",
        "SELECT pg_advisory_unlock_all(); CLOSE ALL; UNLISTEN *; RESET ALL", "SET app.a = 'undone'; SELECT 1 / length('')",
        "SET LOCAL app.a = 'first'; SET app.b = 'second'", "SELECT pg_advisory_lock(7)", "SELECT pg_advisory_unlock(7)",
        "SELECT nextval('public.s_{t}') > 0", "SELECT currval('public.s_{t}') = lastval()",
        "DISCARD SEQUENCES; SELECT nextval('public.s_{t}') > 0", "SELECT nextval('public.s_{t}') > 0; DISCARD SEQUENCES",
        "BEGIN", "COMMIT", "COMMIT", "ROLLBACK", "SHOW app.a", "SHOW search_path", "SELECT n FROM {t} WHERE id = {key}",
        "SELECT n FROM only_{t} WHERE id = {key}", "SELECT {state}", "SELECT {state}", "SELECT {state}, count(*) > 0 FROM pg_am",
        "SELECT name, setting, source FROM pg_settings WHERE name IN ('search_path', 'extra_float_digits') ORDER BY 1",
        "SELECT name, statement FROM pg_prepared_statements ORDER BY 1",
        "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL REPEATABLE READ", "SHOW transaction_isolation",
        "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE", "SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY",
        "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ", "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; SHOW transaction_isolation",
        "SET app.a = 'undone'; ROLLBACK", "SET app.a = 'kept'; COMMIT; SET app.b = 'too'", "SAVEPOINT s", "ROLLBACK TO s", "NOTIFY news",
        "SET LOCAL search_path = own_{t}; SELECT n FROM {t} WHERE id = {key}",
        "SET search_path = public; SELECT n FROM {t} WHERE id = {key}",
        "SET search_path = own_{t}; SELECT n FROM only_{t} WHERE id = {key}", "FETCH c", "CLOSE c", "DROP TABLE IF EXISTS absent",
        "DECLARE c CURSOR WITH HOLD FOR SELECT 1", "EXECUTE p", "SET CONSTRAINTS ALL DEFERRED", "DO $$ BEGIN PERFORM 1; END $$",
        "SHOW is_superuser; SHOW port; SHOW max_connections; SHOW lc_collate; SHOW in_hot_standby", "SELECT version(), pg_is_in_recovery()",
        "SET server_version = 1", "SET sql_dialect = postgresql", "SELECT 1e3, n FROM {t} WHERE id = {key}",
    ];

    /// <summary>A client of the home runs all these commands in its own session.</summary>
    [Theory]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task Generated_sessions_get_the_bytes_that_they_get_at_the_home(string instance)
    {
        string t = await TablesAsync();
        double before = await cluster.CountAsync();
        for (int seed = 0; seed < 25; seed++)
        {
            var chance = new Random(seed);
            (string Text, byte[] Round)[] rounds = [.. Enumerable.Range(0, 60).Select(_ => NextRound(chance, t))];
            List<string> expected = await TalkAsync("i1"), actual = await TalkAsync(instance);
            int same = expected.Zip(actual).TakeWhile(pair => pair.First == pair.Second).Count();
            Assert.True(
                expected.SequenceEqual(actual),
                $"seed {seed}: expected {expected.ElementAtOrDefault(same)}, got {actual.ElementAtOrDefault(same)}\n"
                    + string.Join('\n', rounds.Select((round, number) => $"{number + 1} {round.Text}")));

            Task<List<string>> TalkAsync(string at) => RawRounds.TalkAsync(
                cluster.Processes[at], $"raw_{t}", "on", [.. rounds.Select(round => round.Round), Query("ROLLBACK"), Query("DISCARD ALL")]);
        }

        Assert.True(await cluster.CountAsync() > before);
    }

    [Fact]
    public async Task Rare_rounds_get_the_bytes_that_they_get_at_the_home()
    {
        string t = await TablesAsync(), read = Text("SELECT '2020-01-01 00:00'::timestamptz, 'a\\\\b' FROM {t} WHERE id = {key}", t);
        byte[] again = [.. Bind(""), .. Execute, .. Sync];
        byte[][] rounds =
        [
            Batch("DEALLOCATE ALL; SELECT 1"), again,
            [.. Parse("c", "COMMIT"), .. Sync],
            [.. Batch($"BEGIN; SET LOCAL TimeZone = 'Asia/Tokyo'; {read}")[..^Sync.Length], .. Bind("c"), .. Execute, .. Sync], again,
            [
                .. Batch("BEGIN; SET LOCAL standard_conforming_strings = off")[..^Sync.Length], .. Parse("s", read), .. Bind("s"),
                .. Execute, .. Bind("c"), .. Execute, .. Sync,
            ],
            [.. Bind("s"), .. Execute, .. Sync],
            Query("DEALLOCATE s\0junk"), Query("DEALLOCATE s"),
        ];

        Assert.Equal(
            await TalkAsync(cluster.Processes["i1"], $"raw_{t}", "off", rounds),
            await TalkAsync(cluster.Processes["i2"], $"raw_{t}", "on", rounds));
    }

    /// <summary>The requests are those of Npgsql's pool, without and with prepared statements, of asyncpg's, and of applications.</summary>
    [Theory]
    [InlineData("DISCARD ALL|{read}")]
    [InlineData("SET SESSION AUTHORIZATION DEFAULT|RESET ALL|CLOSE ALL|UNLISTEN *|SELECT pg_advisory_unlock_all()|DISCARD SEQUENCES|"
        + "DISCARD TEMP|{read}")]
    [InlineData("{read}|SELECT pg_advisory_unlock_all(); CLOSE ALL; UNLISTEN *; RESET ALL")]
    [InlineData("SELECT 1||SET TimeZone = 'UTC'|{read}")]
    [InlineData("SET search_path = own_{t}|SELECT n FROM only_{t} WHERE id = {key}|RESET search_path")]
    [InlineData("SELECT set_config('app.a', 'x', false)|SET ROLE clerk_{t}|{read}|RESET ROLE")]
    [InlineData("BEGIN|SET LOCAL ROLE clerk_{t}|SET LOCAL search_path = own_{t}|SELECT n FROM only_{t} WHERE id = {key}|COMMIT")]
    [InlineData("BEGIN|SELECT nextval('s_{t}'), n FROM {t} WHERE id = {key}|SELECT currval('s_{t}'), lastval()|COMMIT")]
    [InlineData("SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL REPEATABLE READ|{read}|"
        + "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL READ COMMITTED")]
    [InlineData("{read}|ROLLBACK|COMMIT")]
    [InlineData("SHOW server_version|SELECT version(), pg_is_in_recovery()|{read}")]
    [InlineData("SET search_path = own_{t}; SELECT n FROM only_{t} WHERE id = {key}|RESET search_path")]
    [InlineData("BEGIN; SET LOCAL search_path = own_{t}; SELECT n FROM only_{t} WHERE id = {key}|COMMIT")]
    public async Task A_request_does_not_need_the_home(string request)
    {
        string t = await TablesAsync();
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await ConnectAsync(t, limit.Token);
        await cluster.Processes.UntilAsync("the home hears of no statement", async () =>
        {
            double before = await cluster.CountAtHomeAsync();
            foreach (string sql in Text(request, t).Split('|'))
            {
                Assert.Matches("^12[^E]", await AskAsync(client, Batch(sql), limit.Token));
            }

            return await cluster.CountAtHomeAsync() == before;
        });
    }

    /// <summary>PHP's PDO and Rust's tokio-postgres prepare each statement under a new name, and give it up after one run.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Statements_that_are_prepared_for_one_run_do_not_need_the_home(bool deallocates)
    {
        string t = await TablesAsync();
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await ConnectAsync(t, limit.Token);
        await cluster.Processes.UntilAsync("the home hears of no statement", async () =>
        {
            double before = await cluster.CountAtHomeAsync();
            for (int i = 0; i < 600; i++)
            {
                await AskAsync(client, Query(i % 2 == 0 ? "BEGIN" : "COMMIT"), limit.Token);
                Assert.Equal("1", await AskAsync(client, [.. Parse($"s{i}", Text("{read}", t)), .. Sync], limit.Token));
                Assert.Matches("^2D", await AskAsync(client, [.. Bind($"s{i}"), .. Execute, .. Sync], limit.Token));
                Assert.Equal(
                    deallocates ? "CDEALLOCATE\0" : "3",
                    await AskAsync(client, deallocates ? Query($"DEALLOCATE s{i}") : [.. Close($"s{i}"), .. Sync], limit.Token));
            }

            return await cluster.CountAtHomeAsync() == before;
        });
    }

    /// <summary>Postgrex closes the unnamed statement after each run.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("s")]
    public async Task Commands_that_are_described_before_they_run_do_not_need_the_home(string name)
    {
        string t = await TablesAsync();
        await cluster.AtHomeAsync(
            Text("CREATE PROCEDURE p_{t}(OUT found int) LANGUAGE plpgsql AS $$ BEGIN found := ({read}); END $$", t));
        await cluster.AtHomeAsync($"GRANT EXECUTE ON PROCEDURE p_{t} TO clerk_{t}");
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await ConnectAsync(t, limit.Token);
        await cluster.Processes.UntilAsync("the home hears of no statement", async () =>
        {
            double before = await cluster.CountAtHomeAsync();
            foreach (string sql in Text("BEGIN|SET LOCAL lock_timeout = 900|SAVEPOINT s|{read}|CALL p_{t}(NULL)|COMMIT", t).Split('|'))
            {
                byte[] describe = [.. Parse(name, sql), .. Message('D', RawRounds.Text($"S{name}")), .. Sync];
                Assert.Matches("^1t", await AskAsync(client, describe, limit.Token));
                byte[] run = [.. Bind(name), .. Execute];
                Assert.Matches("^2[^E]", await AskAsync(client, [.. run, .. name == "" ? Close("") : [], .. Sync], limit.Token));
                Assert.Equal("3", await AskAsync(client, [.. Close(name), .. Sync], limit.Token));
            }

            return await cluster.CountAtHomeAsync() == before;
        });
    }

    [Fact]
    public async Task A_query_whose_text_the_dialect_rewrites_does_not_need_the_home()
    {
        string t = await TablesAsync(), sql = Text($"SELECT 1e-05 AS {new string('a', 70)} FROM {{t}} WHERE id = {{key}}", t);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await ConnectAsync(t, limit.Token);
        await AskAsync(client, Query("SET sql_dialect = postgresql"), limit.Token);
        await cluster.Processes.UntilAsync("the home hears of no statement", async () =>
        {
            double before = await cluster.CountAtHomeAsync();
            Assert.Single((await AskAsync(client, Query(sql), limit.Token)).Split("will be truncated")[1..]);
            return await cluster.CountAtHomeAsync() == before;
        });
    }

    /// <summary>ActiveRecord keeps a thousand.</summary>
    [Fact]
    public async Task A_session_with_many_prepared_statements_does_not_need_the_home()
    {
        string t = await TablesAsync();
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await ConnectAsync(t, limit.Token);
        await AskAsync(client, [.. Enumerable.Range(0, 1000).SelectMany(i => Parse($"s{i}", Text("{read}", t))), .. Sync], limit.Token);
        await cluster.Processes.UntilAsync("the home hears of no statement", async () =>
        {
            double before = await cluster.CountAtHomeAsync();
            Assert.Matches("^2D", await AskAsync(client, [.. Bind("s999"), .. Execute, .. Sync], limit.Token));
            await AskAsync(client, Query("SELECT 1"), limit.Token);
            return await cluster.CountAtHomeAsync() == before;
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_statement_outlives_a_time_in_which_the_home_cannot_prepare_it(bool isRunBySql)
    {
        string t = await TablesAsync();
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await ConnectAsync(t, limit.Token);
        byte[] run = isRunBySql ? Query("EXECUTE s") : [.. Bind("s"), .. Execute, .. Sync];
        await AskAsync(client, Query($"SET search_path = own_{t}"), limit.Token);
        await AskAsync(client, [.. Parse("s", Text("SELECT n FROM only_{t} WHERE id = {key}", t)), .. Sync], limit.Token);

        await AskAsync(client, Query("RESET search_path"), limit.Token);
        Assert.Matches("^E.*42P01", await AskAsync(client, run, limit.Token));

        await AskAsync(client, Query($"SET search_path = own_{t}"), limit.Token);
        Assert.Matches(isRunBySql ? "(?s)^T.*D.*2C" : "^2D.*2C", await AskAsync(client, run, limit.Token));
    }

    /// <summary>An ORM names every column of every joined table.</summary>
    [Theory]
    [InlineData("", 15_000)]
    [InlineData("s", 60_000)]
    public async Task A_long_statement_does_not_need_the_home(string name, int length)
    {
        string t = await TablesAsync(), sql = Text($"{{read}} -- {new string('x', length)}", t);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await ConnectAsync(t, limit.Token);
        await AskAsync(client, [.. Parse("s", sql), .. Sync], limit.Token);
        byte[] run = name.Length == 0 ? Unnamed(sql) : [.. Bind(name), .. Execute, .. Sync];
        await cluster.Processes.UntilAsync("the home hears of no statement", async () =>
        {
            double before = await cluster.CountAtHomeAsync();
            Assert.Matches("^1?2D", await AskAsync(client, run, limit.Token));
            return await cluster.CountAtHomeAsync() == before;
        });
    }

    /// <summary>Its request would exceed a frame, and the stream that all clients share would be closed.</summary>
    [Fact]
    public async Task A_batch_of_many_long_prepared_statements_is_answered()
    {
        string t = await TablesAsync();
        await cluster.AtHomeAsync($"GRANT UPDATE ON {t} TO clerk_{t}");
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await RawClient.ConnectAsync(cluster.Processes["i3"], limit.Token);
        await client.LogInAsync($"raw_{t}", "Passw0rd", limit.Token);
        string[] names = [.. Enumerable.Range(0, 300).Select(number => $"s{number}")];
        string sql = Text($"UPDATE {{t}} SET n = n + 1 WHERE id = {{key}} -- {new string('x', 4000)}", t);
        await AskAsync(client, [.. names.SelectMany(name => Parse(name, sql)), .. Sync], limit.Token);
        await cluster.Processes.UntilAsync("statements are direct", async () =>
        {
            double before = await cluster.CountAsync();
            await AskAsync(client, Query(Text("{read}", t)), limit.Token);
            return await cluster.CountAsync() > before;
        });

        await AskAsync(client, [.. names.SelectMany(name => Bind(name).Concat(Execute)), .. Sync], limit.Token);

        Assert.Equal(300L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task A_session_is_direct_again_after_a_table_was_dropped_at_its_commit()
    {
        string t = await TablesAsync();
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await RunAsync(client, "BEGIN; CREATE TEMP TABLE scratch (id serial PRIMARY KEY) ON COMMIT DROP; COMMIT");
        await cluster.Processes.UntilAsync("the home hears of no statement", async () =>
        {
            double before = await cluster.CountAtHomeAsync();
            await RunAsync(client, Text("{read}", t));
            return await cluster.CountAtHomeAsync() == before;
        });
    }

    [Fact]
    public async Task The_pool_of_Npgsql_resets_its_connection_and_keeps_the_next_statement_direct()
    {
        string t = await TablesAsync();
        await using var pool = NpgsqlDataSource.Create($"{cluster.Processes["i2"].ConnectionString};Pooling=true;Maximum Pool Size=1");
        await cluster.Processes.UntilAsync("the home hears of no statement", async () =>
        {
            await UseAsync("SET app.a = 'x'");
            double before = await cluster.CountAtHomeAsync();
            Assert.Equal("", await UseAsync($"SELECT current_setting('app.a') FROM {t} WHERE id = {cluster.Keys[0]}"));
            return await cluster.CountAtHomeAsync() == before;
        });

        async Task<object?> UseAsync(string sql)
        {
            await using NpgsqlConnection client = await pool.OpenConnectionAsync();
            return await RunAsync(client, sql);
        }
    }

    [Theory]
    [InlineData("SET ROLE clerk_{t}")]
    [InlineData("BEGIN; SET LOCAL ROLE clerk_{t}")]
    public async Task A_role_cannot_be_taken_after_its_revocation(string take)
    {
        string t = await TablesAsync();
        await using var client = new NpgsqlConnection($"{cluster.Processes["i3"].ConnectionString};Username=raw_{t};Password=Passw0rd");
        await client.OpenAsync();
        for (int i = 0; i < 20; i++)
        {
            await cluster.AtHomeAsync($"GRANT clerk_{t} TO raw_{t}");
            await RunAsync(client, Text(take, t));
            await RunAsync(client, "ROLLBACK; RESET ROLE");
            await cluster.AtHomeAsync($"REVOKE clerk_{t} FROM raw_{t}");
            Assert.Equal("42501", await StateOfAsync(client, Text(take, t)));
            await RunAsync(client, "ROLLBACK");
        }
    }

    private static byte[] Close(string name) => Message('C', RawRounds.Text($"S{name}"));

    private static byte[] Unnamed(string sql) => [.. Parse("", sql), .. Bind(""), .. Execute, .. Sync];

    private static byte[] Batch(string sql) => [.. sql.Split(';').SelectMany(one => Unnamed(one)[..^Sync.Length]), .. Sync];

    private (string Text, byte[] Round) NextRound(Random chance, string t)
    {
        string sql = Text(chance.GetItems(Statements, 1)[0], t), read = Text("SELECT n, {state} FROM {t} WHERE id = {key}", t);
        (string name, string named) = (chance.GetItems(["p", "q"], 1)[0], chance.Next(2) == 0 ? read : sql);
        byte[] run = [.. Bind(name), .. Execute, .. Sync];
        return chance.Next(25) switch
        {
            0 => ($"Parse {name}: {named}", [.. Parse(name, named), .. Sync]),
            1 => ($"Parse and Describe {name}: {named}", [.. Parse(name, named), .. Message('D', RawRounds.Text($"S{name}")), .. Sync]),
            2 => ($"Close, Parse and run {name}: {named}", [.. Close(name), .. Parse(name, named), .. run]),
            3 => ($"Close {name}", [.. Close(name), .. Sync]),
            4 => ($"DEALLOCATE {name}", Query($"DEALLOCATE {name}")),
            < 9 => ($"run {name}", run),
            9 => ($"described: {sql}", [.. Described(sql), .. Bind(""), .. Execute, .. Sync]),
            < 15 => ($"unnamed: {sql}", Unnamed(sql)),
            22 => ($"unnamed and closed: {sql}", [.. Unnamed(sql)[..^Sync.Length], .. Close(""), .. Sync]),
            23 => ("run the unnamed statement", [.. Bind(""), .. Execute, .. Sync]),
            24 => ($"batch: {sql}", Batch(sql.Contains('$') ? read : sql)),
            _ => (sql, Query(sql)),
        };
    }

    private async Task<RawClient> ConnectAsync(string t, CancellationToken cancel)
    {
        RawClient client = await RawClient.ConnectAsync(cluster.Processes["i2"], cancel);
        await client.LogInAsync($"raw_{t}", "Passw0rd", cancel);
        return client;
    }

    private string Text(string sql, string t) => sql
        .Replace("{state}", "current_user, current_setting('app.a', true), current_setting('app.b', true), 1 / 3::float8")
        .Replace("{read}", "SELECT n FROM {t} WHERE id = {key}").Replace("{t}", t).Replace("{key}", $"{cluster.Keys[0]}");

    private async Task<string> TablesAsync()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            CREATE USER raw_{t} WITH PASSWORD 'Passw0rd' USING md5; CREATE ROLE clerk_{t}; GRANT clerk_{t} TO raw_{t};
            CREATE SCHEMA own_{t}; CREATE SEQUENCE s_{t};
            CREATE TABLE own_{t}.{t} (id bigint PRIMARY KEY, n int); INSERT INTO own_{t}.{t} SELECT id, 1 FROM {t};
            CREATE TABLE own_{t}.only_{t} (id bigint PRIMARY KEY, n int); INSERT INTO own_{t}.only_{t} SELECT id, 2 FROM {t};
            GRANT USAGE ON SCHEMA own_{t} TO clerk_{t}; GRANT ALL ON SEQUENCE s_{t} TO clerk_{t};
            GRANT SELECT ON {t}, own_{t}.{t}, own_{t}.only_{t} TO clerk_{t}
            """);
        return t;
    }
}
