using Npgsql;
using Picodata.EndToEnd.Cluster;
using Xunit;

namespace Picodata.EndToEnd.Released;

/// <summary>A sharded cluster of 114953f is upgraded under load, and has points in time afterwards.</summary>
[Trait("peer", "git")]
[Trait("speed", "long")]
public sealed class ShardedUpgradeTests
{
    [Theory]
    [InlineData("i1", "i2", false)]
    [InlineData("i2", "i1", false)]
    [InlineData("i1", "i2", true)]
    [InlineData("i2", "i1", true)]
    public async Task It_serves_and_makes_backups_during_a_rolling_upgrade(string first, string second, bool isPartitioned)
    {
        await using var cluster = new ArchivedCluster();
        await cluster.StartAsync(server: await ReleasedBuild.RequireAsync(ReleasedBuild.Second));
        await using BankClients bank = await BankClients.StartAsync(
            () => [.. cluster.Processes.Running], writers: 4, accounts: 200, isPartitioned);
        await cluster.Home.ScalarAsync("CREATE TABLE locked (id int PRIMARY KEY); INSERT INTO locked SELECT generate_series(1, 40)");
        await cluster.Home.ScalarAsync("CREATE TABLE numbered (id bigint GENERATED ALWAYS AS IDENTITY (CACHE 10) PRIMARY KEY)");
        await cluster.Home.ScalarAsync("INSERT INTO numbered SELECT FROM generate_series(1, 40)");
        await cluster.UntilSpreadAsync("account", "ledger", "locked", "numbered");

        await UpgradeAsync(first);
        IReadOnlyCollection<long> mixed = bank.Transfers;
        string backup = Path.Combine(cluster.Backups, (string)(await cluster.Home.ScalarAsync("BACKUP"))!);
        Assert.Contains("\"format\": 2,", await File.ReadAllTextAsync(Path.Combine(backup, "manifest.json")), StringComparison.Ordinal);

        await UpgradeAsync(second);
        await cluster.Processes.UntilAsync("the owner has the maps, and runs direct statements", () => InsertNumbersAsync(cluster));
        if (isPartitioned)
        {
            await PartitionedStateTests.UntilMovedAsync(cluster.Home, partitions: 2);
        }

        await cluster.Home.ScalarAsync("BACKUP INCREMENTAL");
        await bank.GoOnAsync(50);
        await bank.CloseAsync(cluster.Home, "25006", "57P03"); // the codes of 0.2.0 at a failover
        await cluster.UntilArchivedAsync();
        cluster.Kill();
        await bank.CheckAsync((await cluster.RestoreAsync("mixed", 0, "restore", "--path", backup)).Instance, mixed);
        await bank.CheckAsync((await cluster.RestoreAsync("newest", 0, cluster.Restore)).Instance, bank.Transfers);

        async Task UpgradeAsync(string name)
        {
            Assert.Equal(0, await cluster.Processes[name].StopAsync());
            cluster.Processes[name].Server = InstanceProcess.Program;
            await cluster.Processes.StartAgainAsync(name);
            await bank.GoOnAsync(50);
            await CheckLocksAsync();
            await InsertNumbersAsync(cluster, isUpgraded: false);
            await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
            await DirectCluster.RunAsync(client, "SET default_transaction_isolation = 'repeatable read'");
            await DirectCluster.RunAsync(client, "BEGIN ISOLATION LEVEL READ COMMITTED");
            Assert.Equal("read committed", await DirectCluster.RunAsync(client, "SHOW transaction_isolation"));
        }

        async Task CheckLocksAsync()
        {
            await using NpgsqlConnection holder = await cluster.Home.OpenAsync();
            await DirectCluster.RunAsync(
                holder, "BEGIN; SELECT id FROM locked WHERE id <= 15 FOR SHARE; SAVEPOINT s; DELETE FROM locked; ROLLBACK TO s");
            Assert.Equal(25L, await cluster.Home.ScalarAsync("SELECT count(*) FROM (SELECT id FROM locked FOR UPDATE SKIP LOCKED) free"));
            for (int taken = 30; taken <= 40; taken++)
            {
                PostgresException duplicate = await Assert.ThrowsAsync<PostgresException>(
                    () => cluster.Home.ScalarAsync($"INSERT INTO locked SELECT generate_series(41, 60) UNION ALL SELECT {taken}"));
                Assert.Equal("23505", duplicate.SqlState);
            }
        }
    }

    /// <summary>A client of the owner draws from a cached sequence. Returns true when some of its inserts were direct.</summary>
    private static async Task<bool> InsertNumbersAsync(ArchivedCluster cluster, bool isUpgraded = true)
    {
        await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
        bool isDirect = false;
        for (int i = 0; i < 20; i++)
        {
            object? id = await DirectCluster.RunAsync(client, "INSERT INTO numbered DEFAULT VALUES RETURNING id");
            isDirect |= isUpgraded && await cluster.Home.ScalarAsync(DirectCluster.WasDirect(client)) is true;
            Assert.Equal(id, await DirectCluster.RunAsync(client, "SELECT lastval()"));
        }

        return isDirect;
    }

    /// <summary>Makes the files that the tests keep of that release's formats.</summary>
    [Fact(Explicit = true)]
    public async Task Make_the_sharded_backup()
    {
        await using var cluster = new ArchivedCluster();
        await cluster.StartAsync(server: await ReleasedBuild.RequireAsync(ReleasedBuild.Second));
        await cluster.Home.ScalarAsync(
            "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t SELECT g, 1 FROM generate_series(1, 100) g");
        await cluster.UntilSpreadAsync("t");
        await cluster.Home.ScalarAsync("BACKUP");
        await cluster.Home.ScalarAsync("UPDATE t SET v = 2");
        Assert.Equal(0, await cluster.Home.StopAsync());
        cluster.Kill();
        Directory.Delete(cluster.Directory.Sub("cluster"), recursive: true);
        await ReleasedState.PackAsync(ReleasedState.ShardedBackup, cluster.Directory.Path);
    }
}
