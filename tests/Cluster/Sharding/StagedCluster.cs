using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Harness.Cluster;
using Picodata.Harness.Disk;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A home and the owners r2 and r3 over the real protocol, for tests that stage one order of events.</summary>
internal sealed class StagedCluster : IAsyncDisposable
{
    public static readonly SpreadTable Table = new(TestOwner.Table, 30, [0], [0]);

    private readonly Owners owners;

    private StagedCluster(MemoryNetwork network, Database home, TestOwner r2, TestOwner r3)
    {
        var options = new OwnersOptions
        {
            Cluster = TestOwner.Cluster,
            Name = "home",
            Term = () => 1,
            Process = new Guid(1, 0, 0, new byte[8]),
            AddressOf = name => $"{name}:1",
            Definitions = () => 0,
        };
        owners = new Owners(new CuttingNetwork(network.From("home:1")) { Pause = () => BeforeSending() }, options, NullLogger.Instance);
        (Coordinator, R2, R3) = (new Coordinator(home, "home", owners, new CoordinatorEnvironment { Random = new Random(1) }), r2, r3);
        r2.AskHome = r3.AskHome = Coordinator.AnswerPartAsync;
    }

    public Coordinator Coordinator { get; }

    public TestOwner R2 { get; }

    public TestOwner R3 { get; }

    /// <summary>Awaited before the home sends anything on a stream.</summary>
    public Func<Task> BeforeSending { get; set; } = () => Task.CompletedTask;

    /// <param name="places">Of the buckets 1, 2 and so on. The other buckets stay at the home.</param>
    public static async Task<StagedCluster> StartAsync(params string[] places)
    {
        var network = new MemoryNetwork();
        var cluster = new StagedCluster(
            network, await OpenHomeAsync(), await TestOwner.StartAsync("r2", network), await TestOwner.StartAsync("r3", network));
        for (int bucket = 1; bucket <= places.Length; bucket++)
        {
            await cluster.Coordinator.MoveAsync(Table, [bucket], places[bucket - 1], CancellationToken.None);
        }

        return cluster;
    }

    public static long KeyIn(int bucket) =>
        Enumerable.Range(1, int.MaxValue).First(key => BucketHash.Of(TestTables.Tuple(key), [0], Table.BucketCount) == bucket);

    /// <summary>A transaction of one statement.</summary>
    public async Task RunAsync(Action<IShardedTransaction> statement, bool commits, bool needsView = false)
    {
        using Transaction transaction = Coordinator.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction rows = Coordinator.Begin(transaction, IsolationLevel.ReadCommitted);
        transaction.BeginStatement();
        await rows.BeginStatementAsync([new ShardAccess(Table, default, needsView)], readsHome: false, CancellationToken.None);
        statement(rows);
        rows.EndStatement();
        transaction.EndStatement();
        await (commits ? rows.CommitAsync() : default);
    }

    public async ValueTask DisposeAsync()
    {
        await Coordinator.DisposeAsync();
        await owners.DisposeAsync();
        await R2.DisposeAsync();
        await R3.DisposeAsync();
        await Coordinator.Database.DisposeAsync();
    }

    private static async Task<Database> OpenHomeAsync()
    {
        var storage = new StorageEnvironment(new ModelledDisk());
        Database home = await Database.OpenAsync(new StorageOptions { Directory = "/data" }, storage, CancellationToken.None);
        home.BeginReign(1);
        using Transaction setup = home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        TestTables.Create(setup, Table.SpaceId, withSecondary: true);
        await home.WaitDurableAsync(setup.Commit(), CancellationToken.None);
        return home;
    }
}
