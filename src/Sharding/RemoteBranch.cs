using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>A branch at another instance. One round trip for each call that gives something; the others ride with those, or are only sent.</summary>
/// <param name="free">Takes the stream back when the branch is over.</param>
internal sealed class RemoteBranch : IBranch
{
    private readonly BranchLink link;
    private readonly OwnersOptions options;
    private readonly Action<BranchLink> free;
    private readonly bool keepsView;
    private readonly Stack<(CancellationToken Statement, int Before, bool HasView, bool MayCompute)> suspended = [];
    private CancellationToken statement;
    private int savepoint, before, savepoints;
    private bool mayBePrepared, hasView, hasTicket, isOver;

    /// <summary>A fragment of the running statement did not end with its first page. It may hold much memory at the owner.</summary>
    private bool mayCompute;

    /// <summary>A cancelled call ends the stream, and nobody would know when the owner has freed the part that it has joined.</summary>
    private bool ignoresCancel;

    public RemoteBranch(BranchLink link, IsolationLevel isolation, OwnersOptions options, Action<BranchLink> free)
    {
        (this.link, this.options, this.free, keepsView) = (link, options, free, isolation != IsolationLevel.ReadCommitted);
        MsgPackWriter call = link.Open(BranchCall.Begin);
        call.WriteInt64((long)isolation);
        call.WriteInt64(options.Term());
    }

    public async ValueTask BeginStatementAsync(bool opensView, CancellationToken cancel, ReadScope scope = default)
    {
        BeginStatement(opensView ? BranchCall.View : BranchCall.Statement, scope, cancel);
        if (opensView)
            await CallAsync().ConfigureAwait(false);
    }

    public async ValueTask<bool> TryBeginStatementAsync(long cut, ReadScope scope, CancellationToken cancel)
    {
        BeginStatement(BranchCall.TryView, scope, cancel).WriteInt64(cut);
        return (await CallAsync().ConfigureAwait(false)).First != 0;
    }

    /// <remarks>A statement's own view and its fragments are not kept at the owner for a session that may do nothing for a while.</remarks>
    public ValueTask EndStatementAsync(bool takesBack)
    {
        savepoint = takesBack ? before : savepoint;
        link.Open(BranchCall.EndStatement).WriteBoolean(takesBack);
        bool isUrgent = mayCompute || (hasView && !keepsView);
        mayCompute = false;
        return isUrgent ? link.SendAsync() : default;
    }

    public async ValueTask<HoldAnswer> HoldAsync(long cut, TimeSpan length, CancellationToken cancel)
    {
        MsgPackWriter call = link.Open(BranchCall.Hold);
        call.WriteInt64(options.Definitions());
        call.WriteInt64(cut);
        call.WriteInt64((long)length.TotalMicroseconds);
        return HoldAnswer.Decode((await link.CallAsync(cancel).ConfigureAwait(false)).Bytes.Span);
    }

    public async ValueTask<OpenAnswer> OpenCutAsync(OpenOrder order, CancellationToken cancel)
    {
        order.Write(link.Open(BranchCall.Open));
        BranchReply reply = await link.CallAsync(cancel).ConfigureAwait(false);
        return new OpenAnswer(reply.First != 0, (reply.Second & 1) != 0, (reply.Second & 2) != 0);
    }

    public async ValueTask ExportViewAsync(long cut)
    {
        link.Open(BranchCall.ExportView).WriteInt64(cut);
        await CallAsync().ConfigureAwait(false);
    }

    public async ValueTask<long?> OpenImageAsync(long cut, CancellationToken cancel)
    {
        statement = cancel;
        link.Open(BranchCall.Image).WriteInt64(cut);
        return await CallAsync().ConfigureAwait(false) is { First: not 0 } reply ? reply.Second : null;
    }

    public async ValueTask<CutPosition> ConfirmCutAsync()
    {
        link.Open(BranchCall.ConfirmCut);
        return CutPosition.Decode((await CallAsync().ConfigureAwait(false)).Bytes.Span);
    }

    public async ValueTask<ReadOnlyMemory<byte>> MakePartAsync(ReadOnlyMemory<byte> order, CancellationToken stop)
    {
        link.Open(BranchCall.MakePart).WriteRaw(order.Span);
        return (await CallAsync(stop).ConfigureAwait(false)).Bytes;
    }

    public async ValueTask<LogProgress> ProgressAsync()
    {
        link.Open(BranchCall.Progress);
        BranchReply reply = await link.CallAsync(CancellationToken.None).ConfigureAwait(false);
        return new LogProgress(reply.First, reply.Second < 0 ? null : reply.Second);
    }

