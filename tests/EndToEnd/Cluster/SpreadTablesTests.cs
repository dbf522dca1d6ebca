using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>
/// Tables whose rows are on two replicasets of two instances each (docs/internals/sharding.md), by real processes: what clients see is what one replicaset would show them, whoever dies and whatever moves.
/// </summary>
public sealed class SpreadTablesTests : IDisposable
{
    private const string Moved = "SELECT count(*) FROM _pico_bucket WHERE state <> 'active' OR target_replicaset_name IS NOT NULL";

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Rows_go_to_another_replicaset_under_writers_survive_its_primary_and_come_back_from_a_backup()
    {
        await using ClusterProcesses cluster = await StartAsync();
        await using BankClients bank = await BankClients.StartAsync(() => [.. cluster.Running], writers: 4, accounts: 200);
        await bank.GoOnAsync(20);
        await SpreadAsync(cluster);
        await bank.GoOnAsync(50);
        IReadOnlyCollection<long> before = bank.Transfers;
        string backup = Path.Combine(cluster["i1"].Directory, "backup", (string)(await cluster["i3"].ScalarAsync("BACKUP"))!);
        cluster.Kill("i3");
        await bank.GoOnAsync(50);
        Report(await bank.CloseAsync(cluster["i2"]));
        Assert.Contains("default_2: 1500 of 3000", await cluster.StatusAsync("i1"));

        // the backup has the rows of both replicasets at one moment
        (int exitCode, string output, string errors) = await Peer.RunAsync(InstanceProcess.Program, ["restore", "--path", backup, "--instance-dir", directory.Sub("r")]);
        Assert.True(exitCode == 0, output + errors);
        using InstanceProcess restored = await InstanceProcess.StartAsync(directory.Sub("r"));
        await bank.CheckAsync(restored, before);
    }

    /// <summary>Owners and homes die and come back, while rows go there and back again.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("speed", "long")]
    public async Task Nothing_acknowledged_is_lost_and_sums_never_change_whoever_dies_while_rows_move(int seed)
    {
        var chance = new Random(seed);
        await using ClusterProcesses cluster = await StartAsync();
        await cluster.UntilWholeAsync(2);
        await using BankClients bank = await BankClients.StartAsync(() => [.. cluster.Running], writers: 6, accounts: 500);
        await SpreadAsync(cluster);
        for (int round = 0; round < 12; round++)
        {
            await WeighAsync(cluster, "default_2", chance.Next(3));
            await Task.Delay(chance.Next(300));
            string victim = (round % 4) switch
            {
                0 => await MasterAsync(cluster, "default_1"),
                1 => await MasterAsync(cluster, "default_2"),
                2 => await cluster.LeaderAsync(),
                _ => cluster.Names.ElementAt(chance.Next(4)),
            };
            cluster.Kill(victim);
            await bank.GoOnAsync(20);
            await cluster.StartAgainAsync(victim);
            await WholeAsync(cluster);
            await bank.GoOnAsync(20);
        }

        await WeighAsync(cluster, "default_2", 1);
        await ShareAsync(cluster, "default_2", 1500);
        Report(await bank.CloseAsync(cluster["i4"]));
    }

    [Fact]
    [Trait("speed", "long")]
    [Trait("peer", "pgbench")]
    public async Task Pgbench_runs_while_rows_move()
    {
        await using ClusterProcesses cluster = await StartAsync();
        await PgbenchAsync(cluster, "-i", "-s", "1", "-q");
        Task<string> running = PgbenchAsync(cluster, "-n", "-b", "tpcb-like@2", "-b", "simple-update", "-b", "select-only", "-c", "6", "-T", "40", "--max-tries", "100");
        await SpreadAsync(cluster);
        for (int round = 0; !running.IsCompleted; round++)
        {
            await WeighAsync(cluster, "default_2", round % 3);
            await Task.Delay(1000);
        }

        Report(await running);
        Assert.Contains("number of failed transactions: 0 ", await running);
        await PgbenchAsync(cluster, "-n", "-c", "4", "-t", "50", "--max-tries", "100", "-M", "prepared");
        await WeighAsync(cluster, "default_2", 1);
        await ShareAsync(cluster, "default_2", 1500);
        Assert.Equal(100_000L, await cluster["i1"].ScalarAsync("SELECT count(*) FROM pgbench_accounts"));
        string[] sums = await ScenarioCluster.RowsAsync(
            cluster["i3"],
            "SELECT (SELECT sum(abalance) FROM pgbench_accounts) - (SELECT sum(delta) FROM pgbench_history), (SELECT sum(tbalance) FROM pgbench_tellers) - (SELECT sum(bbalance) FROM pgbench_branches)");
        Assert.Equal(["0|0"], sums);
    }

