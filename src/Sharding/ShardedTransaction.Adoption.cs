using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>A transaction that has begun as a direct block, and those that meet one (docs/internals/direct.md).</summary>
internal sealed partial class ShardedTransaction
{
    public async Task AdoptAsync(string owner, Guid block, int statements, CancellationToken cancel)
    {
        this.cancel = cancel;
        Place place = await PlaceAsync(owner).ConfigureAwait(false);
        AdoptedBlock adopted = await place.AskAsync(branch => branch.AdoptAsync(block, statements)).ConfigureAwait(false);
        place.CountWrites(adopted.Writes);
        place.IsUsed = true;

        // the permit has kept away all who could be in the way, but for those that are going to meet the block at its owner
#if PLANTED_BUGS
        PlantedLocks.BeforeAdoption(home, adopted.Locks.Span);
        if (!PlantedBugs.AdoptsWithoutLocks)
#endif
        {
            home.TakeLocks(adopted.Locks.Span, _ => true);
        }

        await place.AskAsync(async branch =>
        {
            await branch.ConfirmAdoptionAsync().ConfigureAwait(false);
            return true;
        }).ConfigureAwait(false);
    }

    /// <summary>What an owner's answer means here. A lock that an adopted block has there is waited for at home, where this transaction had taken it too.</summary>
    private WriteResult ResultOf(BranchAnswer answer, SpreadTable table) => answer.Outcome switch
    {
        WriteOutcome.Duplicate => new WriteResult(answer.Outcome, IndexOf(table, answer.IndexId)),
        WriteOutcome.MustWait => new WriteResult(answer.Outcome, Wait: home.YieldToCopy(table.SpaceId, new KeyLock(answer.IndexId, answer.Hash))),
        _ => new WriteResult(answer.Outcome),
    };
}
