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

    /// <summary>False while a member of the cluster runs 0.1.0, which knows no samples. It may be the next primary anywhere.</summary>
    public Func<bool> AreMembersCurrent { get; init; } = () => true;

    /// <summary>False while a member runs a version before 0.3.0, which knows no marks, parts of backups or tickets.</summary>
    public Func<bool> KnowsParts { get; init; } = () => true;

    /// <inheritdoc cref="OwnerPeers.IsDiskFull"/>
    public Func<bool> IsDiskFull { get; init; } = () => false;

    /// <summary>Marks leave out a replicaset that has been silent for so long.</summary>
    public TimeSpan AbsentAfter { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Returns the LSN up to which the home's log is archived, or null if it is not archived.</summary>
    public Func<long?> ArchivedLsn { get; init; } = () => null;

    /// <summary>Tells what the catalog says of a replicaset.</summary>
    public Func<string, ReplicasetFate> FateOf { get; init; } = _ => ReplicasetFate.Member;

    /// <summary>About a failover. All times of leases are multiples of it. It is the same in all reigns, and zero without leases.</summary>
    public TimeSpan FailoverTime { get; init; }

    /// <summary>Gives the replicasets that may have a lease although no map names them.</summary>
    public Func<IEnumerable<string>> OtherReplicasets { get; init; } = () => [];

    /// <summary>The shortest time after which the hold of a cut expires. Some round trips.</summary>
    public TimeSpan HoldTime { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>A statement waits for the owners' answers when it has sent so many writes.</summary>
    public int MostUnheardWrites { get; init; } = 1024;

    /// <summary>Where rows of new tables of another tier than the home's go.</summary>
    public ITierPlaces Tiers { get; init; } = new NoTiers();

    public IPlacements Placements { get; init; } = new FixedReplicasets();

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
/// (<see cref="Decisions"/>).
/// </summary>
public sealed partial class Coordinator : IShards, ICoordinator, IAsyncDisposable
{
    private readonly CoordinatorEnvironment environment;
    private readonly KnownOwners known;
    private readonly CancellationTokenSource life = new();
    private readonly OwnerSamples samples;
    private readonly HomeDecider deciding;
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
        this.environment = environment;
        known = new KnownOwners(owners, environment, life.Token);
        Maps = new ShardMaps(home);
        moving = new MoverLocks(environment.Time);
        Gate = new UpgradeGate(() => environment.KnowsParts() && environment.AreMembersCurrent(), environment.Time);
        Locks = new LockHolders(new LockUpgrade(() => Gate.IsUpgraded));
        Marks = new Marker(this, environment, life.Token);
        samples = new OwnerSamples(
            database, environment.Time, home, spaceId => IsSpread(spaceId) ? Maps.Recent(database, spaceId) : null,
            name => environment.AreMembersCurrent() ? Owner(name) : null, life.Token);
        deciding = new HomeDecider(this, owners, environment);
        Cuts = new CutOpener(this, deciding.Work, environment.HoldTime, environment.Random.NextInt64(long.MaxValue / 2));
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        spread = [.. ShardMaps.Tables(transaction)];
        Leases = new HomeLeases(this, deciding.Work, environment, Maps.Owners(transaction).Union(environment.OtherReplicasets()));
        database.CountSequenceVersionsFrom(environment.Random.NextInt64(long.MaxValue / 2));
        if (environment.FailoverTime > TimeSpan.Zero)
            new MapUpgrade(this, environment.FailoverTime).Begin(deciding.Work);
        // what the last reign left open holds locks there, though nobody may ever come
        foreach (string owner in Maps.Owners(transaction))
            Owner(owner).Restore();
    }

    /// <inheritdoc/>
    public bool HasSpread => !Volatile.Read(ref spread).IsEmpty;

    internal Database Database { get; }

    /// <inheritdoc/>
    public string Home { get; }

    /// <summary>Logs the cluster's points in time.</summary>
    public Marker Marks { get; }

    public HomeLeases Leases { get; }

    internal ShardMaps Maps { get; }

    internal bool KnowsParts => environment.KnowsParts();

    internal TimeProvider Time => environment.Time;

    internal Decisions Decisions => deciding.Decisions;

    internal Decider Decider => deciding.Decider;

    /// <inheritdoc cref="HomeDecider.Commits"/>
    internal CommitTurn Commits => deciding.Commits;

    internal CutDesk Loans => deciding.Loans;

    internal PartDesk Desk => deciding.Desk;

    /// <inheritdoc cref="HomeDecider.Blocks"/>
    internal OpenBlocks Blocks => deciding.Blocks;

    internal IEnumerable<uint> SpreadSpaces => Volatile.Read(ref spread);

    internal LockHolders Locks { get; }

    internal CertifiedCommits CertifiedCommits { get; } = new();

    internal CutOpener Cuts { get; }

    internal UpgradeGate Gate { get; }

    /// <summary>Counts changes of maps: each is counted when it can be seen at home, before any owner gives up a row.</summary>
    internal long MapChanges => Volatile.Read(ref mapChanges);

    string ICoordinator.Here => Home;

    TimeProvider ICoordinator.Time => Time;

    ShardMaps ICoordinator.Maps => Maps;

    long ICoordinator.MapChanges => MapChanges;

    LockHolders ICoordinator.Locks => Locks;

    UpgradeGate ICoordinator.Gate => Gate;

    int ICoordinator.MostUnheardWrites => environment.MostUnheardWrites;

    bool ICoordinator.MayExchange => environment.AreMembersCurrent();

    /// <inheritdoc/>
    public bool IsSpread(uint spaceId) => Volatile.Read(ref spread).Contains(spaceId);

    /// <inheritdoc/>
    public bool SpreadsTier(string tier) => environment.Tiers.PlacesIn(tier)?.Any(range => range.Owner != Home) ?? true;

    /// <inheritdoc/>
    public long EstimateRows(uint spaceId) => samples.EstimateRows(spaceId);

    /// <inheritdoc/>
    public bool IsCounted(uint spaceId) => samples.IsCounted(spaceId);

    /// <inheritdoc/>
    public IReadOnlyList<byte[]>? SampleOf(uint spaceId) => samples.SampleOf(spaceId);

    /// <inheritdoc/>
    public Task SampleAsync(uint spaceId, CancellationToken cancel) => samples.AskAsync(spaceId, isForced: true, cancel);

    /// <inheritdoc/>
    public IReadOnlyCollection<string> PlacesOf(Transaction? home, IReadOnlyList<ShardAccess> accesses) => [.. accesses
        .SelectMany(access => (home is null ? Maps.FindNow(Database, access.Table.SpaceId) : Maps.Newest(home, access.Table))?.OwnersOf(access) ?? [Home])
        .Distinct()];

    /// <inheritdoc/>
    public void KeepClaims() => Leases.Book.KeepClaims();

    /// <inheritdoc/>
    public IReadOnlyList<long> TicketsAwaitedBy(Transaction home) => Locks.WaitOf(home)?.Holders ?? [];

    /// <inheritdoc/>
    public IEnumerable<Transaction> HoldersOf(IEnumerable<long> tickets) => Locks.Of(tickets);

    /// <inheritdoc/>
    public IOwnPart AdoptOwn(Guid block, int statements)
    {
        DirectBlock? part;
        lock (Commits.Turn)
        {
            part = Blocks.EnterWithAtLeast(block, statements);
        }

        return part?.BeginAdoption(statements) ?? throw OpenBlocks.Lost();
    }

    /// <inheritdoc/>
    public bool IsHere(Transaction home, SpreadTable table, int bucket, bool writes) =>
        Maps.Seen(home, table).IsAt(Home, bucket) && !(writes && KeysOf(table.SpaceId) is not null);

    /// <inheritdoc/>
    public bool IsHereNow(Transaction home, SpreadTable table, int bucket) => Maps.Newest(home, table).IsAt(Home, bucket);

    /// <inheritdoc/>
    public ValueTask<IDisposable> AnnounceChangeAsync() => Leases.AnnounceAsync(0);

    /// <inheritdoc/>
    public ValueTask<IDisposable> AnnounceRowsAsync(IReadOnlyList<uint> globalTables) => Leases.AnnounceAsync(ClaimKind.Rows, globalTables);

    /// <inheritdoc/>
    public IShardedTransaction Begin(Transaction home, IsolationLevel isolation) => new ShardedTransaction(this, home, isolation);

    /// <summary>Answers an owner's call of <see cref="BranchService.PartProcedure"/>. Throws <see cref="PeerException"/> when this reign cannot tell.</summary>
    public ValueTask<ReadOnlyMemory<byte>> AnswerPartAsync(ReadOnlyMemory<byte> arguments) => deciding.Desk.AnswerAsync(arguments);

    /// <summary>Serves a holder's stream of <see cref="SequenceWire"/>.</summary>
    public Task ServeSequencesAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel) =>
        SequenceWire.ServeAsync(Database, deciding.Work, opening, stream, cancel);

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
        await deciding.DisposeAsync().ConfigureAwait(false);
        Leases.Close();
    }

    internal Owner Owner(string name) => known.Get(name);

    internal void NoteMapChange() => Interlocked.Increment(ref mapChanges);

    Coordinator ICoordinator.RequireHome() => this;

    Owner ICoordinator.Owner(string name) => Owner(name);

    BucketKeys? ICoordinator.KeysOf(uint spaceId) => KeysOf(spaceId);

    ValueTask<Place> ICoordinator.BeginAsync(string owner, IsolationLevel isolation, CancellationToken cancel) =>
        Owner(owner).BeginAsync(isolation, cancel);

    /// <summary>The home has no prepared parts, so any view will do.</summary>
    ValueTask ICoordinator.OpenHereAsync(ReadScope scope, Transaction local, CancellationToken cancel) => default;

    Task ICoordinator.WaitForPartsAsync(ReadScope scope, CancellationToken cancel) => Task.CompletedTask;

    ValueTask<IMoment> ICoordinator.CutAsync(
        IReadOnlyCollection<string> owners, IReadOnlyCollection<string> deciders, ViewUses uses, CancellationToken cancel) =>
        new(Cuts.RequestAsync(owners, deciders, uses, cancel));

    ValueTask<bool> ICoordinator.TryUseAsync(IMoment moment, ReadScope scope, Transaction local, CancellationToken cancel)
    {
#if PLANTED_BUGS
        if (!PlantedBugs.ReadsMapEarly)
#endif
        local.RenewView(moment.Home!.View);
        return new(true);
    }
}
