using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Ends a direct statement that has used rows of other owners (docs/internals/direct.md). The other parts keep it first, and the ticket
/// here is checked last, because it also vouches for what was only read elsewhere. Used by one thread at a time.
/// </summary>
internal sealed class CoordinatedStatement
{
    private readonly DirectTicket ticket;
    private readonly OwnerReign reign;
    private readonly PeerOwners others;
    private readonly JoinedParts parts;
    private readonly OwnerCoordinator coordinator;
    private readonly ShardedTransaction rows;

    /// <param name="known">The block's parts as its client knows them.</param>
    public CoordinatedStatement(DirectRows owner, DirectTicket ticket, Transaction local, Guid block, BlockPart[] known)
    {
        (this.ticket, reign, parts) = (ticket, owner.Reign, new JoinedParts(block, known, owner.Others.IsHome));
        others = owner.Others;
        coordinator = new OwnerCoordinator(reign, owner.Others, parts);
        rows = ticket.Snapshot is { } snapshot
            ? ShardedTransaction.InSnapshot(coordinator, local, snapshot.Cut)
            : new ShardedTransaction(coordinator, local, IsolationLevel.ReadCommitted);
    }

    public IShardedTransaction Rows => rows;

    /// <inheritdoc cref="OwnerCoordinator.Refusal"/>
    public HomeReason? Refusal => coordinator.Refusal;

    /// <inheritdoc cref="JoinedParts.Kept"/>
    public BlockPart[] Kept => parts.Kept;

    /// <summary>Any thread may ask, as for <see cref="MostWritesElsewhere"/>.</summary>
    public bool HasWrittenAtHome => parts.Places.Any(place => place.Writes > 0 && others.IsHome(place.Owner.Name));

    /// <summary>The number of writes at the other owner that has most.</summary>
    public int MostWritesElsewhere => parts.Places.Select(place => place.Writes).DefaultIfEmpty().Max();

    /// <summary>Keeps a statement of a block. After false, call <see cref="TakeBackAsync"/>.</summary>
    public async ValueTask<bool> TryKeepAsync(DirectBlock block)
    {
        // The lock of a global parent lasts only as long as the lease here, and another owner may decide the child.
        bool mayStay = !(ticket.LocksCopies && rows.HasWrites);
#if PLANTED_BUGS
        mayStay |= PlantedBugs.PartsParentAndChild;
#endif
        if (!Note(mayStay) || !await WithinPatienceAsync(parts.TryKeepAsync(rows.Detach())).ConfigureAwait(false) || !block.TryKeep(ticket))
        {
            return false;
        }

        parts.Leave();
        return true;
    }

    /// <inheritdoc cref="JoinedParts.TakeBackAsync"/>
    public ValueTask<bool> TakeBackAsync()
    {
        rows.Detach();
        return WithinPatienceAsync(parts.TakeBackAsync());
    }

    /// <summary>Commits a statement that is a transaction by itself, as <see cref="IDirectTicket.CommitAsync"/> does.</summary>
    public async ValueTask<long?> CommitAsync(Transaction local)
    {
        bool writes = rows.HasWrites || local.HasWrites;
        SpreadTable[] tables = rows.Detach();
        try
        {
            // Row locks without a write protect nothing.
            if (writes && !await WithinPatienceAsync(parts.TryKeepAsync(tables)).ConfigureAwait(false))
            {
                return null;
            }

            if (Kept.Length == 0)
            {
                return await ticket.CommitHereAsync(local).ConfigureAwait(false);
            }

            // The home prepares no part, so only it could decide.
            if (!Note(!Array.Exists(Kept, part => others.IsHome(part.Owner)), HomeReason.HomeBucket)
                || !Note(MayDecide(local, tables)) || !ticket.AdmitsWrites(local, 0))
            {
                return null;
            }

            var commit = new BlockCommit(reign, parts.Block, local, () => ticket.Holds, Kept);
            WrittenDecision? decision = await reign.Decider.CommitAsync(commit).ConfigureAwait(false);
            if (decision is not null)
            {
                parts.Leave();
            }

            return decision?.Number;
        }
        finally
        {
            await WithinPatienceAsync(parts.TakeBackAsync()).ConfigureAwait(false);
        }
    }

    private bool Note(bool mayStay, HomeReason otherwise = HomeReason.OtherRows)
    {
        coordinator.Refusal ??= mayStay ? null : otherwise;
        return mayStay;
    }

    /// <summary>Silence counts as a refusal.</summary>
    private async ValueTask<bool> WithinPatienceAsync(Task<bool> call)
    {
        await reign.Time.PauseAsync(others.Patience, call).ConfigureAwait(false);
        return call.IsCompleted && await call.ConfigureAwait(false);
    }

    /// <summary>A replicaset without buckets can be expelled at any time, and its decision would go with it.</summary>
    private bool MayDecide(Transaction local, SpreadTable[] tables) =>
#if PLANTED_BUGS
        PlantedBugs.DecidesWithoutBuckets ||
#endif
        local.HasWrites || ticket.Rows.IsHome || Array.Exists(tables, ticket.HasBuckets);
}
