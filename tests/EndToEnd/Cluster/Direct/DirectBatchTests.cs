using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;
using static Picodata.EndToEnd.Cluster.RawRounds;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A batch or a script runs at an owner as a whole, or is repeated at the home as a whole (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "3")]
public sealed class DirectBatchTests(DirectCluster cluster)
{
    private long Key => cluster.Keys[0];

    private long Other => cluster.OtherKeys[0];

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task Batches_and_scripts_run_without_the_home(string instance)
    {
        string t = await TablesAsync();
        await cluster.AtHomeAsync($"ALTER SEQUENCE log_{t}_id_seq CACHE 100");
        string transfer = $"UPDATE {t} SET n = n - 1 WHERE id = {Key}; UPDATE {t} SET n = n + 1 WHERE id = {Other}";
        string inserts = string.Join(';', Enumerable.Repeat($"INSERT INTO log_{t} VALUES ({Key})", 20));
        string[] rounds =
        [
            transfer,
            $"BEGIN; SET LOCAL lock_timeout = 900; SAVEPOINT s; {transfer}; RELEASE s; SHOW lock_timeout; COMMIT",
            $"BEGIN; {transfer}; ROLLBACK",
            $"{inserts}; SELECT currval('log_{t}_id_seq')",
        ];
        int[] runs = new int[rounds.Length];
        foreach ((int number, string round) in rounds.Index())
        {
            await cluster.Processes.UntilAsync($"round {number} is direct as a batch and as a script", async () =>
            {
                runs[number] += 2;
                return await IsDirectAsync(instance, t, Batch(round.Split(';'))) & await IsDirectAsync(instance, t, Query(round));
            });
        }

        Assert.Equal(
            $"{-runs[0] - runs[1]} {runs[0] + runs[1]} {20 * runs[3]}",
            await cluster.AtHomeAsync($"SELECT concat_ws(' ', min(n), max(n), (SELECT count(*) FROM log_{t})) FROM {t}"));
    }

    [Theory]
    [InlineData("SELECT pg_backend_pid()", 1)]
    [InlineData("COMMIT; SELECT pg_backend_pid()", 1)]
    [InlineData("COMMIT; UPDATE {t} SET n = n + 1 WHERE id = {key}", 2)]
    [InlineData("ROLLBACK; SET LOCAL work_mem = '8MB'", 0)]
    [InlineData("BEGIN; UPDATE {t} SET n = n + 1 WHERE id = {key}; COMMIT", 2)]
    [InlineData("SELECT 1 / 0 FROM {t} WHERE id = {key}", 0)]
    public async Task A_batch_takes_effect_once_whatever_follows_its_write(string rest, int added)
    {
        string t = await TablesAsync();
        string script = $"UPDATE {t} SET n = n + 1 WHERE id = {Key}; {rest.Replace("{t}", t).Replace("{key}", $"{Key}")}";
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        await cluster.UntilDirectAsync(client, $"SELECT n FROM {t} WHERE id = {Key}");

        await Outcome.OfAsync(client, script);

        Assert.Equal(added, await RunAsync(client, $"SELECT n FROM {t} WHERE id = {Key}"));
    }

    [Theory]
    [InlineData("i1", 1)]
    [InlineData("i2", 2)]
    [InlineData("i3", 3)]
    public async Task Generated_rounds_get_the_bytes_that_the_home_gives(string instance, int seed)
    {
        string t = await TablesAsync();
        (var chance, double before) = (new Random(seed), await cluster.CountAsync());
        for (int connection = 0; connection < 12; connection++)
        {
            byte[][] rounds =
            [
                Query("SET app.a = 'start'"),
                [.. Parse("add", $"UPDATE {t} SET n = n + 1 WHERE id = $1 RETURNING n"), .. Parse("begin", "BEGIN"), .. Sync],
                .. Enumerable.Range(0, 14).Select(_ => Round(chance, t)),
                Query("COMMIT"),
                Query($"SELECT (SELECT sum(n * id) FROM {t}), (SELECT sum(k) FROM log_{t}), current_setting('app.a')"),
                Query($"UPDATE {t} SET n = 0; DELETE FROM log_{t}"),
            ];

            Assert.Equal(
                await TalkAsync(cluster.Processes[instance], $"raw_{t}", "off", rounds),
                await TalkAsync(cluster.Processes[instance], $"raw_{t}", "on", rounds));
        }

        Assert.InRange(await cluster.CountAsync() - before, 10, 2000);
    }

    private static byte[] Step(string sql) => [.. Parse("", sql), .. Bind(""), .. Describe, .. Execute];

