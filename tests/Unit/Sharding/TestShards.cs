using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;

namespace Picodata.Unit.Sharding;

/// <summary>A home and owners in this process, with one table [key, value] that is spread over them.</summary>
internal sealed class TestShards : IAsyncDisposable
{
    public const string Home = "home";
    public const uint Table = 2000;

    public static readonly SpreadTable Spread = new(Table, 30, [0], [0]);

    private readonly Dictionary<string, Database> databases = [];
    private readonly Random random;
    private long term;

    private TestShards(int seed) => random = new Random(seed);

    /// <summary>False: a member runs 0.2.0. It must be set before the first transaction.</summary>
    public bool IsUpgraded { get; set; } = true;

    public Database Database => databases[Home];

    public Coordinator Coordinator { get; private set; } = null!;

    public TestOwners Owners { get; private set; } = null!;

    public IReadOnlyDictionary<string, Database> Databases => databases;

    public static async Task<TestShards> StartAsync(int seed = 1, params string[] owners)
    {
        var shards = new TestShards(seed);
        foreach (string name in owners.Prepend(Home))
        {
            Database database = await Database.OpenAsync(new StorageOptions { Directory = "/data" }, new StorageEnvironment(new ModelledDisk(seed)), CancellationToken.None);
            using Transaction setup = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            TestTables.Create(setup, Table, withSecondary: true);
            await database.WaitDurableAsync(setup.Commit(), CancellationToken.None);
            shards.databases.Add(name, database);
        }
        shards.Owners = new TestOwners(shards.databases.Where(pair => pair.Key != Home).ToDictionary());
        shards.Begin();
        return shards;
    }

    /// <summary>A new reign: transactions that are open cannot commit any more, and nothing of the last coordinator's memory is left.</summary>
    public async Task BeginAgainAsync()
    {
        await Coordinator.DisposeAsync();
        Database.BeginReign(++term);
        Begin();
    }

    /// <summary>Buckets go to the places in turn.</summary>
    public async Task SpreadEvenlyAsync()
    {
        int place = 0;
        foreach (string name in databases.Keys.Order(StringComparer.Ordinal))
        {
            int first = place++;
            await Coordinator.MoveAsync(Spread, [.. Enumerable.Range(1, Spread.BucketCount).Where(bucket => bucket % databases.Count == first)], name, CancellationToken.None);
        }
    }

    public TestSession Begin(IsolationLevel isolation) => new(this, isolation);

    public async ValueTask DisposeAsync()
    {
        await Coordinator.DisposeAsync();
        await Owners.DisposeAsync();
        foreach (Database database in databases.Values)
            await database.DisposeAsync();
    }

    private void Begin() => Owners.Home = Coordinator = new Coordinator(Database, Home, Owners.ForNextReign(), new CoordinatorEnvironment { Random = random, KnowsParts = () => IsUpgraded });
}

/// <summary>What a session of the SQL engine does: statements over the home and the other places, run again when they had to wait.</summary>
internal sealed class TestSession(TestShards shards, IsolationLevel isolation) : IDisposable
{
    private readonly Transaction home = shards.Database.BeginTransaction(isolation, readOnly: false);
    private IShardedTransaction? sharded;

    public Transaction Home => home;

    public IShardedTransaction Sharded => sharded ??= shards.Coordinator.Begin(home, isolation);

    /// <summary>Runs a statement until it has nothing to wait for.</summary>
    /// <param name="access">What it says of itself.</param>
    /// <param name="body">Gives what to wait for before it is run again, or null.</param>
    public async Task RunAsync(ShardAccess access, bool readsHome, Func<IShardedTransaction, Task?> body)
    {
        while (true)
        {
            home.BeginStatement();
            Task? wait = home.LockTable(TestShards.Table, access.NeedsView ? TableLockMode.Shared : TableLockMode.Write).Wait;
            try
            {
                if (wait is null)
                {
                    await Sharded.BeginStatementAsync([access], readsHome, CancellationToken.None);
                    await PoolThread.Anew; // as sessions do: rows are waited for, and nobody else may have to wait for this thread
                    wait = body(Sharded);
                }
            }
            catch
            {
                Sharded.RollbackStatement();
                home.RollbackStatement();
                throw;
            }
            if (wait is null)
            {
                Sharded.EndStatement();
                home.EndStatement();
                return;
            }
            Sharded.RollbackStatement();
            home.RollbackStatement();
            await wait;
        }
    }

    public async Task CommitAsync() => await shards.Database.WaitDurableAsync(await Sharded.CommitAsync(), CancellationToken.None);

    public void Dispose()
    {
        sharded?.Dispose();
        home.Dispose();
    }
}
