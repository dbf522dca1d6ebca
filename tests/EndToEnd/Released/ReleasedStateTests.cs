using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Npgsql;
using Picodata.EndToEnd.Cluster;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Released;

/// <summary>What the first released state has stored opens whole: rows, users and definitions are those that it had itself.</summary>
public sealed partial class ReleasedStateTests : IDisposable
{
    private readonly TempDirectory directory = new();

    private static string Answers => File.ReadAllText(Path.Combine(ReleasedState.Folder, "answers.txt"));

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_directory_opens()
    {
        await ReleasedState.UnpackAsync(ReleasedState.Single, directory.Path);
        using InstanceProcess instance = await InstanceProcess.StartAsync(directory.Sub("i1"));
        await CheckAsync(instance, behind: 3);
        await LogInAsync(instance);

        // it is written on, and found again
        await instance.ScalarAsync("INSERT INTO people (name) VALUES ('new'); CREATE INDEX people_height ON people (height); CHECKPOINT");
        await instance.ScalarAsync("DELETE FROM people WHERE id = 1");
        instance.Kill();
        await instance.StartAgainAsync();
        Assert.Equal(39L, await instance.ScalarAsync("SELECT count(*) FROM people"));
    }

    [Fact]
    public async Task A_backup_chain_and_its_archive_are_restored()
    {
        await ReleasedState.UnpackAsync(ReleasedState.Single, directory.Path);
        string shelf = directory.Sub("shelf");
        string[] backups = [.. Directory.GetDirectories(shelf).Order(StringComparer.Ordinal)];
        Assert.Equal(2, backups.Length);
        Assert.All(await Task.WhenAll(backups.Select(backup => Peer.PicodataAsync(0, "backup", "verify", backup))), Assert.NotEmpty);
        await Peer.PicodataAsync(0, "restore", "--path", backups[1], "--instance-dir", directory.Sub("r1"));
        await Peer.PicodataAsync(0, "restore", "--path", shelf, "--archive", directory.Sub("log"), "--instance-dir", directory.Sub("r2"));
        using InstanceProcess backedUp = await InstanceProcess.StartAsync(directory.Sub("r1")), archived = await InstanceProcess.StartAsync(directory.Sub("r2"));
        await CheckAsync(backedUp, behind: 0);
        await CheckAsync(archived, behind: 3);
        await LogInAsync(archived);
    }

    /// <summary>All machines of a cluster with spread tables are put back from copies: the operator says that there is nothing newer, and it goes on.</summary>
    [Fact]
    [Trait("speed", "slow")]
    public async Task A_cluster_opens()
    {
        await ReleasedState.UnpackAsync(ReleasedState.Cluster, directory.Path);
        await UntilFreeAsync(ReleasedState.ClusterPorts);
        InstanceProcess[] instances = [.. Enumerable.Range(1, 3).Select(number => InstanceProcess.Planned(
            directory.Sub($"i{number}"), ["--peer", $"127.0.0.1:{ReleasedState.ClusterPorts[0]}", "--failure-domain", $"region=r{number}"]))];
        try
        {
            Array.ForEach(instances, instance => instance.Launch());
            await RecoverAsync(instances);
            Assert.Equal(["default_1", "default_2", "default_3"], await ScenarioCluster.RowsAsync(instances[1], "SELECT DISTINCT current_replicaset_name FROM _pico_bucket ORDER BY 1"));
            await CheckAsync(instances[2], behind: 0);
        }
        finally
        {
            Array.ForEach(instances, instance => instance.Dispose());
        }
    }

    private static async Task CheckAsync(InstanceProcess instance, long behind)
    {
        Assert.Equal(Answers, await ReleasedState.AnswersAsync(instance));
        Assert.Equal(behind, await instance.ScalarAsync("SELECT count(*) FROM behind"));
    }

    /// <summary>A user has its password and its rights.</summary>
    private static async Task LogInAsync(InstanceProcess instance)
    {
        await using var connection = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(instance.ConnectionString) { Username = "clerk", Password = "Str0ngPass" }.ConnectionString);
        await connection.OpenAsync();
        await using var allowed = new NpgsqlCommand("SELECT count(*) FROM people", connection);
        Assert.Equal(39L, await allowed.ExecuteScalarAsync());
        await using var refused = new NpgsqlCommand("SELECT count(*) FROM kinds", connection);
        Assert.Equal("42501", (await Assert.ThrowsAsync<PostgresException>(() => refused.ExecuteScalarAsync())).SqlState);
    }

    private static async Task RecoverAsync(InstanceProcess[] instances)
    {
        string told = "";
        var watch = Stopwatch.StartNew();
        while (!await AnswersAsync(instances[0]))
        {
            told = await SayAsync(instances[0], "--plan");
            if (Plan().Match(told) is { Success: true } plan)
            {
                told += await SayAsync(instances[0], "--execute", plan.Groups[1].Value);
            }

            Assert.True(watch.Elapsed < TimeSpan.FromMinutes(1), $"the cluster does not answer: {told}\n{string.Join('\n', instances.Select(instance => instance.LogTail()))}");
        }
    }

    private static async Task<bool> AnswersAsync(InstanceProcess instance)
    {
        try
        {
            await instance.ScalarAsync("SELECT count(*) FROM kinds");
            return true;
        }
        catch (Exception closed) when (closed is NpgsqlException or SocketException)
        {
            return false;
        }
    }

    private static async Task<string> SayAsync(InstanceProcess instance, params string[] what)
    {
        (_, string output, string errors) = await Peer.RunAsync(InstanceProcess.Program, ["recover", "--peer", instance.IprotoAddress, .. what]);
        return output + errors;
    }

    /// <summary>The instances must have their own ports back; another run of this test may be at it.</summary>
    private static async Task UntilFreeAsync(int[] ports)
    {
        await Poll.UntilAsync(() => ports.All(IsFree), $"nobody listens on {string.Join(", ", ports)}", pauseMs: 100);
    }

    private static bool IsFree(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    [GeneratedRegex("--execute ([0-9a-f]{8})")]
    private static partial Regex Plan();
}
