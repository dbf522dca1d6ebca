namespace Picodata.ClusterUnit.Models;

/// <summary>The switchable rules of <see cref="CutModel"/>. docs/internals/cut-and-lease-models.md states them.</summary>
public enum CutRule
{
    // Commits and reads at one place
    VoteAfterAcknowledgement,
    TellAfterAcknowledgement,
    ForgetAfterAcknowledgement,
    PartNeverGuesses,
    ReadWaitsForAcknowledgement,
    ReadWaitsForParts,
    ReadChecksAsItOpens,

    // Cuts
    HoldStopsCommits,
    HoldStopsDecisions,
    HoldStopsParts,
    HoldStopsGlobalRows,
    HoldExpires,
    AnswerWaitsForDecisions,
    DeposedPrimaryIsSilent,
    OpenAppliesParts,
    OpenAppliesGlobalRows,
    SlowCutIsDropped,
    SilentDeciderClosesBuckets,
    LateRequestTakesNextCut,
    NoNewLeaseDuringCut,

    // Marks
    MarkIncludesAllHolders,
    WritesNeedLease,
    RestoreAppliesDecidedParts,

    // Refinements: the basic protocol lacks all rules from here on.
    OpenNeedsItsHold,
    HoldIsTakenOnce,
    NewerHoldEndsOlder,
    CutNumberHasTerm,
    HoldStopsPrepares,
    AnswerWaitsForWholeLog,
    ForgettingNeedsLease,
    ReturnPositionIsFresh,
    ReturnIsLoggedBeforeLease,
    ArchiveEndIsNoPosition,
    RestoreAddsMissingGlobalRows,
    RestoreSkipsLaterGlobalRows,
}