    public async ValueTask<IReadOnlyList<AdoptedStage>> AdoptAsync(Guid block, int statements, IReadOnlyList<int> savepoints)
    {
        MsgPackWriter call = link.Open(BranchCall.Adopt);
        call.WriteBinary(block.ToByteArray());
        call.WriteInt64(statements);
        foreach (int before in savepoints)
        {
            call.WriteInt64(before);
        }

        this.savepoints = savepoints.Count;
        return AdoptedStage.Decode(await CallAsync().ConfigureAwait(false), savepoints.Count);
    }

    public async ValueTask ConfirmAdoptionAsync()
    {
        link.Open(BranchCall.ConfirmAdoption);
        await CallAsync().ConfigureAwait(false);
    }

    public ValueTask JoinAsync(Guid block, int statements)
    {
        ignoresCancel = statements > 0;
        MsgPackWriter call = link.Open(BranchCall.Join);
        call.WriteBinary(block.ToByteArray());
        call.WriteInt64(statements);
        return default;
    }

    public async ValueTask<bool> KeepAsync(IReadOnlyList<SpreadTable> tables)
    {
        MsgPackWriter call = link.Open(BranchCall.Keep);
        call.WriteList(tables, table => BranchWire.WriteTable(call, table));
        return (await link.CallAsync(CancellationToken.None).ConfigureAwait(false)).First != 0;
    }

    public async ValueTask TakeBackAsync()
    {
        link.Open(BranchCall.TakeBack);
        await link.CallAsync(CancellationToken.None).ConfigureAwait(false);
    }

    public ValueTask SuspendAsync()
    {
        suspended.Push((statement, before, hasView, mayCompute));
        mayCompute = false;
        link.Open(BranchCall.Suspend);
        return default;
    }

    public ValueTask ResumeAsync()
    {
        (statement, before, hasView, mayCompute) = suspended.Pop();
        link.Open(BranchCall.Resume);
        return default;
    }

    public async ValueTask<ReadOnlyMemory<byte>> GetAsync(uint spaceId, uint indexId, ReadOnlyMemory<byte> key, bool isLatest)
    {
        hasView |= !isLatest;
        MsgPackWriter call = link.Open(BranchCall.Get);
        call.WriteUInt64(spaceId);
        call.WriteUInt64(indexId);
        call.WriteBoolean(isLatest);
        call.WriteRaw(key.Span);
        return (await CallAsync().ConfigureAwait(false)).Bytes;
    }

    public ValueTask<BranchRows> ScanAsync(uint spaceId, uint indexId, KeyRange range, bool descending)
    {
        MsgPackWriter call = link.Open(BranchCall.Scan);
        call.WriteUInt64(spaceId);
        call.WriteUInt64(indexId);
        call.WriteBoolean(descending);
        call.WriteBinary(range.From.Span);
        call.WriteBoolean(range.FromInclusive);
        call.WriteBinary(range.To.Span);
        call.WriteBoolean(range.ToInclusive);
        return RowsAsync();
    }

    public ValueTask<BranchRows> FindAsync(SpreadTable table, IReadOnlyList<int> buckets)
    {
        MsgPackWriter call = link.Open(BranchCall.Find);
        BranchWire.WriteTable(call, table);
        call.WriteNumbers(buckets);
        return RowsAsync();
    }

    public async ValueTask<BranchRows> TakeAsync(uint spaceId, ReadOnlyMemory<byte> primaryKeys)
    {
        MsgPackWriter call = link.Open(BranchCall.Take);
        call.WriteUInt64(spaceId);
        call.WriteRaw(primaryKeys.Span);
        BranchReply reply = await CallAsync().ConfigureAwait(false);
        return new BranchRows(reply.Bytes, (int)reply.First);
    }

    public async ValueTask<BranchSample> SampleAsync(uint spaceId, int count)
    {
        MsgPackWriter call = link.Open(BranchCall.Sample);
        call.WriteUInt64(spaceId);
        call.WriteInt64(count);
        BranchReply reply = await CallAsync().ConfigureAwait(false);
        return new BranchSample(reply.First, reply.Second, reply.Bytes);
    }

    public ValueTask<BranchRows> WritesAsync()
    {
        link.Open(BranchCall.Writes);
        return RowsAsync();
    }

    public async ValueTask<BranchRows> RunAsync(ReadOnlyMemory<byte> fragment, CancellationToken stop)
    {
        link.Open(BranchCall.Run).WriteRaw(fragment.Span);
        bool didCompute = mayCompute;
        mayCompute = true;
        BranchRows first = await RowsAsync(stop).ConfigureAwait(false);
        mayCompute = didCompute || first.Scan != 0;
        return first;
    }

