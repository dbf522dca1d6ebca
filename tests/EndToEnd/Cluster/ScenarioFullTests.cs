using System.Diagnostics;
using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A disk or the memory is used up: the cluster goes on, says whose it is, and says nothing more when there is room again.</summary>
public sealed class ScenarioFullTests : IDisposable
{
    private const int Room = 100;

    private readonly ScenarioCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    /// <summary>Both round trips: with the longer one a replica comes back before its time limit has passed.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(250)]
    [Trait("peer", "mount")]
    [Trait("speed", "long")]
    public async Task Writes_go_on_without_a_replica_whose_disk_is_full(int roundTrip)
    {
        InstanceProcess first = await cluster.StartAsync("i1", "--init-replication-factor", "2", "--init-round-trip", $"{roundTrip}", "--failure-domain", "zone=a");
        using SmallDisk disk = await SmallDisk.MountAsync(cluster.Sub("small"), Room);
        InstanceProcess second = await cluster.StartAsync("small/i2", "--failure-domain", "zone=b");
        await ScenarioCluster.InSyncAsync(first, 2);
        await first.ScalarAsync("CREATE TABLE rows (id INT PRIMARY KEY, filler TEXT)");
        disk.Fill();
        var watch = Stopwatch.StartNew();
        for (int id = 0; id < 100; id++)
        {
            await first.ScalarAsync($"INSERT INTO rows SELECT {id}, string_agg(md5((g * {id})::TEXT), '') FROM generate_series(1, 1000) AS x(g)");
        }

        Assert.True(watch.Elapsed < TimeSpan.FromSeconds(30), $"writes took {watch.Elapsed}");
        string status = await ScenarioCluster.UntilSaysAsync(first, "trouble: ", "status");
        Assert.Contains("no space is left on the disk of", status[status.IndexOf("default_1_2: ", StringComparison.Ordinal)..], StringComparison.Ordinal);

        await disk.FreeAsync();
        await ScenarioCluster.InSyncAsync(first, 2);
        await first.ScalarAsync("INSERT INTO rows VALUES (1000)");
        Assert.DoesNotContain("trouble", (await ScenarioCluster.CommandAsync(first, "status")).Output, StringComparison.Ordinal);
        Assert.Equal(["101"], await ScenarioCluster.RowsAsync(second, "SELECT count(*) FROM rows"));
    }

    [Fact]
    [Trait("peer", "mount")]
    [Trait("speed", "long")]
    public async Task A_primary_whose_disk_is_full_hands_over_and_comes_back_when_there_is_room()
    {
        using SmallDisk disk = await SmallDisk.MountAsync(cluster.Sub("small"), Room);
        InstanceProcess first = await cluster.StartAsync("small/i1", "--init-replication-factor", "2", "--failure-domain", "zone=a");
        InstanceProcess second = await cluster.StartAsync("i2", "--failure-domain", "zone=b");
        await ScenarioCluster.InSyncAsync(first, 2);
        await first.ScalarAsync("CREATE TABLE rows (id INT PRIMARY KEY, filler TEXT)");
        disk.Fill();
        var acknowledged = new List<long>();
        var watch = Stopwatch.StartNew();
        for (int id = 0; id < 100; id++)
        {
            try
            {
                await first.ScalarAsync($"INSERT INTO rows VALUES ({id}, repeat(md5('{id}'), 1000))");
                acknowledged.Add(id);
            }
            catch (NpgsqlException refused)
            {
                // full, or on its way to the other one
                Assert.True(watch.Elapsed < TimeSpan.FromSeconds(30), $"nobody took over: {refused.Message}\n{first.LogTail()}");
                await Task.Delay(50);
            }
        }

        await ScenarioCluster.WaitAsync(second, "SELECT current_master_name FROM _pico_replicaset", "default_1_2");
        await ScenarioCluster.ContainsAsync(second, acknowledged);
        Assert.True(acknowledged.Count > 20, $"only {acknowledged.Count} of 100 rows were taken");
        await ScenarioCluster.UntilSaysAsync(second, "trouble: ", "status");

        await disk.FreeAsync();
        await ScenarioCluster.InSyncAsync(second, 2);
        Assert.DoesNotContain("trouble", (await ScenarioCluster.CommandAsync(second, "status")).Output, StringComparison.Ordinal);
        await ScenarioCluster.PatientlyAsync(first, "UPDATE _pico_replicaset SET target_master_name = 'default_1_1' WHERE name = 'default_1'");
        await ScenarioCluster.WaitAsync(first, "SELECT current_master_name FROM _pico_replicaset", "default_1_1");
        await ScenarioCluster.ContainsAsync(first, acknowledged);
    }

