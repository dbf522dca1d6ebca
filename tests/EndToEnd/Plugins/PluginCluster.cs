using Npgsql;
using Picodata.EndToEnd.Cluster;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Plugins;

/// <summary>An instance with its own share directory, HTTP port, audit log and listeners.</summary>
internal sealed record PluginNode(InstanceProcess Process, int HttpPort, int ProbePort, int CachePort)
{
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(60) };

    public string Share => Process.Directory + ".share";

    public AuditFile Audit => new(Process.Directory + ".audit");

    /// <summary>What the probe has logged, such as "1.0.0 start".</summary>
    public string[] Events =>
        [.. Process.LogLines().Where(line => line.Contains("I> probe ")).Select(line => line[(line.IndexOf("I> probe ") + 9)..])];

    /// <summary>Waits until these are the last events, because the log is written in the background.</summary>
    public Task EndsWithAsync(params string[] events) =>
        Poll.UntilAsync(() => Events.TakeLast(events.Length).SequenceEqual(events), string.Join(", ", events), detail: Process.LogTail);

    public Task<object?> RunAsync(string sql) => Process.ScalarAsync(sql);

    public async Task RunAllAsync(params string[] statements)
    {
        foreach (string sql in statements)
        {
            await RunAsync(sql);
        }
    }

    public Task<string[]> RowsAsync(string sql) => ScenarioCluster.RowsAsync(Process, sql);

    public Task WaitAsync(string sql, params string[] rows) => ScenarioCluster.WaitAsync(Process, sql, rows);

    public Task LoggedAsync(string text) => ScenarioCluster.LoggedAsync(Process, text);

    public async Task<PostgresException> RefusesAsync(string sql, string message)
    {
        PostgresException error = await Assert.ThrowsAsync<PostgresException>(() => RunAsync(sql));
        Assert.True(error.MessageText.Contains(message), $"{sql}: {error.MessageText}");
        return error;
    }

    /// <summary>The statement must succeed with one warning, which has this text.</summary>
    public async Task WarnsAsync(string sql, string text)
    {
        await using NpgsqlConnection connection = await Process.OpenAsync();
        List<string> warnings = [];
        connection.Notice += (_, told) => warnings.Add(told.Notice.MessageText);
        await new NpgsqlCommand(sql, connection).ExecuteNonQueryAsync();
        Assert.Contains(text, Assert.Single(warnings));
    }

    /// <summary>The body after success, and the status otherwise.</summary>
    public async Task<string> GetAsync(string path)
    {
        using HttpResponseMessage answer = await Http.GetAsync($"http://127.0.0.1:{HttpPort}{path}");
        return answer.IsSuccessStatusCode ? await answer.Content.ReadAsStringAsync() : $"{(int)answer.StatusCode}";
    }

    public Task<string> ProbeAsync(string action) => GetAsync($"/plugins/p/do/{action}");

    /// <summary>Waits until the probe answers with this version, or with 404 for null.</summary>
    public Task ServesAsync(string? version) => Poll.UntilAsync(
        async () => (await GetAsync("/plugins/p/json")).Contains(version ?? "404"), $"version {version} serves", seconds: 60,
        detail: Process.LogTail);

    /// <summary>Makes the probe wait at a point, until the result is disposed of.</summary>
    public Hold HoldAt(string point) => new($"{Process.Directory}.{point}");

    /// <summary>Puts a version of the probe into the share directory.</summary>
    public string PutProbe(string version, string name = "p", string defaults = "", params string[] migrations)
    {
        string folder = Copy("tests/Probe", name, version);
        File.WriteAllText(Path.Combine(folder, "manifest.yaml"), $$"""
            name: {{name}}
            description: does what it is told
            version: {{version}}
            services:
              - name: first
                description: the probe
                default_configuration: {{(defaults == "" ? "{fail: '', at: '', number: 1, label: '', nested: {a: 1}}" : defaults)}}
              - name: second
                description: does nothing
                default_configuration:
            migration: [{{string.Join(", ", migrations.Select((_, index) => $"{index + 1}.sql"))}}]
            """);
        foreach ((int index, string migration) in migrations.Index())
        {
            File.WriteAllText(Path.Combine(folder, $"{index + 1}.sql"), migration);
        }

        return folder;
    }

    public async Task InstallProbeAsync(string tier = "default")
    {
        PutProbe("1.0.0");
        await RunAllAsync(
            "CREATE PLUGIN p 1.0.0", $"ALTER PLUGIN p 1.0.0 ADD SERVICE first TO TIER \"{tier}\"", "ALTER PLUGIN p 1.0.0 ENABLE");
    }

    /// <summary>Installs the cache as this version, or upgrades it.</summary>
    public async Task InstallCacheAsync(string version = "0.3.0")
    {
        string manifest = Path.Combine(Copy("plugins/Cache", "cache", version), "manifest.yaml");
        await File.WriteAllLinesAsync(
            manifest, File.ReadAllLines(manifest).Select(line => line.StartsWith("version:") ? $"version: {version}" : line));
        await RunAllAsync(
            $"CREATE PLUGIN cache {version}", $"ALTER PLUGIN cache MIGRATE TO {version}",
            $"ALTER PLUGIN cache {version} ADD SERVICE server TO TIER default", $"ALTER PLUGIN cache {version} ENABLE");
    }

    private string Copy(string project, string name, string version)
    {
        string built = Path.GetDirectoryName(InstanceProcess.Program)!.Replace("src/Server", project);
        string folder = Path.Combine(Share, name, version);
        foreach (string file in Directory.EnumerateFiles(built, "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(folder, Path.GetRelativePath(built, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy, overwrite: true);
        }

        return folder;
    }
}

