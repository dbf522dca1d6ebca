using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// The way to rows of sharded tables that are on other replicasets, for the engine where sessions write. Thread-safe.
/// </summary>
public interface IShards : ISpreadAccess, ISpreadSizes
{
    /// <summary>True when any table is spread: then a REPEATABLE READ transaction, which has one moment for its whole life, begins here with its first statement, whatever that reads.</summary>
    bool HasSpread { get; }

    /// <summary>The name of the home replicaset.</summary>
    string Home { get; }

    /// <summary>True when the cluster assigns buckets of the tier to other replicasets than the home.</summary>
    bool SpreadsTier(string tier) => false;

    /// <summary>Counts and samples a table that has too few rows at the home. It leaves out owners that are away.</summary>
    Task SampleAsync(uint spaceId, CancellationToken cancel);

    /// <summary>Replicasets that a statement would ask, by the newest maps.</summary>
    /// <param name="home">Null for the committed maps, which then are read outside any transaction of a session.</param>
    IReadOnlyCollection<string> PlacesOf(Transaction? home, IReadOnlyList<ShardAccess> accesses);

    /// <summary>
    /// Gives a new, empty table its places, if it is placed or of another tier than the home's. The transaction that makes it holds
    /// one of the <see cref="CatalogLocks"/>. False when nothing was done: <see cref="ClaimAsync"/> comes first, outside of the statement.
    /// </summary>
    bool TryPlace(Transaction home, SpreadTable table);

    /// <summary>Has the cluster record that the places of a table hold rows, before they get any. 08006 when it cannot.</summary>
    ValueTask ClaimAsync(SpreadTable table, CancellationToken cancel);

    /// <summary>Throws unless tables can be placed at the replicaset.</summary>
    void CheckPlace(string replicaset);

    /// <summary>False when a replicaset's primary is known to be away.</summary>
    bool IsOnline(string replicaset) => true;

    /// <summary>
    /// Call this before a commit of definitions, rights or parameters. No statement begins at another replicaset until the result is
    /// disposed of and the commit has arrived there. A silent replicaset is waited for until its lease has run out.
    /// </summary>
    ValueTask<IDisposable> AnnounceChangeAsync();

    /// <summary>The same before a commit of rows of global tables. It stops only the statements that read these tables.</summary>
    ValueTask<IDisposable> AnnounceRowsAsync(IReadOnlyList<uint> globalTables);

    /// <summary>The reign ends. Other replicasets go on obeying the table locks that stand now, even when these are released.</summary>
    void KeepClaims()
    {
    }

    /// <summary>Logs a point in time of all replicasets. It never fails, and does not wait long for a replicaset that is away.</summary>
    ValueTask MarkAsync() => default;

    /// <summary>The <see cref="Transaction.Ticket"/> of each holder that a transaction waits for at another replicaset.</summary>
    IReadOnlyList<long> TicketsAwaitedBy(Transaction home) => [];

    /// <summary>Takes the home's own part of a direct block. 40001 when it is lost.</summary>
    /// <param name="statements">Those that its client knows of.</param>
    IOwnPart AdoptOwn(Guid block, int statements);

    /// <summary>The home's transactions that have these tickets, each by its part at the home.</summary>
    IEnumerable<Transaction> HoldersOf(IEnumerable<long> tickets) => [];
}

/// <summary>What a statement is going to do with a spread table.</summary>
/// <param name="Table">The table.</param>
/// <param name="Bucket">The only one that it reads, or <see cref="SpreadTable.AllBuckets"/>.</param>
/// <param name="NeedsView">False when it only writes rows that it finds by key, or new ones: it takes the newest versions, and places are opened when a write first gets there.</param>
public readonly record struct ShardAccess(SpreadTable Table, int Bucket, bool NeedsView);

/// <summary>What a statement has read at one replicaset.</summary>
/// <param name="Rows">Tuples, or rows of fragments.</param>
/// <param name="Bytes">Of these rows.</param>
/// <param name="Sent">Bytes of the fragments that it was given, with what they bring.</param>
/// <param name="Time">From questions to answers; at home that of finding or making the rows.</param>
public sealed record PlaceFigures(string Replicaset, long Rows, long Bytes, long Sent, TimeSpan Time);

