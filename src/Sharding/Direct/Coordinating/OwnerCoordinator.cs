using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// A primary as the coordinator of one direct statement (docs/internals/direct.md). Used by one thread at a time.
///
/// The statement's table locks here keep the home's claims waiting, and its ticket fails if a map or a definition may have changed.
/// So nothing here looks at either again.
/// </summary>
internal sealed class OwnerCoordinator(OwnerReign reign, PeerOwners peers, JoinedParts parts) : ICoordinator
{
    public string Here => peers.Replicaset;

    public TimeProvider Time => reign.Time;

    public ShardMaps Maps => peers.Maps;

    public long MapChanges => 0;

    public LockHolders Locks => peers.Locks;

    public UpgradeGate Gate => peers.Gate;

    public int MostUnheardWrites => peers.Environment.MostUnheardWrites;

    public bool MayExchange => true;

    /// <summary>The first reason for which the statement is left to the home; null when there is none.</summary>
    public HomeReason? Refusal { get; set; }

    public Coordinator RequireHome() => throw Refuse(HomeReason.Command);

    public Owner Owner(string name) => peers.Owner(name);

    /// <summary>The mover claims the buckets of its keys at their owners, so no part can write them.</summary>
    public BucketKeys? KeysOf(uint spaceId) => null;

    public async ValueTask<Place> BeginAsync(string owner, IsolationLevel isolation, CancellationToken cancel) => owner == PartNote.Home
        ? throw Refuse(HomeReason.Unavailable)
        : parts.Join(await Owner(owner).BeginAsync(isolation, cancel).ConfigureAwait(false));

    public async ValueTask OpenHereAsync(ReadScope scope, Transaction local, CancellationToken cancel)
    {
#if PLANTED_BUGS
        if (PlantedBugs.ReadsOwnRowsPastParts)
        {
            return;
        }
#endif
        if (!await reign.Questions.TryOpenViewAsync(scope, local, cancel).ConfigureAwait(false))
        {
            throw Refuse(HomeReason.Unavailable);
        }
    }

    public async Task WaitForPartsAsync(ReadScope scope, CancellationToken cancel)
    {
        Task? ended = reign.Buckets.Now.EndOfThoseIn(scope);
#if PLANTED_BUGS
        ended = PlantedBugs.LocksOwnRowsPastParts ? null : ended;
#endif
        if (ended is not null && !await reign.Questions.EndSoonAsync(ended, cancel).ConfigureAwait(false))
        {
            throw Refuse(HomeReason.LockWait);
        }
    }

    public async ValueTask<IMoment> CutAsync(
        IReadOnlyCollection<string> owners, IReadOnlyCollection<string> deciders, ViewUses uses, CancellationToken cancel) =>
        await peers.Cuts.BorrowAsync([Here, .. owners], [.. deciders], cancel).ConfigureAwait(false)
            ?? throw Refuse(HomeReason.Unavailable);

    public async ValueTask<bool> TryUseAsync(IMoment moment, ReadScope scope, Transaction local, CancellationToken cancel) =>
#if PLANTED_BUGS
        PlantedBugs.ReadsOwnRowsOutsideCut ||
#endif
        (reign.Cuts.Find(moment.Cut) is { } cut
            && await cut.TryUseAsync(scope, local.RenewView, cancel).ConfigureAwait(false));

    private DbException Refuse(HomeReason reason)
    {
        Refusal ??= reason;
        return new DbException(SqlStates.FeatureNotSupported, "the statement can run only on the home replicaset");
    }
}
