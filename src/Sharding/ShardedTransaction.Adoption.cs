using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>A transaction that has begun as a direct block (docs/internals/direct.md).</summary>
internal sealed partial class ShardedTransaction
{
    /// <summary>The cut of a direct block in REPEATABLE READ; else null. Each place gets its view when it is first used.</summary>
    private long? snapshot;

    /// <summary>Keeps that cut open after the block's parts have been adopted.</summary>
    private CutLoan? loan;

    /// <summary>For one statement of a block, at an owner whose part has the view of this cut.</summary>
    public static ShardedTransaction InSnapshot(ICoordinator coordinator, Transaction local, long cut) =>
        new(coordinator, local, IsolationLevel.RepeatableRead) { snapshot = cut, life = Life.Open };

    public bool TryAdoptSnapshot(long cut)
    {
        if ((loan = coordinator.RequireHome().Loans.Keep(cut)) is null)
        {
            return false;
        }

#if PLANTED_BUGS
        if (!PlantedBugs.AdoptsWithNewView)
#endif
        {
            home.RenewView(loan.Moment.Home!.View);
        }

        (snapshot, life) = (cut, Life.Open);
        return true;
    }

    public async Task<IAdoptedPart> AdoptAsync(
        string owner, Guid block, int statements, IReadOnlyList<int> savepoints, CancellationToken cancel)
    {
        this.cancel = cancel;
        Place place = await PlaceAsync(owner).ConfigureAwait(false);
        IReadOnlyList<AdoptedStage> stages =
            await place.AskAsync(branch => branch.AdoptAsync(block, statements, savepoints)).ConfigureAwait(false);
        (locks.Admit(place).IsUsed, place.HasView) = (true, IsForLife);
        return new AdoptedPart(home, place, stages);
    }

    private void EndLoan()
    {
        loan?.Dispose();
        loan = null;
    }
}
