using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// A primary's rows, for statements that run there without their clients' sessions (docs/internals/direct.md). Thread-safe.
/// To tickets, blocks and their parts, all statements of a client's round count as one, as those of a function do.
/// </summary>
public interface IDirectRows
{
    /// <summary>This one, as maps name it.</summary>
    string Replicaset { get; }

    /// <summary>True at the home's primary.</summary>
    bool IsHome { get; }

    /// <summary>What a statement may do from now on. To be taken before it is planned.</summary>
    IDirectTicket Begin();

    /// <summary>Draws up to so many values under a <see cref="IDirectTicket.Version"/>. Null when the home has to do that.</summary>
    ValueTask<(SequenceRange Value, long Version)?> DrawAsync(uint sequenceId, int most = 1);

    /// <summary>A block for its next step; null when it is lost, or has run another number of statements.</summary>
    /// <param name="statements">Those that its client knows of; 0 begins it.</param>
    /// <param name="lost">Cancelled when nothing more can come from its client: it is rolled back soon.</param>
    /// <param name="keepsView">True for REPEATABLE READ. It counts only for a block that begins.</param>
    IDirectBlock? Enter(Guid id, int statements, CancellationToken lost, bool keepsView = false);

    /// <summary>Rolls a block back to its first statements; with none it is over. Does nothing to one that is lost or in a step.</summary>
    void TakeBack(Guid id, int statements, int kept)
    {
    }

    /// <summary>
    /// Keeps a block alive for a client that has not ended it yet. Returns true after about a second. Returns false as soon as the
    /// block is over, or needs the home: a waiter cannot name it, it is large, or its snapshot or the lease is about to run out.
    /// </summary>
    Task<bool> WatchAsync(Guid id) => Task.FromResult(false);

    /// <summary>The locks and waits of direct transactions here.</summary>
    DirectWork Describe() => new();
}

/// <summary>A transaction of several direct statements, for one step: a statement, or its end. Disposing ends the step. Used by one thread at a time.</summary>
public interface IDirectBlock : IDisposable
{
    Transaction Transaction { get; }

    /// <summary>The statements that were kept have written or locked rows.</summary>
    bool HasWritten { get; }

    /// <summary>
    /// Borrows a cut of all owners for a REPEATABLE READ block that has just begun, until this part ends. That counts as the part's first
    /// statement. Returns the number of the cut; null when the home gives none.
    /// </summary>
    ValueTask<long?> BorrowSnapshotAsync(IDirectTicket ticket, CancellationToken cancel);

    /// <summary>Call this after a statement. False when a ticket has not held at some owner: take it back, and show nothing.</summary>
    ValueTask<bool> TryKeepAsync(IDirectTicket ticket);

    /// <summary>Undoes that statement's writes at all owners, and frees its locks. False when a part has not confirmed it.</summary>
    ValueTask<bool> TakeBackAsync(IDirectTicket ticket);

    /// <summary>As <see cref="IDirectTicket.CommitAsync"/>, but behind null the block is as it was.</summary>
    /// <param name="others">Its parts that have written at other replicasets. They are committed with this one, or stay as they were.</param>
    ValueTask<long?> CommitAsync(BlockPart[] others);

    /// <summary>It is rolled back at the end of the step.</summary>
    void GiveUp();
}

/// <summary>The lease as one statement has found it. Used by one thread at a time.</summary>
public interface IDirectTicket
{
    IDirectRows Rows { get; }

    /// <summary>Equal at two replicasets when the home has changed nothing in between. Null without a lease.</summary>
    long? Version { get; }

    /// <summary>True when what the statement has read so far may be shown. Keeping or committing it checks this too.</summary>
    bool Holds { get; }

    /// <summary>How long a read waits for the acknowledgement of the commits that it has seen. Null for no limit.</summary>
    TimeSpan? Patience => null;

