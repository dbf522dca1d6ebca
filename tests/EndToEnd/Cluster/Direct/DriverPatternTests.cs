using Xunit;
using static Picodata.EndToEnd.Cluster.RawRounds;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Blocks with portals, Flush messages and SET stay direct, and get the bytes that they get at the home.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "3")]
public sealed class DriverPatternTests(DirectCluster cluster)
{
    private static readonly byte[] Begin = Query("BEGIN"), Commit = Query("COMMIT"), ToHome = Query("SELECT FROM pg_am LIMIT 0");

    private static readonly string[] Settings =
    [
        "SET work_mem = '5MB'", "SET work_mem = '6MB'", "SET LOCAL work_mem = '7MB'", "SET extra_float_digits = -3", "RESET work_mem",
        "SET LOCAL extra_float_digits = -9", "SET app.a = 'set'", "SET LOCAL app.a = 'local'", "SELECT set_config('app.a', 'f', false)",
        "SET search_path = own_{t}, public", "SET search_path = public", "SET ROLE clerk_{t}", "SET ROLE NONE",
        "SET TimeZone = 'Asia/Tokyo'",
    ];

    private string t = "";

    private long Key => cluster.Keys[0];

    private string Read => RowsOf(Key);

    private byte[] Write => Query($"UPDATE public.{t} SET n = 1 WHERE id = {Key}");

