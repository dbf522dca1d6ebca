using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;
using static Picodata.EndToEnd.Cluster.RawRounds;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Owners raise the errors of data and roll back to savepoints, without the home (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class DirectRollbackTests(DirectCluster cluster)
{
    private long Key => cluster.Keys[0];

    private long Other => cluster.OtherKeys[0];

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task A_block_recovers_from_a_duplicate_without_the_home(string instance)
    {
        string t = await TableAsync();
        int runs = 0;
        await cluster.Processes.UntilAsync("the home does not hear of the block", async () =>
        {
            await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            await RunAsync(client, $"BEGIN; {Add(t, Key)}");
            await RunAsync(client, "SET LOCAL lock_timeout = 900; SAVEPOINT s; SET LOCAL lock_timeout = 800");
            await RunAsync(client, $"{Add(t, Key)}; {Add(t, Other)}");
            Assert.Equal("23505", await StateOfAsync(client, $"INSERT INTO {t} VALUES ({cluster.Keys[1]}), ({Other})"));
            await RunAsync(client, "ROLLBACK TO s");
            Assert.Equal("900ms", await RunAsync(client, "SHOW lock_timeout"));
            await RunAsync(client, $"{Add(t, Other)}; COMMIT");
            runs++;
            return await cluster.AtHomeAsync(WasDirect(client)) is true;
        });

        Assert.Equal($"{runs} {2 * runs}", await cluster.AtHomeAsync($"SELECT max(n) || ' ' || sum(n) FROM {t}"));
    }

    [Theory]
    [InlineData(13, "45000")]
    [InlineData(-1, "42501")]
    public async Task A_block_recovers_from_an_error_of_a_trigger_or_policy_without_the_home(int n, string state)
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync(
            $"""
            CREATE FUNCTION check_{t}() RETURNS trigger LANGUAGE plpgsql AS
                'BEGIN IF NEW.n = 13 THEN RAISE USING ERRCODE = ''45000''; END IF; RETURN NEW; END';
            CREATE TRIGGER checked BEFORE UPDATE ON {t} FOR EACH ROW EXECUTE FUNCTION check_{t}();
            CREATE USER raw_{t} WITH PASSWORD 'Passw0rd' USING md5; GRANT SELECT, UPDATE ON {t} TO raw_{t};
            ALTER TABLE {t} ENABLE ROW LEVEL SECURITY; CREATE POLICY positive ON {t} USING (true) WITH CHECK (n >= 0)
            """);
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await RawClient.ConnectAsync(cluster.Processes["i3"], limit.Token);
        await client.LogInAsync($"raw_{t}", "Passw0rd", limit.Token);
        Task<string> AskAsync(string sql) => RawRounds.AskAsync(client, RawRounds.Query(sql), limit.Token);
        await cluster.Processes.UntilAsync("the home does not hear of the block", async () =>
        {
            double before = await cluster.CountAtHomeAsync();
            await AskAsync("BEGIN; SAVEPOINT s");
            Assert.Contains(state, await AskAsync($"UPDATE {t} SET n = {n} WHERE id = {Key}"));
            await AskAsync($"ROLLBACK TO s; UPDATE {t} SET n = 1 WHERE id = {Key}; COMMIT");
            return await cluster.CountAtHomeAsync() == before;
        });

        Assert.Equal(1L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    [Theory]
    [InlineData("SAVEPOINT s", "55P03")]
    [InlineData("SHOW work_mem", null)]
    public async Task An_error_frees_the_locks_since_the_last_savepoint_at_once(string between, string? ofFirstRow)
    {
        string t = await TableAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t), other = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(client, between);
        await RunAsync(client, $"{Add(t, cluster.Keys[1])}; {Add(t, Other)}");

        Assert.Equal("22012", await StateOfAsync(client, $"SELECT 1 / (n - n) FROM {t} WHERE id = {Key}"));

        Assert.Equal(
            "idle in transaction (aborted)", await RunAsync(other, $"SELECT state FROM pg_stat_activity WHERE pid = {client.ProcessID}"));
        await RunAsync(other, $"SELECT FROM {t} WHERE id <> {Key} FOR UPDATE NOWAIT");
        Exception? locked = await Record.ExceptionAsync(() => RunAsync(other, $"SELECT FROM {t} FOR UPDATE NOWAIT"));
        Assert.Equal(ofFirstRow, ((PostgresException?)locked)?.SqlState);
        Assert.Equal("25P02", await StateOfAsync(client, $"SELECT n FROM {t} WHERE id = {Key}"));
        await RunAsync(client, "COMMIT");
        Assert.Equal(0L, await RunAsync(other, $"SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task A_missing_parent_of_a_deferred_key_is_no_error_before_the_commit()
    {
        string t = await TableAsync(), missing = $"{cluster.Keys[20]}";
        await cluster.AtHomeAsync(
            $"""
            CREATE TABLE c_{t} (id bigint PRIMARY KEY REFERENCES {t} DEFERRABLE INITIALLY DEFERRED);
            CREATE PROCEDURE p_{t}() LANGUAGE plpgsql
            AS 'BEGIN INSERT INTO c_{t} VALUES ({missing}); EXCEPTION WHEN foreign_key_violation THEN NULL; END'
            """);
        await cluster.UntilMovedAsync($"c_{t}");

        foreach (string insert in (string[])[$"INSERT INTO c_{t} VALUES ({missing})", $"CALL p_{t}()"])
        {
            await using NpgsqlConnection client = await cluster.BeginAsync(t);
            await RunAsync(client, insert);
            Assert.Equal("23503", await StateOfAsync(client, "COMMIT"));
        }
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task The_messages_after_an_error_are_skipped_as_at_the_home(string instance)
    {
        string t = await TableAsync(), fails = $"SELECT 1 / n FROM {t} WHERE id = {Key}", works = $"SELECT n FROM {t} WHERE id = {Key}";
        await cluster.AtHomeAsync($"CREATE USER raw_{t} WITH PASSWORD 'Passw0rd' USING md5; ALTER TABLE {t} OWNER TO raw_{t}");
        byte[] unnamed = [.. Bind(""), .. Execute, .. Sync];
        byte[][] rounds =
        [
            [.. Parse("fails", fails), .. Sync],
            [.. Parse("", fails), .. Bind(""), .. Execute, .. Parse("", works), .. unnamed],
            unnamed,
            [.. Parse("", works), .. unnamed],
            [.. Bind("fails"), .. Execute, .. Parse("", fails), .. unnamed],
            unnamed,
            Query($"BEGIN; {Add(t, Key)}; SELECT 'é', 'x'::text::int + n FROM {t} WHERE id = {Key}; COMMIT"),
            Described(works),
            Query("ROLLBACK"),
        ];

        Assert.Equal(
            await TalkAsync(cluster.Processes[instance], $"raw_{t}", "off", rounds),
            await TalkAsync(cluster.Processes[instance], $"raw_{t}", "on", rounds));
    }

    private static string Add(string t, long key) => $"UPDATE {t} SET n = n + 1 WHERE id = {key}";

    private async Task<string> TableAsync()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync($"INSERT INTO {t} VALUES ({Other})");
        return t;
    }
}