    /// <summary>A majority of the voters is lost for good, but one member of each replicaset is there: no row is given up with the cluster.</summary>
    [Fact]
    [Trait("speed", "long")]
    public async Task Recover_takes_the_rows_of_all_replicasets_over_to_the_new_cluster()
    {
        await using ClusterProcesses cluster = await StartAsync();
        await cluster["i1"].ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY, v INT)");
        await SpreadAsync(cluster);
        await cluster["i1"].ScalarAsync("INSERT INTO t SELECT g, g FROM generate_series(1, 5000) AS x(g)");
        await WholeAsync(cluster);
        string voters = cluster.Names.SelectMany(name => cluster[name].LogLines()).Where(line => line.Contains("governor: done: set the voters", StringComparison.Ordinal)).Order(StringComparer.Ordinal).Last();
        bool Votes(string name) => voters.Contains(cluster[name].IprotoAddress, StringComparison.Ordinal);
        string[] lost = [Votes("i1") ? "i1" : "i2", Votes("i3") ? "i3" : "i4"], left = [.. cluster.Names.Except(lost)];
        Array.ForEach(lost, cluster.Kill);
        await ScenarioCluster.UntilSaysAsync(cluster[left[0]], "NO LEADER", "status");

        (int exitCode, string output) = await ScenarioCluster.CommandAsync(cluster[left[0]], "recover", "--plan");
        Assert.True(exitCode == 0, output);
        Assert.Contains($"{left[1]} ({cluster[left[1]].IprotoAddress}) joins the new cluster, with its rows", output);
        string plan = output[(output.IndexOf("--execute ", StringComparison.Ordinal) + 10)..].Trim();
        (exitCode, output) = await ScenarioCluster.CommandAsync(cluster[left[0]], "recover", "--execute", plan);
        Assert.True(exitCode == 0, output);
        Assert.Equal(5000L, await ScenarioCluster.PatientlyAsync(cluster[left[1]], "SELECT count(*) FROM t"));
        await ScenarioCluster.PatientlyAsync(cluster[left[0]], "UPDATE t SET v = v + 1");

        // and they are one cluster from now on
        cluster.Kill(left[1]);
        await cluster.StartAgainAsync(left[1]);
        Assert.Equal(12_507_500m, Convert.ToDecimal(await ScenarioCluster.PatientlyAsync(cluster[left[1]], "SELECT sum(v) FROM t")));
        Assert.Contains("was given up by its operator", (await cluster[lost[1]].RefusesAsync()).Output);
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task A_replicaset_is_drained_before_it_leaves_and_meanwhile_nothing_pretends_to_be_whole()
    {
        await using ClusterProcesses cluster = await StartAsync();
        InstanceProcess home = cluster["i1"];
        await home.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY, v TEXT); INSERT INTO t SELECT g, 'x' FROM generate_series(1, 5000) AS x(g); CREATE TABLE g (id INT PRIMARY KEY) DISTRIBUTED GLOBALLY");
        await SpreadAsync(cluster);
        Assert.Equal(5000L, await home.ScalarAsync("SELECT count(*) FROM t"));
        string copy = directory.Sub("copy");
        Assert.Equal(0, (await Peer.RunAsync("cp", ["-r", home.Directory, copy])).ExitCode);

        // what would lack rows is refused, and says what to do
        await using (var here = new NpgsqlConnection(cluster["i2"].ConnectionString + ";Options=-c forward=off"))
        {
            await here.OpenAsync();
            await using var count = new NpgsqlCommand("SELECT count(*) FROM t", here);
            Assert.Equal("0A000", (await Assert.ThrowsAsync<PostgresException>(() => count.ExecuteScalarAsync())).SqlState);
            count.CommandText = "SELECT count(*) FROM g";
            Assert.Equal(0L, await count.ExecuteScalarAsync());
        }