    private byte[] State => Query(
        $"SELECT current_user, current_setting('work_mem'), current_setting('app.a'), 1 / 3::float8, n FROM {t} WHERE id = {Key}");

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task The_blocks_of_drivers_commit_without_the_home(string instance)
    {
        await CreateTablesAsync();
        string one = $"SELECT n FROM {t} WHERE id = {Key}", add = $"UPDATE {t} SET n = 2 WHERE id = {Key} RETURNING n";
        string padded = $"{add} /* {new string('x', 500)} */";
        byte[] first = [.. Fetch("", 1), .. Sync], other = Query(RowsOf(cluster.OtherKeys[0]));
        Dictionary<string, byte[][]> blocks = new()
        {
            ["asyncpg: fetchrow"] = [[.. Open("", one), .. first], [.. Open("", Read), .. first], [.. Open("", add), .. first]],
            ["asyncpg: a lock"] = [[.. Open("", $"{Read} FOR UPDATE"), .. first]],
            ["asyncpg: a function"] = [[.. Open("", $"SELECT touch_{t}() FROM {t} WHERE id = {Key}"), .. first]],
            ["asyncpg: no cache"] = [[.. Parse("", one), .. DescribeStatement, .. Flush], [.. Bind(""), .. Execute, .. Sync]],
            ["asyncpg: a cursor"] = [
                [.. Open("c", Read, isBinary: true), .. Sync], [.. Fetch("c", 4), .. Sync], [.. Fetch("c", 4), .. Sync]],
            ["JDBC: a fetch size"] = [
                [.. Open("c", Read), .. DescribePortal("c"), .. Fetch("c", 2), .. Sync], other, Write, [.. Fetch("c", 9), .. Sync],
                [.. ClosePortal("c"), .. Step(one), .. Sync]],
            ["JDBC: autosave"] = [[.. Step(one), .. Query("SAVEPOINT a"), .. Step(add), .. Sync], Query("RELEASE a")],
            ["JDBC: a long batch"] = [[.. Enumerable.Repeat(Step(padded), 300).SelectMany(step => step), .. Sync]],
            ["sqlx"] = [[.. Open("", Read), .. Fetch("", 1), .. ClosePortal(""), .. Sync]],
            ["a pipeline"] = [[.. Step(add), .. Flush], [.. Step(one), .. Step(add), .. Flush], Sync],
            ["pg-cursor"] = [
                [.. Open("c", Read), .. DescribePortal("c"), .. Flush], [.. Fetch("c", 4), .. Flush], [.. Fetch("c", 4), .. Flush],
                [.. ClosePortal("c"), .. Sync]],
        };
        if (instance != "i1")
        {
            // The session of the home's own client commits such a block itself.
            blocks["SET"] = [Query($"SET search_path = own_{t}, public"), State, Query("SET work_mem = '5MB'")];
        }

        foreach ((string name, byte[][] rounds) in blocks)
        {
            byte[][] all = [Begin, Write, .. rounds, Commit, State];
            List<string> expected = await TalkAsync("i1", "off", all);
            Assert.DoesNotContain(expected, answer => answer.Split(' ')[1] == "E");
            await cluster.Processes.UntilAsync($"the block of {name} is direct", async () =>
            {
                double before = await cluster.CountAsync("direct_blocks");
                Assert.Equal(expected, await TalkAsync(instance, "on", all));
                return await cluster.CountAsync("direct_blocks") > before;
            });
        }
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task Rows_and_messages_that_the_client_never_reaches_have_no_effect(string instance)
    {
        await CreateTablesAsync();
        byte[] calls = Query($"SELECT n FROM calls_{t} WHERE id = {Key}"), first = [.. Fetch("", 1), .. Sync];
        string Each(string column) => $"SELECT {column} FROM rows_{t} WHERE id = {Key} ORDER BY k";
        byte[] Large(string portal) => [.. Open(portal, Each("repeat('x', 9000)")), .. Fetch(portal, 1), .. Sync];
        byte[][][] blocks =
        [
            [Begin, Write, [.. Open("", Each($"touch_{t}()")), .. first], [.. Open("", Read), .. first], calls],
            [Begin, Write, [.. Open("c", $"SELECT touch_{t}()"), .. Sync], [.. ClosePortal("c"), .. Sync], calls],
            [Begin, Write, [.. Open("c", $"UPDATE calls_{t} SET n = 9 WHERE id = {Key} RETURNING n"), .. Sync], calls],
            [Begin, Write, [.. Open("", Each("1 / (3 - k)")), .. first], first, first],
            [Begin, Write, [.. Open("", Each("repeat('x', 30000)")), .. first], first],
            [Begin, Write, [.. Open("", Each("ROW(k, 'a')")), .. first], first],
            [[.. Step($"SELECT touch_{t}() FROM {t} WHERE id = {Key}"), .. Flush], [.. Step("SELECT 1 / 0"), .. Sync], calls],
            [[.. Step("SET work_mem = '5MB'"), .. Flush], [.. Step("SELECT 1 / 0"), .. Sync], State],
            [Begin, Write, [.. Step(Each("1 / (3 - k)")), .. Flush], [.. Step(Read), .. Flush], Sync, State],
            [Query("BEGIN; SET work_mem TO DEFAULT; SET LOCAL work_mem = '7MB'"), State],
            [[.. Parse("s", Read), .. Sync], Begin, Write, [.. Open("", Read), .. first], Query("DEALLOCATE s"), first],
            [Begin, Write, Large("a"), Large("b"), Large("c"), ToHome, [.. Fetch("a", 0), .. Fetch("c", 2), .. Sync]],
            [Query($"DECLARE c CURSOR WITH HOLD FOR {Read}"), [.. Open("c", Read), .. Sync], [.. ClosePortal("c"), .. Sync],
                Query("FETCH c")],
        ];
        foreach (byte[][] block in blocks)
        {
            byte[][] all = [.. block, Query("ROLLBACK")];
            Assert.Equal(await TalkAsync("i1", "off", all), await TalkAsync(instance, "on", all));
        }

        Assert.DoesNotContain("internal error in a direct statement", cluster.Processes.Logs(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task Generated_blocks_get_the_bytes_that_the_home_gives(string instance)
    {
        await CreateTablesAsync();
        double before = await cluster.CountAsync("direct_blocks");
        int commits = 0;
        for (int seed = 0; seed < 30; seed++)
        {
            var chance = new Random(seed);
            (string Text, byte[] Round)[] steps = [.. Enumerable.Range(0, 3).SelectMany(_ => Block(chance))];
            byte[][] rounds = [.. steps.Select(step => step.Round)];
            List<string> expected = await TalkAsync("i1", "off", rounds), actual = await TalkAsync(instance, "on", rounds);
            int same = expected.Zip(actual).TakeWhile(pair => pair.First == pair.Second).Count();
            Assert.True(
                expected.SequenceEqual(actual),
                $"seed {seed}: expected {expected.ElementAtOrDefault(same)}, got {actual.ElementAtOrDefault(same)}\n"
                    + string.Join('\n', steps.Select((step, number) => $"{number + 2} {step.Text}")));
            commits += expected.Count(answer => answer.EndsWith(" C COMMIT\0", StringComparison.Ordinal));
        }

        Assert.InRange(await cluster.CountAsync("direct_blocks") - before, commits / 20.0, commits);
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    public async Task A_prepared_statement_stays_direct_and_follows_the_search_path(string instance)
    {
        await CreateTablesAsync();
        await cluster.UntilMovedAsync($"own_{t}.{t}");
        byte[][] rounds =
        [
            [.. Parse("s", $"SELECT n FROM {t} WHERE id = {Key}"), .. Sync], ToHome, Query($"SET search_path = own_{t}"), ToHome,
            Begin, Write, [.. Bind("s"), .. Execute, .. Sync], Commit,
        ];
        await cluster.Processes.UntilAsync("the block is direct", async () =>
        {
            double before = await cluster.CountAsync("direct_blocks");
            Assert.EndsWith("5", (await TalkAsync(instance, "on", rounds)).Single(answer => answer.Split(' ')[1] == "D"));
            return await cluster.CountAsync("direct_blocks") > before;
        });
    }

    private IEnumerable<(string Text, byte[] Round)> Block(Random chance)
    {
        var opened = new List<string>();
        yield return ("BEGIN", [.. Begin, .. Write]);
        for (int steps = chance.Next(2, 10); steps > 0; steps--)
        {
            (string text, byte[] messages) = NextStep(chance, opened);
            bool flushes = chance.Next(3) == 0;
            yield return messages[0] == 'Q' ? (text, messages) : ($"{text}, flush: {flushes}", [.. messages, .. flushes ? Flush : Sync]);
        }

        yield return chance.Next(5) == 0 ? ("ROLLBACK", [.. Sync, .. Query("ROLLBACK")]) : ("COMMIT", [.. Sync, .. Commit]);
        yield return ("state", State);
    }

    private (string Text, byte[] Messages) NextStep(Random chance, List<string> opened)
    {
        (int rows, int kind) = (chance.Next(4), opened is [] ? chance.Next(16) : chance.Next(32));
        string known = opened is [] ? "" : opened[chance.Next(opened.Count)], setting = chance.GetItems(Settings, 1)[0].Replace("{t}", t);
        if (kind < 6)
        {
            string name = kind == 0 ? "" : $"p{opened.Count}", sql = RowsOf(chance.Next(3) == 0 ? cluster.OtherKeys[0] : Key);
            opened.AddRange(name.Length > 0 ? [name] : []);
            byte[] fetch = kind == 2 ? [] : Fetch(name, rows);
            return ($"open '{name}', kind {kind}, {rows} rows: {sql}", [.. Open(name, sql, isBinary: kind == 1), .. fetch]);
        }

        return kind switch
        {
            < 10 => (setting, Query(setting)),
            10 => ("state", State),
            11 => ("SAVEPOINT", Query("SAVEPOINT s")),
            12 => ("SAVEPOINT and write", [.. Query("SAVEPOINT s"), .. Write]),
            13 => ("ROLLBACK TO", Query("ROLLBACK TO s")),
            14 => ("error", [.. Query("SAVEPOINT e"), .. Query(Read.Replace("k / 3", "k / 0")), .. Query("ROLLBACK TO e")]),
            15 => ("to the home", ToHome),
            < 26 => ($"fetch {rows} of {known}", Fetch(known, rows)),
            26 => ($"describe {known}", DescribePortal(known)),
            27 => ($"close {known}", ClosePortal(known)),
            28 => ($"fetch {rows} of {known}, and read", [.. Fetch(known, rows), .. Step(Read)]),
            29 => ($"FETCH {known}", Query($"FETCH {known}")),
            30 => ($"open {known} again", [.. Open(known, Read), .. Fetch(known, 1)]),
            _ => ("RELEASE", Query("RELEASE s")),
        };
    }

    private string RowsOf(long key) => $"SELECT *, 'literal', k / 3::float8 FROM rows_{t} WHERE id = {key} ORDER BY k";

    private Task<List<string>> TalkAsync(string instance, string setting, byte[][] rounds) =>
        RawRounds.TalkAsync(cluster.Processes[instance], $"raw_{t}", setting, [Query("SET app.a = 'first'"), .. rounds]);

    private async Task CreateTablesAsync()
    {
        t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $$"""
            CREATE USER raw_{{t}} WITH PASSWORD 'Passw0rd' USING md5; CREATE ROLE clerk_{{t}}; GRANT clerk_{{t}} TO raw_{{t}};
            CREATE SCHEMA own_{{t}}; CREATE TYPE mood_{{t}} AS ENUM ('low', 'high');
            CREATE TABLE own_{{t}}.{{t}} (id bigint PRIMARY KEY, n int); INSERT INTO own_{{t}}.{{t}} SELECT id, 5 FROM {{t}};
            CREATE TABLE calls_{{t}} (id bigint PRIMARY KEY, n int); INSERT INTO calls_{{t}} VALUES ({{Key}}, 0);
            CREATE TABLE rows_{{t}} (
                id bigint, k int, a varchar(9), b numeric(5, 2), c timestamptz, d jsonb, e int[], f mood_{{t}}, g bytea,
                PRIMARY KEY (id, k)) DISTRIBUTED BY (id);
            INSERT INTO rows_{{t}} SELECT id, k, nullif('ü' || k, 'ü2'), k / 4.0, '2024-01-01', '{"a": 1}', ARRAY[k], 'high', 'x'
                FROM unnest(ARRAY[{{Key}}, {{cluster.OtherKeys[0]}}]) id, generate_series(1, 6) k;
            CREATE FUNCTION touch_{{t}}() RETURNS int LANGUAGE plpgsql
                AS 'BEGIN UPDATE calls_{{t}} SET n = n + 1 WHERE id = {{Key}}; RETURN 1; END';
            GRANT USAGE ON SCHEMA own_{{t}} TO clerk_{{t}};
            GRANT ALL ON {{t}}, own_{{t}}.{{t}}, calls_{{t}}, rows_{{t}} TO clerk_{{t}}; UPDATE {{t}} SET n = 1
            """);
        foreach (string table in (string[])[$"calls_{t}", $"rows_{t}"])
        {
            await cluster.UntilMovedAsync(table);
        }
    }
}
