using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// A branch directly on a database of this process: what an owner's primary does for the coordinator.
///
/// Nothing leaves it before all that it may tell of is acknowledged (B2): the outcomes of writes too.
/// docs/internals/row-locks.md says how it waits for locks.
/// </summary>
public sealed partial class Branch(OwnerReign reign, IsolationLevel isolation) : IBranch
{
    /// <summary>A page of a scan ends with the row that makes it as long as this.</summary>
    private const int PageLength = 64 << 10;

    /// <summary>A page also ends when so many rows were looked at, so that who scans for few rows is answered in time.</summary>
    private const int PageRows = 50_000;

    private const int SampleBytes = 256 << 10;

    /// <summary>A branch with more writes ends on another thread, so that its caller can send heartbeats meanwhile.</summary>
    internal const int LargeWrites = 10_000;

    private readonly Database database = reign.Database;
    private readonly MsgPackWriter given = new();
    private readonly Stack<(Dictionary<int, Scan> Scans, CancellationToken Statement)> suspended = [];
    private Transaction transaction = reign.Database.BeginBranch(isolation);
    private Dictionary<int, Scan> scans = [];
    private CancellationToken statement;
    private BranchLocks? locks;
    private FollowedDraft? draft;
    private int lastScan;
    private Guid preparedAs;
    private bool isOver;

    /// <summary>Gives the owner's SQL engine; null until that has opened.</summary>
    public Func<IFragments?> Fragments { get; init; } = () => null;

    /// <summary>The writes that were not taken back.</summary>
    internal int WriteCount => transaction.WriteCount;

    private BranchLocks Locks => locks ?? throw new InvalidDataException("a call that needs a ticket, without one");

    public ValueTask BeginStatementAsync(bool opensView, CancellationToken cancel, ReadScope scope = default)
    {
        EndScans();
        lock (reign.Commits.Turn)
            statement = cancel; // after a direct commit whose lease has run out while it was being applied
        transaction.BeginStatement();
        return opensView ? OpenViewAsync(scope, isGated: true) : default;
    }

    public ValueTask EndStatementAsync(bool takesBack)
    {
        EndScans();
        if (takesBack)
            transaction.RollbackStatement();
        else
            transaction.EndStatement();
        return default;
    }

    public ValueTask SuspendAsync()
    {
        suspended.Push((scans, statement));
        scans = [];
        transaction.Suspend(spaces: null);
        return default;
    }

    public ValueTask ResumeAsync()
    {
        EndScans();
        (scans, statement) = suspended.Pop();
        transaction.Resume();
        return default;
    }

    public async ValueTask<ReadOnlyMemory<byte>> GetAsync(uint spaceId, uint indexId, ReadOnlyMemory<byte> key, bool isLatest)
    {
        given.Clear();
        await (isLatest ? CatchUpAsync(spaceId) : OpenViewAsync(new ReadScope(spaceId))).ConfigureAwait(false);
        if (isLatest ? transaction.TryGetLatest(spaceId, indexId, key.Span, out ReadOnlySpan<byte> tuple) : transaction.TryGet(spaceId, indexId, key.Span, out tuple))
            given.WriteRaw(tuple);
        await WaitAcknowledgedAsync().ConfigureAwait(false);
        return given.WrittenMemory;
    }

    public async ValueTask<BranchRows> ScanAsync(uint spaceId, uint indexId, KeyRange range, bool descending)
    {
        await OpenViewAsync(new ReadScope(spaceId)).ConfigureAwait(false);
        return await BeginScanAsync(new Scan(transaction.OpenCursor(spaceId, indexId, in range, descending), null, [])).ConfigureAwait(false);
    }

    public async ValueTask<BranchRows> FindAsync(SpreadTable table, IReadOnlyList<int> buckets)
    {
        // a replicaset without rows may be expelled, and nobody could ask it then
        await reign.Decider.WaitToldAsync(statement).ConfigureAwait(false);
        await OpenViewAsync(new ReadScope(table.SpaceId)).ConfigureAwait(false);
        await WaitReplicatedAsync().ConfigureAwait(false);
        return await BeginScanAsync(new Scan(transaction.OpenCursor(table.SpaceId, 0, KeyRange.All, descending: false), table, [.. buckets])).ConfigureAwait(false);
    }

