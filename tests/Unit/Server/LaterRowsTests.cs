using System.Globalization;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Server;
using Picodata.Storage;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>Invariants U1 and U2 of <see cref="LaterRows"/>: a cluster begins without the rows of its sharded tables, and gets them piece by piece.</summary>
public sealed class LaterRowsTests : IAsyncLifetime
{
    private const string Name = "20261222T140000", Sums = "SELECT count(*), pico_fingerprint(id, owner, v, at, added) FROM ";

    private readonly string directory = Directory.CreateTempSubdirectory("pico-later-").FullName;
    private readonly RealFileSystem files = new();
    private string?[] wanted = [];
    private LocalSql cluster = null!;

    private string Backup => Path.Combine(directory, "shelf", Name);

    public async ValueTask InitializeAsync()
    {
        await using (SqlBench past = await SqlBench.OpenAsync())
        {
            using PgClient client = await past.ConnectAsync();
            await client.QueryAsync(
                """
                CREATE TABLE "Odd name" (id BIGSERIAL PRIMARY KEY, owner TEXT NOT NULL, v NUMERIC, at TIMESTAMPTZ) DISTRIBUTED BY (id);
                COMMENT ON TABLE "Odd name" IS 'it''s money';
                CREATE VIEW rich AS SELECT id FROM "Odd name" WHERE v > 100;
                INSERT INTO "Odd name" (owner, v, at) SELECT 'o' || i, i * 1.10, '2026-12-17T02:59+03'::timestamptz FROM generate_series(1, 20000) AS g(i);
                ALTER TABLE "Odd name" ADD COLUMN added TEXT;
                CREATE TABLE second (id INT PRIMARY KEY);
                INSERT INTO second SELECT i FROM generate_series(1, 100) AS g(i);
                CREATE TABLE rates (name TEXT PRIMARY KEY, rate INT) DISTRIBUTED GLOBALLY;
                INSERT INTO rates VALUES ('a', 1);
                ALTER TABLE "Odd name" ADD COLUMN later INT DEFAULT 100 REFERENCES second;
                ALTER TABLE rates ADD FOREIGN KEY (rate) REFERENCES second;
                CREATE TABLE hollow (id INT PRIMARY KEY)
                """, default);
            wanted = (await client.QueryAsync(Sums + "\"Odd name\"", default))[0].Rows[0];
            var about = new BackupManifest { Name = Name, Version = "1", Moment = DateTimeOffset.UnixEpoch, ClusterName = "demo", ClusterUuid = Guid.NewGuid(), Instance = "i1", Replicaset = "r1" };
            using DatabaseImage image = past.Database.OpenImage();
            new BackupWriter(files, Guid.NewGuid).Write(new BackupOrder(Path.Combine(directory, "shelf"), about, past.Database.InstanceUuid, []), image, default);
        }

        var wish = new RestoreWish(Backup, [], null, BackupKeys.None) { LeavesRows = true };
        string data = Path.Combine(directory, "data");
        DirectoryOutcome outcome = await new DirectoryRestore(files, wish, data, (_, _, _) => { }, default).RunAsync(replaces: false);
        Assert.Contains("WITHOUT 20100 rows of Odd name, second", outcome.Text, StringComparison.Ordinal);
        cluster = await LocalSql.OpenAsync(await new Restoration(new StorageEnvironment(files), Guid.NewGuid, (_, _, _) => { }).OpenAsync(data, default), default);
    }

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        Directory.Delete(directory, recursive: true);
    }

    [Fact]
    public async Task Users_see_no_table_before_it_has_all_its_rows()
    {
        Assert.Equal(["hollow", "rates", "restoring_Odd name", "restoring_second"], await TablesAsync());
        Assert.Equal("1", await cluster.Session.ScalarAsync("SELECT rate FROM rates", default));
        IReadOnlyList<BackedTable> loaded = await LoadAsync();
        Assert.Equal([20000, 100], loaded.Select(table => table.Rows));
        Assert.Equal(["Odd name", "hollow", "rates", "second"], await TablesAsync());
        Assert.Equal(wanted, (await cluster.Session.QueryAsync(Sums + "\"Odd name\"", default))[0].Rows[0]);
        Assert.Equal("it's money", await cluster.Session.ScalarAsync("SELECT obj_description('\"Odd name\"'::regclass::oid, 'pg_class')", default));
        Assert.Equal("19910", await cluster.Session.ScalarAsync("SELECT count(*) FROM rich", default));
        Assert.Equal("20001", await cluster.Session.ScalarAsync("INSERT INTO \"Odd name\" (owner) VALUES ('next') RETURNING id", default));
        Assert.Contains("no table of this cluster waits", (await Assert.ThrowsAsync<ConfigException>(() => LoadAsync())).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Who_was_interrupted_goes_on_behind_the_rows_that_are_there()
    {
        long before = 0;
        for (int run = 1; run <= 3; run++)
        {
            using var stop = new CancellationTokenSource();
            int pieces = 0;
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => LoadAsync(
                work =>
                {
                    if (work == "loading Odd name" && ++pieces == 2 * run)
                    {
                        stop.Cancel();
                    }
                },
                stop.Token));
            long there = long.Parse((await cluster.Session.ScalarAsync("SELECT count(*) FROM \"restoring_Odd name\"", default))!, CultureInfo.InvariantCulture);
            Assert.InRange(there, before + 1, 19999);
            before = there;
        }

        await LoadAsync();
        Assert.Equal(wanted, (await cluster.Session.QueryAsync(Sums + "\"Odd name\"", default))[0].Rows[0]);
    }

    [Fact]
    public async Task Rows_that_somebody_has_changed_are_found_and_what_to_do_is_said()
    {
        await cluster.Session.QueryAsync("INSERT INTO restoring_second VALUES (7)", default); // as if it were the first of a hundred
        await Assert.ThrowsAnyAsync<Exception>(() => LoadAsync());
        Assert.DoesNotContain("second", await TablesAsync());
        await cluster.Session.QueryAsync("DELETE FROM restoring_second; INSERT INTO restoring_second SELECT -i FROM generate_series(1, 100) AS g(i)", default);
        ConfigException changed = await Assert.ThrowsAsync<ConfigException>(() => LoadAsync());
        Assert.Contains("Say SET session_replication_role = replica; DELETE FROM \"public\".\"restoring_second\"", changed.Message, StringComparison.Ordinal);
        await cluster.Session.QueryAsync("SET session_replication_role = replica; DELETE FROM \"restoring_second\"", default);
        await LoadAsync();
        Assert.Equal("100", await cluster.Session.ScalarAsync("SELECT count(*) FROM second WHERE id BETWEEN 1 AND 100", default));
    }

    private Task<IReadOnlyList<BackedTable>> LoadAsync(Action<string>? watch = null, CancellationToken cancel = default) =>
        new LaterRows(files, Backup, BackupKeys.None, (work, _, _) => watch?.Invoke(work)) { PieceBytes = 4000 }.LoadAsync(cluster.Session, cancel);

    private async Task<string[]> TablesAsync() =>
        [.. (await cluster.Session.QueryAsync("SELECT relname FROM pg_class WHERE relkind = 'r' AND relnamespace = 2200 ORDER BY relname", default))[0].Rows.Select(row => row[0]!)];
}