    /// <summary>The users' rows have filled the memory; the cluster writes about itself all the same, and what an administrator does then works.</summary>
    [Fact]
    public async Task With_full_memory_the_catalog_is_written_and_room_is_made_by_deleting_and_by_more_memory()
    {
        InstanceProcess first = await cluster.StartAsync("i1", "--memtx-memory", "33M");
        await first.ScalarAsync("CREATE TABLE big (id INT PRIMARY KEY, filler TEXT); CREATE TABLE small (id INT PRIMARY KEY, filler TEXT)");
        await first.ScalarAsync("INSERT INTO small SELECT g, repeat('x', 100000) FROM generate_series(1, 20) AS x(g)");
        foreach (int length in new[] { 800_000, 10_000, 100, 1 })
        {
            await FillAsync(length);
        }

        InstanceProcess second = await cluster.StartAsync("i2");
        await ScenarioCluster.OnlineAsync(first, 2);
        Assert.DoesNotContain(first.LogLines(), line => line.Contains("could not be written", StringComparison.Ordinal));
        await first.ScalarAsync("ALTER SYSTEM SET sql_statement_timeout = 60000");
        await first.ScalarAsync("CREATE TABLE other (id INT PRIMARY KEY)");
        await first.ScalarAsync("DROP TABLE small");
        await first.ScalarAsync("INSERT INTO big VALUES (1000, repeat('x', 100000))");
        await first.ScalarAsync("DELETE FROM big WHERE id > 2");
        await first.ScalarAsync("INSERT INTO big VALUES (1001, repeat('x', 100000))");
        await first.ScalarAsync("ALTER SYSTEM SET memtx_memory = 268435456");
        await first.ScalarAsync("INSERT INTO big SELECT g, repeat('x', 800000) FROM generate_series(2000, 2060) AS x(g)");
        Assert.Equal(2L, await second.ScalarAsync("SELECT count(*) FROM _pico_instance"));

        async Task FillAsync(int length)
        {
            while (true)
            {
                try
                {
                    await first.ScalarAsync($"INSERT INTO big SELECT coalesce(max(id), 0) + 1, repeat('x', {length}) FROM big");
                }
                catch (PostgresException full)
                {
                    Assert.Equal("53200", full.SqlState);
                    return;
                }
            }
        }
    }

    /// <summary>Parameters that govern an instance's files are heard by replicas, too, and by the other replicasets.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task Parameters_of_alter_system_reach_replicas_at_once()
    {
        InstanceProcess first = await cluster.StartAsync("i1", "--init-replication-factor", "2", "--failure-domain", "zone=a");
        InstanceProcess second = await cluster.StartAsync("i2", "--failure-domain", "zone=b");
        InstanceProcess third = await cluster.StartAsync("i3", "--failure-domain", "zone=c"), fourth = await cluster.StartAsync("i4", "--failure-domain", "zone=d");
        await ScenarioCluster.OnlineAsync(first, 4);
        await first.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY)");
        InstanceProcess[] all = [first, second, third, fourth];
        long[] before = [.. all.Select(Snapshots)];
        await first.ScalarAsync("ALTER SYSTEM SET memtx_checkpoint_interval = 1");
        var watch = Stopwatch.StartNew();
        while (all.Zip(before).Any(pair => Snapshots(pair.First) <= pair.Second))
        {
            Assert.True(watch.Elapsed < TimeSpan.FromSeconds(30), $"snapshots before: {string.Join(" ", before)}, now: {string.Join(" ", all.Select(Snapshots))}");
            await PatientInsertAsync();
        }

        static long Snapshots(InstanceProcess instance) =>
            Directory.EnumerateFiles(instance.Directory, "*.snap", SearchOption.AllDirectories).Select(path => long.Parse(Path.GetFileNameWithoutExtension(path))).Max();

        async Task PatientInsertAsync()
        {
            await ScenarioCluster.PatientlyAsync(first, "INSERT INTO t SELECT (SELECT coalesce(max(id), 0) FROM t) + g FROM generate_series(1, 50) AS x(g)");
            await Task.Delay(200);
        }
    }
}
