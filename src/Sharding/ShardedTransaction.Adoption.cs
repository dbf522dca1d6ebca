using Picodata.Sql;

namespace Picodata.Sharding;

/// <summary>A transaction that has begun as a direct block (docs/internals/direct.md).</summary>
internal sealed partial class ShardedTransaction
{
    public async Task<IAdoptedPart> AdoptAsync(
        string owner, Guid block, int statements, IReadOnlyList<int> savepoints, CancellationToken cancel)
    {
        this.cancel = cancel;
        Place place = await PlaceAsync(owner).ConfigureAwait(false);
        IReadOnlyList<AdoptedStage> stages =
            await place.AskAsync(branch => branch.AdoptAsync(block, statements, savepoints)).ConfigureAwait(false);
        locks.Admit(place).IsUsed = true;
        return new AdoptedPart(home, place, stages);
    }
}
