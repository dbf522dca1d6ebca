using Xunit;

namespace Picodata.EndToEnd;

/// <summary>A table that one transaction creates at another replicaset and drops has a bucket map in the log, and gets no mark.</summary>
[Trait("speed", "slow")]
[Trait("turn", "0")]
public sealed class PassingMapTests : IAsyncDisposable
{
    private readonly ArchivedCluster cluster = new();

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task A_restore_and_a_standby_get_the_later_commits()
    {
        await cluster.StartAsync();
        await cluster.Home.ScalarAsync("CREATE TABLE g (id int PRIMARY KEY) DISTRIBUTED GLOBALLY; CREATE SCHEMA s");
        await cluster.Home.ScalarAsync("ALTER SCHEMA s SET REPLICASET default_2");
        await cluster.Home.ScalarAsync("BACKUP");
        await Peer.PicodataAsync(0, "restore", "--path", cluster.Backups, "--standby", "--instance-dir", cluster.Directory.Sub("standby"));

        await cluster.Home.ScalarAsync("BEGIN; CREATE TABLE s.e (k int PRIMARY KEY); INSERT INTO s.e VALUES (1); DROP TABLE s.e; COMMIT");
        await cluster.Home.ScalarAsync("INSERT INTO g VALUES (7)");
        await cluster.UntilArchivedAsync();

        (InstanceProcess restored, _) = await cluster.RestoreAsync("restored", 0, cluster.Restore);
        Assert.Equal(7, await restored.ScalarAsync("SELECT id FROM g"));
        InstanceProcess standby = cluster.Launch("standby", "--standby-archive", cluster.Archive);
        await standby.UntilReadyAsync();
        await cluster.Processes.UntilAsync("the standby has the row", async () => await standby.ScalarAsync("SELECT id FROM g") is 7);
    }
}
