using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The home's side of leases, for one reign: it serves the holders, and turns table locks and changes of global rows into claims
/// (docs/internals/leases.md). Thread-safe.
/// </summary>
public sealed class HomeLeases : ITableClaimer
{
    public const string Service = LeaseWire.Service;

    private readonly Coordinator coordinator;
    private readonly ReignWork work;
    private readonly CoordinatorEnvironment environment;

    /// <param name="inherited">The replicasets that may have a lease of the reign before.</param>
    internal HomeLeases(Coordinator coordinator, ReignWork work, CoordinatorEnvironment environment, IEnumerable<string> inherited)
    {
        (this.coordinator, this.work, this.environment) = (coordinator, work, environment);
        Book = new LeaseBook(environment.Time, LeaseWire.AtHome(environment.FailoverTime), environment.Random.NextInt64(long.MaxValue / 2));
        Own = new OwnLease(environment.Time, environment.FailoverTime);
#if PLANTED_BUGS
        inherited = PlantedBugs.ForgetsInheritedLeases ? [] : inherited;
#endif
        foreach (string replicaset in inherited.Where(_ => environment.FailoverTime > TimeSpan.Zero))
        {
            Book.Renew(replicaset);
        }

        coordinator.Database.ClaimTablesThrough(this);
    }

    internal LeaseBook Book { get; }

    /// <summary>It has no period before <see cref="TryGrantOwn"/>, so a cluster of one replicaset spends nothing on it.</summary>
    internal OwnLease Own { get; }

    /// <summary>False while a reader may rely on the gate, or a transaction may have row locks at the home alone.</summary>
    private bool MayGrant => coordinator.Gate.IsGone && coordinator.Locks.Upgrade.IsComplete();

    bool ITableClaimer.IsSpread(uint spaceId) => coordinator.IsSpread(spaceId);

    ITableClaim? ITableClaimer.Claim(uint spaceId, TableLockMode mode)
    {
        ClaimKind kind = mode == TableLockMode.Exclusive ? ClaimKind.Whole : ClaimKind.Writes;
        return coordinator.IsSpread(spaceId) ? Book.Open(kind, spaceId)
            : coordinator.Database.IsGlobalTable(spaceId) ? Book.Open(kind, spaceId, endsPeriod: kind == ClaimKind.Whole)
            : null;
    }

    /// <summary>Serves a holder's stream of <see cref="Service"/> until it ends, or the reign does.</summary>
    public async Task ServeAsync(Guid cluster, ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel)
    {
        (string replicaset, long term) = LeaseWire.ReadOpening(opening.Span, cluster);
        LeaseBook.Visit visit = !IsMember() ? throw Refused($"replicaset {replicaset} was expelled")
            : Book.Join(replicaset, term) ?? throw Refused($"replicaset {replicaset} has a primary of a later term than {term}");
        var talk = new LeaseStream(coordinator.Database, Book, visit, new BranchFrames(stream), IsMember, TryGrantOwn);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel, work.Life);
        try
        {
            await work.RunAsync(() => talk.RunAsync(ending.Token)).ConfigureAwait(false);
        }
        catch (Exception ended) when (PeerException.IsLoss(ended))
        {
            environment.Log.LogDebug("the lease stream of {Replicaset} has ended: {Reason}", replicaset, ended.Message);
        }
        finally
        {
            Book.Leave(visit);
            await ending.CancelAsync().ConfigureAwait(false);
        }

        bool IsMember() => environment.FateOf(replicaset) == ReplicasetFate.Member;

        static PeerException Refused(string why) => new(PeerFailure.Refused, why);
    }

    /// <summary>Gives the home its own lease. Returns false while nobody may have one.</summary>
    internal bool TryGrantOwn()
    {
        bool mayGrant = MayGrant;
        if (mayGrant)
        {
            Book.KeepCurrent(coordinator.Home, Own);
        }

        return mayGrant;
    }

    /// <summary>Announces a new map of a table, or new definitions for 0.</summary>
    internal ValueTask<IDisposable> AnnounceAsync(uint spaceId) => AnnounceAsync(ClaimKind.Change, [spaceId]);

    /// <summary>
    /// Returns when no holder can begin a statement on some tables. They go on when the result is disposed of and they have the changes.
    /// While a holder is silent, the others are let go, and are told again when it has answered or lost its lease.
    /// </summary>
    internal async ValueTask<IDisposable> AnnounceAsync(ClaimKind kind, IReadOnlyList<uint> tables)
    {
        var kept = new ClaimGroup();
        for (string[] told = []; ;)
        {
            string[] others = told;
            ClaimGroup all = Open(name => !others.Contains(name));
            Task confirmed = all.Confirmed;
            await (confirmed.IsCompleted ? default : environment.Time.PauseAsync(environment.FailoverTime / 10, confirmed))
                .ConfigureAwait(false);
            if (all.SelectMany(Book.MissingOf).Distinct().ToArray() is not [_, ..] silent)
            {
                kept.AddRange(all);
                return kept;
            }

            kept.AddRange(Open(silent.Contains));
            all.Dispose();
            await kept.Confirmed.ConfigureAwait(false);
            told = [.. told, .. silent];
        }

        ClaimGroup Open(Predicate<string> concerns) =>
            [.. tables.Select(table => Book.Open(kind, table, concerns, endsPeriod: kind == ClaimKind.Change))];
    }

    /// <summary>
    /// Keeps the owners of some buckets from writing them, until the result is disposed of. The caller holds the table's ShareWrite lock.
    /// No ticket outlasts the claim of that lock, and each later one has these claims.
    /// </summary>
    /// <param name="buckets">In ascending order.</param>
    internal IDisposable ClaimBuckets(uint spaceId, ShardMap map, IEnumerable<int> buckets)
    {
        List<BucketRange> ranges = [];
        foreach (int bucket in buckets)
        {
            if (ranges is [.., var last] && last.Last + 1 == bucket && last.Owner == map.OwnerOf(bucket))
            {
                ranges[^1] = last with { Last = bucket };
            }
            else
            {
                ranges.Add(new BucketRange(bucket, bucket, map.OwnerOf(bucket)));
            }
        }

#if PLANTED_BUGS
        ranges = PlantedBugs.WritesMovingTable ? [] : ranges;
#endif
        ClaimGroup claims = [.. ranges.Select(range =>
            Book.Open(new Claim(0, ClaimKind.Buckets, spaceId, range.First, range.Last), name => name == range.Owner, endsPeriod: false))];
        return claims;
    }

    /// <summary>Completes when each transaction that writes these tables at a holder now has ended, or has been adopted.</summary>
    internal async Task DrainAsync(IEnumerable<uint> tables, CancellationToken cancel)
    {
        using ClaimGroup all = [.. tables.Select(table => Book.Open(ClaimKind.Writes, table))];
        await all.Confirmed.WaitAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>After the streams have ended.</summary>
    internal void Close()
    {
        coordinator.Database.ClaimTablesThrough(null);
        Book.Close();
    }

    private sealed class ClaimGroup : List<LeaseBook.OpenClaim>, IDisposable
    {
        public Task Confirmed => Task.WhenAll(this.Select(claim => claim.Confirmed));

        public void Dispose() => ForEach(claim => claim.Dispose());
    }
}