/// <summary>
/// One transaction over several replicasets. The members from <see cref="TryGet"/> to <see cref="Delete"/> do for spread tables what those of <see cref="Transaction"/> do for others, with the same
/// protocol, outcomes and life of spans, for rows at home and elsewhere alike. They block until the owner has answered: call them on threads that may wait. One thread at a time.
/// So do cursors. <see cref="EndStatement"/>, <see cref="RollbackStatement"/>, <see cref="Savepoint"/>, <see cref="RollbackTo"/> and <see cref="Rollback"/> never wait: what they ask of owners is done there before the next call.
///
/// A table that this transaction itself has brought home (<see cref="BringHome"/>, or by deleting its map row) is at home for it from then on, whatever <see cref="IShards.IsSpread"/> says.
///
/// Errors are <see cref="Core.DbException"/>: those of the owner as they are; 08006 when an owner cannot be reached (nothing of the transaction will be committed); 40001 when it has to be run again.
/// </summary>
public interface IShardedTransaction : IDisposable
{
    /// <summary>REPEATABLE READ: false until a statement has opened the views. A cancelled one may not have.</summary>
    bool HasViewsForLife => true;

    /// <summary>
    /// Begins a statement: opens what it needs at other replicasets and, unless the transaction has views for its whole life, views of one moment everywhere, at home too. Call it behind
    /// <see cref="Transaction.BeginStatement"/> and the table locks, before the statement reads anything. In REPEATABLE READ the first call opens views everywhere; an owner that is away then
    /// fails only statements that concern it.
    /// </summary>
    /// <param name="accesses">What concerns spread tables; empty only for the first statement of REPEATABLE READ.</param>
    /// <param name="readsHome">It reads tables that are not spread too. When false, and all that it reads is at one owner, that owner alone opens a view, which is far cheaper than one moment everywhere.</param>
    /// <param name="cancel">Ends every call that waits for an owner, up to the end of the statement, by <see cref="OperationCanceledException"/>.</param>
    ValueTask BeginStatementAsync(IReadOnlyList<ShardAccess> accesses, bool readsHome, CancellationToken cancel);

    /// <summary>Offers the views of a transaction that keeps them to other transactions, until it ends. Never waits.</summary>
    /// <param name="number">Positive, and used by no other export.</param>
    ExportedViews ExportViews(long number);

    /// <summary>Adopts exported views for the transaction's life, before its first statement. The local part must have its view.</summary>
    ValueTask ImportViewsAsync(ExportedViews views, CancellationToken cancel);

    /// <summary>Ends the running statement everywhere but at home; nothing when none runs.</summary>
    void EndStatement();

    /// <summary>Takes back what the running statement wrote elsewhere; nothing when none runs. Locks stay.</summary>
    void RollbackStatement();

    /// <summary>Sets the statement aside that runs at home, whether or not it has begun here (<see cref="Transaction.Suspend"/>). Never waits.</summary>
    void Suspend();

    /// <summary>The statement that was suspended last runs again. Never waits.</summary>
    void Resume();

    /// <inheritdoc cref="Transaction.TryGet(uint, uint, ReadOnlySpan{byte}, out ReadOnlySpan{byte})"/>
    bool TryGet(SpreadTable table, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple);

    /// <summary>
    /// True when rows of these tables with the same distribution key are at the same place in the running statement's moment, all that it may read of them: then every place can join its own.
    /// Placed tables are joined by any columns, so they must all be at one place.
    /// </summary>
    bool AreTogether(IReadOnlyList<SpreadTable> tables);

    /// <summary>
    /// Runs a fragment at all places where the statement may read rows of the tables, at the same time. Gives one cursor for each: its rows are what <see cref="IFragments.Open"/> gives there.
    /// </summary>
    /// <param name="only">Not null: only the place of this bucket can give rows.</param>
    /// <param name="atHome">Begins the home's own part.</param>
    IReadOnlyList<IndexCursor> Run(
        IReadOnlyList<SpreadTable> tables, ShardAccess? only, ReadOnlyMemory<byte> fragment, Func<IndexCursor> atHome);

    /// <summary>
    /// The places where the running statement may read rows of the tables. Null when they cannot exchange rows now: the maps of the tables differ, or a member of the cluster runs 0.1.0.
    /// </summary>
    ExchangePlaces? PlacesOfExchange(IReadOnlyList<SpreadTable> tables);

    /// <summary>Runs a fragment of its own at each place, at the same time. Gives their cursors in the order of the places.</summary>
    /// <param name="fragmentFor">Is given the number of a place.</param>
    /// <param name="atHome">Begins the home's fragment.</param>
    /// <param name="isHeld">The fragments give a <see cref="HeldCursor"/>. Disposing of its cursor here releases at once what it holds there.</param>
    IReadOnlyList<IndexCursor> Run(ExchangePlaces places, Func<int, byte[]> fragmentFor, Func<byte[], IndexCursor> atHome, bool isHeld);