    public ValueTask<BranchRows> ContinueAsync(int scan, CancellationToken stop)
    {
        link.Open(BranchCall.Continue).WriteInt64(scan);
        return RowsAsync(stop);
    }

    public ValueTask EndScanAsync(int scan)
    {
        link.Open(BranchCall.EndScan).WriteInt64(scan);
        return default;
    }

    public ValueTask<BranchAnswer> LockAsync(uint spaceId, ReadOnlyMemory<byte> primaryKey, bool asFound, RowLockMode mode)
    {
        MsgPackWriter call = link.Open(BranchCall.Lock);
        call.WriteUInt64(spaceId);
        call.WriteBoolean(asFound);
        if (hasTicket)
            call.WriteInt64((long)mode);
        call.WriteRaw(primaryKey.Span);
        return AnswerAsync();
    }

    public ValueTask<BranchAnswer> LockAllAsync(uint spaceId, ReadOnlyMemory<byte> primaryKeys, RowLockMode mode, LockPurpose purpose)
    {
        MsgPackWriter call = link.Open(BranchCall.LockAll);
        call.WriteUInt64(spaceId);
        if (hasTicket)
        {
            call.WriteInt64((long)mode);
            call.WriteInt64((long)purpose);
        }
        call.WriteRaw(primaryKeys.Span);
        return AnswerAsync();
    }

    public ValueTask<BranchAnswer> WriteAsync(BranchWrite write, uint spaceId, ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> tuple)
    {
        MsgPackWriter call = link.Open(BranchCall.Write);
        call.WriteInt64((long)write);
        call.WriteUInt64(spaceId);
        call.WriteBinary(key.Span);
        call.WriteBinary(tuple.Span);
        return AnswerAsync();
    }

    public async ValueTask<BranchAnswer> WriteAllAsync(BranchWrite write, uint spaceId, ReadOnlyMemory<byte> rows)
    {
        MsgPackWriter call = link.Open(BranchCall.WriteAll);
        call.WriteInt64((long)write);
        call.WriteUInt64(spaceId);
        call.WriteRaw(rows.Span);
        BranchAnswer answer = await AnswerAsync().ConfigureAwait(false);
        if (hasTicket || answer.Outcome == WriteOutcome.Done)
            return answer;
        // 0.2.0 names the row by its bytes only
        int refused = RowPages.Split(rows.Span).FindIndex(row => rows.Span[row].SequenceEqual(answer.Tuple.Span));
        return answer with { Row = refused };
    }

    public ValueTask<BranchAnswer> UpsertAllAsync(uint spaceId, ReadOnlyMemory<byte> tuples, UpsertRule rule)
    {
        MsgPackWriter call = link.Open(BranchCall.UpsertAll);
        call.WriteUInt64(spaceId);
        LockWire.Write(call, rule);
        call.WriteRaw(tuples.Span);
        return AnswerAsync();
    }

    public async ValueTask TryDefinitionAsync(ReadOnlyMemory<byte> description)
    {
        link.Open(BranchCall.TryDefinition).WriteRaw(description.Span);
        await CallAsync().ConfigureAwait(false);
    }

    public async ValueTask DraftIndexAsync(ReadOnlyMemory<byte> indexRow)
    {
        link.Open(BranchCall.DraftIndex).WriteRaw(indexRow.Span);
        await CallAsync().ConfigureAwait(false);
    }

    public async ValueTask<ReadOnlyMemory<byte>> LookUpAsync(uint spaceId, uint indexId, ReadOnlyMemory<byte> keys)
    {
        hasView = true;
        return (await CallWithKeysAsync(BranchCall.LookUp, spaceId, indexId, keys).ConfigureAwait(false)).Bytes;
    }

    public async ValueTask<int> FindMissingAsync(uint spaceId, uint indexId, ReadOnlyMemory<byte> keys) =>
        (int)(await CallWithKeysAsync(BranchCall.FindMissing, spaceId, indexId, keys).ConfigureAwait(false)).First;

    public ValueTask UseTicketAsync(long ticket, bool seizes)
    {
        hasTicket = true;
        MsgPackWriter call = link.Open(BranchCall.Ticket);
        call.WriteInt64(ticket);
        call.WriteBoolean(seizes);
        return default;
    }

    /// <remarks>The statement's cancel would end the stream, and the transaction may go on after a savepoint.</remarks>
    public async ValueTask<BranchAnswer> AwaitLockAsync(RowLockRequest request, TimeSpan limit, CancellationToken stop)
    {
        MsgPackWriter call = link.Open(BranchCall.AwaitLock);
        LockWire.Write(call, request);
        call.WriteInt64((long)limit.TotalMicroseconds);
        return (await link.CallAsync(CancellationToken.None, stop).ConfigureAwait(false)).Answer;
    }

