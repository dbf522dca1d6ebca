using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Matrix;

/// <summary>Where a cluster keeps the rows of sharded tables.</summary>
public enum Shape
{
    /// <summary>One replicaset.</summary>
    Single,

    /// <summary>Spread over the home and one more replicaset.</summary>
    Spread,

    /// <summary>In a tier of two replicasets. The home is in another tier.</summary>
    Tiers,
}

/// <summary>The processes of one cluster of the matrix. Each instance is a replicaset, and the first one is the home.</summary>
internal sealed class MatrixCluster : IDisposable
{
    /// <summary>The database that holds the samples.</summary>
    public const string Database = "shop";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly List<InstanceProcess> nodes = [];
    private readonly string[] homeArguments = [];

    /// <param name="directory">Gets one directory for each instance.</param>
    /// <param name="arguments">More arguments of <c>picodata run</c> for all instances.</param>
    public MatrixCluster(Shape shape, string directory, params string[] arguments)
    {
        Shape = shape;
        string config = Path.Combine(Directory.CreateDirectory(directory).FullName, "cluster.yaml");
        string hot = shape == Shape.Tiers ? ", hot: {bucket_count: 100, can_vote: false}" : "";
        File.WriteAllText(config, $"cluster: {{name: matrix, tier: {{default: {{}}{hot}}}}}");
        string[] tiers = shape switch
        {
            Shape.Single => ["default"],
            Shape.Spread => ["default", "default"],
            _ => ["default", "hot", "hot"],
        };
        foreach (string tier in tiers)
        {
            string name = $"i{nodes.Count + 1}";
            string[] peer = nodes.Count == 0 ? [] : ["--peer", Home.IprotoAddress];
            string[] own = ["--config", config, "--instance-name", name, "--tier", tier];
            homeArguments = nodes.Count == 0 ? [.. own, .. arguments] : homeArguments;
            nodes.Add(InstanceProcess.Planned(Path.Combine(directory, name), [.. own, .. peer, .. arguments]));
        }
    }

    public Shape Shape { get; }

    public IReadOnlyList<InstanceProcess> Nodes => nodes;

    public InstanceProcess Home => nodes[0];

    /// <summary>The replicaset of the last instance.</summary>
    public string LastReplicaset => Shape == Shape.Tiers ? "hot_2" : $"default_{nodes.Count}";

    public void Dispose() => nodes.ForEach(node => node.Dispose());

    public void Kill() => nodes.FindAll(node => !node.HasExited).ForEach(node => node.Kill());

    /// <summary>Starts the instances in order, and waits until every replicaset has buckets.</summary>
    public async Task StartAsync()
    {
        foreach (InstanceProcess node in nodes)
        {
            await node.StartAgainAsync();
        }

        if (Shape != Shape.Single)
        {
            const string Owners = "SELECT count(DISTINCT current_replicaset_name) FROM _pico_bucket "
                + "WHERE state = 'active' AND target_replicaset_name IS NULL";
            await Home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
            await UntilAsync("every replicaset has buckets", async () => (long?)await Home.ScalarAsync(Owners) == nodes.Count);
        }
    }

    /// <summary>Starts the home again as a cluster of its own, which has lost all other replicasets.</summary>
    public async Task RescueHomeAsync()
    {
        var uuid = (string)(await Home.ScalarAsync("SELECT value::text FROM _pico_property WHERE key = 'cluster_uuid'"))!;
        Kill();
        Home.Reconfigure([.. homeArguments, $"--rescue={uuid.Trim('"')}"]);
        await Home.StartAgainAsync();
    }

    /// <summary>Connects as admin to the samples' database.</summary>
    public async Task<NpgsqlConnection> OpenAsync()
    {
        var connection = new NpgsqlConnection($"{Home.ConnectionString};Database={Database}");
        await connection.OpenAsync();
        return connection;
    }

    /// <summary>Runs a script with psql. In it, <c>:placed</c> after DISTRIBUTED BY puts a table where the shape keeps rows.</summary>
    public async Task RunAsync(string script, string database = Database)
    {
        string placed = Shape == Shape.Tiers ? "IN TIER hot" : "";
        (int exitCode, _, string errors) = await Peer.PsqlAsync(Home, script, "-q", "-d", database, "-v", $"placed={placed}");
        Assert.True(exitCode == 0, errors);
    }

    /// <summary>Waits until the last replicaset has rows of a table.</summary>
    public async Task UntilSpreadAsync(string table)
    {
        await using NpgsqlConnection connection = await OpenAsync();
        await UntilAsync($"{LastReplicaset} has rows of {table}", async () =>
        {
            await using var explain = new NpgsqlCommand($"EXPLAIN ANALYZE SELECT count(*) FROM {table}", connection);
            await using NpgsqlDataReader lines = await explain.ExecuteReaderAsync();
            bool isThere = Shape == Shape.Single;
            while (await lines.ReadAsync())
            {
                isThere |= lines.GetString(0).StartsWith($"  {LastReplicaset}: ", StringComparison.Ordinal);
            }

            return isThere;
        });
    }

    public async Task UntilAsync(string what, Func<Task<bool>> condition, Func<string>? detail = null)
    {
        await Poll.UntilAsync(
            condition, what, Patience.TotalSeconds, pauseMs: 100,
            () => $"{detail?.Invoke()}\n{string.Join("\n\n", nodes.Select(node => node.LogTail()))}");
    }
}
