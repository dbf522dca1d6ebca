using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>A cluster with the tables of all workloads. Each replicaset has one instance, and the rows of eight clients.</summary>
internal sealed class LoadedCluster : IAsyncDisposable
{
    private const int ClientsPerReplicaset = 8;

    private readonly ClusterProcesses cluster;

    /// <summary>The distribution keys whose rows each instance holds.</summary>
    private int[][] keys = [];

    private LoadedCluster(ClusterProcesses cluster, HomeTransactions atHome) =>
        (this.cluster, AtHome, Instances) = (cluster, atHome, [.. cluster.Running]);

    /// <summary>The first one is the home's.</summary>
    public InstanceProcess[] Instances { get; }

    public HomeTransactions AtHome { get; }

    public static async Task<LoadedCluster> StartAsync(string directory, int replicasets)
    {
        var atHome = new HomeTransactions();
        NodePlan[] plans = [.. ClusterProcesses.Apart(replicasets).Select(atHome.Watch)];
        var loaded = new LoadedCluster(await ClusterProcesses.StartAsync(directory, 1, plans, "--log-level", "warn"), atHome);
        try
        {
            await loaded.LoadAsync();
            return loaded;
        }
        catch
        {
            await loaded.DisposeAsync();
            throw;
        }
    }

    /// <param name="isRouted">Clients connect to the owner of their rows. Otherwise each one uses all instances in turn.</param>
    public IEnumerable<Task<Terminal>> Connect(bool isRouted) => keys.SelectMany((own, owner) => own.Select(key =>
        Terminal.ConnectAsync(isRouted ? [Instances[owner]] : Instances, key, keys.SelectMany(all => all))));

    /// <summary>Connects the clients of one replicaset's rows to one instance. They use no other rows.</summary>
    public IEnumerable<Task<Terminal>> ConnectWithin(int owner, int instance) =>
        keys[owner].Select(key => Terminal.ConnectAsync([Instances[instance]], key, keys[owner]));

    /// <summary>Throws when rows violate a condition of the workload.</summary>
    public async Task CheckAsync(Workload workload)
    {
        foreach (string condition in workload.Conditions)
        {
            if (await Instances[0].ScalarAsync(condition) is not 0L and var violations)
            {
                throw new InvalidOperationException($"after {workload.Name}, {violations} rows violate a condition: {condition}");
            }
        }
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    private async Task LoadAsync()
    {
        InstanceProcess home = Instances[0];
        await home.ScalarAsync($"{TpccTables.Definitions}; {TenantWorkloads.Definitions}; CREATE TABLE candidate (id int PRIMARY KEY)");
        await home.ScalarAsync("INSERT INTO candidate SELECT generate_series(1, 200)");
        await home.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await ShardsRun.UntilSharedAsync(cluster, Instances.Length);
        keys = await Task.WhenAll(Instances.Select(async instance => ((int[])(await home.ScalarAsync($"""
            SELECT array_agg(c.id ORDER BY c.id) FROM candidate c
            JOIN _pico_bucket b ON c.bucket_id BETWEEN b.bucket_id_start AND b.bucket_id_end
            JOIN _pico_instance i ON i.replicaset_name = b.current_replicaset_name
            JOIN _pico_peer_address a ON a.raft_id = i.raft_id WHERE a.address = '{instance.IprotoAddress}'
            """))!)[..ClientsPerReplicaset]));
        foreach ((int key, int owner) in keys.SelectMany((own, owner) => own.Select(key => (key, owner))))
        {
            await home.ScalarAsync($"{TpccTables.Rows(key)}; {TenantWorkloads.Rows(key)}");
            await home.ScalarAsync(PlacedTenants.Schema(key, $"default_{owner + 1}"));
        }

        await cluster.UntilAsync("the placed tables have arrived", async () => await home.ScalarAsync(PlacedMoveRun.Pending) is 0L);
        await home.ScalarAsync("ANALYZE");
    }
}
