namespace Picodata.Sharding;

/// <summary>
/// An owner's lease before and after the views of a cut were opened. Holds do not stop global rows, so the owner's view may have older or
/// newer ones than the home's. They are equal where no announcement has stood in between. Immutable.
/// </summary>
internal sealed record CutLease(long Cut, LeaseView AtHold, LeaseView AtOpen)
{
    /// <summary>True when the owner's view has the same rows of a global table as the home's. The period must still last.</summary>
    public bool HasCopy(uint spaceId) =>
#if PLANTED_BUGS
        PlantedBugs.TrustsCopyInSnapshot ||
#endif
        (AtHold.AnnouncementOf(spaceId) is null
            && AtHold.AnnouncedRows.GetValueOrDefault(spaceId) == AtOpen.AnnouncedRows.GetValueOrDefault(spaceId));
}
