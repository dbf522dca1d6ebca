namespace Picodata.ClusterUnit.Models;

/// <summary>Good outcomes that a search must reach. Rules that forbid everything would keep the invariants too.</summary>
[Flags]
internal enum Outcomes
{
    None = 0,

    // Cuts
    ViewShowsAll = 1 << 0,
    ViewBetweenCommits = 1 << 1,
    OpenAppliesPart = 1 << 2,
    BucketClosed = 1 << 3,
    ViewAfterFailover = 1 << 4,
    SecondCutShowsMore = 1 << 5,
    ReadDuringHold = 1 << 6,
    PartRolledBack = 1 << 7,
    RestoreAppliesPart = 1 << 8,
    MarkCompletedOnReturn = 1 << 9,

    // Leases
    ChangeSeen = 1 << 10,
    ChangeWithAllHolders = 1 << 11,
    ChangeWithoutSilentHolder = 1 << 12,
    ChangeAfterCallOff = 1 << 13,
    ChangeAfterFailover = 1 << 14,
    RenewalDuringChange = 1 << 15,
    LockInherited = 1 << 16,
    WriteAfterChange = 1 << 17,
    WriteAfterPause = 1 << 18,
    MarkWithoutHolder = 1 << 19,
}
