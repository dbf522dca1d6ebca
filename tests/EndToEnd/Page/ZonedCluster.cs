using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>The README's cluster with HTTP ports: i1 in zone A and i2 in zone B have the rows, i3 in zone C is the arbiter. All share backups and archive.</summary>
internal sealed class ZonedCluster : IDisposable
{
    private readonly Dictionary<string, (InstanceProcess Process, int Port)> nodes = [];

    public TempDirectory Directory { get; } = new();

    public InstanceProcess this[string name] => nodes[name].Process;

    public string AddressOf(string name) => $"http://127.0.0.1:{nodes[name].Port}";

    /// <summary>Returns when the loss of any zone would be survived.</summary>
    /// <param name="firstProgram">The release that founds the cluster, and that i1 keeps running; null: this build.</param>
    public async Task StartAsync(string? firstProgram = null)
    {
        string file = Directory.Sub("cluster.yaml");
        await File.WriteAllTextAsync(file, $$"""
            cluster:
              name: shop
              tier:
                default: {replication_factor: 2, survive: zone}
                arbiter: {bucket_count: 0}
            instance:
              backup_dir: {{Directory.Sub("backup")}}
              archive_dir: {{Directory.Sub("archive")}}
            """);
        foreach ((string name, string zone, string tier) in new[] { ("i1", "a", "default"), ("i2", "b", "default"), ("i3", "c", "arbiter") })
        {
            int port = Ports.Next();
            string[] peer = nodes.Count == 0 ? [] : ["--peer", this["i1"].IprotoAddress];
            var node = InstanceProcess.Planned(Directory.Sub(name), ["--config", file, "--instance-name", name, "--failure-domain", $"region=eu,zone={zone}", "--tier", tier, .. peer, .. PageClient.Listening(port)]);
            node.Server = firstProgram ?? InstanceProcess.Program;
            nodes.Add(name, (node, port));
            await node.StartAgainAsync();
        }

        await UntilWholeAsync();

        // A new instance cannot join a release that is two versions older, but a member can be upgraded.
        foreach (InstanceProcess node in firstProgram is null ? [] : new[] { this["i2"], this["i3"] })
        {
            await node.StopAsync();
            node.Server = InstanceProcess.Program;
            await node.StartAgainAsync();
            await UntilWholeAsync();
        }

        Task UntilWholeAsync() => Poll.UntilAsync(async () =>
            (await Peer.RunAsync(InstanceProcess.Program, ["status", "--peer", this["i3"].IprotoAddress])).Output.Split('\n').Count(line => line.Contains(" ZONE=") && line.EndsWith(": yes", StringComparison.Ordinal)) == 3, "the cluster is whole");
    }

    /// <summary>A client that is logged in; users reach other instances a moment behind their commit.</summary>
    public async Task<PageClient> VisitAsync(string name, string user = "admin")
    {
        await Poll.UntilAsync(async () =>
        {
            try
            {
                await using var connection = new NpgsqlConnection(this[name].ConnectionString + ";Options=-c forward=off");
                await connection.OpenAsync();
                await using var command = new NpgsqlCommand($"SELECT count(*) FROM pg_roles WHERE rolname = '{user}'", connection);
                return await command.ExecuteScalarAsync() is 1L;
            }
            catch (NpgsqlException)
            {
                return false;
            }
        }, $"{name} knows {user}");
        var client = new PageClient(AddressOf(name));
        Assert.Equal(200, (await client.LogInAsync(user)).Status);
        return client;
    }

    public string Logs() => string.Join('\n', nodes.Select(pair => $"--- {pair.Key}\n{pair.Value.Process.LogTail()}"));

    public void Dispose()
    {
        foreach ((InstanceProcess process, _) in nodes.Values)
        {
            process.Dispose();
        }

        Directory.Dispose();
    }
}