        (_, string refused) = await InstanceProcess.StartRefusedAsync(copy, "--rescue");
        Assert.Contains("sharded tables have rows on several replicasets, and those on default_2 (i3", refused);
        string[] members = await ScenarioCluster.RowsAsync(home, "SELECT uuid FROM _pico_instance WHERE replicaset_name = 'default_2' ORDER BY name");
        (int exitCode, string output) = await ScenarioCluster.CommandAsync(home, "expel", members[1], "--force");
        Assert.True(exitCode == 0, output);
        (exitCode, output) = await ScenarioCluster.CommandAsync(home, "expel", members[0], "--force");
        Assert.Equal(1, exitCode);
        Assert.Contains("UPDATE _pico_replicaset SET weight = 0 WHERE name = 'default_2'", output);

        await WeighAsync(cluster, "default_2", 0);
        await ScenarioCluster.UntilSaysAsync(home, "it holds no rows: its instances may be expelled", "status");
        (exitCode, output) = await ScenarioCluster.CommandAsync(home, "expel", members[0], "--force");
        Assert.True(exitCode == 0, output);
        Assert.Equal(5000L, await home.ScalarAsync("SELECT count(*) FROM t"));
        await home.ScalarAsync("BACKUP");
    }

    /// <summary>Buckets are shared out, and all rows have come to where they should be.</summary>
    private static async Task SpreadAsync(ClusterProcesses cluster)
    {
        await cluster["i1"].ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await ShareAsync(cluster, "default_2", 1500);
    }

    private static Task ShareAsync(ClusterProcesses cluster, string replicaset, long buckets) => cluster.UntilAsync($"{replicaset} has {buckets} buckets", async () =>
        await cluster.AskAsync(Moved) is 0L && await cluster.AskAsync($"SELECT COALESCE(sum(bucket_id_end - bucket_id_start + 1), 0) FROM _pico_bucket WHERE current_replicaset_name = '{replicaset}'") is { } there
        && Convert.ToInt64(there) == buckets);

    private static Task<object?> WeighAsync(ClusterProcesses cluster, string replicaset, int weight) =>
        ScenarioCluster.PatientlyAsync(cluster.Running.First(), $"UPDATE _pico_replicaset SET weight = {weight} WHERE name = '{replicaset}'");

    private static async Task<string> MasterAsync(ClusterProcesses cluster, string replicaset) =>
        (string)(await ScenarioCluster.PatientlyAsync(cluster.Running.First(), $"SELECT primary_name FROM _pico_reign WHERE replicaset_name = '{replicaset}'"))!;

    /// <summary>Every replicaset has both members in sync, and the catalog its majority without any one of them.</summary>
    private static async Task WholeAsync(ClusterProcesses cluster)
    {
        await cluster.UntilWholeAsync(2);
        await cluster.UntilAsync("the owner has both members in sync", async () =>
            await cluster.AskAsync("SELECT in_sync::TEXT FROM _pico_reign WHERE replicaset_name = 'default_2'") is string names && names.Contains("i3", StringComparison.Ordinal) && names.Contains("i4", StringComparison.Ordinal));
    }

    private static async Task<string> PgbenchAsync(ClusterProcesses cluster, params string[] arguments)
    {
        (int exitCode, string output, string errors) = await Peer.RunAsync(
            Peer.Require("pgbench"), [.. arguments, "-h", "127.0.0.1", "-p", $"{cluster["i1"].PgPort}", "-U", "admin", "postgres"],
            new Dictionary<string, string> { ["PGPASSWORD"] = InstanceProcess.AdminPassword });
        Assert.True(exitCode == 0, output + errors);
        return output;
    }

    private static void Report(string text) => TestContext.Current.TestOutputHelper?.WriteLine(text);

    private Task<ClusterProcesses> StartAsync() => ClusterProcesses.StartAsync(directory.Sub("c"), replicationFactor: 2, ClusterProcesses.Apart(4));
}
