using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The outside world as the coordinator may reach it.</summary>
public sealed record CoordinatorEnvironment
{
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Source of transactions' names; seeded in tests.</summary>
    public Random Random { get; init; } = new();

    public ILogger Log { get; init; } = NullLogger.Instance;

    /// <summary>An owner that has been away for less is waited for by statements that need it.</summary>
    public TimeSpan OwnerPatience { get; init; }

    /// <summary>False while a member of the cluster runs 0.1.0, which knows neither permits nor samples. It may be the next primary anywhere.</summary>
    public Func<bool> AreMembersCurrent { get; init; } = () => true;

    /// <summary>False while a member runs a version before 0.3.0, which knows no marks, parts of backups or tickets.</summary>
    public Func<bool> KnowsParts { get; init; } = () => true;

    /// <summary>Marks leave out a replicaset that has been silent for so long.</summary>
    public TimeSpan AbsentAfter { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Returns the LSN up to which the home's log is archived, or null if it is not archived.</summary>
    public Func<long?> ArchivedLsn { get; init; } = () => null;

    /// <summary>Tells what the catalog says of a replicaset.</summary>
    public Func<string, ReplicasetFate> FateOf { get; init; } = _ => ReplicasetFate.Member;

    /// <summary>About a failover. All times of permits for direct statements are multiples of it, the same in all reigns; zero: none are given.</summary>
    public TimeSpan PermitTime { get; init; }

    /// <summary>How long owners hold direct commits for views of one moment at most, at the first try. Some round trips.</summary>
    public TimeSpan HoldTime { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>A statement waits for the owners' answers when it has sent so many writes.</summary>
    public int MostUnheardWrites { get; init; } = 1024;

    /// <summary>Where rows of new tables of another tier than the home's go.</summary>
    public ITierPlaces Tiers { get; init; } = new NoTiers();

    private sealed class NoTiers : ITierPlaces
    {
        public IReadOnlyList<BucketRange>? PlacesIn(string tier) => [];

        public ValueTask ClaimAsync(string tier, CancellationToken cancel) => ValueTask.CompletedTask;
    }
}

/// <summary>The cluster's word about the buckets of tiers other than the home's.</summary>
public interface ITierPlaces
{
    /// <summary>All buckets in order; empty when the tier has no replicaset for them yet; null when <see cref="ClaimAsync"/> has to be called first.</summary>
    IReadOnlyList<BucketRange>? PlacesIn(string tier);

    /// <summary>To be called before rows go to replicasets of a tier: none of them can leave from then on, until it is taken down that there are no tables.</summary>
    ValueTask ClaimAsync(string tier, CancellationToken cancel);
}

/// <summary>
/// The coordinator of all transactions on spread tables (docs/internals/sharding.md): one for each reign of the home's primary. Everything that has to outlive it is in rows: maps (<see cref="ShardMap"/>) and decisions
/// (<see cref="Decisions"/>). What it has in memory is what makes one moment: the gate, and which commits are being applied.
/// </summary>
public sealed partial class Coordinator : IShards, IAsyncDisposable
{
    /// <summary>An owner that does not answer for so long lets go of the gate.</summary>
    internal static readonly TimeSpan GatePatience = TimeSpan.FromMilliseconds(200);

    private readonly IOwners owners;
    private readonly CoordinatorEnvironment environment;
    private readonly ConcurrentDictionary<string, Owner> known = new();
    private readonly CancellationTokenSource life = new();
    private readonly OwnerSamples samples;
    private ImmutableHashSet<uint> spread;
    private long mapChanges;

    /// <param name="database">Of the home's primary.</param>
    /// <param name="home">Name of the home replicaset, as in maps.</param>
    /// <param name="owners">The way to the others.</param>
    /// <param name="environment">Time, chance, log.</param>
    public Coordinator(Database database, string home, IOwners owners, CoordinatorEnvironment environment)
    {
        Database = database;
        Home = home;
        this.owners = owners;
        this.environment = environment;
        Maps = new ShardMaps(home);
        Locks = new LockHolders(new LockUpgrade(() => environment.KnowsParts() && environment.AreMembersCurrent()));
        Marks = new Marker(this, environment, life.Token);
        samples = new OwnerSamples(this, environment.AreMembersCurrent, life.Token);
        Decisions = new Decisions(database, environment.Random.NextInt64(), environment.Log);
        owners.Ask(Decisions);
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        spread = [.. ShardMaps.Tables(transaction)];
        Permits = new Permits(database, environment.Time, environment.PermitTime);
        foreach (string owner in Maps.Owners(transaction))
            Permits.Inherit(spread.Where(table => Maps.OwnersOf(transaction, table).Contains(owner)), Owner(owner).Shaken);
        // what the last reign left prepared holds locks there, though nobody may ever come
        foreach (string owner in Maps.Owners(transaction).Union(Decisions.Owners))
            Owner(owner).Restore();
    }

    /// <inheritdoc/>
    public bool HasSpread => !Volatile.Read(ref spread).IsEmpty;

    internal Database Database { get; }

    /// <summary>Name of the home replicaset.</summary>
    public string Home { get; }

    /// <summary>Logs the cluster's points in time.</summary>
    public Marker Marks { get; }

    internal ShardMaps Maps { get; }

    internal bool KnowsParts => environment.KnowsParts();

    internal TimeProvider Time => environment.Time;

    internal bool AreMembersCurrent => environment.AreMembersCurrent();

    internal TimeSpan HoldTime => environment.HoldTime;

    internal int MostUnheardWrites => environment.MostUnheardWrites;

    internal Decisions Decisions { get; }

    internal Permits Permits { get; }

    internal LockHolders Locks { get; }

    internal CertifiedCommits CertifiedCommits { get; } = new();

    /// <summary>Keeps commits from being applied while views of one moment are opened.</summary>
    internal MomentGate Gate { get; } = new();

    /// <summary>Keeps transactions from being decided while all places are cut at one moment: no part of one is missing then.</summary>
    internal MomentGate Cut { get; } = new();

    /// <summary>Counts changes of maps: each is counted when it can be seen at home, before any owner gives up a row.</summary>
    internal long MapChanges => Volatile.Read(ref mapChanges);

    /// <inheritdoc/>
    public bool IsSpread(uint spaceId) => Volatile.Read(ref spread).Contains(spaceId);

    /// <inheritdoc/>
    public bool SpreadsTier(string tier) => environment.Tiers.PlacesIn(tier)?.Any(range => range.Owner != Home) ?? true;

    /// <inheritdoc/>
    /// <remarks>Buckets have about as many rows each.</remarks>
    public long EstimateRows(uint spaceId)
    {
        if (!IsSpread(spaceId) || Maps.Last(spaceId) is not { } map)
            return 0;
        int atHome = map.CountOf(Home);
        if (atHome == 0)
            return samples.EstimateRows(spaceId, map);
        samples.Forget(spaceId);
        return Database.Statistics(spaceId).Rows * (map.BucketCount - atHome) / atHome;
    }

    /// <inheritdoc/>
    public IReadOnlyList<byte[]>? SampleOf(uint spaceId) => samples.Of(spaceId);

    /// <inheritdoc/>
    public Task SampleAsync(uint spaceId, CancellationToken cancel) =>
        IsSpread(spaceId) && Maps.Last(spaceId) is { } map && map.CountOf(Home) == 0 ? samples.AskAsync(spaceId, map, isForced: true, cancel) : Task.CompletedTask;

    /// <inheritdoc/>
    public IReadOnlyCollection<string> PlacesOf(Transaction home, IReadOnlyList<ShardAccess> accesses) => [.. accesses.SelectMany(access => Maps.Newest(home, access.Table).OwnersOf(access)).Distinct()];

    /// <inheritdoc/>
    public IReadOnlyList<Transaction> BlockersOf(Transaction home) => [.. Locks.Of(Locks.WaitOf(home)?.Holders ?? [])];

    /// <inheritdoc/>
    public IShardedTransaction Begin(Transaction home, IsolationLevel isolation) => new ShardedTransaction(this, home, isolation);

    /// <summary>
    /// Holds all commits that concern owners until the result is disposed of: then every place can be cut at one moment. A transaction is in all cuts or in none, but for parts of decided ones at an owner that is away; what is
    /// prepared and not decided is in none.
    /// </summary>
    public async ValueTask<IDisposable> HoldAsync(CancellationToken cancel)
    {
        await Cut.EnterAsync(GateSide.Views, cancel).ConfigureAwait(false);
        try
        {
            await Gate.EnterAsync(GateSide.Views, cancel).ConfigureAwait(false);
        }
        catch
        {
            Cut.Leave();
            throw;
        }
        return new Held(this);
    }

    /// <summary>Opens images of all replicasets at one instant. 08006 when one that holds rows is away.</summary>
    public Task<ClusterCut> CutAsync(CutOrder order, CancellationToken cancel) => new Cutter(this, order, cancel).CutAsync();

    /// <inheritdoc/>
    public ValueTask MarkAsync() => Marks.MarkSoonAsync();

    /// <summary>The replicasets other than the home that the newest maps name.</summary>
    public IReadOnlyCollection<string> OwnersNow()
    {
        using Transaction transaction = Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        return Maps.Owners(transaction);
    }

    /// <summary>Ends what goes on in the background. Sessions have ended before.</summary>
    public async ValueTask DisposeAsync()
    {
        await life.CancelAsync().ConfigureAwait(false);
        await Marks.StopAsync().ConfigureAwait(false);
        await EndPermitsAsync().ConfigureAwait(false);
        await Decisions.StopAsync().ConfigureAwait(false);
    }

    internal Owner Owner(string name) =>
        known.GetOrAdd(name, static (name, self) => new Owner(name, self.owners, self.Decisions, self.environment, self.life.Token), this);

    /// <summary>Waits in the gate: true when the task has ended, however; false when others have waited for long enough.</summary>
    internal async ValueTask<bool> EndsSoonAsync(Task task)
    {
        if (!task.IsCompleted)
            await task.WaitAsync(GatePatience, environment.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }

    internal void NoteMapChange() => Interlocked.Increment(ref mapChanges);

    private sealed class Held(Coordinator coordinator) : IDisposable
    {
        private bool isOver;

        public void Dispose()
        {
            if (isOver)
                return;
            isOver = true;
            coordinator.Gate.Leave();
            coordinator.Cut.Leave();
        }
    }
}
