namespace Picodata.Sharding;

/// <summary>
/// Bugs for tests that must find them; all off. They are compiled into the assemblies of this folder only.
/// </summary>
internal static class PlantedBugs
{
    /// <summary>During an upgrade, commits are applied while views are being opened.</summary>
    public static bool SkipsGate { get; set; }

    /// <summary>C3: a decided transaction frees its locks before it is applied everywhere.</summary>
    public static bool FreesLocksEarly { get; set; }

    /// <summary>S3: what is found prepared is taken for not committed.</summary>
    public static bool ForgetsPrepared { get; set; }

    /// <summary>A statement goes by the map of before its moment.</summary>
    public static bool ReadsMapEarly { get; set; }

    /// <summary>What is written while rows that move are looked for is not noted.</summary>
    public static bool ForgetsMovingWrites { get; set; }

    /// <summary>A place commits, prepares and decides while it is held.</summary>
    public static bool CommitsWhileHeld { get; set; }

    /// <summary>The home's view is older than the holds at the owners.</summary>
    public static bool OpensHomeFirst { get; set; }

    /// <summary>A hold that has ended is taken for kept.</summary>
    public static bool TrustsOldHold { get; set; }

    /// <summary>A direct statement reads a bucket that a prepared transaction writes.</summary>
    public static bool ReadsPastPrepared { get; set; }

    /// <summary>A new primary of the home does not wait for the leases of the one before.</summary>
    public static bool ForgetsInheritedLeases { get; set; }

    /// <summary>A holder takes a new lease for the one that it had before a gap.</summary>
    public static bool IgnoresGapOfLease { get; set; }

    /// <summary>A statement goes on although a claim has begun and ended since its ticket.</summary>
    public static bool IgnoresEndedClaims { get; set; }

    /// <summary>A block goes on when the lease of its beginning has ended.</summary>
    public static bool BlockOutlivesLease { get; set; }

    /// <summary>A block goes on with a statement whose answer was lost.</summary>
    public static bool ForgetsUnansweredStatement { get; set; }

    /// <summary>A part goes on although it has not heard of a rollback to a savepoint.</summary>
    public static bool IgnoresMissedRollback { get; set; }

    /// <summary>A holder confirms the claim of a table without waiting for its transactions.</summary>
    public static bool ConfirmsWithoutLock { get; set; }

    /// <summary>A holder ends a claim before the global rows of its transaction have come.</summary>
    public static bool AcceptsOldDefinitions { get; set; }

    /// <summary>The source of a move writes the table by itself while the mover keeps its keys.</summary>
    public static bool WritesMovingTable { get; set; }

    /// <summary>A new map is committed without an announcement.</summary>
    public static bool MovesUnannounced { get; set; }

    /// <summary>The home gives out values of a sequence before their row is acknowledged.</summary>
    public static bool GivesUnsyncedValues { get; set; }

    /// <summary>A holder goes on with its range of a sequence after an announcement.</summary>
    public static bool KeepsOldRange { get; set; }

    /// <summary>An owner commits a row of another bucket than the one that it has admitted.</summary>
    public static bool WritesOtherBucket { get; set; }

    /// <summary>A direct statement reads the copy of a global table although a change of its rows is announced.</summary>
    public static bool ReadsAnnouncedRows { get; set; }

    /// <summary>A direct statement ignores an announcement of global rows that arrives after its beginning.</summary>
    public static bool MissesLateAnnouncement { get; set; }

    /// <summary>A rollback to a savepoint frees the locks of an earlier FOR UPDATE at the owner.</summary>
    public static bool FreesKeptLocks { get; set; }

    /// <summary>A transaction commits although an owner has lost the locks of its FOR UPDATE.</summary>
    public static bool CommitsWithLostLocks { get; set; }

    /// <summary>A part that only holds locks is prepared without a record.</summary>
    public static bool PreparesLocksInMemory { get; set; }

    /// <summary>The search for deadlocks does not see waits at owners.</summary>
    public static bool HidesWaiters { get; set; }

    /// <summary>The home adopts a block and takes none of its locks.</summary>
    public static bool AdoptsWithoutLocks { get; set; }

    /// <summary>The home counts a table lock once for each adopted part, and takes it off once.</summary>
    public static bool CountsAdoptedTablesTwice { get; set; }

    /// <summary>A batch of new rows that has failed is written again, and meets its own rows.</summary>
    public static bool RepeatsFailedBatch { get; set; }

    /// <summary>An applied part leaves no trace, so a settlement takes it for one that was never prepared.</summary>
    public static bool LeavesNoTrace { get; set; }

