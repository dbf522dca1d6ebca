using Npgsql;
using Picodata.Peers;
using Xunit;
using static Picodata.EndToEnd.Cluster.ScenarioCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>
/// A replicaset of real processes is lost for good, and <c>picodata settle</c> goes on without it (docs/operate/lost-replicaset.md).
/// </summary>
[Trait("turn", "4")]
public sealed class SettleTests : IDisposable
{
    private const string Lost = "default_3";

    /// <summary>Each bucket of <c>large</c> that has rows needs several pages.</summary>
    private const string Tables = """
        CREATE TABLE t (id bigint PRIMARY KEY, n bigint, dropped text);
        INSERT INTO t SELECT g, g, 'x' FROM generate_series(1, 300) g;
        CREATE TABLE large (k bigint, id bigint, v text, PRIMARY KEY (k, id)) DISTRIBUTED BY (k);
        INSERT INTO large SELECT k, g, repeat('x', 100000) FROM generate_series(1, 6) k, generate_series(1, 15) g
        """;

    private readonly ScenarioCluster cluster = new();

    private InstanceProcess Home => cluster.First;

    private string[] Places => ["--backup-dir", cluster.Sub("backups"), "--archive-dir", cluster.Sub("archive")];

    private string[] Sources => ["--path", cluster.Sub("backups"), "--archive", cluster.Sub("archive")];

