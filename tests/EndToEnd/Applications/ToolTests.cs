using System.Diagnostics;
using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Applications;

/// <summary>What monitoring and PostgreSQL's own foreign data wrapper ask.</summary>
public sealed class ToolTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Statistics_follow_checkpoints_the_archive_and_replicas()
    {
        await using ClusterProcesses cluster = await StartPairAsync();
        InstanceProcess primary = cluster["i1"];
        object? before = await primary.ScalarAsync("SELECT pg_current_wal_lsn()::text");
        long checkpoints = (long)(await primary.ScalarAsync("SELECT checkpoints_req FROM pg_stat_bgwriter"))!;

        await primary.ScalarAsync("CREATE TABLE t (a INT PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 100)");
        await primary.ScalarAsync("CHECKPOINT");

        object? after = await primary.ScalarAsync("SELECT pg_current_wal_lsn()::text");
        Assert.Equal(true, await primary.ScalarAsync($"SELECT pg_wal_lsn_diff('{after}', '{before}') >= 100"));
        Assert.Equal($"0 {checkpoints + 1}", await primary.ScalarAsync("SELECT checkpoints_timed || ' ' || checkpoints_req FROM pg_stat_bgwriter"));
        Assert.Equal("i2 streaming", await primary.ScalarAsync($"SELECT application_name || ' ' || state FROM pg_stat_replication WHERE flush_lsn >= '{after}'"));
        await cluster.UntilAsync("the archive has the rows", async () => await primary.ScalarAsync(
            $"SELECT archived_count > 0 AND failed_count = 0 AND last_archived_wal::pg_lsn >= '{after}' AND last_archived_time > stats_reset FROM pg_stat_archiver") is true);
    }

    [Fact]
    [Trait("speed", "long")]
    [Trait("peer", "applications")]
    public async Task The_Prometheus_exporter_scrapes_without_errors()
    {
        string program = ApplicationTests.Installed("debian/usr/bin/prometheus-postgres-exporter"), address = $"127.0.0.1:{Ports.Next()}", metrics = "";
        await using ClusterProcesses cluster = await StartPairAsync();
        var start = new ProcessStartInfo(program, [$"--web.listen-address={address}", "--log.level=error"]) { RedirectStandardError = true };
        start.Environment["DATA_SOURCE_NAME"] = cluster["i1"].ClientVariables["DATABASE_URL"] + "?sslmode=disable";
        using Process exporter = Process.Start(start)!;
        Task<string> errors = exporter.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        try
        {
            using var http = new HttpClient(new HttpClientHandler { UseProxy = false });
            await cluster.UntilAsync("the exporter answers", async () => (metrics = await ScrapeAsync(http, address)).Length > 0 || exporter.HasExited);
        }
        finally
        {
            exporter.Kill();
        }

        Assert.True((await errors).Length == 0, await errors);
        foreach (string metric in (string[])["pg_up 1", "pg_exporter_last_scrape_error 0", "pg_stat_bgwriter_checkpoints_req", "pg_stat_archiver_archived_count", "pg_stat_replication_pg_wal_lsn_diff{application_name=\"i2\""])
        {
            Assert.Contains("\n" + metric, metrics, StringComparison.Ordinal);
        }
    }

    [Fact]
    [Trait("peer", "postgres")]
    public async Task PostgreSQL_imports_reads_and_writes_foreign_tables()
    {
        await using PostgresPeer peer = await PostgresPeer.StartAsync(Peer.Require("initdb"));
        await using ClusterProcesses cluster = await ClusterProcesses.StartTwoReplicasetsAsync(directory.Sub("c"));
        InstanceProcess home = cluster["i1"];
        await home.ScalarAsync("""
            CREATE TABLE item (id int PRIMARY KEY, name varchar(20) NOT NULL, price numeric(8, 2));
            CREATE TABLE note (words text);
            CREATE TABLE tag (name text PRIMARY KEY, uses int);
            """);

        // postgres_fdw works in REPEATABLE READ, where a writer gets 40001 if its table is spread meanwhile
        await using NpgsqlConnection connection = await home.OpenAsync();
        foreach (string table in (string[])["item", "note", "tag"])
        {
            await cluster.UntilAsync($"{table} is spread", () => ClusterProcesses.IsSpreadAsync(connection, table));
        }

        await using var source = NpgsqlDataSource.Create(peer.ConnectionString);
        await AskAsync($"""
            CREATE EXTENSION postgres_fdw;
            CREATE SERVER pico FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1', port '{home.PgPort}', dbname 'postgres');
            CREATE USER MAPPING FOR admin SERVER pico OPTIONS (user 'admin', password '{InstanceProcess.AdminPassword}');
            IMPORT FOREIGN SCHEMA public FROM SERVER pico INTO public;
            INSERT INTO item SELECT n, 'item ' || n, n FROM generate_series(1, 150) n;
            INSERT INTO note VALUES ('same'), ('same'), ('other');
            INSERT INTO tag VALUES ('a', 1), ('b', 2);
            """);
        Assert.Equal("150 11325.00", await AskAsync("SELECT count(*) || ' ' || sum(price) FROM item"));
        Assert.Equal(150L, await AskAsync("SELECT count(*) FROM (SELECT * FROM item OFFSET 0) fetched"));

        // a join with a table of PostgreSQL's own cannot be sent as a whole: each row is named by its ctid
        await AskAsync("""
            CREATE TABLE here AS SELECT 7 AS id, 'same' AS words;
            UPDATE item SET price = 0 FROM here WHERE item.id % here.id = 0;
            DELETE FROM item USING here WHERE item.id < here.id;
            DELETE FROM note USING here WHERE note.words = here.words;
            UPDATE tag SET uses = uses + 10 WHERE name = 'b';
            """);
        Assert.Equal("144 21 other 13", await home.ScalarAsync(
            "SELECT concat_ws(' ', count(*), count(*) FILTER (WHERE price = 0), (SELECT words FROM note), (SELECT sum(uses) FROM tag)) FROM item"));

        // The ctid of a text key is a hash.
        await AskAsync("DELETE FROM tag USING here WHERE uses > here.id");
        Assert.Equal("a", await home.ScalarAsync("SELECT string_agg(name, ' ') FROM tag"));

        async Task<object?> AskAsync(string sql)
        {
            await using NpgsqlCommand command = source.CreateCommand(sql);
            return await command.ExecuteScalarAsync();
        }
    }

    private static async Task<string> ScrapeAsync(HttpClient http, string address)
    {
        try
        {
            return await http.GetStringAsync($"http://{address}/metrics");
        }
        catch (HttpRequestException)
        {
            return "";
        }
    }

    private Task<ClusterProcesses> StartPairAsync() =>
        ClusterProcesses.StartAsync(directory.Sub("c"), replicationFactor: 2, ClusterProcesses.Apart(2), "--archive-dir", directory.Sub("archive"));
}
