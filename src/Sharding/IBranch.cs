using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>What a write at an owner is.</summary>
public enum BranchWrite : byte
{
    Insert = 1,
    Update = 2,
    Delete = 3,

    /// <summary>Removes a row that an UPDATE takes to another replicaset. Waiters do not count it as deleted. Unknown to 0.2.0.</summary>
    MoveOut = 4,
}

/// <summary>Why a batch of rows is locked. A branch without a ticket knows only the first.</summary>
public enum LockPurpose : byte
{
    /// <summary>The statement has found them in its view.</summary>
    Found = 0,

    /// <summary>It has found them and will delete them, so their unique keys are locked too.</summary>
    Delete = 1,

    /// <summary>They are parents (<see cref="Transaction.ShareKey"/>). The answer only says whether each exists, by a boolean.</summary>
    Parent = 2,
}

/// <summary>Answer of an owner to a lock or a write.</summary>
/// <param name="Outcome">MustWait only for a branch with a ticket. For others the owner waits.</param>
/// <param name="IndexId">For Duplicate: the unique index.</param>
/// <param name="Tuple">For a lock that is Done: the newest version.</param>
public readonly record struct BranchAnswer(WriteOutcome Outcome, uint IndexId = 0, ReadOnlyMemory<byte> Tuple = default)
{
    /// <summary>For MustWait. Only <see cref="IBranch.AwaitLockAsync"/> leaves the branch queued for the lock.</summary>
    public LockConflict? Conflict { get; init; }

    /// <summary>For a batch that is not Done: the number of the row at which it has stopped.</summary>
    public int Row { get; init; }
}

/// <summary>The rows that a view is opened for. The default is all.</summary>
/// <param name="SpaceId">0 for all tables.</param>
/// <param name="Bucket">0 for all buckets.</param>
public readonly record struct ReadScope(uint SpaceId, int Bucket = 0);

/// <summary>What a branch is prepared as.</summary>
/// <param name="PrecedesDefinitions">The home commits definitions with it. The owner applies those after this part.</param>
public sealed record PartPromise(Guid Id, bool PrecedesDefinitions = false)
{
    /// <summary>Lets the owner tell which buckets the part writes. In other tables it counts as writing all.</summary>
    public IReadOnlyList<SpreadTable> Tables { get; init; } = [];

    /// <summary>The home changes a bucket map with it. The part's commit then writes <see cref="LastMove"/>.</summary>
    public bool ChangesMap { get; init; }
}

/// <summary>Part of a scan at an owner.</summary>
/// <param name="Rows">Tuples one after the other, in the order of the scan.</param>
/// <param name="Scan">Number to go on with; 0 when these were the last rows.</param>
public readonly record struct BranchRows(ReadOnlyMemory<byte> Rows, int Scan);

/// <summary>What an owner has of a table, for the planner: committed rows, of no particular moment.</summary>
/// <param name="Rows">How many.</param>
/// <param name="Writes">As <see cref="SpaceStatistics.Writes"/>.</param>
/// <param name="Tuples">Some from all over the table, one after the other.</param>
public readonly record struct BranchSample(long Rows, long Writes, ReadOnlyMemory<byte> Tuples);

/// <summary>
/// One transaction's part at one owner (docs/internals/sharding.md), as the coordinator drives it: over a stream, or directly on a database of the same process. Calls come one at a time and in order.
///
/// B1 Errors that a client may see are <see cref="Core.DbException"/>, as the owner's engine gives them. When the owner is lost it is a <see cref="Core.PeerException"/>, and the branch is gone unless it was prepared.
/// B2 What is given of rows was committed by the owner's in-sync set, or written by this branch.
/// B3 Memory that is given stays as it is until the next call.
/// B4 Disposing ends a branch without a trace unless it was prepared: then its part asks the home. Calls on a branch that is over do nothing.
/// </summary>
public interface IBranch : IAsyncDisposable
{
    /// <summary>Begins a statement, behind the end of the one before.</summary>
    /// <param name="opensView">A view is opened before the call ends, as <see cref="NoCut.Gated"/>: it may lack a part that the home has decided.</param>
    /// <param name="cancel">Ends the waits of this call and of the statement's others.</param>
    /// <param name="scope">Nothing else is read in the view. 08006 when a wide block writes there, and its decider is away.</param>
    ValueTask BeginStatementAsync(bool opensView, CancellationToken cancel, ReadScope scope = default);