    /// <summary>The part of a move writes no row that tells a replica of it.</summary>
    public static bool MovesUnnoticed { get; set; }

    /// <summary>A decider commits although a part is not prepared.</summary>
    public static bool DecidesUnprepared { get; set; }

    /// <summary>A part says that it is prepared before its record is acknowledged.</summary>
    public static bool PromisesUnsynced { get; set; }

    /// <summary>A decider writes no decision.</summary>
    public static bool KeepsDecisionInMemory { get; set; }

    /// <summary>Parts are applied before the decision is acknowledged.</summary>
    public static bool TellsUnsyncedDecision { get; set; }

    /// <summary>A decider forgets a decision that a part has not heard.</summary>
    public static bool ForgetsUntoldDecision { get; set; }

    /// <summary>A decider commits a block of which it has said that it will not.</summary>
    public static bool DecidesRefused { get; set; }

    /// <summary>A view at one place is opened without a look at the parts that are prepared.</summary>
    public static bool OpensViewPastParts { get; set; }

    /// <summary>A part whose lease has ended can still be decided behind a view.</summary>
    public static bool LeavesLapsedPartOpen { get; set; }

    /// <summary>OPEN does not apply the parts that are decided.</summary>
    public static bool OpensCutPastParts { get; set; }

    /// <summary>A cut serves buckets whose part waits for a decider that is not in it.</summary>
    public static bool IgnoresUnheardDecider { get; set; }

    /// <summary>An owner serves branches while the home's parts of earlier epochs are unresolved.</summary>
    public static bool ServesBeforeOrphansEnd { get; set; }

    /// <summary>An owner that coordinates reads its own rows without a look at the parts that are prepared.</summary>
    public static bool ReadsOwnRowsPastParts { get; set; }

    /// <summary>An owner that coordinates locks its own rows without a look at the parts that are prepared.</summary>
    public static bool LocksOwnRowsPastParts { get; set; }

    /// <summary>An owner that coordinates reads its own rows in another view than the cut's.</summary>
    public static bool ReadsOwnRowsOutsideCut { get; set; }

    /// <summary>The home lends a cut whose holds have not all stood.</summary>
    public static bool LendsVoidCut { get; set; }

    /// <summary>A query seals a ticket that has failed before its views were open.</summary>
    public static bool SealsFailedTicket { get; set; }

    /// <summary>The seal of a query also covers the later statements of its round.</summary>
    public static bool KeepsSeal { get; set; }

    /// <summary>An owner that coordinates trusts its map although a new one is announced.</summary>
    public static bool MissesMoveElsewhere { get; set; }

    /// <summary>A statement that has failed stays in the parts that have kept it.</summary>
    public static bool LeavesStatementKept { get; set; }

    /// <summary>A block keeps a child at one owner whose global parent is locked at another.</summary>
    public static bool PartsParentAndChild { get; set; }

    /// <summary>A new primary locks only the rows that a prepared part of a block has written.</summary>
    public static bool ForgetsLocksOfPart { get; set; }

    /// <summary>An owner without buckets decides a statement that it coordinates.</summary>
    public static bool DecidesWithoutBuckets { get; set; }

    /// <summary>An owner finds the rows of a snapshot by a map that is newer than the snapshot.</summary>
    public static bool ReadsSnapshotByNewMap { get; set; }

    /// <summary>An owner reads its copy of a global table in a snapshot that was taken while the table changed.</summary>
    public static bool TrustsCopyInSnapshot { get; set; }

    /// <summary>The home adopts a REPEATABLE READ block, and reads its own rows in a later view.</summary>
    public static bool AdoptsWithNewView { get; set; }

    /// <summary>An owner reports no waits of direct transactions to the home.</summary>
    public static bool HidesDirectWaits { get; set; }

    /// <summary>The home takes the waits of an old report for present ones.</summary>
    public static bool TrustsOldWaits { get; set; }

    /// <summary>A direct statement goes on waiting for a row although a claim waits for it.</summary>
    public static bool WaitsBeforeClaim { get; set; }

    /// <summary>A direct statement at the home goes on by the old map while a move commits.</summary>
    public static bool HomeReadsPastMove { get; set; }

    /// <summary>A direct statement that reads at several places uses the home's newest rows instead of the cut's.</summary>
    public static bool HomeReadsOutsideCut { get; set; }

    /// <summary>The search for deadlocks misses a direct statement's wait for a session's lock on the home's rows.</summary>
    public static bool MissesSessionAtHome { get; set; }
}
