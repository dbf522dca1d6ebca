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
                CREATE TABLE hollow (id INT PRIMARY KEY);
                ALTER TABLE second ADD CHECK (id < 0) NOT VALID;
                CREATE POLICY p ON "Odd name" USING (id IN (SELECT id FROM second));
                CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE rates SET rate = rate + 1; RETURN NULL; END';
                CREATE TRIGGER bump AFTER INSERT ON second FOR EACH ROW EXECUTE FUNCTION bump();
                ALTER TABLE second ENABLE ALWAYS TRIGGER bump;
                CREATE TABLE debt (id INT PRIMARY KEY) PARTITION BY RANGE (id);
                CREATE TABLE debt_low PARTITION OF debt DEFAULT;
                INSERT INTO debt VALUES (1)
                """, default);
            await client.QueryAsync("CREATE DATABASE shop", default);
            using PgClient shop = await past.ConnectAsync("shop");
            await shop.QueryAsync("CREATE TABLE item (id INT PRIMARY KEY); INSERT INTO item VALUES (1), (2)", default);
            wanted = (await client.QueryAsync(Sums + "\"Odd name\"", default))[0].Rows[0];
            var about = new BackupManifest { Name = Name, Version = "1", Moment = DateTimeOffset.UnixEpoch, ClusterName = "demo", ClusterUuid = Guid.NewGuid(), Instance = "i1", Replicaset = "r1" };
            using DatabaseImage image = past.Database.OpenImage();
            new BackupWriter(files, Guid.NewGuid).Write(new BackupOrder(Path.Combine(directory, "shelf"), about, past.Database.InstanceUuid, []), image, default);
        }

        var wish = new RestoreWish(Backup, [], null, BackupKeys.None) { LeavesRows = true };
        string data = Path.Combine(directory, "data");
        DirectoryOutcome outcome = await new DirectoryRestore(files, wish, data, (_, _, _) => { }, default).RunAsync(replaces: false);
        Assert.Contains("WITHOUT 20103 rows of Odd name, second, debt_low, shop.public.item", outcome.Text, StringComparison.Ordinal);
        cluster = await LocalSql.OpenAsync(await new Restoration(new StorageEnvironment(files), Guid.NewGuid, (_, _, _) => { }).OpenAsync(data, default), default);
        await cluster.Session.QueryAsync("RESET search_path", default);
    }

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        Directory.Delete(directory, recursive: true);
    }

    [Fact]
    public async Task Waiting_tables_refuse_every_statement_until_all_have_their_rows()
    {
        string[] refused =
        [
            "SELECT count(*) FROM second", "SELECT count(*) FROM rich", "SELECT count(*) FROM debt_low", "INSERT INTO debt_low VALUES (2)",
            "INSERT INTO rich VALUES (0)", "COPY second TO STDOUT", "COPY second FROM STDIN", "TRUNCATE debt_low", "TRUNCATE debt",
            "INSERT INTO rates VALUES ('b', 1)", "CREATE INDEX ON second (id)", "ALTER TABLE second ADD n INT",
            "SELECT count(*) FROM debt", "INSERT INTO debt VALUES (2)", "ALTER TABLE debt DETACH PARTITION debt_low",
            "DO $$ BEGIN PERFORM FROM second; END $$",
        ];
        foreach (string sql in refused)
        {
            Exception? error = await Record.ExceptionAsync(() => cluster.Session.QueryAsync(sql, default));
            Assert.True(error is PgServerException { SqlState: SqlStates.ObjectNotInPrerequisiteState }, $"{sql}: {error?.Message}");
        }

        Assert.Equal("1", await cluster.Session.ScalarAsync("SELECT rate FROM rates", default));
        IReadOnlyList<BackedTable> loaded = await LoadAsync();
        Assert.Equal([20000, 100, 1, 2], loaded.Select(table => table.Rows));
        Assert.Equal("1", await cluster.Session.ScalarAsync("SELECT rate FROM rates", default));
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
            long there = (await new StoredRowLoader(cluster.Session).SumAsync(await SpaceAsync("Odd name"), default)).Rows;
            Assert.InRange(there, before + 1, 19999);
            before = there;
        }

        await LoadAsync();
        Assert.Equal(wanted, (await cluster.Session.QueryAsync(Sums + "\"Odd name\"", default))[0].Rows[0]);
    }

    [Fact]
    public async Task A_table_with_a_foreign_row_is_emptied_and_the_next_run_fills_it()
    {
        var loader = new StoredRowLoader(cluster.Session);
        loader.Add(await SpaceAsync("second"), [0x91, 0xff]);
        await loader.FlushAsync(default);
        Assert.Contains("It was emptied", (await Assert.ThrowsAsync<ConfigException>(() => LoadAsync())).Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<PgServerException>(() => cluster.Session.QueryAsync("SELECT FROM rich", default));
        await LoadAsync();
        Assert.Equal("100", await cluster.Session.ScalarAsync("SELECT count(*) FROM second WHERE id BETWEEN 1 AND 100", default));
    }

    /// <summary>One replicaset has lost its last commit, so the rows that are there are not the first ones of the backup.</summary>
    [Fact]
    public async Task So_is_a_table_that_has_later_rows_without_the_earlier_ones()
    {
        var loader = new StoredRowLoader(cluster.Session);
        loader.Add(await SpaceAsync("second"), [0x91, 100]);
        await loader.FlushAsync(default);
        Assert.Contains("It was emptied", (await Assert.ThrowsAsync<ConfigException>(() => LoadAsync())).Message, StringComparison.Ordinal);
        await LoadAsync();
        Assert.Equal("100", await cluster.Session.ScalarAsync("SELECT count(*) FROM second", default));
    }

    [Fact]
    public async Task A_table_that_waits_does_not_take_the_rows_of_a_backup_made_meanwhile()
    {
        await cluster.Session.RestoreAsync($"HOLD {await SpaceAsync("second")} '20270101T000000'", default);
        Assert.All(await cluster.Session.RestoreAsync("LIST", default), line => Assert.Equal(Name, line.Text));
    }

    [Fact]
    public async Task The_advance_of_sequences_names_a_database_that_allows_no_connections()
    {
        await LoadAsync();
        await cluster.Session.QueryAsync("ALTER DATABASE shop ALLOW_CONNECTIONS false", default);

        (_, string[] unknown) = await SequenceAdvance.RunAsync(cluster, default);

        Assert.Contains("all in shop, which allows no connections", unknown);
    }

    /// <summary>The statements are those that 0.2.0 ran for <c>--rows-later</c>, and for a <c>--rows</c> that was killed.</summary>
    [Fact]
    public async Task A_table_that_an_older_version_has_renamed_gets_its_rows_and_its_name()
    {
        await cluster.Session.QueryAsync(
            $"""
            RESTORE RELEASE {await SpaceAsync("Odd name")};
            SET session_replication_role = replica;
            INSERT INTO "Odd name" (id, owner, later) VALUES (1, 'through SQL', NULL);
            ALTER TABLE "Odd name" RENAME TO "restoring_Odd name";
            COMMENT ON TABLE "restoring_Odd name" IS 'waits for its rows: picodata restore --path .../{Name} --rows --peer ADDRESS'
            """,
            default);
        await Assert.ThrowsAsync<PgServerException>(() => cluster.Session.QueryAsync("SELECT FROM rich", default));
        await LoadAsync();
        Assert.Equal(wanted, (await cluster.Session.QueryAsync(Sums + "\"Odd name\"", default))[0].Rows[0]);
        Assert.Equal("it's money", await cluster.Session.ScalarAsync("SELECT obj_description('\"Odd name\"'::regclass)", default));
        Assert.Equal("19910", await cluster.Session.ScalarAsync("SELECT count(*) FROM rich", default));
    }

    private async Task<IReadOnlyList<BackedTable>> LoadAsync(Action<string>? watch = null, CancellationToken cancel = default)
    {
        try
        {
            return await new LaterRows(files, Backup, BackupKeys.None, (work, _, _) => watch?.Invoke(work)) { PieceBytes = 4000 }
                .LoadAsync(cluster.Session, cancel);
        }
        finally
        {
            await cluster.Session.QueryAsync("RESET search_path", default);
        }
    }

    private async Task<uint> SpaceAsync(string table) =>
        uint.Parse((await cluster.Session.ScalarAsync($"SELECT id FROM _pico_table WHERE name = '{table}'", default))!, CultureInfo.InvariantCulture);
}
