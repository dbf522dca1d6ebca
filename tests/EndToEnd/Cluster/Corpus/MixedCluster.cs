using Npgsql;
using Picodata.EndToEnd.Watching;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>
/// An instance of each <see cref="InstanceKind"/>. Clients connect to one of them. Unless the kind says otherwise, the home has a quarter
/// of the buckets, and one owner the rest.
/// </summary>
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

    /// <summary>Each instance with its replicaset and that replicaset's primary.</summary>
    private static readonly string[] Members =
    [
        "i1 default_1 i1", "i2 default_1 i1", "i3 default_2 i3", "i4 default_2 i3", "i5 router_1 i5", "i6 default_3 i6", "i7 default_3 i6",
    ];

    private readonly TempDirectory directory = new();
    private readonly string[] doors;
    private readonly bool hasTwoOwners;

    private MixedCluster(InstanceKind kind)
    {
        (IsPlaced, hasTwoOwners) = (kind == InstanceKind.PlacedPrimary, kind == InstanceKind.OneOfTwoOwners);
        EntryName = $"i{(int)(IsPlaced || hasTwoOwners ? InstanceKind.OwnerPrimary : kind) + 1}";
        doors = [.. Enumerable.Range(0, hasTwoOwners ? 7 : 5).Select(_ => $"127.0.0.1:{Ports.Next()}")];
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

    /// <summary>True when each owner has buckets of a table. With two owners, the home must have none.</summary>
    public async Task<bool> HasMovedAsync(string table) => await ClusterProcesses.HasMovedAsync(Admin, table)
        && (!hasTwoOwners || (await ClusterProcesses.HasMovedAsync(Admin, table, "default_3")
            && !await ClusterProcesses.HasMovedAsync(Admin, table, "default_1")));

    /// <summary>Throws unless each instance still is of its kind.</summary>
    public async Task CheckKindsAsync() => Assert.Equal(
        Members.Take(doors.Length),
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

        // With one owner, the keys 1 to 4, which scripts use most, are the owner's.
        (int weight, string replicaset) = hasTwoOwners ? (0, "default_1") : (3, "default_2");
        await RunAsync($"UPDATE _pico_replicaset SET weight = {weight} WHERE name = '{replicaset}'");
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
