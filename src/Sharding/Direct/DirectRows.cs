using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>A primary's rows and sequences for direct statements, under its lease (docs/internals/direct.md). Thread-safe.</summary>
internal sealed class DirectRows : IDirectRows, IAsyncDisposable
{
    /// <summary>A block that nobody has asked to watch for so many failover times has lost its client's instance.</summary>
    private const int BlockLife = 3;

    private readonly OwnerPeers peers;
    private readonly IHomeLink home;
    private readonly ITimer sweeping;
    private readonly WatchedBlocks watched;
    private readonly WaitReporter waits;
    private readonly ConcurrentDictionary<uint, SharedSequence> sequences = new();
    private readonly SpaceCache<(LeasePeriod Period, ShardMap? Map)> maps = new();
    private volatile Tuple<LeasePeriod, string[]>? owners;

    public DirectRows(OwnerReign reign, IHomeLink home, OwnerPeers peers, Guid cluster, ILogger log)
    {
        (Reign, this.home, this.peers, Lease) = (reign, home, peers, home.Lease);
        Others = new PeerOwners(reign, peers, cluster, log);
        watched = new WatchedBlocks(reign, peers.FailoverTime, () => TakesBlocks);
        waits = new WaitReporter(reign, peers.FailoverTime / 4);
        TimeSpan interval = peers.FailoverTime / 10;
        sweeping = reign.Time.CreateTimer(_ => Sweep(), null, reign.Time.UntilTick(interval), interval);
    }

    public OwnerReign Reign { get; }

    public PlaceLease Lease { get; }

    public PeerOwners Others { get; }

    public string Replicaset => peers.Replicaset;

    public bool IsHome => Reign.IsHome;

    /// <summary>False when the renewal is so late that the lease may run out under a new block.</summary>
    public bool TakesBlocks => Lease.Left(Lease.Now) > peers.FailoverTime / 2;

    public IDirectTicket Begin() => new DirectTicket(this, Lease.Now, Reign.Buckets.Now);

    public IDirectBlock? Enter(Guid id, int statements, CancellationToken lost, bool keepsView = false)
    {
        if (statements == 0)
        {
            IsolationLevel isolation = keepsView ? IsolationLevel.RepeatableRead : IsolationLevel.ReadCommitted;
            Transaction transaction = Reign.Database.BeginTransaction(isolation, readOnly: false);
            return new DirectBlock(this, id, transaction, lost);
        }

        lock (Reign.Commits.Turn)
        {
            return Reign.Blocks.Enter(id, statements);
        }
    }

    public void TakeBack(Guid id, int statements, int kept)
    {
        // An adoption must not find the block in this step.
        lock (Reign.Commits.Turn)
        {
            using DirectBlock? block = kept == 0 ? Reign.Blocks.EnterWithAtLeast(id, statements) : Reign.Blocks.Enter(id, statements);
            block?.TakeBackTo(kept);
        }
    }

    public Task<bool> WatchAsync(Guid id) => watched.WatchAsync(id);

    public DirectWork Describe() => new() { Locks = Reign.Database.DirectTableLocks(), Waits = Reign.Database.DirectWaits() };

    public async ValueTask<(SequenceRange Value, long Version)?> DrawAsync(uint sequenceId, int most = 1)
    {
        await (Begin().WaitForChanges([]) ?? Task.CompletedTask).ConfigureAwait(false);
        LeaseView view = Lease.Now;
        if (view.Period is not { } period || !Lease.Lasts(period) || view.AnnouncementOf(0) is not null)
        {
            return null;
        }

        SharedSequence sequence = sequences.GetOrAdd(sequenceId, static (id, link) => new SharedSequence(id, link), home);
        return await sequence.NextAsync(period, most).ConfigureAwait(false) is { } value ? (value, period.Version) : null;
    }

    /// <summary>The map of a table in the copy of global rows; null when it has none. A change of it ends the period.</summary>
    public ShardMap? MapOf(uint spaceId, LeasePeriod period)
    {
        if (maps.TryGet(spaceId, out (LeasePeriod Period, ShardMap? Map) known) && known.Period == period)
        {
            return known.Map;
        }

        ShardMap? map = Others.Maps.FindNow(Reign.Database, spaceId);
        maps.SweepIfDue(Reign.Database, static database => database.Schema);
        maps.Put(spaceId, (period, map));
        return map;
    }

    /// <summary>This replicaset, and all others that have buckets.</summary>
    public string[] OwnersIn(LeasePeriod period)
    {
        if (owners is var (of, known) && of == period)
        {
            return known;
        }

        using Transaction look = Reign.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        string[] all = [.. Others.Maps.Owners(look).Union([Replicaset])];
        owners = Tuple.Create(period, all);
        return all;
    }

    public async ValueTask DisposeAsync()
    {
        await sweeping.DisposeAsync().ConfigureAwait(false);
        await home.DisposeAsync().ConfigureAwait(false);
        await Others.DisposeAsync().ConfigureAwait(false);
        EndLostBlocks();
    }

    private void Sweep()
    {
        EndLostBlocks();
        _ = waits.LookAsync();
    }

    /// <summary>Rolls back the blocks that nobody is going to end.</summary>
    private void EndLostBlocks()
    {
        lock (Reign.Commits.Turn)
        {
            Reign.Blocks.GiveUp(block =>
                !block.IsAlive || block.IsLost || Reign.Time.GetElapsedTime(block.HeardAt) > peers.FailoverTime * BlockLife);
        }
    }
}
