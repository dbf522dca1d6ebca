using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Leads the home's transaction through the stages of one part of a direct block.</summary>
internal sealed class AdoptedPart(Transaction home, Place place, IReadOnlyList<AdoptedStage> stages) : IAdoptedPart
{
    private int reached;

    public byte[] Advance()
    {
        AdoptedStage stage = stages[reached++];
        place.Assume(stage.Writes, savepoint: reached < stages.Count ? reached : null);

        // No conflicting lock can have been granted: its claim waits for this block at the owner.
#if PLANTED_BUGS
        PlantedLocks.BeforeAdoption(home, stage.Locks);
        if (!PlantedBugs.AdoptsWithoutLocks)
#endif
        {
            home.TakeLocks(stage.Locks, _ => true, claimsRows: false);
        }

        return stage.Locks;
    }

    public Task ConfirmAsync() => place.AskAsync(branch => branch.ConfirmAdoptionAsync());
}