    /// <summary>
    /// Begins a statement with a view, for this statement (READ COMMITTED) or for all (REPEATABLE READ). Returns false, without a view, when a prepared part may write the scope, or the cut is not open here.
    /// 08006 when that part's decider stays away.
    /// </summary>
    /// <param name="cut">The number of a cut, or <see cref="NoCut.Alone"/>.</param>
    ValueTask<bool> TryBeginStatementAsync(long cut, ReadScope scope, CancellationToken cancel);

    /// <summary>HOLD (docs/internals/cuts.md). The owner holds back commits, prepares and decisions until OPEN or the end of this branch, for this time at most.</summary>
    ValueTask<HoldAnswer> HoldAsync(long cut, TimeSpan length, CancellationToken cancel);

    /// <summary>OPEN: applies the decided parts, opens the cut's view and ends the hold. Other branches can adopt the view until this one ends.</summary>
    ValueTask<OpenAnswer> OpenCutAsync(OpenOrder order, CancellationToken cancel);

    /// <summary>Adopts the view of a cut as an image of the replicaset, and returns the <see cref="Database.Activity"/> at it. Null where <see cref="TryBeginStatementAsync"/> gives false.</summary>
    /// <param name="cancel">Ends the waits of this call and of the image's others.</param>
    ValueTask<long?> OpenImageAsync(long cut, CancellationToken cancel);

    /// <summary>Offers the branch's view to <see cref="TryBeginStatementAsync"/> of other branches, until this one ends.</summary>
    ValueTask ExportViewAsync(long cut);

    /// <summary>Waits until all commits in the image are acknowledged.</summary>
    ValueTask<CutPosition> ConfirmCutAsync();

    /// <summary>Returns the next message of the <see cref="PartMaker"/> that writes the image; empty when it has ended.</summary>
    /// <param name="order">For the first call, which starts the maker.</param>
    /// <param name="stop">As for <see cref="RunAsync"/>.</param>
    ValueTask<ReadOnlyMemory<byte>> MakePartAsync(ReadOnlyMemory<byte> order, CancellationToken stop);

    /// <summary>Says how far the replicaset's log is. A branch with a ticket waits for the lease, so the answer proves that its locks stand.</summary>
    ValueTask<LogProgress> ProgressAsync();

    /// <summary>As the first call: the branch goes on with the transaction of a direct block. It takes back one statement that the client has not heard of. 40001 when the block is lost.</summary>
    /// <param name="savepoints">For each savepoint, the number of statements before it.</param>
    /// <returns>The block's state at each savepoint, and its present one.</returns>
    ValueTask<IReadOnlyList<AdoptedStage>> AdoptAsync(Guid block, int statements, IReadOnlyList<int> savepoints);

    /// <summary>The home holds the block's table locks now. 40001 when the lease has not held until now.</summary>
    ValueTask ConfirmAdoptionAsync();

    /// <summary>As the first call of an owner: the branch runs one statement in this replicaset's part of a block.</summary>
    /// <param name="statements">Those that the part has run; 0 begins it.</param>
    ValueTask JoinAsync(Guid block, int statements);

    /// <summary>Ends the statement of a joined part. False when it was taken back instead.</summary>
    /// <param name="tables">Those that it may have written.</param>
    ValueTask<bool> KeepAsync(IReadOnlyList<SpreadTable> tables);

    /// <summary>Takes the statement of a joined part back, even after <see cref="KeepAsync"/>.</summary>
    ValueTask TakeBackAsync();

    /// <summary>Ends the running statement.</summary>
    /// <param name="takesBack">Its writes are undone.</param>
    ValueTask EndStatementAsync(bool takesBack);

    /// <summary>Sets the running statement aside, with its view and its scans (<see cref="Transaction.Suspend"/>).</summary>
    ValueTask SuspendAsync();

    /// <summary>The statement that was suspended last runs again.</summary>
    ValueTask ResumeAsync();

    /// <summary>A row by a full unique key; empty when there is none.</summary>
    /// <param name="isLatest">The newest version instead of that of the view.</param>
    ValueTask<ReadOnlyMemory<byte>> GetAsync(uint spaceId, uint indexId, ReadOnlyMemory<byte> key, bool isLatest);

    /// <summary>Begins a scan and gives its first rows.</summary>
    ValueTask<BranchRows> ScanAsync(uint spaceId, uint indexId, KeyRange range, bool descending);