    public ValueTask<BranchSample> SampleAsync(uint spaceId, int count)
    {
        given.Clear();
        SpaceStatistics all = database.Statistics(spaceId);
        if (count > 0 && all.Rows > 0)
            database.Sample(spaceId, (int)Math.Clamp(SampleBytes * all.Rows / Math.Max(1, all.RowBytes), 1, count), tuple => given.WriteRaw(tuple));
        return new ValueTask<BranchSample>(new BranchSample(all.Rows, all.Writes, given.WrittenMemory));
    }

    /// <remarks>A prepared transaction relies on the rows that it has found here, so no failover may lose them.</remarks>
    public async ValueTask<BranchRows> WritesAsync()
    {
        await WaitReplicatedAsync().ConfigureAwait(false);
        return await BeginScanAsync(new Scan(transaction.OpenWrites(), null, [])).ConfigureAwait(false);
    }

    public async ValueTask<BranchRows> RunAsync(ReadOnlyMemory<byte> fragment, CancellationToken stop = default)
    {
        await OpenViewAsync(default).ConfigureAwait(false);
        IFragments engine = Fragments() ?? await StartingEngine.WaitAsync(Fragments, reign.Time, statement).ConfigureAwait(false);
        var ending = CancellationTokenSource.CreateLinkedTokenSource(statement);
        return await BeginScanAsync(new Scan(engine.Open(transaction, fragment, ending.Token), null, []) { Computing = ending, Engine = engine }, stop).ConfigureAwait(false);
    }

    public async ValueTask<BranchRows> ContinueAsync(int scan, CancellationToken stop = default)
    {
        Scan running = scans[scan];
        bool hasMore;
        await using (stop.UnsafeRegister(static scan => ((Scan)scan!).Computing?.Cancel(), running).ConfigureAwait(false))
            hasMore = running.Computing is null ? FillPage(running) : await running.Engine!.ComputeAsync(() => FillPage(running)).ConfigureAwait(false);
        await WaitAcknowledgedAsync().ConfigureAwait(false);
        if (!hasMore)
            await EndScanAsync(scan).ConfigureAwait(false);
        return new BranchRows(given.WrittenMemory, hasMore ? scan : 0);
    }

    /// <summary>False when the scan has ended.</summary>
    private bool FillPage(Scan running)
    {
        given.Clear();
        bool hasMore = true;
        int mostRows = running.Cursor is HeldCursor ? 1 : PageRows;
        for (int looked = 0; looked < mostRows && given.Length < PageLength && (hasMore = running.Cursor.MoveNext()); looked++)
            running.Give(given);
        return hasMore;
    }

    public ValueTask EndScanAsync(int scan)
    {
        if (scans.Remove(scan, out Scan? ended))
            ended.Dispose();
        return default;
    }

    public ValueTask UseTicketAsync(long ticket, bool seizes)
    {
        (transaction.Ticket, transaction.RowLockUse) = (ticket, seizes ? RowLockUse.Seize : RowLockUse.Report);
        locks = new BranchLocks(transaction, firstSavepoints, reign.Time);
        return default;
    }

