using Xunit;

namespace Picodata.EndToEnd;

/// <summary>A sharded cluster comes back from the directories that are left of it.</summary>
[Trait("speed", "slow")]
[Trait("peer", "rsync")]
[Trait("turn", "5")]
public sealed class ShardedCopiesTests : IAsyncLifetime
{
    /// <summary>It changes rows at both replicasets, and keeps their sum.</summary>
    private const string Shift = "UPDATE acc SET v = v + CASE WHEN id <= 50 THEN 1 ELSE -1 END";

    private const string Shifts = "SELECT string_agg(DISTINCT abs(v - 100)::text, ' ') || ', ' || count(*) FROM acc";

    private readonly ArchivedCluster cluster = new();

    public async ValueTask InitializeAsync()
    {
        await cluster.StartAsync();
        await cluster.Home.ScalarAsync(
            "CREATE TABLE acc (id int PRIMARY KEY, v int); INSERT INTO acc SELECT g, 100 FROM generate_series(1, 100) g");
        await cluster.UntilSpreadAsync("acc");
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Theory]
    [InlineData("i1", "i2", "default_2")]
    [InlineData("i2", "i1", "default_1")]
    public async Task Hot_copies_go_back_to_the_last_mark_that_all_reach(string first, string second, string dropping)
    {
        await CopyAroundShiftAsync(first, second);
        (InstanceProcess home, string plan, string[] execute) = await cluster.PlanRecoveryAsync("i1-copy", "i2-copy");
        Assert.Matches($@"{dropping} drops \d+ commits?, LSN", plan);
        Assert.Contains("--keep-partial", plan, StringComparison.Ordinal);
        await Peer.PicodataAsync(0, execute);

        Assert.Equal("1, 100", await cluster.AnswerAsync(home, Shifts));
        Assert.Equal(DBNull.Value, await home.ScalarAsync("SELECT to_regclass('later')::text"));
        await home.ScalarAsync(
            $"CREATE TABLE later (id int PRIMARY KEY, w text); INSERT INTO later SELECT g, 'w' FROM generate_series(1, 50) g; {Shift}");
        Assert.Equal("2, 100", await home.ScalarAsync(Shifts));
    }

    [Fact]
    public async Task Newer_commits_stay_on_request_and_the_plan_warns()
    {
        await CopyAroundShiftAsync("i1", "i2");
        (InstanceProcess home, string plan, string[] execute) = await cluster.PlanRecoveryAsync("i1-copy", "i2-copy", "--keep-partial");
        Assert.Contains("TRANSACTIONS MAY BE INCOMPLETE", plan, StringComparison.Ordinal);
        await Peer.PicodataAsync(0, execute);
        Assert.Equal("1 2, 100", await cluster.AnswerAsync(home, Shifts));
    }

