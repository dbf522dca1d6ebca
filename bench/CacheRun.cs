using System.Globalization;
using Npgsql;
using Picodata.EndToEnd;
using Picodata.EndToEnd.Plugins;

namespace Picodata.Bench;

/// <summary>The cache plugin beside Redis with <c>appendfsync always</c>, under redis-benchmark with 50 clients.</summary>
/// <param name="keys">The number of keys that the clients choose from.</param>
internal sealed class CacheRun(string root, int keys)
{
    private const int Requests = 200_000, Rounds = 3, LongPipeline = 16;

    public async Task RunAsync()
    {
        (int ours, string share) = (Ports.Next(), Path.Combine(root, "share"));
        string project = Path.Combine(Shell.FindRoot(), "plugins", "Cache");
        string version = File.ReadLines(Path.Combine(project, "manifest.yaml")).Single(line => line.StartsWith("version: "))[9..];
        Shell.Run("dotnet", "publish", project, "--disable-build-servers", "--output", Path.Combine(share, "cache", version));
        using InstanceProcess instance = await InstanceProcess.StartAsync(
            Path.Combine(root, "data"), "--share-dir", share, "-c",
            $"instance.plugin.cache.service.server.listener.listen=127.0.0.1:{ours}");
        await using NpgsqlConnection admin = await instance.OpenAsync();
        foreach (string sql in (string[])[
            $"CREATE PLUGIN cache {version}", $"ALTER PLUGIN cache MIGRATE TO {version}",
            $"ALTER PLUGIN cache {version} ADD SERVICE server TO TIER default", $"ALTER PLUGIN cache {version} ENABLE"])
        {
            await new NpgsqlCommand(sql, admin).ExecuteNonQueryAsync();
        }

        using RedisServer redis = await RedisServer.StartAsync("redis-server", Path.Combine(root, "redis"));
        foreach (int pipeline in (int[])[1, LongPipeline])
        {
            Compare("SET", pipeline, ours, redis.Port);
            Compare("GET", pipeline, ours, redis.Port);
        }
    }

    /// <summary>The first run of each side is not counted: it creates the keys, and lets the runtime optimise.</summary>
    private void Compare(string command, int pipeline, int ours, int theirs)
    {
        (double Ours, double Theirs)[] rates =
            [.. Enumerable.Range(0, 1 + Rounds).Select(_ => (Rate(command, pipeline, ours), Rate(command, pipeline, theirs)))];
        double cache = Ratios.Median(rates[1..].Select(one => one.Ours)), redis = Ratios.Median(rates[1..].Select(one => one.Theirs));
        string name = $"{command}, pipelines of {pipeline}";
        Console.WriteLine($"   {name}: {cache:N0}/s, Redis {redis:N0}/s; {Ratios.Of(name, cache / redis)}");
    }

    private double Rate(string command, int pipeline, int port)
    {
        string table = Shell.Run(
            "redis-benchmark", "-p", $"{port}", "-a", InstanceProcess.AdminPassword, "-c", "50", "-r", $"{keys}", "-P", $"{pipeline}",
            "-n", $"{Requests * (pipeline == 1 ? 1 : 3)}", "-t", command, "--csv");
        string row = table.Split('\n').Single(line => line.StartsWith($"\"{command}\""));
        return double.Parse(row.Split(',')[1].Trim('"'), CultureInfo.InvariantCulture);
    }
}