    /// <summary>From here on the running statement's reading is measured.</summary>
    void Measure();

    /// <summary>What was read since <see cref="Measure"/>, by replicasets.</summary>
    IReadOnlyList<PlaceFigures> Figures { get; }

    /// <inheritdoc cref="Transaction.OpenCursor"/>
    IndexCursor OpenCursor(SpreadTable table, uint indexId, in KeyRange range, bool descending);

    /// <inheritdoc cref="Transaction.LockRow(uint, ReadOnlySpan{byte}, bool, out ReadOnlySpan{byte}, RowLockMode)"/>
    WriteResult LockRow(SpreadTable table, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> tuple);

    /// <summary>
    /// Locks a row that the statement found in its view: Done when that is the newest version still, which <paramref name="tuple"/> gives; Gone when it is not, and the statement has to be run again.
    /// </summary>
    /// <param name="waits">False when the caller goes on without a lock that is taken. Only the home's part is queued then.</param>
    WriteResult LockFound(SpreadTable table, ReadOnlySpan<byte> primaryKey, RowLockMode mode, bool waits, out ReadOnlySpan<byte> tuple);

    /// <summary>As <see cref="LockFound"/> for many rows, with one question to each place. Gives what came of the first that is not Done; else <paramref name="tuples"/> has the newest version of each.</summary>
    /// <param name="deletes">The rows will be deleted, so their unique keys are locked too.</param>
    WriteResult LockAllFound(
        SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, RowLockMode mode, out IReadOnlyList<ReadOnlyMemory<byte>> tuples,
        bool deletes = false);

    /// <inheritdoc cref="Transaction.ShareKey"/>
    Task? ShareKey(SpreadTable table, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> latest);

    /// <summary>As <see cref="Transaction.ShareKey"/> for many rows, with one request to each place.</summary>
    /// <param name="exist">True for each row that is known to exist. <see cref="ShareKey"/> may still find the others.</param>
    Task? ShareKeys(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, out bool[] exist);

    /// <summary>
    /// Waits for writes that were only sent: changes of rows that <see cref="LockAllFound"/> has locked, when they need no other lock.
    /// Throws what an owner says against one. To be called at the end of a statement that has written.
    /// </summary>
    void Settle();

    /// <inheritdoc cref="Transaction.TryGetLatest(uint, uint, ReadOnlySpan{byte}, out ReadOnlySpan{byte})"/>
    bool TryGetLatest(SpreadTable table, uint indexId, ReadOnlySpan<byte> key, out ReadOnlySpan<byte> tuple);

    /// <summary>Those who keep rows for a batch in the running statement. Its end empties the list.</summary>
    List<IUnsentRows> Unsent { get; }

    /// <inheritdoc cref="Transaction.Insert"/>
    WriteResult Insert(SpreadTable table, ReadOnlySpan<byte> tuple);

    /// <summary>
    /// Inserts rows in their order, with one question to each place for all of them. Gives what came of the first that was not inserted, and its place in the list in <paramref name="done"/>; the rows before it are in. When it
    /// has to wait, the statement is taken back, or the very same rows are given again from that one on.
    /// After it has thrown, any of the rows may be in. Every further call in that statement throws the same error.
    /// </summary>
    WriteResult InsertAll(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> tuples, out int done);

    /// <summary>
    /// Inserts rows in their order, or meets the rows that have their keys, with one request to each place. It ends before the first row
    /// that needs more, which the caller then writes alone. The rows that it has locked count as those of <see cref="LockAllFound"/>.
    /// </summary>
    /// <param name="outcomes">Of the rows before that one.</param>
    /// <returns>Null, or what to wait for after the statement is taken back.</returns>
    Task? UpsertAll(SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> tuples, UpsertRule rule, out UpsertOutcome[] outcomes);

    /// <summary>As <see cref="Transaction.Update"/>; the row goes to another replicaset when its distribution key says so.</summary>
    WriteResult Update(SpreadTable table, ReadOnlySpan<byte> oldPrimaryKey, ReadOnlySpan<byte> newTuple);

    /// <summary>Does <see cref="Update"/> for locked rows, by the rules of <see cref="InsertAll"/>.</summary>
    WriteResult UpdateAll(
        SpreadTable table, IReadOnlyList<ReadOnlyMemory<byte>> keys, IReadOnlyList<ReadOnlyMemory<byte>> tuples, out int done);

