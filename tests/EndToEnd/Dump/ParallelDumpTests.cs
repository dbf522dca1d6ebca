using Npgsql;
using Picodata.EndToEnd.Cluster;
using Xunit;

namespace Picodata.EndToEnd.Dump;

/// <summary>The options of pg_dump and pg_restore: exported snapshots on two replicasets, and disabled triggers.</summary>
[Trait("peer", "postgres")]
[Trait("speed", "slow")]
public sealed class ParallelDumpTests : IDisposable
{
    private const string State = """
        SELECT concat_ws(' ', (SELECT sum(balance) FROM account), (SELECT count(*) FROM entry),
            (SELECT string_agg(md5(lo_get(oid)), ' ' ORDER BY oid) FROM pg_largeobject_metadata))
        """;

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Every_worker_of_pg_dump_sees_the_exported_moment()
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartTwoReplicasetsAsync(directory.Sub("c"));
        InstanceProcess door = cluster["i2"];
        await door.ScalarAsync("CREATE TABLE account (id int PRIMARY KEY, balance int); CREATE TABLE entry (id int PRIMARY KEY)");
        await door.ScalarAsync("INSERT INTO account SELECT g, 1 FROM generate_series(1, 500) g; INSERT INTO entry SELECT id FROM account");
        await door.ScalarAsync("SELECT count(lo_from_bytea(0, repeat(md5(g::text), 900)::bytea)) FROM generate_series(1, 8) g");
        object? before = await door.ScalarAsync(State);

        await using NpgsqlConnection exporter = await door.OpenAsync();
        await using var export = new NpgsqlCommand("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_export_snapshot()", exporter);
        object? snapshot = await export.ExecuteScalarAsync();
        await door.ScalarAsync("UPDATE account SET balance = 2; DELETE FROM entry WHERE id > 100");
        await door.ScalarAsync("SELECT count(lo_put(oid, 9000, 'later')) FROM pg_largeobject_metadata");
        await RunAsync(door, "pg_dump", "-Fd", "-j", "2", $"--snapshot={snapshot}", "-f", directory.Sub("dump"));

        using InstanceProcess copy = await InstanceProcess.StartAsync(directory.Sub("copy"));
        await RunAsync(copy, "pg_restore", "-j", "2", "--exit-on-error", "-d", "picodata", directory.Sub("dump"));
        Assert.Equal(before, await copy.ScalarAsync(State));
        Assert.NotEqual(before, await door.ScalarAsync(State));
    }

    /// <summary>The children are loaded before their parents, by the order of their names.</summary>
    [Fact]
    public async Task Rows_alone_are_restored_into_partitions_with_foreign_keys()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await instance.ScalarAsync("""
            CREATE TABLE node (id int PRIMARY KEY, parent int REFERENCES node) PARTITION BY RANGE (id);
            CREATE TABLE node_a PARTITION OF node FOR VALUES FROM (100) TO (200);
            CREATE TABLE node_b PARTITION OF node FOR VALUES FROM (0) TO (100);
            INSERT INTO node SELECT g, g / 2 FROM generate_series(0, 199) g
            """);
        await RunAsync(instance, "pg_dump", "-Fc", "--data-only", "-f", directory.Sub("dump"));
        await instance.ScalarAsync("TRUNCATE node");

        await RunAsync(instance, "pg_restore", "-a", "--disable-triggers", "--exit-on-error", "-d", "picodata", directory.Sub("dump"));
        Assert.Equal(200L, await instance.ScalarAsync("SELECT count(*) FROM node"));
        Task orphan = instance.ScalarAsync("UPDATE node SET parent = 999 WHERE id = 150");
        Assert.Equal("23503", (await Assert.ThrowsAsync<PostgresException>(() => orphan)).SqlState);
    }

    private static async Task RunAsync(InstanceProcess instance, string program, params string[] arguments)
    {
        (int exitCode, _, string errors) = await Peer.RunAsync(Peer.Require(program), arguments, instance.ClientVariables);
        Assert.True(exitCode == 0, errors);
    }
}