    private static byte[] Batch(IEnumerable<string> statements) => [.. statements.SelectMany(Step), .. Sync];

    private byte[] Round(Random chance, string t)
    {
        IEnumerable<int> steps = Enumerable.Range(0, chance.Next(1, 4));
        return chance.Next(3) == 0
            ? Query(string.Join(';', steps.Select(_ => Statement(chance, t))))
            : [.. steps.SelectMany(_ => Messages(chance, t)), .. Sync];
    }

    private byte[] Messages(Random chance, string t) => chance.Next(20) switch
    {
        < 3 => [.. Bind("add", $"{AnyKey(chance)}"), .. Execute],
        < 4 => [.. Bind("begin"), .. Execute],
        < 5 => [.. Parse("", $"SELECT n FROM {t} WHERE id = $1"), .. DescribeStatement, .. Bind("", $"{Key}"), .. Execute,
            .. Bind("", $"{Other}"), .. Message('E', Text(""), Int32(chance.Next(3)))],
        _ => Step(Statement(chance, t)),
    };

    private long AnyKey(Random chance) => chance.Next(20) switch { 0 => cluster.HomeKey, < 7 => Other, < 12 => cluster.Keys[1], _ => Key };

    private string Statement(Random chance, string t)
    {
        (long key, int number) = (AnyKey(chance), chance.Next(1, 100));
        return chance.Next(60) switch
        {
            < 5 => "BEGIN",
            < 11 => "COMMIT",
            < 14 => "ROLLBACK",
            < 17 => $"SAVEPOINT s{number % 2}",
            < 18 => $"RELEASE s{number % 2}",
            < 20 => $"ROLLBACK TO s{number % 2}",
            < 23 => $"SET LOCAL app.a = '{number}'",
            < 24 => "SHOW app.a",
            < 25 => $"SET app.a = 'kept {number}'",
            < 27 => $"SELECT set_config('app.a', (n + {number})::text, true) FROM {t} WHERE id = {key}",
            < 34 => $"SELECT n, current_setting('app.a') FROM {t} WHERE id = {key}",
            < 42 => $"UPDATE {t} SET n = n + {number} WHERE id = {key} RETURNING n",
            < 47 => $"INSERT INTO log_{t} VALUES ({key})",
            < 48 => $"SELECT 1 / (n % 2) FROM {t} WHERE id = {key}",
            < 49 => "BEGIN READ ONLY",
            < 51 => $"INSERT INTO {t} VALUES ({key})",
            < 52 => $"INSERT INTO log_{t} VALUES ({cluster.Keys[20]})",
            < 55 => $"CALL try_{t}({key}, {AnyKey(chance)})",
            < 57 => $"SAVEPOINT s{number % 2}",
            < 59 => $"ROLLBACK TO s{number % 2}",
            _ => "SELECT 1",
        };
    }

    private async Task<bool> IsDirectAsync(string instance, string t, byte[] round)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await RawClient.ConnectAsync(cluster.Processes[instance], limit.Token);
        await client.LogInAsync($"raw_{t}", "Passw0rd", limit.Token);
        string name = $"c{Guid.NewGuid():N}";
        await AskAsync(client, Query($"SET application_name = {name}"), limit.Token);
        Assert.DoesNotContain("ERROR", await AskAsync(client, round, limit.Token));
        return await cluster.AtHomeAsync(
            $"SELECT count(*) FROM pg_stat_activity JOIN _pico_direct_session USING (pid) WHERE application_name = '{name}'") is 1L;
    }

    /// <summary>A table with rows at all replicasets, a log with a serial column, a user who owns both, and a procedure.</summary>
    private async Task<string> TablesAsync()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            INSERT INTO {t} VALUES ({Other}), ({cluster.HomeKey});
            CREATE TABLE log_{t} (k bigint REFERENCES {t}, id serial, PRIMARY KEY (k, id)) DISTRIBUTED BY (k);
            CREATE PROCEDURE try_{t}(a bigint, b bigint) LANGUAGE plpgsql AS $$
            BEGIN
                UPDATE {t} SET n = n + 1 WHERE id = a;
                UPDATE {t} SET n = n + 2 / (n % 2) WHERE id = b;
            EXCEPTION WHEN division_by_zero THEN
                RAISE NOTICE 'even';
                UPDATE {t} SET n = n + 3 / (n % 3) WHERE id = b;
            END $$;
            CREATE USER raw_{t} WITH PASSWORD 'Passw0rd' USING md5;
            ALTER TABLE {t} OWNER TO raw_{t};
            ALTER TABLE log_{t} OWNER TO raw_{t}
            """);
        await cluster.UntilMovedAsync($"log_{t}");
        return t;
    }
}
