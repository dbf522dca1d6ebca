using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A copy of one directory of a spread cluster never passes for all rows.</summary>
[Trait("speed", "slow")]
public sealed class SpreadCopyTests
{
    [Fact]
    public async Task A_copy_of_one_directory_says_whose_rows_it_lacks()
    {
        using var directory = new TempDirectory();
        await using ClusterProcesses cluster = await ClusterProcesses.StartTwoReplicasetsAsync(directory.Sub("c"));
        await cluster["i1"].ScalarAsync("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 100)");
        await using NpgsqlConnection connection = await cluster["i1"].OpenAsync();
        await cluster.UntilAsync("the table is spread", () => ClusterProcesses.HasMovedAsync(connection, "t"));

        // its answer waits until the move is in the log
        await cluster["i1"].ScalarAsync("CREATE TABLE behind (id int PRIMARY KEY)");
        (string Name, string Lacks, string Restore)[] copies =
        [
            ("i1", "default_2 (i2)", "rows on replicasets other than default_1, and this copy of i1 lacks"),
            ("i2", "default_1 (i1)", "this copy of i2 lacks the rows of default_1"),
        ];
        foreach ((string name, string lacks, string restore) in copies)
        {
            string copy = directory.Sub(name);
            Assert.Equal(0, (await Peer.RunAsync("cp", ["-r", cluster[name].Directory, copy])).ExitCode);
            Assert.Contains($"sharded tables have rows on several replicasets, and {copy} lacks those on {lacks}:", (await InstanceProcess.StartRefusedAsync(copy)).Output);
            Assert.Contains(restore, await Peer.PicodataAsync(1, "restore", "--path", copy, "--instance-dir", directory.Sub($"from-{name}")));
        }

        // without its cluster a copy waits
        cluster.Kill("i1");
        cluster.Kill("i2");
        using InstanceProcess alone = InstanceProcess.Planned(directory.Sub("i2"), []);
        alone.Launch();
        await cluster.UntilAsync("the copy says what it lacks", () => Task.FromResult(alone.LogLines().Any(line => line.Contains("lacks those on default_1 (i1)", StringComparison.Ordinal))));
    }
}
