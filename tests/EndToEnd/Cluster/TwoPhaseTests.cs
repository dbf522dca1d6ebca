using Npgsql;
using Picodata.EndToEnd.Interop;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>An acknowledged PREPARE TRANSACTION is kept as a commit is, with its locks.</summary>
[Trait("turn", "1")]
public sealed class TwoPhaseTests : IDisposable
{
    private const string Sum = "SELECT count(*) || ' ' || sum(v) FROM t";
    private const string Before = "200 200", After = "220 1120";

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task It_outlives_the_primaries_of_both_replicasets_and_comes_back_from_a_backup()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(directory.Sub("c"), replicationFactor: 2, ClusterProcesses.Apart(4));
        await CreateAsync(cluster["i1"]);
        await cluster["i1"].ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await cluster.UntilAsync("the table is spread", async () => await cluster.AskAsync(
            "SELECT count(DISTINCT current_replicaset_name) = 2 AND bool_and(state = 'active' AND target_replicaset_name IS NULL) FROM _pico_bucket") is true);

        // the owner compiles its code for the first statement, and on a busy machine is given up meanwhile
        await ScenarioCluster.PatientlyAsync(cluster["i3"], "UPDATE t SET v = 1 WHERE id <= 100");
        await PrepareAsync(cluster["i3"]);
        string backup = Path.Combine(directory.Sub("shelf"), (string)(await cluster["i1"].ScalarAsync($"BACKUP TO '{directory.Sub("shelf")}'"))!);
        foreach (string replicaset in (string[])["default_1", "default_2"])
        {
            await cluster.UntilWholeAsync(2);
            await cluster.UntilAsync("all are in sync", async () => await cluster.AskAsync("SELECT bool_and(in_sync::TEXT LIKE '%,%') FROM _pico_reign") is true);
            string primary = (string)(await cluster.RunAsync($"SELECT primary_name FROM _pico_reign WHERE replicaset_name = '{replicaset}'"))!;
            cluster.Kill(primary);
            await CheckPreparedAsync(cluster.Running.First());
            await cluster.StartAgainAsync(primary);
        }

        await CommitAsync(cluster["i4"]);

        await Peer.PicodataAsync(0, "restore", "--path", backup, "--instance-dir", directory.Sub("whole"));
        using InstanceProcess whole = await InstanceProcess.StartAsync(directory.Sub("whole"));
        await CheckPreparedAsync(whole);
        await CommitAsync(whole);
        await Peer.PicodataAsync(0, "restore", "--path", backup, "--peer", whole.IprotoAddress, "--table", "t", "--as", "past");
        Assert.Equal(200L, await whole.ScalarAsync("SELECT sum(v) FROM past"));

        await Peer.PicodataAsync(0, "restore", "--path", backup, "--instance-dir", directory.Sub("later"), "--rows-later");
        using InstanceProcess later = await InstanceProcess.StartAsync(directory.Sub("later"));
        await Peer.PicodataAsync(0, "restore", "--path", backup, "--rows", "--peer", later.IprotoAddress);
        await CheckPreparedAsync(later);
        await CommitAsync(later);
    }

    [Fact]
    [Trait("peer", "tarantool")]
    public async Task A_copy_of_the_directory_has_it_and_tarantool_shows_nothing_of_it()
    {
        Peer.Require("tarantool");
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await CreateAsync(instance);
        await PrepareAsync(instance);
        await Tarantool.CopyAsync(instance.Directory, directory.Sub("ours"));
        await Tarantool.CopyAsync(instance.Directory, directory.Sub("theirs"));
        instance.Kill();
        Assert.Equal(["200"], await Tarantool.RunAsync(directory.Sub("theirs"), "out(box.space.t:count())"));
        using InstanceProcess copy = await InstanceProcess.StartAsync(directory.Sub("ours"));
        await CheckPreparedAsync(copy);
        await CommitAsync(copy);
    }

    private static async Task CreateAsync(InstanceProcess at)
    {
        await at.ScalarAsync("ALTER SYSTEM SET max_prepared_transactions = 1");
        await at.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t SELECT g, 1 FROM generate_series(1, 200) AS g");
    }

    private static Task<object?> PrepareAsync(InstanceProcess at) => at.ScalarAsync("""
        BEGIN; UPDATE t SET v = 10 WHERE id <= 100; DELETE FROM t WHERE id > 180; INSERT INTO t SELECT g, 1 FROM generate_series(301, 340) AS g;
        PREPARE TRANSACTION 'x'
        """);

    private static async Task CheckPreparedAsync(InstanceProcess at)
    {
        Assert.Equal(Before, await ScenarioCluster.PatientlyAsync(at, Sum));
        Assert.Equal("x", await at.ScalarAsync("SELECT gid FROM pg_prepared_xacts"));
        Assert.Equal(80L, await at.ScalarAsync("SELECT count(*) FROM (SELECT id FROM t FOR UPDATE SKIP LOCKED) AS free"));
        PostgresException error = await Assert.ThrowsAsync<PostgresException>(() => at.ScalarAsync("SET LOCAL lock_timeout = 10; DROP TABLE t"));
        Assert.Equal("55P03", error.SqlState);
    }

    private static async Task CommitAsync(InstanceProcess at)
    {
        await at.ScalarAsync("COMMIT PREPARED 'x'");
        Assert.Equal(After, await at.ScalarAsync(Sum));
        Assert.Equal(0L, await at.ScalarAsync("SELECT count(*) FROM pg_prepared_xacts"));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task It_is_committed_under_a_smaller_limit_of_rows()
    {
        string place = directory.Sub("i1");
        using (InstanceProcess first = await InstanceProcess.StartAsync(place))
        {
            await first.ScalarAsync("ALTER SYSTEM SET max_prepared_transactions = 1");
            await first.ScalarAsync("CREATE TABLE t (id int PRIMARY KEY, v text)");
            await first.ScalarAsync("BEGIN; INSERT INTO t VALUES (1, repeat('x', 2000000)); PREPARE TRANSACTION 'x'");
            await first.StopAsync();
        }

        using InstanceProcess second = await InstanceProcess.StartAsync(place, "-c", "instance.memtx.max_tuple_size=1M");
        await second.ScalarAsync("COMMIT PREPARED 'x'");

        Assert.Equal(true, await second.ScalarAsync("SELECT length(v) = 2000000 FROM t"));
    }
}