    public ValueTask StopWaitingAsync()
    {
        link.Open(BranchCall.StopWaiting);
        return link.SendAsync();
    }

    public ValueTask TrimBatchAsync(int rows)
    {
        link.Open(BranchCall.TrimBatch).WriteInt64(rows);
        return link.SendAsync();
    }

    public ValueTask<BranchRows> RowLocksAsync()
    {
        link.Open(BranchCall.RowLocks);
        return RowsAsync();
    }

    public ValueTask<int> SavepointAsync()
    {
        if (!hasTicket)
            return new(savepoint);
        link.Open(BranchCall.Savepoint).WriteInt64(++savepoints);
        return new(savepoints);
    }

    public ValueTask RollbackToAsync(int savepoint, long ticket)
    {
        savepoints = this.savepoint = savepoint;
        before = Math.Min(before, savepoint);
        MsgPackWriter call = link.Open(BranchCall.RollbackTo);
        call.WriteInt64(savepoint);
        if (hasTicket)
            call.WriteInt64(ticket);
        return link.SendAsync(); // others may wait for its locks
    }

    public async ValueTask CertifyAsync()
    {
        link.Open(BranchCall.Certify);
        await link.CallAsync(CancellationToken.None).ConfigureAwait(false);
    }

    public ValueTask<Task> CommitAsync()
    {
        link.Open(BranchCall.Commit);
        return EndAsync();
    }

    public async ValueTask PrepareAsync(PartPromise promise)
    {
        mayBePrepared = true;
        MsgPackWriter call = link.Open(BranchCall.Prepare);
        call.WriteBinary(promise.Id.ToByteArray());
        if (promise.PrecedesDefinitions || promise.Tables.Count > 0 || promise.ChangesMap)
        {
            call.WriteBoolean(promise.PrecedesDefinitions);
            call.WriteList(promise.Tables, table => BranchWire.WriteTable(call, table));
            call.WriteBoolean(promise.ChangesMap);
        }
        await link.CallAsync(CancellationToken.None).ConfigureAwait(false);
    }

    public ValueTask<Task> CommitPreparedAsync()
    {
        link.Open(BranchCall.CommitPrepared);
        return EndAsync();
    }

    public async ValueTask RollbackAsync()
    {
        if (isOver)
            return;
        try
        {
            link.Open(mayBePrepared ? BranchCall.RollbackPrepared : BranchCall.Rollback);
            if (mayBePrepared)
                await link.CallAsync(CancellationToken.None).ConfigureAwait(false);
            else
                await link.SendAsync().ConfigureAwait(false);
        }
        finally
        {
            Free();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (mayBePrepared)
            Free();
        else
            await RollbackAsync().ConfigureAwait(false);
    }

    private MsgPackWriter BeginStatement(BranchCall kind, ReadScope scope, CancellationToken cancel)
    {
        (statement, before, hasView) = (ignoresCancel ? default : cancel, savepoint, kind != BranchCall.Statement);
        MsgPackWriter call = link.Open(kind);
        call.WriteInt64(options.Definitions());
        call.WriteUInt64(scope.SpaceId);
        call.WriteInt64(scope.Bucket);
        return call;
    }

    private ValueTask<BranchReply> CallWithKeysAsync(BranchCall kind, uint spaceId, uint indexId, ReadOnlyMemory<byte> keys)
    {
        MsgPackWriter call = link.Open(kind);
        call.WriteUInt64(spaceId);
        call.WriteUInt64(indexId);
        call.WriteRaw(keys.Span);
        return CallAsync();
    }

    private async ValueTask<BranchReply> CallAsync(CancellationToken stop = default)
    {
        BranchReply reply = await link.CallAsync(link.Statement = statement, stop).ConfigureAwait(false);
        savepoint = (int)reply.Savepoint;
        return reply;
    }

    private async ValueTask<BranchRows> RowsAsync(CancellationToken stop = default)
    {
        hasView = true;
        BranchReply reply = await CallAsync(stop).ConfigureAwait(false);
        return new BranchRows(reply.Bytes, (int)reply.First);
    }

    private async ValueTask<BranchAnswer> AnswerAsync() => (await CallAsync().ConfigureAwait(false)).Answer;

    private async ValueTask<Task> EndAsync()
    {
        await link.CallAsync(CancellationToken.None).ConfigureAwait(false);
        isOver = true;
        return AcknowledgedAsync();
    }

    private async Task AcknowledgedAsync()
    {
        try
        {
            await link.AnswerAsync(CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            free(link);
        }
    }

    private void Free()
    {
        if (!isOver)
            free(link);
        isOver = true;
    }
}
