using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Harness.Cluster;
using Picodata.Harness.Disk;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Storage.Log;
using Picodata.Unit.Golden;
using Picodata.Unit.Sharding;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A whole engine at home, and owners in this process that have the home's global rows whenever a branch wants them: what a cluster is, without a network.</summary>
internal sealed class SpreadPlaces : IAsyncDisposable, ITierPlaces
{
    private const string Home = "home";

    private readonly Dictionary<string, Database> owners;
    private readonly Dictionary<string, long> known = [];
    private readonly Dictionary<string, SqlEngine> engines = [];
    private readonly SemaphoreSlim copying = new(1);

    private readonly Lock gate = new();
    private TestOwners? way;
    private int computing;
    private bool isClosed;
    private TaskCompletionSource changed = new();

    private SpreadPlaces(Dictionary<string, Database> owners) => this.owners = owners;

    public SqlBench Bench { get; private set; } = null!;

    public Coordinator Coordinator { get; private set; } = null!;

    /// <summary>Calls to owners, by name.</summary>
    public Dictionary<string, int> Calls { get; } = [];

    /// <summary>Awaited before each call to an owner, by its name.</summary>
    public Func<string, Task> Silence { get; set; } = _ => Task.CompletedTask;

    /// <summary>What happens to a call, by the names of the owner and the call.</summary>
    public Func<string, string, Fate> FateOf { get; set; } = (_, _) => Fate.Arrives;

    /// <summary>The databases of the other replicasets, by their names.</summary>
    public IReadOnlyDictionary<string, Database> Owners => owners;

    /// <summary>The owners that the catalog would show as away.</summary>
    public HashSet<string> Offline { get; } = [];

    public IReadOnlyDictionary<string, ModelledDisk> OwnerDisks { get; private init; } = null!;

    /// <summary>The engines of the other replicasets. Each begins with its first copy of the global rows.</summary>
    public IReadOnlyDictionary<string, SqlEngine> Engines => engines;

    /// <summary>For exchanges; a place's address is its name.</summary>
    public MemoryNetwork Network { get; } = new();

    /// <summary>Awaited before a place serves a stream of an exchange.</summary>
    public Func<CancellationToken, Task> BeforeSending { get; set; } = _ => Task.CompletedTask;

    /// <summary>The home's memory for clients, which is counted but not limited.</summary>
    public MemoryShare HomeMemory { get; } = new("all clients", 0);

    /// <summary>What the coordinator is told of the members' versions.</summary>
    public bool AreMembersCurrent { get; set; } = true;

    /// <summary>The cluster's catalog assigns buckets to an owner.</summary>
    public bool SpreadsTier { get; set; }

    /// <summary>False: a member runs 0.2.0.</summary>
    public bool IsUpgraded { get; set; } = true;

    /// <summary>After their first copy, owners apply each global row of the home's log, and so each intermediate definition.</summary>
    public bool CopiesByLog { get; set; }

    /// <summary>The owners' memory for clients. To be set before the first table is spread.</summary>
    public MemoryShare OwnerMemory { get; set; } = MemoryShare.Free;

    /// <summary>The clock of the owners' engines. To be set before the first table is spread.</summary>
    public TimeProvider OwnerTime { get; set; } = TimeProvider.System;

    /// <summary>Full outboxes at all places.</summary>
    public int Outboxes => engines.Values.Append(Bench.Engine).Sum(engine => engine.Outboxes.Count);

    /// <summary>Memory that is counted for exchanges at all places.</summary>
    public long ExchangeBytes => engines.Values.Append(Bench.Engine).Sum(engine => engine.Outboxes.Bytes);

    /// <summary>Rows of users' tables at the owners.</summary>
    public long RowsElsewhere => owners.Values.Sum(owner => Bench.Engine.SpreadTables.Sum(table => owner.Schema.Space(table.SpaceId) is null ? 0 : owner.Statistics(table.SpaceId).Rows));