    /// <summary>Why the result of <see cref="Coordinate"/> has left the statement to the home; null when it has not.</summary>
    HomeReason? Refusal => null;

    /// <summary>True when a part was prepared meanwhile in the buckets of a statement that has used only this owner.</summary>
    bool IsOvertaken => false;

    /// <summary>The parts at other owners that have kept the statement of a block.</summary>
    BlockPart[] OtherParts => [];

    /// <summary>True while the home locks any table here.</summary>
    bool HasTableClaims => false;

    /// <summary>
    /// Call this when all views of a query are open, if it only reads these and is the first of its round. A ticket that has held until
    /// now then needs only its lease. Later changes cannot reach the views. Returns false when the ticket stays unsealed.
    /// </summary>
    bool Seal();

    /// <summary>Call this before the round does anything after a sealed query. All changes since the ticket's start count again.</summary>
    void Unseal();

    /// <summary>Why a running or waiting statement has to be taken back; null when it may go on. Any thread may ask.</summary>
    /// <param name="local">Null before it has used rows.</param>
    HomeReason? ObstacleAfter(TimeSpan age, Transaction? local) => null;

    /// <summary>True when another primary has written rows of the home, and so cannot commit alone. Any thread may ask.</summary>
    bool HasWrittenAtHome => false;

    /// <summary>
    /// Makes this replicaset the statement's coordinator, once. The ticket or the block ends the result, unless it is rolled back.
    /// Null at a replica.
    /// </summary>
    /// <param name="block">Names the parts at other owners. It is new for a statement that is a transaction by itself.</param>
    /// <param name="known">The block's parts as its client knows them.</param>
    IShardedTransaction? Coordinate(Transaction local, Guid block, BlockPart[] known) => null;

    /// <summary>Undoes the statement at the other replicasets, and frees its locks there. False when a part has not confirmed it.</summary>
    ValueTask<bool> TakeBackElsewhereAsync() => new(true);

    /// <summary>
    /// Makes the statement read the snapshot of its block. Call this before it uses the part's transaction. False when the cut is not
    /// open here, or definitions or maps may have changed since.
    /// </summary>
    bool TryUseSnapshot(long cut, Transaction local) => false;

    /// <summary>True when the statement may lock rows of a bucket here.</summary>
    bool IsHere(SpreadTable table, int bucket) => false;

    /// <summary>The other replicaset that has all these rows. Null when there is none, or that is not known.</summary>
    string? OtherOwnerOf(ShardAccess access) => null;

    /// <summary>False without a lease, for a table that is not spread, and for one that the home has claimed.</summary>
    bool Has(SpreadTable table, bool writes);

    /// <summary>True when the statement may use this replicaset's copy of a global table.</summary>
    /// <param name="locksKeys">It locks parents FOR KEY SHARE. Otherwise it reads rows in its view.</param>
    bool HasCopy(uint spaceId, bool locksKeys);

    /// <summary>Null unless a change of these tables is on its way. Else completes when it has come, or soon.</summary>
    Task? WaitForChanges(uint[] spaces);

    /// <summary>True when the statement may read the rows of a bucket. The buckets of its writes are checked at its end.</summary>
    /// <param name="bucket">It may be <see cref="SpreadTable.AllBuckets"/>.</param>
    bool Admits(SpreadTable table, int bucket);

    /// <summary>Null unless prepared transactions keep the statement from this bucket. Else completes when they have ended, or soon; a new ticket may admit it then.</summary>
    Task? WaitForPrepared(uint[] spaces, int bucket);

    /// <summary>
    /// Commits the statement's transaction, also one that has only read, and gives the number to wait for (<see cref="Database.WaitDurableAsync"/>).
    /// Null when the ticket has not held: the transaction is to be rolled back, and nothing of it may be shown.
    /// Throws what <see cref="Transaction.Commit()"/> throws.
    /// </summary>
    ValueTask<long?> CommitAsync(Transaction transaction);
}
