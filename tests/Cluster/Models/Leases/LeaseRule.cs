namespace Picodata.ClusterUnit.Models;

/// <summary>The switchable rules of <see cref="LeaseModel"/>. docs/internals/cut-and-lease-models.md states them.</summary>
public enum LeaseRule
{
    StatementNeedsLease,
    CommitNeedsLease,
    GapAbortsTransactions,
    LeaseNeedsCurrentCopy,
    GrantCarriesAnnouncements,
    ChangeWaitsForHolders,
    StatementWaitsForChange,
    BranchComparesPositions,
    LockWaitsForHolders,
    MarkIncludesAllHolders,
    NewHomeCommitsLogFirst,
    DeposedHomeIsSilent,
    DeposedHolderIsSilent,

    // Refinements: the basic protocol lacks all rules from here on.
    LeaseCountsFromRequest,
    NewHomeAssumesLeases,
    ConfirmationNamesAttempt,
    CallOffNamesAttempt,
    CommitNamesAttempt,
    WaitsOutliveLease,
    GrantNamesEndedAttempts,
    FailoverEndsOnlyOlderWaits,
    ViewRepeatsChecks,
    GrantCarriesLocks,
    LockWaitsForOwners,
    CheckAndWriteAreOneTurn,
}
