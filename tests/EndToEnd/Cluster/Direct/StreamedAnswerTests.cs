using System.Security.Cryptography;
using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;
using static Picodata.EndToEnd.Cluster.RawRounds;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A query's rows go from its owner to the client while it runs (docs/internals/direct.md#streamed-answers).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "0")]
public sealed class StreamedAnswerTests(DirectCluster cluster)
{
    private long Key => cluster.Keys[0];

    public static TheoryData<string, string> Rounds()
    {
        string[] kinds =
            ["query", "wide rows", "extended", "described", "keyless", "copy", "binary copy", "block", "error", "error in a block"];
        return [.. kinds.SelectMany((kind, i) => (string[])["i1", i % 2 == 0 ? "i2" : "i3"], (kind, instance) => (instance, kind))];
    }

    [Theory]
    [MemberData(nameof(Rounds))]
    public async Task It_has_the_bytes_that_the_home_sends(string instance, string kind)
    {
        string t = await cluster.TableAsync(), rows = $"FROM {t}, generate_series(1, 30000) g WHERE id = {Key}";
        string many = $"SELECT g, md5(g::text), now() > '2020-01-01' {rows}", failing = $"SELECT md5((1 / (29000 - g))::text) {rows}";
        byte[][] rounds = kind switch
        {
            "query" => [Query(many)],
            "wide rows" => [Query($"SELECT repeat(md5(g::text), 170000 / g) {rows} AND g < 9")],
            "extended" => [[.. Open("", many, isBinary: true), .. Describe, .. Execute, .. Sync]],
            "described" => [Described(many), [.. Bind(""), .. Execute, .. Sync]],
            "keyless" => [Query("BEGIN"), Query("SELECT a.id, b.id FROM sample a, sample b ORDER BY 1, 2"), Query("COMMIT")],
            "copy" => [Query($"COPY ({many}) TO STDOUT (FORMAT csv, HEADER)")],
            "binary copy" => [[.. Step($"COPY ({many}) TO STDOUT (FORMAT binary)"), .. Sync]],
            "block" => [[.. Step("BEGIN"), .. Step(many), .. Sync], Query($"SAVEPOINT s; {many}"), Query("COMMIT")],
            "error" => [[.. Step(failing), .. Sync], [.. Bind(""), .. Fetch("", 1), .. Sync]],
            _ => [Query($"BEGIN; SAVEPOINT s; {failing}"), Query("ROLLBACK TO s"), Query(many), Query("COMMIT")],
        };
        await cluster.AtHomeAsync($"CREATE USER u_{t} WITH PASSWORD 'Passw0rd' USING md5; GRANT ALL ON {t}, sample TO u_{t}");
        (string expected, _) = await DigestAsync(instance, $"u_{t}", [Query("SET direct_statements = off"), .. rounds]);

        await cluster.Processes.UntilAsync("all large answers are direct", async () =>
        {
            (string digest, bool isDirect) = await DigestAsync(instance, $"u_{t}", [Query("SET direct_statements = on"), .. rounds]);
            Assert.Equal(expected, digest);
            return isDirect;
        });
    }

    [Theory]
    [InlineData("i1", "")]
    [InlineData("i2", "BEGIN; SAVEPOINT s")]
    [InlineData("i3", "BEGIN; SAVEPOINT s")]
    public async Task A_cancel_ends_it_and_the_session_goes_on(string instance, string begin)
    {
        string t = await cluster.TableAsync();
        await using Reading reading = await BeginAsync(instance, t, begin);

        reading.Command.Cancel();

        Assert.Equal("57014", await reading.EndAsync());
        await RunAsync(reading.Client, begin.Length > 0 ? "ROLLBACK TO s" : "SELECT 1");
        Assert.Equal(1, await RunAsync(reading.Client, $"UPDATE {t} SET n = n + 1 WHERE id = {Key} RETURNING n"));
    }

