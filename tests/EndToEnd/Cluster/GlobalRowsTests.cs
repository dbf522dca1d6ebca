using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>
/// Schema, users, settings and global tables read at a replicaset that is not the home (<c>forward = off</c>), by real processes: docs/internals/global-rows.md.
/// </summary>
public sealed class GlobalRowsTests : IDisposable
{
    private const string Here = ";Options=-c forward=off";

    private readonly ScenarioCluster cluster = new();

    public void Dispose() => cluster.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Whoever_reads_elsewhere_finds_what_was_acknowledged_before()
    {
        InstanceProcess home = await cluster.StartAsync("i1"), other = await cluster.StartAsync("i2");
        await home.ScalarAsync("CREATE TABLE g (id INT PRIMARY KEY, v TEXT) DISTRIBUTED GLOBALLY; CREATE TABLE s (id INT PRIMARY KEY); INSERT INTO g VALUES (1, 'x'); INSERT INTO s VALUES (1)");
        await ReadyAsync(other);
        await using NpgsqlConnection writer = await home.OpenAsync(), reader = await OpenAsync(other, Here);
        for (int i = 0; i < 100; i++)
        {
            await ExecuteAsync(writer, $"UPDATE g SET v = '{i}' WHERE id = 1");
            Assert.Equal($"{i}", await ScalarAsync(reader, "SELECT v FROM g"));
        }

        for (int i = 0; i < 10; i++)
        {
            // the columns behind the new one keep their values, whatever plan the reader had
            await ExecuteAsync(writer, $"ALTER TABLE g ADD COLUMN c{i} INT DEFAULT {i}");
            Assert.Equal(i, await ScalarAsync(reader, $"SELECT c{i} FROM g WHERE id = 1"));
        }

        Assert.Equal("on", await ScalarAsync(reader, "SHOW in_hot_standby"));
        Assert.Equal("0A000", await StateAsync(reader, "SELECT * FROM s"));
        Assert.Equal("25006", await StateAsync(reader, "INSERT INTO g (id) VALUES (2)"));
        Assert.Equal("25006", await StateAsync(reader, "CREATE TABLE x (id INT PRIMARY KEY)"));
        Assert.Equal("22023", await StateAsync(reader, "SELECT v FROM g OPTION (READ_PREFERENCE = nobody)"));
        Assert.Equal("99", await ScalarAsync(writer, "SELECT v FROM g OPTION (READ_PREFERENCE = replica)"));
        await ExecuteAsync(writer, "DROP TABLE g");
        Assert.Equal("42P01", await StateAsync(reader, "SELECT * FROM g"));
        // the same instance, asked without the option, passes the session on
        Assert.Equal(["1"], await ScenarioCluster.RowsAsync(other, "SELECT id FROM s"));
    }

    /// <summary>Npgsql goes by <c>in_hot_standby</c>, other drivers and monitoring by <c>pg_is_in_recovery()</c>: both tell what the session may do, not where it came in.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task Clients_with_several_hosts_find_the_one_they_want()
    {
        InstanceProcess home = await cluster.StartAsync("i1", "--init-replication-factor", "2"), replica = await cluster.StartAsync("i2");
        await home.ScalarAsync("CREATE TABLE s (id INT PRIMARY KEY)");
        await ReadyAsync(replica);
        string homeFirst = $"127.0.0.1:{home.PgPort},127.0.0.1:{replica.PgPort}", replicaFirst = $"127.0.0.1:{replica.PgPort},127.0.0.1:{home.PgPort}";

        // sessions that stay where they come in
        await FindsAsync(replicaFirst, TargetSessionAttributes.Primary, Here, isStandby: false);
        await FindsAsync(replicaFirst, TargetSessionAttributes.ReadWrite, Here, isStandby: false);
        await FindsAsync(homeFirst, TargetSessionAttributes.PreferStandby, Here, isStandby: true);
        await FindsAsync(homeFirst, TargetSessionAttributes.Standby, Here, isStandby: true);

        // sessions that are passed on: every instance is as good as the primary
        await FindsAsync(replicaFirst, TargetSessionAttributes.Primary, "", isStandby: false);
        await FindsAsync(homeFirst, TargetSessionAttributes.PreferStandby, "", isStandby: false);
    }

