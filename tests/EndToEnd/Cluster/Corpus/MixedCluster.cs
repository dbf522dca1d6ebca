using Npgsql;
using Picodata.EndToEnd.Watching;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>An instance of each <see cref="InstanceKind"/>. The home has a quarter of the buckets, and one owner the rest. Clients connect to one of the instances.</summary>
internal sealed class MixedCluster : IAsyncDisposable
{
    private const string Configuration = """
        cluster:
          name: demo
          tier:
            default:
              replication_factor: 2
              wal_mode: write
            router:
              replication_factor: 1
              bucket_count: 0
        """;

    private readonly TempDirectory directory = new();
    private readonly string[] doors = [.. Enumerable.Range(0, 5).Select(_ => $"127.0.0.1:{Ports.Next()}")];

    private MixedCluster(InstanceKind kind)
    {
        IsPlaced = kind == InstanceKind.PlacedPrimary;
        EntryName = $"i{(int)(IsPlaced ? InstanceKind.OwnerPrimary : kind) + 1}";
    }

    /// <summary>All, or those that <c>PICODATA_KINDS</c> names.</summary>
    public static TheoryData<InstanceKind> Kinds => [.. Environment.GetEnvironmentVariable("PICODATA_KINDS")?.Split(',').Select(Enum.Parse<InstanceKind>) ?? Enum.GetValues<InstanceKind>()];

    public ClusterProcesses Processes { get; private set; } = null!;

    public string EntryName { get; }

    public bool IsPlaced { get; }

    public InstanceProcess Entry => Processes[EntryName];

    /// <summary>The test's own session, at the home's primary.</summary>
    public NpgsqlConnection Admin { get; private set; } = null!;

    public string Sub(string name) => directory.Sub(name);

    public static async Task<MixedCluster> StartAsync(InstanceKind kind)
    {
        var cluster = new MixedCluster(kind);
        try
        {
            await cluster.StartAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public Task<object?> RunAsync(string sql) => DirectCluster.RunAsync(Admin, sql);

    /// <summary>The values of a query's one column.</summary>
    public async Task<string[]> ListAsync(string query) => (string[])(await RunAsync($"SELECT array({query})::text[]"))!;

    /// <summary>Stores <see cref="InstanceProcess.AdminPassword"/> with md5. A user that does not exist is left to the log-in.</summary>
    public async Task SetPasswordAsync(string user)
    {
        if (await RunAsync($"SELECT rolpassword = 'md5' || md5('{InstanceProcess.AdminPassword}{user}') FROM pg_authid WHERE rolname = '{user}'") is false or DBNull)
        {
            await RunAsync($"ALTER USER \"{user}\" PASSWORD '{InstanceProcess.AdminPassword}' USING md5");
        }
    }

    /// <summary>Direct statements that the instances have run.</summary>
    public async Task<double> CountDirectAsync() => (await Task.WhenAll(doors.Select(Scraped.FromAsync))).Sum(metrics => metrics.Sum("pico_sql_direct_statements_total"));

    /// <summary>Those that one instance has run.</summary>
    public async Task<double> CountDirectAsync(string instance) =>
        (await Scraped.FromAsync(doors[int.Parse(instance[1..]) - 1])).Sum("pico_sql_direct_statements_total");

    /// <summary>Throws unless each instance still is of its kind.</summary>
    public async Task CheckKindsAsync() => Assert.Equal(
        ["i1 default_1 i1", "i2 default_1 i1", "i3 default_2 i3", "i4 default_2 i3", "i5 router_1 i5"],
        await ListAsync("SELECT concat_ws(' ', i.name, r.name, r.current_master_name) FROM _pico_instance i JOIN _pico_replicaset r ON r.name = i.replicaset_name ORDER BY 1"));

    public async ValueTask DisposeAsync()
    {
        await (Admin?.DisposeAsync() ?? default);
        await (Processes?.DisposeAsync() ?? default);
        directory.Dispose();
    }

    private async Task StartAsync()
    {
        await File.WriteAllTextAsync(Sub("config.yaml"), Configuration);
        IEnumerable<NodePlan> plans = ClusterProcesses.Apart(doors.Length).Select((plan, i) =>
            plan with { Arguments = [.. Scraped.Listen(doors[i]), "--tier", i == (int)InstanceKind.WithoutRows ? "router" : "default"] });
        Processes = await ClusterProcesses.StartAsync(Sub("c"), replicationFactor: 2, plans, "--config", Sub("config.yaml"));
        Admin = await Processes["i1"].OpenAsync();

        // scripts set these limits for the cluster
        await RunAsync("SET sql_vdbe_opcode_max = 0; SET sql_motion_row_max = 0");
        await SetPasswordAsync("admin");

        // so the keys 1 to 4, which scripts use most, are the owner's
        await RunAsync("UPDATE _pico_replicaset SET weight = 3 WHERE name = 'default_2'");
        await RunAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await Processes.UntilAsync("two replicasets have buckets", async () =>
            await RunAsync("SELECT count(DISTINCT current_replicaset_name) FROM _pico_bucket WHERE state = 'active' AND target_replicaset_name IS NULL") is 2L);
        if (IsPlaced)
        {
            await RunAsync("ALTER DATABASE picodata SET REPLICASET default_2");
        }

        await CheckKindsAsync();
    }
}