    [Theory]
    [InlineData("i1", "pg_terminate_backend")]
    [InlineData("i2", "pg_cancel_backend")]
    [InlineData("i3", "pg_terminate_backend")]
    public async Task DDL_waits_for_a_client_that_does_not_read_until_an_administrator_ends_its_query(string instance, string function)
    {
        string t = await cluster.TableAsync();
        await using Reading reading = await BeginAsync(instance, t, "");
        int pid = reading.Client.ProcessID;
        Task dropping = cluster.AtHomeAsync($"DROP TABLE {t}");
        await cluster.Processes.UntilAsync("the DDL names the query", async () =>
            await cluster.AtHomeAsync($"SELECT count(*) FROM pg_stat_activity WHERE {pid} = ANY (pg_blocking_pids(pid))") is 1L);

        await cluster.AtHomeAsync($"SELECT {function}({pid})");

        await dropping.WaitAsync(TimeSpan.FromSeconds(30));
    }

    [Theory]
    [InlineData("i1", "on", 1000)]
    [InlineData("i3", "on", 1000)]
    [InlineData("i3", "on", 1_000_000)]
    [InlineData("i1", "off", 1000)]
    [InlineData("i3", "off", 1000)]
    public async Task A_terminated_client_that_does_not_read_loses_its_locks_and_gets_no_ReadyForQuery(
        string instance, string direct, int bytes)
    {
        string t = await cluster.TableAsync();
        using RawClient client = await StallAsync(instance, t, $"SET direct_statements = {direct}", bytes);

        await cluster.AtHomeAsync($"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'u_{t}'");
        await cluster.AtHomeAsync($"SET lock_timeout = '30s'; DROP TABLE {t}");

        await Assert.ThrowsAnyAsync<IOException>(() => AskAsync(client, [], default));
    }

