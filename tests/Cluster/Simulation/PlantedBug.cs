namespace Picodata.ClusterUnit.Simulation;

/// <summary>
/// Mistakes that the simulation has to find; one is switched on at a time. The list is kept; <see cref="PlantedBugSearch"/> looks for them.
///
/// Not in it, because nothing breaks when one of these guards alone is missing:
/// - a primary that feeds a member with a later promise: the member follows no such primary, and takes nothing from it;
/// - a reign that arrives late: the promise of a later term stands against it, and within a term only the primary changes it;
/// - a round to a majority that the leader dates late: the primary counts its lease from before the question;
/// - the boot counter of who asks for activation: late requests of a former process cost the present one a restart, no more;
/// - leases that are granted on a replicaset whose primary is being deposed, or before the governor's row is in the catalog: the ledger that granted them has its successor wait for their end.
/// </summary>
public enum PlantedBug
{
    None,

    // ---- the data path: acknowledgements

    /// <summary>A replica acknowledges what it has written, not synced.</summary>
    AcknowledgesBeforeSync,

    /// <summary>A sync counts for what was written while it ran.</summary>
    CountsLaterWritesAsSynced,

    /// <summary>The primary does not wait for its own sync (<c>PlantedBugs.ForgetsOwnSync</c>).</summary>
    ForgetsItsOwnSync,

    /// <summary>The primary waits for one replica of the in-sync set (<c>PlantedBugs.WaitsForOneReplica</c>).</summary>
    WaitsForOneReplica,

    /// <summary>The primary acknowledges behind its own sync, as if replication were asynchronous.</summary>
    AcknowledgesAlone,

    /// <summary>Fewer copies than <c>min_in_sync</c> are enough.</summary>
    ForgetsMinInSync,

    /// <summary>A deposed primary tells those who wait that all is well.</summary>
    AcknowledgesWhenDeposed,

    // ---- the data path: who is in sync

    /// <summary>The primary commits without a member before the catalog has taken it out (<c>PlantedBugs.RemovesWithoutCatalog</c>).</summary>
    RemovesWithoutCatalog,

    /// <summary>A member is proposed for the in-sync set before it has what is committed (<c>PlantedBugs.AddsTooEarly</c>).</summary>
    AddsTooEarly,

    /// <summary>A proposal for the in-sync set that ended unknown is taken for one that failed.</summary>
    TakesUnknownForNo,

    // ---- the data path: terms and promises

    /// <summary>A member tells an election its position and promises nothing.</summary>
    AnswersWithoutPromise,

    /// <summary>The promise is not written.</summary>
    ForgetsPromise,

    /// <summary>The promise is told before it is synced.</summary>
    PromisesBeforeSync,

    /// <summary>A fenced member goes on taking rows of the old term.</summary>
    TakesRowsWhenFenced,

    /// <summary>A fenced primary goes on acknowledging.</summary>
    AcknowledgesWhenFenced,

    /// <summary>A fenced primary goes on answering reads.</summary>
    AnswersWhenFenced,

    /// <summary>A member that promised a later term obeys an election of an earlier one.</summary>
    FencesBelowPromise,

    /// <summary>A member that promised a later term follows a reign below it, and tells its primary nothing of the promise.</summary>
    FollowsBelowPromise,

    /// <summary>The members that the answer to a proposal names take the place of newer ones.</summary>
    TakesMembersFromAnswers,

    /// <summary>A restarted primary goes on under the reign of its former process.</summary>
    GoesOnAfterRestart,

    // ---- the data path: logs

    /// <summary>A member's leftovers of a deposed primary are taken for a prefix (<c>PlantedBugs.SkipsDivergence</c>).</summary>
    SkipsDivergence,

    /// <summary>Reigns begin without a row in the log, but for the first.</summary>
    BeginsWithoutRow,

    /// <summary>A new primary takes all that it has for committed, and shows it before its reign's row is.</summary>
    TakesItsLogForCommitted,

    /// <summary>A reader is shown rows that are not committed yet.</summary>
    ShowsUncommitted,

    // ---- the disk

    /// <summary>Recovery reads on behind a block that is missing.</summary>
    ReadsOnBehindHoles,