    private static async Task FindsAsync(string hosts, TargetSessionAttributes wanted, string options, bool isStandby)
    {
        await using NpgsqlMultiHostDataSource source = new NpgsqlDataSourceBuilder($"Host={hosts};Username=admin;Password={InstanceProcess.AdminPassword};Database=postgres{options}").BuildMultiHost();
        await using NpgsqlConnection connection = await source.OpenConnectionAsync(wanted);
        Assert.Equal(isStandby, await ScalarAsync(connection, "SELECT pg_is_in_recovery()"));
        Assert.Equal(isStandby ? "on" : "off", await ScalarAsync(connection, "SHOW in_hot_standby"));
        if (isStandby)
        {
            Assert.Equal("25006", await StateAsync(connection, "DELETE FROM s"));
        }
        else
        {
            await ExecuteAsync(connection, "DELETE FROM s");
        }
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task Users_and_rows_are_there_after_a_kill_and_without_the_home()
    {
        InstanceProcess home = await cluster.StartAsync("i1"), other = await cluster.StartAsync("i2");
        await ReadyAsync(other);
        await home.ScalarAsync("CREATE TABLE g (id INT PRIMARY KEY) DISTRIBUTED GLOBALLY; INSERT INTO g SELECT * FROM generate_series(1, 1000); CREATE USER reader WITH PASSWORD 'T0psecret'; GRANT READ ON TABLE g TO reader");
        string asReader = ";Username=reader" + Here;
        await using (NpgsqlConnection reader = await OpenAsync(other, asReader))
        {
            Assert.Equal(1000L, await ScalarAsync(reader, "SELECT count(*) FROM g"));
        }

        await home.ScalarAsync("ALTER USER reader WITH PASSWORD 'An0ther1'");
        Assert.Equal("28P01", (await Assert.ThrowsAnyAsync<PostgresException>(() => OpenAsync(other, asReader))).SqlState);
        other.Kill();
        await other.StartAgainAsync();
        await home.ScalarAsync("DELETE FROM g WHERE id > 10");
        await ReadyAsync(other);
        await using (NpgsqlConnection reader = await OpenAsync(other, asReader + ";Password=An0ther1"))
        {
            Assert.Equal(10L, await ScalarAsync(reader, "SELECT count(*) FROM g"));
        }

        // it went on from where it was: one image in its life
        Assert.Single(other.LogLines(), line => line.Contains("received the global rows", StringComparison.Ordinal));
        home.Kill();
        await using NpgsqlConnection alone = await OpenAsync(other, Here + " -c read_preference=any");
        Assert.Equal(10L, await ScalarAsync(alone, "SELECT count(*) FROM g"));

        // a statement's own wish counts more than the session's
        Assert.Equal("08006", await StateAsync(alone, "SELECT count(*) FROM g OPTION (READ_PREFERENCE = leader)"));
        await ExecuteAsync(alone, "SET read_preference = leader");
        Assert.Equal("08006", await StateAsync(alone, "SELECT count(*) FROM g"));
        Assert.Equal(10L, await ScalarAsync(alone, "SELECT count(*) FROM g OPTION (READ_PREFERENCE = any)"));
        await using var chosen = new NpgsqlCommand("SELECT count(*) FROM g WHERE id > $1 OPTION (READ_PREFERENCE = $2)", alone) { Parameters = { new() { Value = 5L }, new() { Value = "any" } } };
        Assert.Equal(5L, await chosen.ExecuteScalarAsync());
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task A_replica_reads_all_tables_as_new_as_they_are_and_takes_over()
    {
        InstanceProcess home = await cluster.StartAsync("i1", "--init-replication-factor", "2"), replica = await cluster.StartAsync("i2");
        await cluster.StartAsync("i3");
        await ScenarioCluster.InSyncAsync(home, 3);
        await home.ScalarAsync("CREATE TABLE s (id INT PRIMARY KEY, v TEXT); INSERT INTO s VALUES (1, 'x')");
        await ReadyAsync(replica);
        await using (NpgsqlConnection writer = await home.OpenAsync(), reader = await OpenAsync(replica, Here))
        {
            for (int i = 0; i < 100; i++)
            {
                await ExecuteAsync(writer, $"UPDATE s SET v = '{i}' WHERE id = 1");
                Assert.Equal($"{i}", await ScalarAsync(reader, "SELECT v FROM s"));
            }

            await ExecuteAsync(writer, "ALTER TABLE s ADD COLUMN c INT DEFAULT 7");
            Assert.Equal(7, await ScalarAsync(reader, "SELECT c FROM s WHERE id = 1"));
            Assert.Equal("25006", await StateAsync(reader, "INSERT INTO s (id) VALUES (2)"));
        }

        await using NpgsqlConnection before = await OpenAsync(replica, Here);
        home.Kill();
        await ScenarioCluster.PatientlyAsync(replica, "INSERT INTO s (id) VALUES (3)");
        // the session that only read has ended; a new one is like any other at a primary
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => ScalarAsync(before, "SELECT 1"));
        await using NpgsqlConnection after = await OpenAsync(replica, Here);
        await ExecuteAsync(after, "INSERT INTO s (id) VALUES (4)");
        Assert.Equal(3L, await ScalarAsync(after, "SELECT count(*) FROM s"));
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task Replicas_of_another_replicaset_read_global_rows_too()
    {
        InstanceProcess home = await cluster.StartAsync("i1", "--init-replication-factor", "2", "--failure-domain", "dc=a");
        await cluster.StartAsync("i2", "--failure-domain", "dc=b");
        await cluster.StartAsync("i3", "--failure-domain", "dc=a");
        InstanceProcess far = await cluster.StartAsync("i4", "--failure-domain", "dc=b");
        await home.ScalarAsync("CREATE TABLE g (id INT PRIMARY KEY, v TEXT) DISTRIBUTED GLOBALLY; INSERT INTO g VALUES (1, 'x'); CREATE TABLE s (id INT PRIMARY KEY)");
        await ReadyAsync(far);
        await using NpgsqlConnection writer = await home.OpenAsync(), reader = await OpenAsync(far, Here);
        for (int i = 0; i < 50; i++)
        {
            await ExecuteAsync(writer, $"UPDATE g SET v = '{i}' WHERE id = 1");
            Assert.Equal($"{i}", await ScalarAsync(reader, "SELECT v FROM g"));
        }

        Assert.Equal("0A000", await StateAsync(reader, "SELECT * FROM s"));
    }

    /// <summary>The first image has come: sessions can run there.</summary>
    private static async Task ReadyAsync(InstanceProcess other)
    {
        await using NpgsqlConnection connection = await Poll.RetryAsync(
            () => OpenAsync(other, Here), error => error is PostgresException { SqlState: "0A000" or "57P03" or "08006" }, seconds: 120, pauseMs: 50);
    }

    private static async Task<NpgsqlConnection> OpenAsync(InstanceProcess at, string more)
    {
        var connection = new NpgsqlConnection(at.ConnectionString + more);
        await connection.OpenAsync();
        return connection;
    }

    private static async Task<object?> ScalarAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    private static async Task ExecuteAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    private static async Task<string> StateAsync(NpgsqlConnection connection, string sql) =>
        (await Assert.ThrowsAnyAsync<PostgresException>(() => ExecuteAsync(connection, sql))).SqlState;
}