    [Fact]
    public async Task A_timeout_frees_the_tables_of_a_client_that_does_not_read()
    {
        string t = await cluster.TableAsync();
        using RawClient client = await StallAsync("i3", t, "SET statement_timeout = 2000");

        await cluster.AtHomeAsync($"SET lock_timeout = '30s'; DROP TABLE {t}");

        Assert.Contains("statement timeout", await AskAsync(client, [], default));
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task It_ends_when_its_client_has_gone(string instance)
    {
        string t = await cluster.TableAsync();

        (await StallAsync(instance, t, "")).Dispose();

        await cluster.AtHomeAsync($"SET lock_timeout = '30s'; DROP TABLE {t}");
    }

    /// <summary>An owner rolls back a block that is neither watched nor handed over for three seconds.</summary>
    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task A_block_outlasts_a_slow_reader_and_the_DDL_that_waits_for_it(string instance)
    {
        string t = await cluster.TableAsync(), other = await cluster.TableAsync();
        string sql = $"SELECT repeat('x', 1000) FROM {t}, generate_series(1, 50000) WHERE id = {Key}";
        await using Reading reading = await BeginAsync(instance, t, $"BEGIN; SELECT n FROM {other} WHERE id = {Key}", sql);

        Assert.Equal("55P03", (await Assert.ThrowsAsync<PostgresException>(
            () => cluster.AtHomeAsync($"SET lock_timeout = '5s'; DROP TABLE {other}"))).SqlState);

        Assert.Equal("49999 more rows", await reading.EndAsync());
        await RunAsync(reading.Client, $"UPDATE {other} SET n = 1 WHERE id = {Key}; COMMIT");
        Assert.Equal(1L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {other}"));
    }

    [Fact]
    public async Task The_loss_of_its_owner_fails_the_block_and_keeps_the_connection()
    {
        string t = await cluster.TableAsync();
        await using Reading reading = await BeginAsync("i3", t, "BEGIN");

        cluster.Processes.Kill("i2");
        string end = await reading.EndAsync();
        await cluster.Processes.StartAgainAsync("i2");
        await ScenarioCluster.PatientlyAsync(cluster.Processes["i1"], "UPDATE sample SET id = id");

        Assert.Equal(("08006", "25P02"), (end, await StateOfAsync(reading.Client, "SELECT 1")));
        await RunAsync(reading.Client, "ROLLBACK");
        await cluster.UntilDirectAsync(reading.Client, $"SELECT n FROM {t} WHERE id = {Key}");
    }

    private string Endless(string t, int bytes = 1000) =>
        $"SELECT repeat('x', {bytes}) FROM {t}, generate_series(1, 99999) a, generate_series(1, 99999) b WHERE id = {Key}";

    /// <summary>Returns a client that has read only the description of an endless result.</summary>
    private async Task<RawClient> StallAsync(string instance, string t, string setting, int bytes = 1000)
    {
        await cluster.AtHomeAsync($"CREATE USER u_{t} WITH PASSWORD 'Passw0rd' USING md5; GRANT ALL ON {t} TO u_{t}");
        await using NpgsqlConnection other = await cluster.Processes[instance].OpenAsync();
        await cluster.UntilDirectAsync(other, $"SELECT n FROM {t} WHERE id = {Key}");
        RawClient client = await RawClient.ConnectAsync(cluster.Processes[instance], default);
        await client.LogInAsync($"u_{t}", "Passw0rd", default);
        await AskAsync(client, Query(setting), default);
        await client.SendAsync(Query(Endless(t, bytes)), default);
        Assert.Equal('T', (await client.ReadAsync(default)).Type);
        await client.UntilFullAsync();
        return client;
    }

    /// <summary>Returns a client that has read the first row of a direct query.</summary>
    private async Task<Reading> BeginAsync(string instance, string t, string begin, string? sql = null)
    {
        Reading? reading = null;
        await cluster.Processes.UntilAsync("the query is direct", async () =>
        {
            await (reading?.DisposeAsync() ?? default);
            NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            await cluster.UntilDirectAsync(client, $"SELECT n FROM {t} WHERE id = {Key}");
            await (begin.Length > 0 ? RunAsync(client, begin) : Task.CompletedTask);
            var command = new NpgsqlCommand(sql ?? Endless(t), client);
            reading = new Reading(client, command, await command.ExecuteReaderAsync());
            return await reading.Rows.ReadAsync() && await cluster.AtHomeAsync(WasDirect(client)) is true;
        });
        return reading!;
    }

    /// <summary>A hash of all answers after the first, and whether the session has sent none of the large ones.</summary>
    private async Task<(string Digest, bool IsDirect)> DigestAsync(string instance, string user, byte[][] rounds)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        using RawClient client = await RawClient.ConnectAsync(cluster.Processes[instance], limit.Token);
        await client.LogInAsync(user, "Passw0rd", limit.Token);
        await AskAsync(client, rounds[0], limit.Token);
        string pid = (await AskAsync(client, Query("SELECT '<' || pg_backend_pid() || '>'"), limit.Token)).Split('<', '>')[^2];
        (string digest, bool isDirect) = ("", true);
        foreach (byte[] round in rounds[1..])
        {
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            await client.SendAsync(round, limit.Token);
            int bytes = 0;
            for (char type = default; type != 'Z';)
            {
                (type, byte[] body) = await client.ReadAsync(limit.Token);
                hash.AppendData([(byte)type, .. body]);
                bytes += body.Length;
            }

            digest += $"{bytes} {Convert.ToHexString(hash.GetHashAndReset())[..12]}, ";
            isDirect &= bytes < 1000 || await cluster.AtHomeAsync($"SELECT true FROM _pico_direct_session WHERE pid = {pid}") is true;
        }

        return (digest, isDirect);
    }

    private sealed record Reading(NpgsqlConnection Client, NpgsqlCommand Command, NpgsqlDataReader Rows) : IAsyncDisposable
    {
        /// <summary>Reads the remaining rows. Returns their number, or the SQLSTATE.</summary>
        public async Task<string> EndAsync()
        {
            try
            {
                int count = 0;
                while (await Rows.ReadAsync())
                {
                    count++;
                }

                await Rows.DisposeAsync();
                return $"{count} more rows";
            }
            catch (Exception error) when ((error as PostgresException ?? error.InnerException as PostgresException) is { } told)
            {
                await Rows.DisposeAsync();
                return told.SqlState;
            }
        }

        public async ValueTask DisposeAsync()
        {
            await Record.ExceptionAsync(() =>
            {
                (Rows.IsClosed ? null : Command)?.Cancel();
                return Rows.DisposeAsync().AsTask();
            });
            await Client.DisposeAsync();
        }
    }
}
