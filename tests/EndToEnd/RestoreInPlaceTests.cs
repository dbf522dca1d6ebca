using Picodata.EndToEnd.Cluster;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary><c>picodata restore</c> on every machine of a cluster, as Picodata has it: the cluster is what it was at the backup, and one command each brings back what was there before.</summary>
[Trait("turn", "4")]
public sealed class RestoreInPlaceTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task The_same_command_on_every_machine_brings_a_cluster_back_and_another_undoes_it()
    {
        string shelf = directory.Sub("shelf");
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(directory.Sub("c"), 3, ClusterProcesses.Apart(3), "--backup-dir", shelf);
        string[] names = [.. cluster.Names];
        await cluster["i2"].ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t SELECT i FROM generate_series(1, 1000) AS g(i)");
        string backup = Path.Combine(shelf, (string)(await cluster["i3"].ScalarAsync("BACKUP"))!);
        await cluster["i1"].ScalarAsync("DELETE FROM t WHERE id > 10; CREATE TABLE later (id INT PRIMARY KEY)");
        (int exitCode, string output) = await RestoreAsync("i1", "--path", backup, "--replace");
        Assert.True(exitCode == 1 && output.Contains("is locked by another process", StringComparison.Ordinal), output);
        await StopAsync();

        string[] told = new string[names.Length];
        for (int i = 0; i < names.Length; i++)
        {
            (exitCode, told[i]) = await RestoreAsync(names[i], "--path", backup, "--replace");
            Assert.True(exitCode == 0, told[i]);
        }

        int first = Array.FindIndex(told, text => text.Contains("compared with the backup's own count", StringComparison.Ordinal));
        Assert.Contains("GIVEN UP: the commits after that point, LSN ", told[first]);
        Assert.Equal(2, told.Count(text => text.Contains($"The cluster is started by instance {names[first]}", StringComparison.Ordinal)));
        await StartAsync(names.OrderBy(name => name == names[first] ? 0 : 1));
        await cluster.UntilInSyncAsync(3);
        foreach (string name in names)
        {
            Assert.Equal(1000L, await cluster[name].ScalarAsync("SELECT count(*) FROM t"));
        }

        await cluster["i1"].ScalarAsync("CREATE TABLE later (id INT PRIMARY KEY)"); // that was made behind the backup
        await StopAsync();
        foreach (string name in names)
        {
            (exitCode, output) = await RestoreAsync(name, "--undo");
            Assert.True(exitCode == 0, output);
        }

        await StartAsync(names);
        await cluster.UntilInSyncAsync(3);
        Assert.Equal(10L, await cluster["i2"].ScalarAsync("SELECT count(*) FROM t"));

        async Task<(int ExitCode, string Output)> RestoreAsync(string name, params string[] arguments)
        {
            (int code, string text, string errors) = await Peer.RunAsync(InstanceProcess.Program, ["restore", "--instance-dir", cluster[name].Directory, .. arguments]);
            return (code, text + errors);
        }

        Task StopAsync() => Task.WhenAll(names.Select(name => cluster[name].StopAsync()));

        async Task StartAsync(IEnumerable<string> inOrder)
        {
            foreach (string name in inOrder)
            {
                cluster[name].Launch();
            }

            await Task.WhenAll(names.Select(name => cluster[name].UntilReadyAsync()));
        }
    }

    [Fact]
    public async Task A_copy_made_by_any_tool_takes_the_place_of_an_instances_data()
    {
        string copy = directory.Sub("copy");
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await instance.ScalarAsync("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t SELECT i FROM generate_series(1, 500) AS g(i)");
        (int copied, _, string refusal) = await Peer.RunAsync("cp", ["-r", instance.Directory, copy]);
        Assert.True(copied is 0 or 1, refusal); // sockets are not copied
        await instance.ScalarAsync("DROP TABLE t");
        Assert.Equal(0, await instance.StopAsync());
        (int exitCode, string output, string errors) = await Peer.RunAsync(InstanceProcess.Program, ["restore", "--path", copy, "--instance-dir", instance.Directory, "--replace"]);
        Assert.True(exitCode == 0, output + errors);
        await instance.StartAgainAsync();
        Assert.Equal(500L, await instance.ScalarAsync("SELECT count(*) FROM t"));
    }
}