    public async ValueTask<BranchAnswer> AwaitLockAsync(RowLockRequest request, TimeSpan limit, CancellationToken stop)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, statement);
        BranchAnswer answer = await Locks.AwaitAsync(request, limit, either.Token).ConfigureAwait(false);
        statement.ThrowIfCancellationRequested();
        return answer;
    }

    public ValueTask StopWaitingAsync()
    {
        transaction.StopWaiting();
        return default;
    }

    public ValueTask TrimBatchAsync(int rows)
    {
        Locks.TrimBatch(rows);
        return default;
    }

    public ValueTask<BranchRows> RowLocksAsync() => BeginScanAsync(new Scan(transaction.OpenRowLocks(), null, []));

    public async ValueTask<BranchAnswer> LockAsync(
        uint spaceId, ReadOnlyMemory<byte> primaryKey, bool asFound, RowLockMode mode = RowLockMode.NoKeyUpdate)
    {
        BranchAnswer answer = await AnswerAsync(() => Lock(spaceId, primaryKey.Span, asFound, mode)).ConfigureAwait(false);
        if (mode != RowLockMode.KeyShare || asFound || answer.Outcome == WriteOutcome.MustWait || !answer.Tuple.IsEmpty)
            return answer;

        // this mode does not wait for a prepared part that inserts the row
        await CatchUpAsync(spaceId).ConfigureAwait(false);
        return await AnswerAsync(() => Lock(spaceId, primaryKey.Span, asFound, mode)).ConfigureAwait(false);
    }

    public async ValueTask<BranchAnswer> LockAllAsync(uint spaceId, ReadOnlyMemory<byte> primaryKeys, RowLockMode mode, LockPurpose purpose)
    {
        var rows = new MsgPackWriter();
        bool asFound = purpose != LockPurpose.Parent;
        bool locksKeys = purpose == LockPurpose.Delete && locks is not null && LockedRows.HasOtherUniqueKeys(transaction, spaceId);
        for (int row = 0; !primaryKeys.IsEmpty; row++)
        {
            ReadOnlyMemory<byte> key = primaryKeys[..RowPages.LengthOfFirst(primaryKeys.Span)];
            primaryKeys = primaryKeys[key.Length..];
            locks?.BeginRow(row);
            BranchAnswer answer = await AnswerAsync(() => Lock(spaceId, key.Span, asFound, mode)).ConfigureAwait(false);
            if (answer.Outcome == WriteOutcome.Done && locksKeys)
                answer = await AnswerAsync(() => transaction.LockKeys(spaceId, default, given.WrittenSpan)).ConfigureAwait(false);
            if (answer.Outcome != WriteOutcome.Done)
                return answer with { Row = row };
            if (!asFound)
                rows.WriteBoolean(!answer.Tuple.IsEmpty);
            else if (locks is null || rows.Length < LockBatch.AnswerBytes)
                rows.WriteRaw(answer.Tuple.Span);
        }
        return new BranchAnswer(WriteOutcome.Done, 0, rows.WrittenMemory);
    }

    public ValueTask<BranchAnswer> WriteAsync(BranchWrite write, uint spaceId, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> tuple)
    {
        given.Clear();
        return AnswerAsync(() => write switch
        {
            BranchWrite.Insert => transaction.Insert(spaceId, tuple.Span),
            BranchWrite.Update => transaction.Update(spaceId, key.Span, tuple.Span),
            BranchWrite.MoveOut => transaction.Delete(spaceId, key.Span),
            _ => Delete(spaceId, key.Span),
        });
    }

    public async ValueTask<BranchAnswer> WriteAllAsync(BranchWrite write, uint spaceId, ReadOnlyMemory<byte> rows)
    {
        BranchAnswer answer = default;
        for (int number = 0; !rows.IsEmpty && answer.Outcome == WriteOutcome.Done; number++)
        {
            ReadOnlyMemory<byte> row = rows[..RowPages.LengthOfFirst(rows.Span)];
            rows = rows[row.Length..];
            locks?.BeginRow(number);
            Range key = .., tuple = ..;
            BranchWrite kind = write == BranchWrite.Update ? UpdateBatch.Read(row.Span, out key, out tuple) : write;
            answer = await WriteAsync(kind, spaceId, row[key], row[tuple]).ConfigureAwait(false);
            if (answer.Outcome != WriteOutcome.Done)
                answer = answer with { Tuple = row, Row = number };
        }
        return answer;
    }

    public async ValueTask<BranchAnswer> UpsertAllAsync(uint spaceId, ReadOnlyMemory<byte> tuples, UpsertRule rule)
    {
        given.Clear();
        foreach ((int row, Range tuple) in RowPages.Split(tuples.Span).Index())
        {
            Locks.BeginRow(row);
            if (given.Length >= UpsertBatch.AnswerBytes
                || (await AnswerAsync(() => UpsertBatch.Apply(transaction, spaceId, tuples.Span[tuple], rule, given)).ConfigureAwait(false))
                    .Outcome != WriteOutcome.Done)
                return new BranchAnswer(WriteOutcome.Gone, 0, given.WrittenMemory) { Row = row };
        }
        return new BranchAnswer(WriteOutcome.Done, 0, given.WrittenMemory);
    }

    public async ValueTask<BranchRows> TakeAsync(uint spaceId, ReadOnlyMemory<byte> primaryKeys)
    {
        var rows = new MsgPackWriter();
        int end = 0;
        while (end < primaryKeys.Length && rows.Length < PageLength)
        {
            ReadOnlyMemory<byte> key = primaryKeys.Slice(end, RowPages.LengthOfFirst(primaryKeys.Span[end..]));
            end += key.Length;
            BranchAnswer found = await LockAsync(spaceId, key, asFound: false).ConfigureAwait(false);
            if (found.Outcome == WriteOutcome.Gone)
                continue;
            rows.WriteRaw(found.Tuple.Span);
            if (found.Outcome != WriteOutcome.Done || (await WriteAsync(BranchWrite.Delete, spaceId, key, default).ConfigureAwait(false)).Outcome != WriteOutcome.Done)
                throw RowMoves.Unmoved(found.Outcome);
        }

        // A source without writes is not prepared, so nothing else would wait for the deletes that have emptied it.
        await (rows.Length == 0 ? WaitReplicatedAsync() : default).ConfigureAwait(false);
        return new BranchRows(rows.WrittenMemory, end < primaryKeys.Length ? end : 0);
    }

    public async ValueTask TryDefinitionAsync(ReadOnlyMemory<byte> description)
    {
        await PoolThread.Anew; // the caller must send heartbeats meanwhile
        DefinitionTrial.Run(transaction, description.Span, statement);
        await WaitReplicatedAsync().ConfigureAwait(false);
    }

    public async ValueTask DraftIndexAsync(ReadOnlyMemory<byte> indexRow)
    {
        if (draft is not { IsOver: false } || !draft.IndexRow.Span.SequenceEqual(indexRow.Span))
        {
            WithdrawDraft();
            draft = database.AnnouncedIndexes.Begin(indexRow.Span);
        }

        await draft.WaitBuiltAsync(statement).ConfigureAwait(false);
    }

    public async ValueTask<ReadOnlyMemory<byte>> LookUpAsync(uint spaceId, uint indexId, ReadOnlyMemory<byte> keys)
    {
        await OpenViewAsync(new ReadScope(spaceId)).ConfigureAwait(false);
        given.Clear();
        new KeySearch(transaction, spaceId, indexId).FillPage(keys, given, PageLength);
        await WaitAcknowledgedAsync().ConfigureAwait(false);
        return given.WrittenMemory;
    }

    public async ValueTask<int> FindMissingAsync(uint spaceId, uint indexId, ReadOnlyMemory<byte> keys)
    {
        int missing = new KeySearch(transaction, spaceId, indexId).FindMissingHere(keys.Span);
        await WaitAcknowledgedAsync().ConfigureAwait(false);
        return missing;
    }

    public ValueTask<int> SavepointAsync() => new(locks?.Savepoint() ?? transaction.Savepoint());

    public ValueTask RollbackToAsync(int savepoint, long ticket = 0)
    {
        EndScans();
        if (locks is not null)
        {
            locks.RollbackTo(savepoint, ticket);
            return default;
        }
        transaction.RollbackTo(savepoint);
        transaction.ReleaseLocksBehindWrites();
        return default;
    }

    public ValueTask CertifyAsync()
    {
        EndScans();
        transaction.CertifyPart();
        return reign.WaitUndeposedAsync(statement);
    }

    public async ValueTask<Task> CommitAsync()
    {
        EndScans();
        if (WriteCount > LargeWrites)
            await PoolThread.Anew;
        long number;
        using (transaction.HasWrites ? await reign.Commits.EnterAsync().ConfigureAwait(false) : (CommitTurn.Entry?)null)
            number = transaction.Commit();
        return number == 0 ? Task.CompletedTask : database.WaitDurableAsync(number, CancellationToken.None).AsTask();
    }

    public async ValueTask PrepareAsync(PartPromise promise)
    {
        EndScans();
        if (WriteCount > LargeWrites)
            await PoolThread.Anew;
        long number = await reign.Parts.PrepareAsync(promise, transaction).ConfigureAwait(false);
        preparedAs = promise.Id;
        await ReadWait.Retriable(database.WaitReplicatedAsync(number, statement)).ConfigureAwait(false);
    }

    public async ValueTask<Task> CommitPreparedAsync()
    {
        Task? acknowledged = await reign.Parts.ApplyAsync(preparedAs).ConfigureAwait(false);
        isOver = true;
        return acknowledged!;
    }

    public ValueTask RollbackAsync()
    {
        if (preparedAs != default && !isOver)
            reign.Parts.Undo(preparedAs);
        isOver = true;
        return LeaveAsync();
    }

    public ValueTask DisposeAsync()
    {
        if (preparedAs == default && joined is null)
            transaction.NoteCommitted(isKnown: false); // a branch that has only read is not needed for the commit of the others
        return LeaveAsync();
    }

    private ValueTask LeaveAsync()
    {
        adopting?.GiveUp();
        WithdrawDraft();
        EndStatements();
        if (joined is not null)
            joined.Leave();
        else if (preparedAs == default)
            transaction.Rollback();
        else
            reign.Parts.Orphan(preparedAs);
        return EndCutAsync();
    }

    private void WithdrawDraft()
    {
        if (draft is not null)
        {
            database.AnnouncedIndexes.Withdraw(draft);
            draft = null;
        }
    }

    /// <summary>Ends the scans of the running statement, and of those that are suspended.</summary>
    private void EndStatements()
    {
        while (suspended.Count > 0)
        {
            _ = ResumeAsync();
        }

        EndScans();
    }

    private ValueTask<BranchRows> BeginScanAsync(Scan scan, CancellationToken stop = default)
    {
        scans.Add(++lastScan, scan);
        return ContinueAsync(lastScan, stop);
    }

    private WriteResult Lock(uint spaceId, ReadOnlySpan<byte> primaryKey, bool asFound, RowLockMode mode)
    {
        given.Clear();
        WriteResult result = new RowLocking(mode, asFound).Apply(transaction, spaceId, primaryKey, out ReadOnlySpan<byte> tuple);
        given.WriteRaw(result.Outcome == WriteOutcome.Done ? tuple : default);
        return result;
    }

    private WriteResult Delete(uint spaceId, ReadOnlySpan<byte> primaryKey)
    {
        WriteResult result = transaction.Delete(spaceId, primaryKey);
        if (result.Outcome == WriteOutcome.Done && locks is not null)
            transaction.NoteDeleted(spaceId, primaryKey);
        return result;
    }

    /// <summary>Does a write, again after each wait for a lock. A branch with a ticket reports a row's conflict instead.</summary>
    private async ValueTask<BranchAnswer> AnswerAsync(Func<WriteResult> write)
    {
        WriteResult result;
        while ((result = write()).Outcome == WriteOutcome.MustWait)
        {
            if (result.Wait is Task<LockConflict> conflict)
                return new BranchAnswer(WriteOutcome.MustWait) { Conflict = await conflict.ConfigureAwait(false) };
            // a joined part meets the home's claim of the table, which may stand for long
            await (joined is null ? result.Wait! : throw Unavailable()).WaitAsync(statement).ConfigureAwait(false);
        }
        await WaitAcknowledgedAsync().ConfigureAwait(false);
        return new BranchAnswer(result.Outcome, result.Index?.Id ?? 0, given.WrittenMemory);
    }

    private ValueTask WaitAcknowledgedAsync()
    {
        long number = transaction.ReadLsn;
        return database.MayAnswer(number) ? default : ReadWait.Retriable(database.WaitDurableAsync(number, statement));
    }

    /// <summary>For a read whose result the home commits. An asynchronous failover here must not bring a deleted row back.</summary>
    private ValueTask WaitReplicatedAsync() =>
        ReadWait.Retriable(database.WaitReplicatedAsync(Math.Max(transaction.ReadLsn, database.AppliedLsn), statement));

    private void EndScans()
    {
        foreach (Scan scan in scans.Values)
            scan.Dispose();
        scans.Clear();
    }

    /// <param name="Table">Not null: only the primary keys of rows in <paramref name="Buckets"/> of this table are wanted.</param>
    private sealed record Scan(IndexCursor Cursor, SpreadTable? Table, HashSet<int> Buckets) : IDisposable
    {
        /// <summary>Not null: rows are made, not found, and this ends the making.</summary>
        public CancellationTokenSource? Computing { get; init; }

        /// <summary>The engine that computes the rows of a fragment.</summary>
        public IFragments? Engine { get; init; }

        /// <summary>Writes what is wanted of the row where the cursor stands.</summary>
        public void Give(MsgPackWriter output)
        {
            if (Table is null)
                output.WriteRaw(Cursor.Current);
            else if (Buckets.Contains(BucketHash.Of(Cursor.Current, Table.KeyFields, Table.BucketCount)))
                BucketKeys.WriteKey(output, Table, Cursor.Current);
        }

        public void Dispose()
        {
            Cursor.Dispose();
            Computing?.Dispose();
        }
    }
}
