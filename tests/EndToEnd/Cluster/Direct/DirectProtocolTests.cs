using System.Text;
using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.RawRounds;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A session gets the same bytes with direct statements as without them, whatever messages stand around these.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class DirectProtocolTests(DirectCluster cluster)
{
    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task The_bytes_are_the_same(string instance)
    {
        string t = await cluster.TableAsync(", note text"), key = $"{cluster.Keys[0]}", read = $"SELECT n, note FROM {t} WHERE id = $1";
        await cluster.AtHomeAsync($"CREATE USER raw_{t} WITH PASSWORD 'Passw0rd' USING md5; ALTER TABLE {t} OWNER TO raw_{t}");
        byte[] simple = Query($"SELECT n, note FROM {t} WHERE id = {key}");
        (bool IsDirect, byte[] Round)[] rounds =
        [
            (true, simple),
            (true, Query($"UPDATE {t} SET note = 'ü' WHERE id = {key}")),
            (true, Query($"WITH own AS (SELECT n::float8 FROM {t} WHERE id = {key}::bigint FOR UPDATE) SELECT * FROM own ORDER BY 1")),
            (true, Query($"MERGE INTO {t} USING (VALUES ({key})) s (k) ON id = k WHEN MATCHED THEN UPDATE SET n = 0")),
            (true, [.. Parse("", read), .. Bind("", key), .. Describe, .. Execute, .. Sync]),
            (false, [.. Message('D', Text("S")), .. Bind("", key, isBinary: true), .. Execute, .. Sync]),
            (true, [.. Parse("", $"UPDATE {t} SET n = 3 WHERE id = $1"), .. Bind("", key), .. Describe, .. Message('E', Text(""), Int32(1)), .. Sync]),
            (true, simple),
            (false, [.. Bind("", key), .. Execute, .. Sync]),
            (false, Described(read)),
            (true, [.. Bind("", key, isBinary: true), .. Execute, .. Sync, .. Bind("", key), .. Execute, .. Sync]),
            (false, [.. DescribeStatement, .. Bind("", key), .. Execute, .. Sync]),
            (false, [.. Described(read), .. Bind("", "no number"), .. Execute, .. Sync, .. Bind("", key), .. Execute, .. Sync]),
            (false, [.. Described(read), .. Described("SELECT wrong"), .. Bind("", key), .. Execute, .. Sync]),
            (false, [.. Described(read), .. simple, .. Bind("", key), .. Execute, .. Sync]),
            (false, [.. Described(read), .. Query("SELECT FROM pg_am"), .. Bind("", key), .. Execute, .. Sync]),
            (false, [.. Described($"SELECT count(*) FROM {t} WHERE id <> $1"), .. Bind("", key), .. Execute, .. Sync]),
            (false, [.. Parse("s", read), .. Sync]),
            (true, [.. Bind("s", key, isBinary: true), .. Describe, .. Execute, .. Sync]),
            (true, [.. Bind("s", key), .. Execute, .. Sync, .. simple, .. Bind("s", key), .. Execute, .. Sync]),
            (false, [.. simple, .. Query("BEGIN"), .. Query($"DELETE FROM {t} WHERE id = {key}"), .. simple, .. Query("ROLLBACK"), .. simple]),
            (true, [.. Bind("s", key), .. Message('E', Text(""), Int32(1)), .. Sync]),
            (false, [.. Bind("s", "no number"), .. Execute, .. Sync]),
            (false, [.. Query($"COPY {t} (id) FROM STDIN"), .. Message('d', "x\n"u8.ToArray()), .. Message('c')]),
            (false, Query($"SELECT n::float8 FROM {t} WHERE id = $1")),
            (false, Query($"SELECT n::float8 FROM {t} WHERE id = {key}; SELECT 2")),
            (false, Query("SELECT FROM pg_am")),
            (true, [.. Bind("s", key), .. Execute, .. Sync]),
            (false, Query($"ALTER TABLE {t} RENAME note TO remark")),
            (false, [.. Bind("s", key), .. Execute, .. Sync]),
            (false, Query($"ALTER TABLE {t} RENAME remark TO note; UPDATE {t} SET n = 0, note = NULL")),
            (false, Query("DEALLOCATE s")),
            (false, [.. Bind("s", key), .. Execute, .. Sync]),
        ];
        List<string> expected = await TalkAsync(instance, t, "off", rounds);

        await using NpgsqlConnection probe = await cluster.Processes[instance].OpenAsync();
        await cluster.Processes.UntilAsync("all that can be direct was", async () =>
        {
            await cluster.UntilDirectAsync(probe, $"SELECT n FROM {t} WHERE id = {key}");
            double before = await cluster.CountAsync();
            Assert.Equal(expected, await TalkAsync(instance, t, "on", rounds));
            return await cluster.CountAsync() - before >= rounds.Where(round => round.IsDirect).Sum(round => Ends(round.Round));
        });
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task And_so_are_those_of_blocks(string instance)
    {
        string t = await cluster.TableAsync(), key = $"{cluster.Keys[0]}", add = $"UPDATE {t} SET n = n + 1 WHERE id = $1 RETURNING n";
        await cluster.AtHomeAsync($"CREATE USER raw_{t} WITH PASSWORD 'Passw0rd' USING md5; ALTER TABLE {t} OWNER TO raw_{t}");
        byte[] simple = Query(add.Replace("$1", key)), unnamed = [.. Parse("", add), .. Bind("", key), .. Describe, .. Execute, .. Sync];
        byte[] bound = [.. Bind("", key), .. Execute, .. Sync];
        (bool IsDirect, byte[] Round)[] rounds =
        [
            (false, [.. Parse("b", "BEGIN"), .. Parse("c", "END;"), .. Parse("s", add), .. Sync]),
            (true, [.. Query("begin;"), .. simple, .. unnamed, .. Query("COMMIT WORK")]),
            (true, [.. Bind("b"), .. Describe, .. Execute, .. Sync, .. Bind("s", key), .. Execute, .. Sync, .. Bind("c"), .. Describe, .. Execute, .. Sync]),
            (true, [.. Parse("", "BEGIN"), .. Bind(""), .. Execute, .. unnamed, .. Bind("c"), .. Execute, .. Sync]),
            (true, [
                .. Query("BEGIN"), .. Parse("", "SET LOCAL lock_timeout = 900"), .. Bind(""), .. Describe, .. Execute, .. Sync,
                .. Parse("", "SAVEPOINT p"), .. Bind(""), .. Execute, .. unnamed, .. Query("RELEASE p"), .. Query("COMMIT")]),
            (true, [.. Query("BEGIN READ WRITE"), .. Described(add), .. bound, .. Described(add), .. bound, .. Query("COMMIT")]),
            (false, [.. Query("BEGIN"), .. Described(add), .. bound, .. Described("SELECT wrong"), .. simple, .. Query("COMMIT")]),
            (false, [.. Query("BEGIN"), .. simple, .. Described(add), .. Bind("", "x"), .. Execute, .. Sync, .. Query("COMMIT")]),
            (false, [.. Query("BEGIN"), .. Query("SET LOCAL search_path = ''"), .. Described(add), .. Query("COMMIT")]),
            (false, [.. Query("BEGIN"), .. Query("SET LOCAL sql_int8_results = on"), .. Described(add), .. Query("ROLLBACK")]),
            (false, [.. Query("BEGIN"), .. Query("SET LOCAL sql_dialect = postgresql"), .. Described("SELECT $1 + 1"), .. Query("ABORT")]),
            (false, [.. Query("BEGIN"), .. Query("SET LOCAL work_mem = 'much'"), .. simple, .. Query("COMMIT")]),
            (false, [.. Query("BEGIN"), .. Query("RELEASE p"), .. Query("COMMIT"), .. Query("SET LOCAL work_mem = '8MB'")]),
            (false, [.. Query("BEGIN"), .. Query("SET LOCAL search_path = ''"), .. unnamed, .. Query("COMMIT")]),
            (false, [.. Query("START TRANSACTION"), .. simple, .. Query("ROLLBACK"), .. simple, .. Query("BEGIN"), .. Query("COMMIT"), .. Query("COMMIT")]),
            (false, [.. Query("BEGIN"), .. unnamed, .. Bind("", key), .. Execute, .. Sync, .. Query("BEGIN"), .. Query("COMMIT")]),
            (false, [.. Parse("", "BEGIN"), .. Bind(""), .. Execute, .. Bind("none", key), .. Execute, .. Sync, .. simple, .. Query("COMMIT")]),
            (false, [.. Query("BEGIN"), .. Query("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE"), .. simple, .. Query("COMMIT")]),
            (false, [.. Query("BEGIN"), .. simple, .. Query("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE"), .. Query("COMMIT")]),
            (false, [.. Query("LISTEN x"), .. Query("BEGIN"), .. simple, .. Query("COMMIT")]),
            (false, Query($"UPDATE {t} SET n = 0")),
        ];
        List<string> expected = await TalkAsync(instance, t, "off", rounds);

        await cluster.Processes.UntilAsync("all that can be direct was", async () =>
        {
            double before = await cluster.CountAsync("direct_blocks");
            Assert.Equal(expected, await TalkAsync(instance, t, "on", rounds));
            return await cluster.CountAsync("direct_blocks") - before == rounds.Count(round => round.IsDirect);
        });
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task Routing_drivers_get_every_notice_and_invalidation_and_their_statements_stay_direct(string instance)
    {
        string t = await cluster.TableAsync(), key = $"{cluster.Keys[0]}", read = $"SELECT n FROM {t} WHERE id = $1";
        await cluster.AtHomeAsync($"CREATE USER raw_{t} WITH PASSWORD 'Passw0rd' USING md5; ALTER TABLE {t} OWNER TO raw_{t}");
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await RawClient.ConnectAsync(cluster.Processes[instance], limit.Token);
        await client.LogInAsync($"raw_{t}", "Passw0rd", limit.Token);
        await AskAsync(Query("SET pico_query_metadata = on; SET pico_stmt_invalidation = on"));

        Assert.Matches(@"^N.*""dk_meta"":\[\[1,20]]}\W*1$", await AskAsync([.. Parse("old", read), .. Sync]));
        await UntilDirectAsync("old");
        Assert.Matches("^N.*dk_meta", await AskAsync([.. Parse("", read), .. Bind("", key), .. Execute, .. Sync]));
        Assert.Matches("^N.*dk_meta", await AskAsync([.. Parse("", "BEGIN"), .. Bind(""), .. Execute, .. Sync]));
        await AskAsync(Query($"ALTER TABLE {t} ADD note text; COMMIT"));
        await AskAsync([.. Parse("new", read), .. Sync]);
        await UntilDirectAsync("new");
        Assert.Matches("^E.*42999", await AskAsync([.. Bind("old", key), .. Execute, .. Sync]));

        Task UntilDirectAsync(string name) => cluster.Processes.UntilAsync($"the {name} statement is direct", async () =>
        {
            double before = await cluster.CountAsync();
            Assert.Matches("^2D", await AskAsync([.. Bind(name, key), .. Execute, .. Sync]));
            return await cluster.CountAsync() > before;
        });

        Task<string> AskAsync(byte[] round) => RawRounds.AskAsync(client, round, limit.Token);
    }

    [Theory]
    [InlineData("ALTER TABLE {0} ALTER note TYPE int USING 7", "^E.*0A000")]
    [InlineData("DROP TABLE {0}", "^E.*42P01")]
    [InlineData("UPDATE {0} SET n = 5000000000", "(?s)^2D.*5000000000")]
    public async Task A_statement_keeps_the_types_of_its_description(string change, string answer)
    {
        string t = await cluster.TableAsync(", note text"), key = $"{cluster.Keys[0]}", read = $"SELECT note, n FROM {t} WHERE id = $1";
        await cluster.AtHomeAsync($"CREATE USER raw_{t} WITH PASSWORD 'Passw0rd' USING md5; ALTER TABLE {t} OWNER TO raw_{t}");
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await RawClient.ConnectAsync(cluster.Processes["i3"], limit.Token);
        await client.LogInAsync($"raw_{t}", "Passw0rd", limit.Token);
        await cluster.Processes.UntilAsync("the description is direct", async () =>
        {
            Assert.Matches("(?s)^1t.*T..note", await AskAsync(client, Described(read), limit.Token));
            return await cluster.AtHomeAsync(
                $"SELECT count(*) FROM pg_stat_activity JOIN _pico_direct_session USING (pid) WHERE usename = 'raw_{t}'") is 1L;
        });

        await cluster.AtHomeAsync(change.Replace("{0}", t));

        Assert.Matches(answer, await AskAsync(client, [.. Bind("", key), .. Execute, .. Sync], limit.Token));
        Assert.Matches("^T", await AskAsync(client, Query("SELECT FROM pg_am"), limit.Token));
    }

    [Fact]
    public async Task A_client_cannot_hand_a_block_over()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync($"CREATE USER raw_{t} WITH PASSWORD 'Passw0rd' USING md5");
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await RawClient.ConnectAsync(cluster.Processes["i3"], limit.Token);
        await client.LogInAsync($"raw_{t}", "Passw0rd", limit.Token);

        await client.SendAsync(Message('y', new byte[40]), limit.Token);

        Assert.Contains("08P01", Encoding.UTF8.GetString((await client.ReadAsync(limit.Token)).Body), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_direct_statement_that_is_wrong_by_now_does_not_fail_the_next_one()
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        await using var prepared = new NpgsqlCommand("SELECT 42", client);
        await prepared.PrepareAsync();
        await cluster.UntilDirectAsync(client, $"SELECT n FROM {t} WHERE id = {cluster.Keys[0]}");

        await cluster.AtHomeAsync($"DROP TABLE {t}");

        Assert.Equal(42, await prepared.ExecuteScalarAsync());
    }

    [Fact]
    public async Task No_owner_reads_the_text_of_a_prepared_statement_in_another_time_zone()
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        await using var prepared = new NpgsqlCommand($"SELECT '2024-01-01'::timestamptz FROM {t} WHERE id = {cluster.Keys[0]}", client);
        await prepared.PrepareAsync();
        async Task<bool> IsDirectAsync()
        {
            double before = await cluster.CountAsync();
            await prepared.ExecuteScalarAsync();
            return await cluster.CountAsync() > before;
        }

        await cluster.Processes.UntilAsync("it is direct", IsDirectAsync);
        await DirectCluster.RunAsync(client, "SET TimeZone = 'Asia/Tokyo'");

        Assert.False(await IsDirectAsync());
    }

    private Task<List<string>> TalkAsync(string instance, string table, string setting, (bool IsDirect, byte[] Round)[] rounds) =>
        RawRounds.TalkAsync(cluster.Processes[instance], $"raw_{table}", setting, rounds.Select(round => round.Round));
}
