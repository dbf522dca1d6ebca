using Xunit;

namespace Picodata.EndToEnd;

/// <summary>A partitioned table's own space is empty. No way of restoring may take that for its rows.</summary>
public sealed class RestorePartitionsTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Rows_of_partitions_come_back_whole_or_the_restore_is_refused()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await instance.ScalarAsync("""
            CREATE TABLE event (id int PRIMARY KEY) PARTITION BY RANGE (id);
            CREATE TABLE early PARTITION OF event FOR VALUES FROM (1) TO (11);
            CREATE TABLE late PARTITION OF event DEFAULT;
            INSERT INTO event SELECT generate_series(1, 30)
            """);
        string backup = Path.Combine(instance.Directory, "backup", (string)(await instance.ScalarAsync("BACKUP"))!);
        string[] restore = ["restore", "--path", backup];

        string refusal = await Peer.PicodataAsync(1, [.. restore, "--peer", instance.IprotoAddress, "--table", "early", "--as", "past"]);
        Assert.Contains("early is a partition, and is restored only with event", refusal, StringComparison.Ordinal);
        await Peer.PicodataAsync(0, [.. restore, "--peer", instance.IprotoAddress, "--table", "event", "--as", "past"]);
        Assert.Equal(30L, await instance.ScalarAsync("SELECT count(*) FROM past"));

        await Peer.PicodataAsync(0, [.. restore, "--instance-dir", directory.Sub("later"), "--rows-later"]);
        using InstanceProcess later = await InstanceProcess.StartAsync(directory.Sub("later"));
        await Peer.PicodataAsync(0, [.. restore, "--rows", "--peer", later.IprotoAddress]);
        Assert.Equal("10 20", await later.ScalarAsync("SELECT (SELECT count(*) FROM early) || ' ' || (SELECT count(*) FROM late)"));
    }
}
