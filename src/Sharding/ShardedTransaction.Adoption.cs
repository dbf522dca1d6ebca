using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>A transaction that has begun as a direct block (docs/internals/direct.md).</summary>
internal sealed partial class ShardedTransaction
{
    public async Task AdoptAsync(string owner, Guid block, int statements, CancellationToken cancel)
    {
        this.cancel = cancel;
        Place place = await PlaceAsync(owner).ConfigureAwait(false);
        AdoptedBlock adopted = await place.AskAsync(branch => branch.AdoptAsync(block, statements)).ConfigureAwait(false);
        locks.Admit(place).CountWrites(adopted.Writes);
        place.IsUsed = true;

        // No conflicting lock can have been granted: its claim waits for this block at the owner.
#if PLANTED_BUGS
        PlantedLocks.BeforeAdoption(home, adopted.Locks.Span);
        if (!PlantedBugs.AdoptsWithoutLocks)
#endif
        {
            home.TakeLocks(adopted.Locks.Span, _ => true);
        }

        await place.AskAsync(branch => branch.ConfirmAdoptionAsync()).ConfigureAwait(false);
    }
}