    /// <summary>What a dead process left unsynced counts as durable when it is read.</summary>
    RecoversWithoutSync,

    /// <summary>Files are synced before they are written, not behind it.</summary>
    SyncsBeforeItWrites,

    /// <summary>Recovery takes a block that was written in part for a whole one.</summary>
    TakesATornRowForWhole,

    /// <summary>The log of before is read on behind the rows of a copy.</summary>
    KeepsOldRowsBehindACopy,

    /// <summary>The files of a copy are not synced.</summary>
    DoesNotSyncACopy,

    /// <summary>Who waits for a row that the full disk did not take is not told so, and hears of the next one with its number.</summary>
    AcknowledgesWhatItTookBack,

    /// <summary>A directory that was put back from an older copy is taken for the instance's own.</summary>
    TrustsAnOldCopy,

    // ---- leases

    /// <summary>A primary answers without a lease.</summary>
    ServesWithoutLease,

    /// <summary>A primary that is alone in its in-sync set answers before the first lease of its term: its predecessor may answer still.</summary>
    AnswersBeforeItsFirstLease,

    /// <summary>A primary whose in-sync set is itself alone needs no lease, also while another member is being added.</summary>
    TakesItselfForAlone,

    /// <summary>A primary whose reign's row was taken back answers all the same.</summary>
    AnswersWithoutItsReign,

    /// <summary>A replica answers current reads.</summary>
    AnswersAsReplica,

    /// <summary>The lease is counted from the arrival of the answer.</summary>
    CountsTheLeaseFromTheAnswer,

    /// <summary>The lease's clock stands still while the process is paused.</summary>
    StopsTheLeaseClockInPauses,

    /// <summary>The leader grants leases without asking a majority.</summary>
    GrantsWithoutRound,

    /// <summary>A deposed leader takes a round that was passed on to its successor for a proof of its own leadership.</summary>
    TakesItsSuccessorsRoundForItsOwn,

    /// <summary>The first lease of a term is granted while one of a lower term lasts.</summary>
    GrantsWithinAnOlderLease,

    /// <summary>The governor trusts all clocks to run alike.</summary>
    ForgetsClockDrift,

    /// <summary>A new governor does not wait for the leases of its predecessor.</summary>
    ForgetsThePredecessorsLeases,

    // ---- the governor

    /// <summary>Any member may be promoted.</summary>
    PromotesWhoIsNotInSync,

    /// <summary>An election goes by the last heartbeats and asks nobody.</summary>
    ElectsByHeartbeats,

    /// <summary>A planned change does not wait for the old primary.</summary>
    SwitchesWithoutAsking,

    /// <summary>A new primary gets the term of the old one.</summary>
    KeepsTheTerm,

    /// <summary>A change of the in-sync set does not raise the epoch.</summary>
    KeepsTheEpoch,

    /// <summary>After an election the members that did not answer stay in the in-sync set.</summary>
    KeepsTheSilentInSync,

    /// <summary>A new term begins with all members in sync.</summary>
    CallsEverybodyInSync,

    /// <summary>Members obey governors of earlier terms.</summary>
    ObeysFormerGovernors,

    /// <summary>A leader that is deposed while it takes office writes its row over its successor's.</summary>
    TakesOfficeFromItsSuccessor,

    /// <summary>A deposed governor goes on.</summary>
    GovernsAfterItsTerm,

    // ---- the catalog

    /// <summary>Proposals are applied whatever has changed since.</summary>
    ComparesNothing,

    /// <summary>Proposals of a governor do not expect its row.</summary>
    ForgetsWhoGoverns,

    /// <summary>Changes of a reign do not expect the reign that they were made from.</summary>
    ForgetsTheReignItKnew,

    /// <summary>Decisions are made from the local image, without a round to the majority.</summary>
    DecidesFromAnOldImage,

    // ---- joining

    /// <summary>Who joins is placed as if nobody had joined since the place was chosen.</summary>
    JoinsSideBySide,

    /// <summary>A repeated request to join is another instance.</summary>
    JoinsAnewWithEveryTry,

    /// <summary>Failure domains are not looked at.</summary>
    PlacesWithoutDomains,

    /// <summary>Every request for activation counts as a new process.</summary>
    ActivatesWithEveryRequest,
}