    /// <param name="places">Replicasets, the home among them.</param>
    /// <param name="clock">Of the engine; null for one whose timers never ring.</param>
    /// <param name="leastExchanged">As <see cref="SqlEngineOptions.LeastExchanged"/>; null for the usual.</param>
    /// <param name="version">Of the home's program, as the catalog has it; null for this one's.</param>
    public static async Task<SpreadPlaces> OpenAsync(
        int places, TimeProvider? clock = null, double? leastExchanged = null, string? version = null,
        Func<SqlEngineOptions, SqlEngineOptions>? settle = null)
    {
        var owners = new Dictionary<string, Database>();
        var disks = new Dictionary<string, ModelledDisk>();
        for (int i = 1; i < places; i++)
        {
            var environment = new StorageEnvironment(disks[$"owner{i}"] = new ModelledDisk(i));
            owners.Add($"owner{i}", await Database.OpenAsync(new StorageOptions { Directory = "/data" }, environment, default));
        }

        var opened = new SpreadPlaces(owners) { OwnerDisks = disks };
        opened.Bench = await SqlBench.OpenAsync(makeShards: opened.MakeCoordinator, clock: clock, settle: options => (settle?.Invoke(options) ?? options) with
        {
            ExchangePeers = opened.Connect(Home, () => opened.Bench.Engine),
            LeastExchanged = leastExchanged ?? options.LeastExchanged,
            ClientMemory = opened.HomeMemory,
            Version = version ?? options.Version,
        });
        return opened;
    }

    /// <summary>Waits until so many owners are making rows of fragments.</summary>
    public async Task UntilComputingAsync(int count)
    {
        for (Task next = Task.CompletedTask; ; await next)
        {
            lock (gate)
            {
                if (computing == count)
                {
                    return;
                }

                next = changed.Task;
            }
        }
    }