    /// <inheritdoc cref="Transaction.Delete"/>
    /// <param name="isMove">Those who wait for the row are not told that it was deleted.</param>
    WriteResult Delete(SpreadTable table, ReadOnlySpan<byte> primaryKey, bool isMove = false);

    /// <summary>True when the statement may read the table at other replicasets, and all members know <see cref="LookUp"/>.</summary>
    bool CanLookUp(SpreadTable table);

    /// <summary>Finds the rows of many keys in the statement's views.</summary>
    /// <param name="keys">At least one. Each has the same leading parts of the index.</param>
    IKeyedRows LookUp(SpreadTable table, uint indexId, IReadOnlyList<ReadOnlyMemory<byte>> keys);

    /// <summary>Returns the position of the first key of a unique index that has no row in the statement's views, or -1.</summary>
    int FindMissing(SpreadTable table, uint indexId, IReadOnlyList<ReadOnlyMemory<byte>> keys);

    /// <summary>Waits until no failover of another replicaset can take back a commit that the statement's views show.</summary>
    void ConfirmViews(IReadOnlyList<SpreadTable> tables);

    /// <summary>
    /// Has the other replicasets check their rows against the table's format and unique keys as this transaction has changed them.
    /// 23502 or 23505 when a row does not fit. The caller holds a lock that keeps writers out.
    /// </summary>
    void TryDefinition(SpreadTable table);

    /// <summary>
    /// Has the other replicasets build the tree of a future index beside their writers, and keep it current for this transaction; 23505.
    /// </summary>
    void DraftIndex(SpreadTable table, ReadOnlyMemory<byte> indexRow);

    /// <summary>
    /// Moves all rows of the table to the home within this transaction, and deletes its map. The caller holds the table's Exclusive
    /// lock and has begun a statement. 40001 when the transaction has a snapshot, and that lacks a change of these rows or of the map.
    /// </summary>
    /// <param name="mayDrop">The DDL removes all rows, which the owners do when they learn of it. So these stay there, unless this
    /// transaction has written some.</param>
    /// <returns>True when the rows have stayed.</returns>
    bool BringHome(SpreadTable table, bool mayDrop);

    /// <summary>A number for <see cref="RollbackTo"/>: of the writes and locks elsewhere, beside <see cref="Transaction.Savepoint"/>. 0 stands before all of them.</summary>
    int Savepoint();

    /// <summary>Says that the caller of <see cref="Savepoint"/> will not roll back to it, and that nobody will to a later one.</summary>
    void Release(int savepoint);

    /// <summary>True when something was written at another replicaset.</summary>
    bool HasWrites { get; }

    /// <summary>Takes back all writes elsewhere since the savepoint, and frees the row locks that were taken since.</summary>
    void RollbackTo(int savepoint);

    /// <summary>
    /// Commits here and everywhere, or nowhere. Gives the number that the session waits for at home (<see cref="Database.WaitDurableAsync"/>), 0 when nothing is left to wait for. Throws what
    /// <see cref="Transaction.Commit"/> throws, 08006 when it was not committed because an owner is away, and 40003 when the only owner was lost in the middle of its commit, so that nobody knows.
    /// The transaction is over either way, the home's part too.
    /// </summary>
    ValueTask<long> CommitAsync();

    /// <summary>
    /// Hands over what was written elsewhere, in pages of <see cref="KeptWrite"/>, and ends the parts there without a trace. Behind it the home's part, with all
    /// locks, is the caller's again; when it throws, this is still to be rolled back. No statement runs.
    /// </summary>
    Task GiveUpWritesAsync(Action<ReadOnlyMemory<byte>> take, CancellationToken cancel);

    /// <summary>Takes a direct block's cut as the snapshot, before the block's parts are adopted. False when it has ended.</summary>
    bool TryAdoptSnapshot(long cut) => false;

    /// <summary>
    /// Makes a direct block this transaction's part at its owner, before anything else. Waits for no lock.
    /// 40001 when the owner has lost the block, 08006 when it is away; then this is to be rolled back.
    /// </summary>
    /// <param name="statements">Those that its client knows of.</param>
    /// <param name="savepoints">For each savepoint, the number of those statements before it.</param>
    Task<IAdoptedPart> AdoptAsync(string owner, Guid block, int statements, IReadOnlyList<int> savepoints, CancellationToken cancel);

    /// <summary>Ends everything without a trace; also done when disposed of without a commit. The home's part is rolled back too.</summary>
    void Rollback();
}
