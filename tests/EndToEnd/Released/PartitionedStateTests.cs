using Npgsql;
using Picodata.EndToEnd.Cluster;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Released;

/// <summary>114953f has stored the rows of partitions in their root. They are the same after they have moved into the partitions.</summary>
public sealed class PartitionedStateTests : IDisposable
{
    private const string Tables = """
        CREATE TABLE event (id int, kind text, note text) PARTITION BY LIST (kind);
        CREATE TABLE event_a PARTITION OF event FOR VALUES IN ('a') PARTITION BY RANGE (id);
        CREATE TABLE event_low PARTITION OF event_a FOR VALUES FROM (0) TO (10);
        CREATE TABLE event_high PARTITION OF event_a DEFAULT;
        CREATE TABLE event_b (note text, kind text, id int PRIMARY KEY);
        ALTER TABLE event ATTACH PARTITION event_b FOR VALUES IN ('b');
        CREATE UNIQUE INDEX once ON event_low (upper(note));
        CREATE INDEX ON event (note);
        INSERT INTO event SELECT g, chr(97 + g % 2), 'n' || g FROM generate_series(1, 30) g
        """;

    private const string Counts = """
        SELECT count(*), sum(id) FROM event_low UNION ALL SELECT count(*), sum(id) FROM event_high
        UNION ALL SELECT count(*), sum(id) FROM event_b WHERE note = 'n' || id
        """;

    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_directory_and_a_restored_table_get_the_new_layout()
    {
        await ReleasedState.UnpackAsync(ReleasedState.Partitioned, directory.Path);
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await UntilMovedAsync(instance, partitions: 3);
        await CheckAsync(instance);

        await instance.ScalarAsync("DROP TABLE event");
        string backup = Assert.Single(Directory.GetDirectories(directory.Sub("shelf")));
        await Peer.PicodataAsync(0, "restore", "--path", backup, "--peer", instance.IprotoAddress, "--table", "event");
        await UntilMovedAsync(instance, partitions: 6);
        instance.Kill();
        await instance.StartAgainAsync();
        await CheckAsync(instance);
    }

    /// <summary>Makes the files that the tests keep of that release's layout.</summary>
    [Fact(Explicit = true)]
    public async Task Make_the_directory_and_the_backup()
    {
        string packed = Directory.CreateDirectory(directory.Sub("packed")).FullName, own = Path.Combine(packed, "i1");
        using InstanceProcess instance = InstanceProcess.Planned(own, ["--backup-dir", Path.Combine(packed, "shelf")]);
        instance.Server = await ReleasedBuild.RequireAsync(ReleasedBuild.Second);
        await instance.StartAgainAsync();
        await instance.ScalarAsync(Tables);
        await instance.ScalarAsync("BACKUP");
        instance.Kill();
        Array.ForEach([instance.AdminSocket, instance.LogFile, own + ".ports"], File.Delete);
        await ReleasedState.PackAsync(ReleasedState.Partitioned, packed);
    }

    internal static Task UntilMovedAsync(InstanceProcess home, int partitions) => Poll.UntilAsync(
        () => File.ReadLines(home.LogFile).Count(line => line.Contains("has its own storage now", StringComparison.Ordinal)) == partitions,
        $"{partitions} partitions have moved");

    private static async Task CheckAsync(InstanceProcess instance)
    {
        Assert.Equal(["4|20", "11|220", "15|225"], await ScenarioCluster.RowsAsync(instance, Counts));
        Assert.Equal(0L, await instance.ScalarAsync("SELECT pg_relation_size('event')"));
        foreach (string row in new[] { "(1, 'a', 'N2')", "(1, 'b', 'other')" })
        {
            var duplicate = await Assert.ThrowsAsync<PostgresException>(() => instance.ScalarAsync($"INSERT INTO event VALUES {row}"));
            Assert.Equal("23505", duplicate.SqlState);
        }
    }
}