    private void CountComputing(int change)
    {
        TaskCompletionSource told;
        lock (gate)
        {
            computing += change;
            (told, changed) = (changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        }

        told.SetResult();
    }

    /// <summary>
    /// Deals the buckets of tables that are all at home to the places, and brings placed tables to theirs.
    /// Leaves out tables that somebody uses.
    /// </summary>
    public async Task SpreadAsync()
    {
        string[] places = [Home, .. owners.Keys];
        foreach (SpreadTable table in Bench.Engine.SpreadTables)
        {
            IReadOnlyList<(int Last, string Owner)> ranges = Coordinator.RangesOf(table);
            if (table.Replicaset is null ? ranges is not [(_, Home)] : ranges.All(range => range.Owner == table.Replicaset))
            {
                continue;
            }

            try
            {
                string[] targets = table.Replicaset is { } placed ? [placed] : places;
                foreach ((int place, string target) in targets.Index())
                {
                    int[] buckets = [.. Enumerable.Range(1, table.BucketCount).Where(bucket => bucket % targets.Length == place)];
                    await Coordinator.MoveAsync(table, buckets, target, CancellationToken.None);
                }
            }
            catch (DbException busy) when (busy.SqlState == SqlStates.LockNotAvailable)
            {
                // the next time
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Bench.Engine.DisposeAsync();
        await Coordinator.DisposeAsync();

        // A sample may still be on its way in the background. It must not read the home's memory after that is freed.
        await copying.WaitAsync();
        isClosed = true;
        copying.Release();
        await way!.DisposeAsync();
        await Bench.DisposeAsync();
        foreach (SqlEngine engine in engines.Values)
        {
            await engine.DisposeAsync();
        }

        foreach (Database owner in owners.Values)
        {
            await owner.DisposeAsync();
        }
    }

    public static void ApplyImage(DatabaseImage image, GlobalCopy copy)
    {
        var rows = new List<(uint SpaceId, ReadOnlyMemory<byte> Tuple)>();
        while (image.MoveNext())
        {
            rows.Add((image.SpaceId, image.Tuple.ToArray()));
        }

        copy.Apply(rows, new GlobalPosition(1, image.Lsn));
    }

    private static async Task ApplyLogAsync(Database home, GlobalCopy copy, long after, long last)
    {
        await home.WaitDurableAsync(home.AppliedLsn, CancellationToken.None);
        using LogCatchUp log = home.OpenCatchUp(after, last)!;
        for (; log.TryRead(1 << 20, out ReadOnlyMemory<byte> rows); after = log.LastLsn)
        {
            var global = new MsgPackWriter();
            home.CopyGlobal(rows.Span, after, log.LastLsn, global);
            copy.Apply(global.WrittenMemory, term: 1);
        }
    }

    private ExchangePeers Connect(string place, Func<SqlEngine> engine)
    {
        Network.Listen(place, new ExchangeDoor(new ExchangeService(() => engine().Outboxes), cancel => BeforeSending(cancel)));
        return new ExchangePeers(Network.From(place), name => name, TimeProvider.System);
    }

    private Coordinator MakeCoordinator(Database database)
    {
        way ??= new TestOwners(owners)
        {
            Delay = async (owner, call) =>
            {
                if (call is "begin" or "statement" or "hold")
                {
                    await CopyGlobalAsync(owner);
                }

                await Silence(call);
                lock (Calls)
                {
                    Calls[call] = Calls.GetValueOrDefault(call) + 1;
                }
            },
            FateOf = (owner, call) => FateOf(owner, call),
            Fragments = owner => new WatchedFragments(engines[owner], CountComputing),
        };
        return way.Home = Coordinator = new Coordinator(database, Home, way, new CoordinatorEnvironment
        {
            Random = new Random(1),
            AreMembersCurrent = () => AreMembersCurrent,
            KnowsParts = () => IsUpgraded,
            Placements = new SomeOffline(Offline),
            Tiers = this,
        });
    }

    IReadOnlyList<BucketRange>? ITierPlaces.PlacesIn(string tier) => SpreadsTier ? [new BucketRange(1, 3000, owners.Keys.First())] : [];

    ValueTask ITierPlaces.ClaimAsync(string tier, CancellationToken cancel) => default;

    /// <summary>S6: the owner has the definitions that the home has.</summary>
    public async Task CopyGlobalAsync(string owner)
    {
        Database home = Coordinator.Database;
        await copying.WaitAsync();
        try
        {
            using DatabaseImage image = isClosed ? throw new PeerException(PeerFailure.Unreachable, "closed") : home.OpenGlobalImage();
            if (known.GetValueOrDefault(owner, -1) == image.Lsn)
            {
                return;
            }

            GlobalCopy copy = owners[owner].ContinueGlobalCopy();
            await copy.WaitForPreparedAsync(TimeProvider.System, CancellationToken.None);
            if (CopiesByLog && known.TryGetValue(owner, out long after))
            {
                await ApplyLogAsync(home, copy, after, image.Lsn);
            }
            else
            {
                ApplyImage(image, copy);
            }

            known[owner] = image.Lsn;
            if (!engines.ContainsKey(owner))
            {
                var options = new SqlEngineOptions { InstanceUuid = owners[owner].InstanceUuid, ReplicasetUuid = owners[owner].ReplicasetUuid, ClusterUuid = home.ReplicasetUuid, OwnsTopology = false, HoldsGlobalRowsOnly = true, WaitCurrent = _ => default };
                options = options with { ExchangePeers = Connect(owner, () => engines[owner]), ClientMemory = OwnerMemory };
                engines[owner] = await SqlEngine.OpenAsync(owners[owner], options, OwnerTime, new Random(1), NullLogger.Instance, CancellationToken.None);
            }
        }
        finally
        {
            copying.Release();
        }
    }

    private sealed class SomeOffline(HashSet<string> offline) : IPlacements
    {
        public DbException? WhyNotAt(string replicaset) => null;

        public bool IsOnline(string replicaset) => !offline.Contains(replicaset);

        public bool IsClaimedAt(string replicaset) => true;

        public ValueTask ClaimAtAsync(string replicaset, CancellationToken cancel) => default;
    }
}