internal sealed class Hold : IDisposable
{
    private readonly string path;

    public Hold(string path)
    {
        this.path = path;
        File.Delete(path + ".reached");
        File.WriteAllText(path, "");
    }

    public Task ReachedAsync() => Poll.UntilAsync(() => File.Exists(path + ".reached"), $"{path} is reached", seconds: 60);

    public void Dispose() => File.Delete(path);
}

/// <summary>Real instances for the tests of plugins. The first one founds the cluster.</summary>
internal sealed class PluginCluster : IDisposable
{
    private readonly ScenarioCluster cluster = new();

    public List<PluginNode> Nodes { get; } = [];

    public static string Listener(string plugin, string service, string key) =>
        $"instance.plugin.{plugin}.service.{service}.listener.{key}";

    public string Sub(string name) => cluster.Sub(name);

    public PluginNode Plan(string name, params string[] arguments)
    {
        (int http, int probe, int cache, string directory) = (Ports.Next(), Ports.Next(), Ports.Next(), Sub(name));
        Nodes.Add(new PluginNode(
            cluster.Planned(
                name,
                [
                    "--share-dir", directory + ".share", "--audit", directory + ".audit", "-c", "instance.http.enabled=true",
                    "--http-listen", $"127.0.0.1:{http}", "-c", $"{Listener("p", "first", "listen")}=127.0.0.1:{probe}",
                    "-c", $"{Listener("cache", "server", "listen")}=127.0.0.1:{cache}", .. arguments,
                ]),
            http, probe, cache));
        return Nodes[^1];
    }

    public async Task<PluginNode> StartAsync(string name, params string[] arguments)
    {
        PluginNode node = Plan(name, ["--instance-name", name, .. arguments]);
        await node.Process.StartAgainAsync();
        return node;
    }

    /// <summary>Starts an instance of another cluster, in a directory that a restore or a copy has made.</summary>
    public async Task<PluginNode> StartAloneAsync(string name, params string[] arguments)
    {
        PluginNode node = Plan(name, ["--peer", "{iproto}", .. arguments]);
        await node.Process.StartAgainAsync();
        return node;
    }

    /// <summary>i1, i2 and i3, in one replicaset that survives the loss of any of them.</summary>
    public async Task<PluginNode[]> StartThreeAsync(params string[] arguments)
    {
        foreach (string name in new[] { "i1", "i2", "i3" })
        {
            await StartAsync(name, ["--init-replication-factor", "3", "--failure-domain", $"zone={name}", .. arguments]);
        }

        await ScenarioCluster.InSyncAsync(Nodes[0].Process, 3);
        return [.. Nodes];
    }

    public async Task<PluginNode> PrimaryAsync()
    {
        InstanceProcess any = Nodes.First(node => !node.Process.HasExited).Process;
        object? name = await ScenarioCluster.PatientlyAsync(
            any, "SELECT primary_name FROM _pico_reign WHERE replicaset_name = 'default_1'");
        return Nodes.Single(node => node.Process.Directory == Sub((string)name!));
    }

    public void Dispose() => cluster.Dispose();
}