    /// <summary>As <see cref="ScanAsync"/>, of the whole table by its primary key, but gives the primary keys of rows in these buckets only.</summary>
    ValueTask<BranchRows> FindAsync(SpreadTable table, IReadOnlyList<int> buckets);

    /// <summary>
    /// Deletes rows, as many as make a page, and gives them. Keys without a row are passed over. Where to go on in the keys is in <see cref="BranchRows.Scan"/>; 0 when all are done.
    /// </summary>
    /// <param name="primaryKeys">One after the other. Nobody else may write these rows.</param>
    ValueTask<BranchRows> TakeAsync(uint spaceId, ReadOnlyMemory<byte> primaryKeys);

    /// <summary>Begins a fragment of a statement (<see cref="IFragments"/>), whose rows come as those of a scan.</summary>
    /// <param name="stop">Nobody wants its rows any more: the call fails soon, with 57014, and the branch goes on.</param>
    ValueTask<BranchRows> RunAsync(ReadOnlyMemory<byte> fragment, CancellationToken stop = default);

    /// <summary>Counts the rows of a table, and gives up to so many of them; fewer when they are long.</summary>
    ValueTask<BranchSample> SampleAsync(uint spaceId, int count);

    /// <summary>Begins a scan of what the branch has written (<see cref="Transaction.OpenWrites"/>).</summary>
    ValueTask<BranchRows> WritesAsync();

    /// <summary>Further rows of a scan.</summary>
    /// <param name="stop">As for <see cref="RunAsync"/>.</param>
    ValueTask<BranchRows> ContinueAsync(int scan, CancellationToken stop = default);

    /// <summary>Ends a scan that still had rows.</summary>
    ValueTask EndScanAsync(int scan);

    /// <summary>As <see cref="Transaction.LockRow(uint, ReadOnlySpan{byte}, bool, out ReadOnlySpan{byte}, RowLockMode)"/>, the row being shown.</summary>
    /// <param name="asFound">Done only when the newest version is that of the statement's view still; else Gone.</param>
    /// <param name="mode">Others need a ticket. KeyShare, unless as found, stands for <see cref="Transaction.ShareKey"/>.</param>
    ValueTask<BranchAnswer> LockAsync(
        uint spaceId, ReadOnlyMemory<byte> primaryKey, bool asFound, RowLockMode mode = RowLockMode.NoKeyUpdate);

    /// <summary>As <see cref="LockAsync"/>, as found, for many rows. Stops at the first that is not Done, and gives its answer; else the newest versions, one after the other.</summary>
    /// <remarks>With a ticket, the rows after the first <see cref="LockBatch.AnswerBytes"/> are locked but not returned.</remarks>
    /// <param name="primaryKeys">One after the other.</param>
    ValueTask<BranchAnswer> LockAllAsync(uint spaceId, ReadOnlyMemory<byte> primaryKeys, RowLockMode mode, LockPurpose purpose);

    /// <summary>Before the first lock, or after an adoption: the branch's row locks are the transaction's only ones.</summary>
    /// <param name="ticket">Names the branch in the conflicts of others.</param>
    /// <param name="seizes">See <see cref="RowLockUse.Seize"/>.</param>
    ValueTask UseTicketAsync(long ticket, bool seizes);

    /// <summary>
    /// Queues for a lock. Done: it is held. Gone: it is held, and an earlier holder has deleted the row. MustWait: the time is over or
    /// the call was stopped, and the branch stays in the queue. 40P01 for a deadlock within this owner.
    /// </summary>
    ValueTask<BranchAnswer> AwaitLockAsync(RowLockRequest request, TimeSpan limit, CancellationToken stop);

    /// <summary>Leaves the queue of a lock.</summary>
    ValueTask StopWaitingAsync();

    /// <summary>Undoes the last batch of locks or writes, except for so many rows at its beginning.</summary>
    ValueTask TrimBatchAsync(int rows);

    /// <summary>Begins a scan of the branch's row locks (<see cref="RemoteLocking.OpenRowLocks"/>).</summary>
    ValueTask<BranchRows> RowLocksAsync();

    /// <summary>One write.</summary>
    /// <param name="key">Primary key of the row to update or delete.</param>
    /// <param name="tuple">The new row, for insert and update.</param>
    ValueTask<BranchAnswer> WriteAsync(BranchWrite write, uint spaceId, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> tuple);