    [Fact]
    public async Task A_plan_is_outdated_when_a_running_home_has_more_commits_to_drop()
    {
        await cluster.UntilArchivedAsync();
        await cluster.CopyAsync("i2", "i2-copy");
        await cluster.Home.ScalarAsync("CREATE SCHEMA s; ALTER SCHEMA s SET REPLICASET default_1; CREATE TABLE s.t (id int PRIMARY KEY)");
        await cluster.Home.ScalarAsync(Shift);
        (string plan, string[] execute) = await cluster.PlanReturnAsync("i2", "i2-copy");
        Assert.Contains("of default_1: the commits that it drops below", plan, StringComparison.Ordinal);

        await cluster.AnswerAsync(cluster.Home, "INSERT INTO s.t VALUES (1)");

        Assert.Contains("is not the current plan", await Peer.PicodataAsync(1, execute), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_homes_backup_and_the_other_directory_give_a_working_cluster()
    {
        await cluster.Home.ScalarAsync("""
            CREATE TABLE orders (id serial PRIMARY KEY, note text); INSERT INTO orders (note) SELECT 'old' FROM generate_series(1, 100);
            CREATE TABLE emptied (id int PRIMARY KEY); INSERT INTO emptied SELECT generate_series(1, 100)
            """);
        await cluster.UntilSpreadAsync("orders", "emptied");
        await cluster.Home.ScalarAsync("BACKUP");
        await cluster.Home.ScalarAsync("INSERT INTO orders (note) SELECT 'new' FROM generate_series(1, 200)");
        await cluster.Home.ScalarAsync("CREATE TABLE rates (id int PRIMARY KEY) DISTRIBUTED GLOBALLY; INSERT INTO rates VALUES (7)");
        await cluster.Home.ScalarAsync("TRUNCATE emptied");
        await cluster.Home.ScalarAsync(Shift);
        const string Away = "bucket_id >= (SELECT min(bucket_id_start) FROM _pico_bucket WHERE current_replicaset_name = 'default_2')";
        object? surviving = await cluster.Home.ScalarAsync($"SELECT count(*) FROM orders WHERE note = 'old' OR {Away}");
        await cluster.UntilArchivedAsync();
        cluster.Kill();

        string[] fromBackup = ["restore", "--path", cluster.Backups, "--with-directory", cluster.Processes["i2"].Directory];
        string refused = await Peer.PicodataAsync(
            1, [.. fromBackup, "--archive", cluster.Directory.Sub("typo"), "--instance-dir", cluster.Directory.Sub("refused")]);
        Assert.Contains("typo: there is no such directory", refused, StringComparison.Ordinal);
        Assert.Contains("It would leave out:\n  everything that the home, default_1, committed", refused, StringComparison.Ordinal);
        Assert.Contains(
            "belongs to the home replicaset",
            await Peer.PicodataAsync(
                1, [.. fromBackup, "--with-directory", cluster.Home.Directory, "--instance-dir", cluster.Directory.Sub("refused")]),
            StringComparison.Ordinal);

        (InstanceProcess restored, string output) = await cluster.RestoreAsync("restored", 3, [.. fromBackup, "--incomplete"]);
        Assert.Contains(
            "rows of emptied at default_1: the table has changed since; it was truncated", output, StringComparison.Ordinal);
        Assert.Equal(surviving, await restored.ScalarAsync("SELECT count(*) FROM orders"));
        Assert.Equal("0 1, 100", await restored.ScalarAsync(Shifts));
        Assert.Equal("7 0", await restored.ScalarAsync("SELECT max(id) || ' ' || (SELECT count(*) FROM emptied) FROM rates"));
        object? next = await restored.ScalarAsync("SELECT max(id) + 1 FROM orders");
        Assert.Equal(next, await restored.ScalarAsync("INSERT INTO orders (note) VALUES ('next') RETURNING id"));

        (restored, _) = await cluster.RestoreAsync("archived", 3, [.. fromBackup, "--archive", cluster.Archive, "--incomplete"]);
        Assert.Equal(300L, await restored.ScalarAsync("SELECT count(*) FROM orders"));
        Assert.Equal("1, 100", await restored.ScalarAsync(Shifts));
    }

    [Fact]
    public async Task The_homes_backup_brings_back_no_old_sequence_value_and_no_ended_transaction()
    {
        await cluster.Home.ScalarAsync("ALTER SYSTEM SET max_prepared_transactions = 2");
        await cluster.Home.ScalarAsync("""
            CREATE SCHEMA s; ALTER SCHEMA s SET REPLICASET default_2; CREATE SEQUENCE a; CREATE SEQUENCE b; CREATE SEQUENCE c;
            CREATE DOMAIN plain AS bigint; CREATE DOMAIN nested AS plain; CREATE DOMAIN drawn AS int DEFAULT nextval('c');
            CREATE TABLE s.t (id int PRIMARY KEY, a numeric DEFAULT nextval('a'), b nested DEFAULT nextval('b'), c drawn, v int);
            CREATE SEQUENCE s.own OWNED BY s.t.id; CREATE SEQUENCE free; CREATE TABLE keyless (n int)
            """);
        await cluster.Home.ScalarAsync("CREATE DATABASE shop");
        await cluster.Home.ScalarAsync("ALTER DATABASE shop SET default_transaction_read_only = on");
        await using (var shop = new Npgsql.NpgsqlConnection($"{cluster.Home.ConnectionString};Database=shop"))
        {
            await shop.OpenAsync();
            await new Npgsql.NpgsqlCommand("BEGIN READ WRITE; CREATE TABLE t (id serial PRIMARY KEY); COMMIT", shop).ExecuteNonQueryAsync();
        }

        await cluster.UntilPlacedAsync();
        await cluster.Home.ScalarAsync("INSERT INTO s.t (id, v) VALUES (1, 0); INSERT INTO s.t VALUES (0, 'NaN', 0, 0, 0)");
        await cluster.Home.ScalarAsync("BEGIN; UPDATE s.t SET v = 1 WHERE id = 1; PREPARE TRANSACTION 'x'");
        await cluster.Home.ScalarAsync("BACKUP");
        await cluster.Home.ScalarAsync("COMMIT PREPARED 'x'");
        await cluster.Home.ScalarAsync("INSERT INTO s.t (id) SELECT generate_series(2, 200)");
        cluster.Kill();

        (InstanceProcess restored, string output) = await cluster.RestoreAsync(
            "restored", 3, "restore", "--path", cluster.Backups, "--incomplete", "--with-directory", cluster.Processes["i2"].Directory);

        Assert.Contains("prepared transaction \"x\": it may have ended since", output, StringComparison.Ordinal);
        Assert.Equal(0L, await restored.ScalarAsync("SELECT count(*) FROM pg_prepared_xacts"));
        Assert.Equal("201 201 201", await restored.ScalarAsync("INSERT INTO s.t (id) VALUES (201) RETURNING concat_ws(' ', a, b, c)"));
        Assert.Equal(201L, await restored.ScalarAsync("SELECT nextval('s.own')"));
        Assert.Matches(@"check them: public.free in \w+\n", output);
    }

    [Fact]
    public async Task A_backup_warns_of_a_replicaset_without_rows_that_is_away()
    {
        await cluster.Home.ScalarAsync("UPDATE _pico_replicaset SET weight = 0 WHERE name = 'default_2'");
        await cluster.Processes.UntilAsync("default_2 is drained", async () => await cluster.Home.ScalarAsync(
            "SELECT count(*) FROM _pico_bucket WHERE current_replicaset_name = 'default_2' OR state <> 'active'") is 0L);
        string[] backup = ["backup", "create", Path.Combine(cluster.Home.Directory, "admin.sock")];
        Assert.DoesNotContain("holds no rows", await Peer.PicodataAsync(0, backup), StringComparison.Ordinal);
        cluster.Processes.Kill("i2");

        Assert.Contains("replicaset default_2 holds no rows and could not", await Peer.PicodataAsync(0, backup), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_homes_backup_gives_rows_that_have_moved_or_were_altered_since()
    {
        await cluster.Home.ScalarAsync("CREATE SCHEMA s; ALTER SCHEMA s SET REPLICASET default_2");
        await cluster.Home.ScalarAsync("CREATE SCHEMA e; ALTER SCHEMA e SET REPLICASET default_1");
        await cluster.CopyAsync("i2", "i2-old");
        await cluster.Home.ScalarAsync("""
            CREATE TABLE e.emptied AS SELECT id FROM acc;
            CREATE TABLE s.placed AS SELECT id FROM acc;
            CREATE TABLE keyless (k int NOT NULL) DISTRIBUTED BY (k); INSERT INTO keyless SELECT id FROM acc;
            CREATE TABLE later (k int) DISTRIBUTED BY (k); INSERT INTO later SELECT nullif(id, 100) FROM acc;
            CREATE TABLE twice (k int, n int, v int, PRIMARY KEY (k, n)) DISTRIBUTED BY (k);
            INSERT INTO twice SELECT id, n, 0 FROM acc, generate_series(1, 2) n;
            CREATE TABLE parts (k int, n int, PRIMARY KEY (k, n)) DISTRIBUTED BY (k) PARTITION BY LIST (n);
            CREATE TABLE rest PARTITION OF parts DEFAULT; INSERT INTO parts SELECT k, n FROM twice
            """);
        await cluster.UntilSpreadAsync("keyless", "twice", "rest");
        await cluster.UntilPlacedAsync();
        await cluster.Home.ScalarAsync("BACKUP");

        await cluster.Home.ScalarAsync("ALTER SCHEMA s SET REPLICASET default_1; ALTER SCHEMA e SET REPLICASET default_2");
        await cluster.Home.ScalarAsync("UPDATE keyless SET k = k + 1000; INSERT INTO keyless SELECT generate_series(1, 300)");
        await cluster.Home.ScalarAsync("DELETE FROM later WHERE k IS NULL");
        await cluster.Home.ScalarAsync("ALTER TABLE later ALTER k SET NOT NULL");
        await cluster.Home.ScalarAsync("DELETE FROM twice WHERE n = 2; CREATE UNIQUE INDEX ON twice (k, v)");
        await cluster.Home.ScalarAsync("DELETE FROM parts WHERE n = 2; CREATE TABLE second PARTITION OF parts FOR VALUES IN (2)");
        await cluster.UntilSpreadAsync("later");
        await cluster.UntilPlacedAsync();
        await cluster.Home.ScalarAsync("DELETE FROM e.emptied");
        await cluster.Home.ScalarAsync("CREATE TABLE last (id int PRIMARY KEY)");
        cluster.Kill();

        string[] restore = ["restore", "--path", cluster.Backups, "--incomplete", "--with-directory"];
        string refused = await Peer.PicodataAsync(
            1, [.. restore, cluster.Directory.Sub("i2-old"), "--instance-dir", cluster.Directory.Sub("refused")]);
        Assert.Contains("but the backup or the archive has default_2 up to LSN", refused, StringComparison.Ordinal);
        (InstanceProcess restored, string output) =
            await cluster.RestoreAsync("restored", 3, [.. restore, cluster.Processes["i2"].Directory]);

        Assert.Contains("to 100 rows of s.placed that have moved to a replicaset without a directory", output, StringComparison.Ordinal);
        Assert.Contains("1 rows of later at default_1: they violate a NOT NULL", output, StringComparison.Ordinal);
        Assert.Contains("rows of rest at default_1: they lie outside of the partition's later bounds", output, StringComparison.Ordinal);
        Assert.Equal(100L, await restored.ScalarAsync("SELECT count(*) FROM parts"));
        Assert.Equal(100L, await restored.ScalarAsync("SELECT count(*) FROM s.placed"));
        Assert.Equal(0L, await restored.ScalarAsync("SELECT count(*) FROM e.emptied"));
        Assert.Equal(99L, await restored.ScalarAsync("SELECT count(*) FROM later"));
        Assert.Equal("100 100", await restored.ScalarAsync("SELECT count(*) || ' ' || count(DISTINCT k) FROM twice"));
        await restored.ScalarAsync("INSERT INTO keyless SELECT 777 FROM generate_series(1, 300)");
        Assert.Equal(0L, await restored.ScalarAsync("SELECT count(*) - count(DISTINCT ctid) FROM keyless"));
    }

    /// <summary>Both copies have the first shift. Only the later one has a second shift and the table <c>later</c>.</summary>
    private async Task CopyAroundShiftAsync(string first, string second)
    {
        await cluster.Home.ScalarAsync(Shift);
        await cluster.UntilArchivedAsync();
        await cluster.CopyAsync(first, $"{first}-copy");
        await cluster.Home.ScalarAsync("CREATE TABLE later (id int PRIMARY KEY)");
        await cluster.Home.ScalarAsync(Shift);
        await cluster.UntilArchivedAsync();
        await cluster.CopyAsync(second, $"{second}-copy");
        cluster.Kill();
    }
}
