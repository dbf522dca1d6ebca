using Microsoft.Extensions.Logging.Abstractions;
using Picodata.ClusterUnit.Sharding;
using Picodata.Core;
using Picodata.Harness.Cluster;
using Picodata.Harness.Scheduling;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;

namespace Picodata.ClusterUnit.Scale;

/// <summary>
/// The real storage, leases, sequences, branches and commits of many replicasets, each on a <see cref="Machine"/> of its own.
/// Replicasets have numbers, and an equal share of one table's buckets. An instance's address is its replicaset's name.
/// </summary>
internal sealed class ModelledCluster : ITierPlaces, IAsyncDisposable
{
    public const int Home = 0;

    public const string HomeName = "r0";

    /// <summary>The product's default.</summary>
    public static readonly TimeSpan FailoverTime = TimeSpan.FromSeconds(1);

    /// <summary>It has many buckets, because the benchmark's clients do not share theirs either.</summary>
    public static readonly SpreadTable Table = new(TestOwner.Table, 256 * 100, [0], [0]);

    private readonly MemoryNetwork network = new();
    private readonly BankDefinitions definitions = new();
    private readonly List<ModelledOwner> owners = [];
    private readonly Queue<long>[] newKeys;
    private Owners? branches;
    private (HomeRows Rows, OwnerSessions Sessions) atHome;
    private long lastKey;

    private ModelledCluster(int replicasets, Prices prices)
    {
        Machines = [.. Enumerable.Range(0, replicasets).Select(_ => new Machine(prices))];
        newKeys = [.. Machines.Select(_ => new Queue<long>())];
    }

    public Machine[] Machines { get; }

    public Coordinator Coordinator { get; private set; } = null!;

    private int BucketsOfEach => Table.BucketCount / Machines.Length;

    /// <param name="replicasets">A divisor of the number of buckets.</param>
    /// <param name="cache">That of <see cref="SpreadSequences.Cached"/>.</param>
    public static async Task<ModelledCluster> StartAsync(int replicasets, Prices prices, int cache)
    {
        var cluster = new ModelledCluster(replicasets, prices);
        await cluster.StartHomeAsync(cache);
        for (int number = 1; number < replicasets; number++)
        {
            Database database = await cluster.OpenAsync(number);
            cluster.owners.Add(new ModelledOwner(NameOf(number), database, cluster.NetworkOf(number), cluster.definitions));
            cluster.network.Listen(NameOf(number), cluster.owners[^1]);
        }

        await Poll.UntilAsync(() => cluster.owners.TrueForAll(owner => owner.HasLease), "all owners have leases", time: Surroundings.Time);
        return cluster;
    }

    public static string NameOf(int replicaset) => $"r{replicaset}";

    public ModelledOwner OwnerAt(int replicaset) => owners[replicaset - 1];

    public OwnerSessions DirectAt(int replicaset) => replicaset == Home ? atHome.Sessions : OwnerAt(replicaset).Direct;

    /// <summary>A key in the buckets of a replicaset that no row has yet. So clients never wait for each other's locks.</summary>
    public long NewKeyAt(int replicaset)
    {
        while (newKeys[replicaset].Count == 0)
        {
            newKeys[(BucketHash.Of(TestTables.Tuple(++lastKey), [0], Table.BucketCount) - 1) / BucketsOfEach].Enqueue(lastKey);
        }

        return newKeys[replicaset].Dequeue();
    }

    IReadOnlyList<BucketRange> ITierPlaces.PlacesIn(string tier) =>
        [.. Machines.Select((_, number) => new BucketRange((number * BucketsOfEach) + 1, (number + 1) * BucketsOfEach, NameOf(number)))];

    ValueTask ITierPlaces.ClaimAsync(string tier, CancellationToken cancel) => default;

    public async ValueTask DisposeAsync()
    {
        await atHome.Sessions.CloseAsync();
        await atHome.Rows.DisposeAsync();
        await Coordinator.DisposeAsync();
        await branches!.DisposeAsync();
        await Task.WhenAll(owners.Select(owner => owner.DisposeAsync().AsTask()));
        await definitions.LeaveAsync();
        await Coordinator.Database.DisposeAsync();
    }

    private async Task StartHomeAsync(int cache)
    {
        Database home = await OpenAsync(Home);
        var options = new OwnersOptions
        {
            Cluster = TestOwner.Cluster,
            Name = HomeName,
            Term = () => 1,
            Process = Surroundings.NewGuid(),
            AddressOf = replicaset => replicaset,
            Definitions = () => definitions.Version,
            Time = Surroundings.Time,
        };
        branches = new Owners(NetworkOf(Home), options, NullLogger.Instance);
        Coordinator = new Coordinator(home, HomeName, branches, new CoordinatorEnvironment
        {
            Random = new Random(Surroundings.Chance.Next()),
            Time = Surroundings.Time,
            FailoverTime = FailoverTime,
            Tiers = this,
        });
        using (Transaction setup = home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
        {
            TestTables.Create(setup, Table.SpaceId, withSecondary: false);
            SpreadSequences.Create(setup, cache);
            setup.BeginStatement();
            Coordinator.TryPlace(setup, Table);
            setup.EndStatement();
            await home.WaitDurableAsync(setup.Commit(), CancellationToken.None);
        }

        definitions.BeginChange();
        await definitions.FollowAsync(home);
        OwnerPeers peers = ModelledOwner.PeersOf(HomeName, NetworkOf(Home), _ => default);
        var rows = new HomeRows(Coordinator, TestOwner.Cluster, peers, NullLogger.Instance);
        atHome = (rows, new OwnerSessions(home, () => rows.Service?.Direct, home: null));
        network.Listen(HomeName, new HomeDoor(Coordinator, rows));
    }

    private async Task<Database> OpenAsync(int replicaset)
    {
        Database database = await Machines[replicaset].OpenDatabaseAsync();
        await database.WaitDurableAsync(database.BeginReign(1).Number, CancellationToken.None);
        return database;
    }

    private ChargedNetwork NetworkOf(int replicaset) =>
        new(network.From(NameOf(replicaset)), Machines[replicaset], address => Machines[int.Parse(address.AsSpan(1))]);
}