    /// <summary>Many writes at once. Stops at the first that is not Done, and gives its answer, with the row.</summary>
    /// <param name="rows">One after the other: tuples to insert, primary keys to delete, or steps of an <see cref="UpdateBatch"/>.</param>
    ValueTask<BranchAnswer> WriteAllAsync(BranchWrite write, uint spaceId, ReadOnlyMemory<byte> rows);

    /// <summary>
    /// Applies <see cref="UpsertBatch.Apply"/> to tuples, and returns their outcomes. It never waits for a row: Gone says that it has
    /// stopped before the answer's row. The branch must have a ticket.
    /// </summary>
    ValueTask<BranchAnswer> UpsertAllAsync(uint spaceId, ReadOnlyMemory<byte> tuples, UpsertRule rule);

    /// <inheritdoc cref="DefinitionTrial.Run"/>
    ValueTask TryDefinitionAsync(ReadOnlyMemory<byte> description);

    /// <summary>
    /// Ends when the owner has a current <see cref="FollowedDraft"/> of an index; 23505. The draft outlives the branch by some seconds.
    /// </summary>
    ValueTask DraftIndexAsync(ReadOnlyMemory<byte> indexRow);

    /// <inheritdoc cref="KeySearch.FillPage"/>
    ValueTask<ReadOnlyMemory<byte>> LookUpAsync(uint spaceId, uint indexId, ReadOnlyMemory<byte> keys);

    /// <inheritdoc cref="KeySearch.FindMissingHere"/>
    ValueTask<int> FindMissingAsync(uint spaceId, uint indexId, ReadOnlyMemory<byte> keys);

    /// <summary>A number for <see cref="RollbackToAsync"/>.</summary>
    ValueTask<int> SavepointAsync();

    /// <summary>
    /// Takes back the writes and locks since a savepoint. Without a ticket it frees all locks after the last write that stays.
    /// </summary>
    /// <param name="ticket">Replaces the branch's ticket.</param>
    ValueTask RollbackToAsync(int savepoint, long ticket = 0);

    /// <summary>SERIALIZABLE, before the branch is committed or prepared: as <see cref="Transaction.CertifyPart"/>.</summary>
    ValueTask CertifyAsync();

    /// <summary>Commits this branch alone. Ends when the commit is applied; the task within ends when the owner's in-sync set has it.</summary>
    ValueTask<Task> CommitAsync();

    /// <summary>The writes are acknowledged in the owner's log as prepared under this number when the call ends: from now on only the coordinator's word ends the branch (S3).</summary>
    ValueTask PrepareAsync(PartPromise promise);

    /// <summary>Applies a prepared branch. As <see cref="CommitAsync"/>; a cut or a question may have applied it already.</summary>
    ValueTask<Task> CommitPreparedAsync();

    /// <summary>Ends the branch without a trace, prepared or not.</summary>
    ValueTask RollbackAsync();
}

/// <summary>The home's word about the parts that an owner names in one of the <see cref="Handshakes"/>.</summary>
public interface IDecisions
{
    /// <summary>
    /// True when the transaction was committed; the answer holds for ever. One that is still on its way is waited for, or can not be committed any more. Throws <see cref="Core.DbException"/> when this coordinator does
    /// not know and never will: the branch stays prepared, and the handshake fails.
    /// </summary>
    ValueTask<bool> WasDecidedAsync(Guid transaction, CancellationToken cancel);
}

/// <summary>The way to the primaries of other replicasets. Thread-safe.</summary>
public interface IOwners
{
    /// <summary>Says whom to ask at handshakes; once, before anything else.</summary>
    /// <param name="isUpgraded">True from the time when no member needs handshakes.</param>
    void Ask(IDecisions decisions, Func<bool> isUpgraded);

    /// <summary>Begins a branch at the primary of a replicaset. 08006 when the owner cannot be reached.</summary>
    ValueTask<IBranch> BeginAsync(string replicaset, IsolationLevel isolation, CancellationToken cancel);

    /// <summary>
    /// Ends all branches that this coordinator or an earlier one has at a replicaset, and the parts that they have prepared. No call that was sent before has an effect after this. 08006 when the owner cannot be reached.
    /// </summary>
    ValueTask FenceAsync(string replicaset, CancellationToken cancel);

    /// <summary>Calls <see cref="BranchService.PartProcedure"/> at the primary of a replicaset. Throws <see cref="Core.PeerException"/>.</summary>
    ValueTask<ReadOnlyMemory<byte>> CallAsync(string replicaset, ReadOnlyMemory<byte> arguments, CancellationToken cancel);
}