    public void Dispose() => cluster.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Its_transactions_are_ended_and_its_buckets_are_given_up()
    {
        InstanceProcess third = (await StartAsync(3))[2];
        await Home.ScalarAsync(
            "CREATE TABLE t (id bigint PRIMARY KEY, n bigint); INSERT INTO t SELECT g, 0 FROM generate_series(1, 300) g");
        await SpreadAsync(3);
        (long[] kept, long[] lost) = (await KeysAsync("default_2"), await KeysAsync(Lost));
        await SettleAsync(1, "is not lost", Lost, "--give-up", "--execute");
        await SettleAsync(1, "is the home", "default_1");

        string waiting = await LoseWhileItDecidesAsync(third, lost, kept);
        await UntilSaysAsync(Home, $"picodata settle {Lost}", "status");
        await UntilSaysAsync(Home, $"picodata settle {Lost}", "recover", "--plan");
        await UntilSaysAsync(Home, $"picodata settle {Lost}", "expel", await UuidAsync(Home, $"{Lost}_1"), "--force");
        string plan = await SettleAsync(3, $"{waiting} waits at default_2 (t): commit; PRESUMED", Lost, "--plan");
        Assert.Contains("t: 1000 of 3000 buckets", plan, StringComparison.Ordinal);
        await SettleAsync(1, "nothing was done", Lost, "--execute");
        await SettleAsync(1, "is not waiting for", Lost, "--give-up", "--rollback", $"{Guid.NewGuid()}", "--execute");
        await WaitAsync(Home, $"SELECT state FROM _pico_replicaset WHERE name = '{Lost}'", "ready");

        await SettleAsync(0, "DONE", Lost, "--give-up", "--rollback", waiting, "--execute");

        await WaitAsync(Home, "SELECT count(*) FROM _pico_in_doubt", "0");
        Assert.Equal(300L - lost.Length, await Home.ScalarAsync("SELECT count(*) FROM t"));
        await Home.ScalarAsync($"INSERT INTO t VALUES ({lost[0]}, 0); UPDATE t SET n = n + 1");
        await Home.ScalarAsync("BACKUP");
        await SettleAsync(0, "No buckets needed to be filled", Lost, "--execute");
        await cluster.StartAsync("again", [.. Places, "--replicaset-name", Lost]);
        await SpreadAsync(3);
        Assert.Equal(301L - lost.Length, await Home.ScalarAsync("SELECT count(*) FROM t"));
        await Home.ScalarAsync("TRUNCATE t");
        await Home.ScalarAsync("DROP TABLE t");
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_new_member_that_waits_for_its_rows_is_not_called_lost()
    {
        (await StartAsync(3))[2].Kill();
        InstanceProcess joining = cluster.Planned("joining", "--replicaset-name", Lost);
        joining.Launch();
        await LoggedAsync(joining, "no copy from");
        await UntilSaysAsync(Home, $"{Lost}_2: not in sync, has not finished joining", "status");
        await UntilSaysAsync(Home, $"{Lost}_2  not in sync  not ready: the instance is joining", "recover", "--plan");
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Rows_that_violate_a_later_constraint_are_left_out()
    {
        InstanceProcess third = (await StartAsync(3))[2];
        await Home.ScalarAsync("""
            CREATE TABLE t (id bigint, n int, v int, PRIMARY KEY (id, n)) DISTRIBUTED BY (id);
            INSERT INTO t SELECT g, n, nullif(least(n, 2), 1) FROM generate_series(1, 100) g, generate_series(1, 3) n
            """);
        await SpreadAsync(3);
        await Home.ScalarAsync("BACKUP");
        await Home.ScalarAsync("DELETE FROM t WHERE n <> 2");
        await Home.ScalarAsync("ALTER TABLE t ALTER v SET NOT NULL; CREATE UNIQUE INDEX ON t (id, v)");
        int lost = (await KeysAsync(Lost)).Length;
        Assert.Equal(0, await third.StopAsync());

        string counts = $"{lost} rows; {2 * lost} more are LEFT OUT";
        await SettleAsync(0, counts, Lost, "--path", cluster.Sub("backups"));
        await SettleAsync(0, "DONE", Lost, "--path", cluster.Sub("backups"), "--execute");

        Assert.Equal(["100|100"], await RowsAsync(Home, "SELECT count(*), count(DISTINCT id) FROM t"));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Rows_outside_of_a_partitions_later_bounds_are_left_out()
    {
        InstanceProcess third = (await StartAsync(3))[2];
        await Home.ScalarAsync("""
            CREATE TABLE p (id bigint, n int, PRIMARY KEY (id, n)) DISTRIBUTED BY (id) PARTITION BY LIST (n);
            CREATE TABLE t PARTITION OF p DEFAULT;
            INSERT INTO p SELECT g, n FROM generate_series(1, 100) g, generate_series(1, 3) n
            """);
        await SpreadAsync(3);
        await Home.ScalarAsync("BACKUP");
        await Home.ScalarAsync("DELETE FROM p WHERE n <> 2; CREATE TABLE u PARTITION OF p FOR VALUES IN (1, 3)");
        int lost = (await KeysAsync(Lost)).Length;
        Assert.Equal(0, await third.StopAsync());

        string counts = $"{lost} rows; {2 * lost} more are LEFT OUT: they lie outside";
        await SettleAsync(0, counts, Lost, "--path", cluster.Sub("backups"), "--give-up", "--execute");

        Assert.Equal(["100|100"], await RowsAsync(Home, "SELECT count(*), count(DISTINCT id) FROM p"));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_partitioned_table_that_is_newer_than_the_backup_needs_no_rows()
    {
        InstanceProcess third = (await StartAsync(3))[2];
        await Home.ScalarAsync("CREATE TABLE t (id bigint PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 100)");
        await Home.ScalarAsync("BACKUP");
        await Home.ScalarAsync("CREATE TABLE p (id bigint PRIMARY KEY) PARTITION BY RANGE (id); ALTER TABLE p ATTACH PARTITION t DEFAULT");
        await SpreadAsync(3);
        Assert.Equal(0, await third.StopAsync());

        await SettleAsync(0, "p: 1000 of 3000 buckets, 0 rows", Lost, "--path", cluster.Sub("backups"), "--execute");

        Assert.Equal(100L, await Home.ScalarAsync("SELECT count(*) FROM p"));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Its_buckets_are_filled_from_backup_and_archive_and_the_others_keep_their_newest_rows()
    {
        InstanceProcess third = (await StartAsync(3))[2];
        await Home.ScalarAsync(Tables);
        await SpreadAsync(3);
        await Home.ScalarAsync("BACKUP");
        await Home.ScalarAsync("CREATE TABLE later (id bigint PRIMARY KEY); INSERT INTO later SELECT generate_series(1, 300)");
        await Home.ScalarAsync("UPDATE t SET n = n + 1; DELETE FROM t WHERE id % 7 = 0");
        long[] kept = await KeysAsync("default_2");
        await UntilMovedAsync("later", Lost);
        Assert.Equal(0, await third.StopAsync());
        await Home.ScalarAsync($"UPDATE t SET n = -1 WHERE id = {kept[0]}");
        await SettleAsync(1, "need a base backup", Lost, "--archive", cluster.Sub("archive"));
        await SettleAsync(1, "add --incomplete", Lost, "--path", cluster.Sub("backups"), "--archive", cluster.Sub("typo"), "--execute");

        const string Newer = "later: 1000 of 3000 buckets stay CLOSED: it was created or restored after";
        await SettleAsync(3, Newer, Lost, "--path", cluster.Sub("backups"));
        await SettleAsync(0, "and the archive reach", [Lost, .. Sources]);
        await SettleAsync(0, "DONE", [Lost, .. Sources, "--execute"]);
        Assert.DoesNotContain("not filled yet", (await CommandAsync(Home, "status")).Item2, StringComparison.Ordinal);

        const string Expected = "SELECT g, g + 1 FROM generate_series(1, 300) g WHERE g % 7 <> 0";
        Assert.Equal([$"{kept[0]}|-1"], await RowsAsync(Home, $"SELECT id, n FROM t EXCEPT {Expected}"));
        Assert.Equal(["258|300|9000000"], await RowsAsync(
            Home, "SELECT (SELECT count(*) FROM t), (SELECT count(*) FROM later), (SELECT sum(length(v)) FROM large)"));
        await Home.ScalarAsync("BACKUP");
    }

    /// <summary>Two instances have no majority without one of them. The lost one has joined after the backup.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task After_a_rescue_buckets_are_filled_from_where_they_were_and_changed_tables_stay_closed()
    {
        await StartAsync(1);
        await Home.ScalarAsync(Tables);
        await Home.ScalarAsync("CREATE TABLE typed (id bigint PRIMARY KEY, n bigint); INSERT INTO typed SELECT id, n FROM t");
        await Home.ScalarAsync("BACKUP");
        await Home.ScalarAsync("ALTER TABLE t ADD COLUMN added text, DROP COLUMN dropped; ALTER TABLE typed ALTER COLUMN n TYPE text");
        InstanceProcess second = await cluster.StartAsync("i2", Places);
        await SpreadAsync(2);
        await Home.ScalarAsync("SELECT pico_create_restore_point('spread')");
        string[] toPoint = ["restore", "--path", cluster.Sub("backups"), "--archive", cluster.Sub("archive"), "--to-name", "spread"];
        await UntilSaysAsync(Home, "unused", [.. toPoint, "--table", "typed", "--as", "unused", "--plan"]);
        object? uuid = await Home.ScalarAsync("SELECT value::text FROM _pico_property WHERE key = 'cluster_uuid'");
        second.Kill();
        Home.Kill();
        Home.Reconfigure([.. Places, $"--rescue={uuid!.ToString()!.Trim('"')}"]);
        await Home.StartAgainAsync();
        await UntilSaysAsync(Home, "default_2: LOST", "status");
        await Home.ScalarAsync("SELECT pico_create_restore_point('rescued')");
        await Peer.PicodataAsync(0, [.. toPoint, "--instance-dir", cluster.Sub("restored")]);
        string later = await UntilSaysAsync(
            Home, "unused", [.. toPoint[..^1], "rescued", "--table", "typed", "--as", "unused", "--plan", "--incomplete"]);
        Assert.DoesNotContain("no archive of replicaset", later, StringComparison.Ordinal);
        string[] command = ["default_2", "--path", cluster.Sub("backups"), "--execute"];

        await SettleAsync(3, "typed: 1500 of 3000 buckets stay CLOSED: the type of a column was changed", command);

        Assert.Equal(["300|45150|0"], await RowsAsync(Home, "SELECT count(*), sum(n), count(added) FROM t"));
        Assert.Equal("08006", (await Assert.ThrowsAsync<PostgresException>(() => Home.ScalarAsync("SELECT count(*) FROM typed"))).SqlState);
        await SettleAsync(0, "DONE", [.. command, "--give-up"]);
        Assert.InRange((long)(await Home.ScalarAsync("SELECT count(*) FROM typed"))!, 100, 200);
        Assert.Equal(9_000_000L, await Home.ScalarAsync("SELECT sum(length(v)) FROM large"));
        await Home.ScalarAsync("BACKUP");
    }

    /// <summary>Transfers until the instance has ended. Moving rows and pauses make single transactions fail.</summary>
    private static async Task TransferAsync(InstanceProcess at, long from, long to)
    {
        while (!at.HasExited)
        {
            try
            {
                await using NpgsqlConnection client = await at.OpenAsync();
                while (true)
                {
                    await using NpgsqlTransaction block = await client.BeginTransactionAsync();
                    await DirectCluster.RunAsync(client, $"UPDATE t SET n = n - 1 WHERE id = {from}");
                    await DirectCluster.RunAsync(client, $"UPDATE t SET n = n + 1 WHERE id = {to}");
                    await block.CommitAsync();
                }
            }
            catch (NpgsqlException failure)
            {
                TestContext.Current.TestOutputHelper?.WriteLine($"a transfer failed: {failure.Message}");
            }
        }
    }

    private async Task<InstanceProcess[]> StartAsync(int replicasets)
    {
        var all = new InstanceProcess[replicasets];
        for (int i = 0; i < all.Length; i++)
        {
            all[i] = await cluster.StartAsync($"i{i + 1}", Places);
        }

        return all;
    }

    /// <summary>Waits until each of so many replicasets has its share of all tables.</summary>
    private async Task SpreadAsync(int replicasets)
    {
        await Home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await WaitAsync(
            Home, "SELECT count(DISTINCT current_replicaset_name), count(target_replicaset_name) FROM _pico_bucket", $"{replicasets}|0");
    }

    /// <summary>A new table begins at the home. Waits until a replicaset has all rows of its buckets.</summary>
    private async Task UntilMovedAsync(string table, string replicaset)
    {
        object? rows = await Home.ScalarAsync($"""
            SELECT count(*) FROM {table} JOIN _pico_bucket ON {table}.bucket_id BETWEEN bucket_id_start AND bucket_id_end
            WHERE current_replicaset_name = '{replicaset}'
            """);
        await Poll.UntilAsync(async () => (await RowsAsync(Home, $"EXPLAIN ANALYZE SELECT * FROM {table}"))
            .Any(line => line.Contains($"{replicaset}: rows={rows} ", StringComparison.Ordinal)), pauseMs: 200);
    }

    private async Task<long[]> KeysAsync(string replicaset) => (long[])(await Home.ScalarAsync(
        $"""
        SELECT array_agg(id ORDER BY id) FROM t JOIN _pico_bucket ON t.bucket_id BETWEEN bucket_id_start AND bucket_id_end
        WHERE current_replicaset_name = '{replicaset}'
        """))!;

    /// <summary>
    /// Pauses an instance under transfers until a part waits for it, and then kills it. Gives the id of that transaction.
    /// </summary>
    private async Task<string> LoseWhileItDecidesAsync(InstanceProcess decider, long[] own, long[] other)
    {
        const string Waiting = $"SELECT min(transaction_id) FROM _pico_in_doubt WHERE decider = '{Lost}' AND tables = '{{t}}' "
            + $"AND replicaset = 'default_2' AND places = '{{{Lost},default_2}}'";
        Task[] payers = [.. Enumerable.Range(0, 6).Select(i => TransferAsync(decider, own[i], other[i]))];
        for (int tries = 0; tries < 20; tries++)
        {
            await WaitAsync(Home, $"SELECT ({Waiting}) IS NOT NULL", "true");
            await decider.PauseAsync();
            await Home.ScalarAsync(Waiting); // it waits for the paused one, so that calls which were on their way have arrived
            if (await PatientlyAsync(Home, $"{Waiting} AND age_seconds > 1") is string id)
            {
                decider.Kill();
                await Task.WhenAll(payers)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                return id;
            }

            await decider.ResumeAsync();
        }

        throw new TimeoutException("no part was prepared when its decider stood still");
    }

    private async Task<string> SettleAsync(int exitCode, string text, params string[] arguments)
    {
        (int code, string output) = await CommandAsync(Home, ["settle", .. arguments]);
        Assert.True(code == exitCode && output.Contains(text, StringComparison.Ordinal), $"exit code {code}: {output}");
        TestContext.Current.TestOutputHelper?.WriteLine(output);
        return output;
    }
}
