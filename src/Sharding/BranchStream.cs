using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>The owner's end of one stream of <see cref="BranchWire"/>: does what the coordinator says, one call after the other.</summary>
/// <param name="waitDefinitions">Completes when the definitions are here as the home had them at an LSN of its log (S6).</param>
/// <param name="checkTerm">Throws when a later coordinator is known than the one of a term (S5).</param>
internal sealed class BranchStream(
    OwnerReign reign, BranchFrames frames, Func<long, CancellationToken, ValueTask> waitDefinitions, Action<long> checkTerm, TimeProvider time, CancellationTokenSource ending)
{
    /// <summary>Calls that take no longer than this end before anybody looks whether the coordinator is still there.</summary>
    private static readonly TimeSpan Brief = TimeSpan.FromMilliseconds(20);

    private Branch? branch;
    private BranchTraffic traffic;
    private long term;
    private DbException? problem;

    /// <summary>The error of the branch's JOIN.</summary>
    private DbException? refusal;
    private Task? commit;

    /// <summary>The coordinator's span of the next call.</summary>
    private ActivityContext? caller;

    /// <summary>Ends the rows that are being made.</summary>
    private CancellationTokenSource making = new();

    /// <summary>Gives the owner's SQL engine.</summary>
    public required Func<IFragments?> Fragments { get; init; }

    public required BranchCounters Counters { get; init; }

    public required ILogger Log { get; init; }

    public required PartOptions Parts { get; init; }

    public required DirectRows? Direct { get; init; }

    private Branch Running => branch ?? throw new InvalidDataException("a call without a branch");

    /// <summary>Serves until the stream ends, or is to end.</summary>
    public async Task RunAsync()
    {
        try
        {
            while (await frames.ReadAsync(ending.Token).ConfigureAwait(false))
            {
                await PoolThread.Reach;
                await (caller is { } parent ? TakeTracedAsync(parent, frames.Kind, frames.Body) : TakeAsync(frames.Kind, frames.Body)).ConfigureAwait(false);
            }
        }
        finally
        {
            await LeaveAsync().ConfigureAwait(false); // W1
        }
    }

    /// <summary>Waits for something on behalf of the coordinator, who hears that it goes on; when he has gone, what <see cref="ending"/> ends is ended.</summary>
    public async ValueTask<T> WaitAsync<T>(ValueTask<T> call)
    {
        if (call.IsCompleted)
            return await call.ConfigureAwait(false);
        Task<T> running = call.AsTask();
        try
        {
            if (await EndsWithinAsync(running, Brief).ConfigureAwait(false))
                return await running.ConfigureAwait(false);
            Task<bool> next = frames.ReadAhead(keepsBody: true, ending.Token);
            while (!running.IsCompleted)
            {
                // behind a call that has no answer the next one may be here already
                if (next.IsCompleted && !await next.ConfigureAwait(false))
                    throw new IOException("the coordinator has disconnected");
                if (next.IsCompleted && frames.Kind == BranchCall.Stop)
                    await making.CancelAsync().ConfigureAwait(false);
                if (await EndsWithinAsync(next.IsCompleted ? running : Task.WhenAny(running, next), BranchWire.Heartbeat).ConfigureAwait(false))
                    continue;
                frames.Open(BranchCall.Waiting);
                await frames.SendAsync(ending.Token).ConfigureAwait(false);
            }
            return await running.ConfigureAwait(false);
        }
        catch when (!running.IsCompleted)
        {
            await ending.CancelAsync().ConfigureAwait(false);
            await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private async ValueTask<bool> EndsWithinAsync(Task task, TimeSpan limit)
    {
        await task.WaitAsync(limit, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }

    private async ValueTask TakeTracedAsync(ActivityContext parent, BranchCall call, ReadOnlyMemory<byte> body)
    {
        caller = null;
        Activity? span = Traces.Current = Traces.Begin($"serve {call}", ActivityKind.Server, parent);
        try
        {
            await TakeAsync(call, body).ConfigureAwait(false);
        }
        finally
        {
            span?.Stop();
        }
    }

    private async ValueTask TakeAsync(BranchCall call, ReadOnlyMemory<byte> body)
    {
        bool isAnswered = BranchWire.IsAnswered(call);
        long began = isAnswered ? time.GetTimestamp() : 0;
        try
        {
            if (call == BranchCall.TakeBack)
                problem = null;
            else if (refusal is not null && call != BranchCall.Begin)
                throw refusal;
            if (isAnswered && problem is { } earlier)
            {
                problem = null;
                throw earlier;
            }
            BranchReply reply = await WaitAsync(DoAsync(call, body)).ConfigureAwait(false);
            if (!isAnswered)
                return;
            Counters.Count(call, hasFailed: false, time.GetElapsedTime(began));
            await frames.SendAsync(reply, ending.Token).ConfigureAwait(false);
            if (commit is { } end)
            {
                commit = null;
                await WaitAsync(EndAsync(end)).ConfigureAwait(false);
                await frames.SendAsync(default(BranchReply), ending.Token).ConfigureAwait(false);
            }
        }
        catch (DbException failure)
        {
            Counters.Count(call, hasFailed: true, time.GetElapsedTime(began));
            if (Traces.Current is { } span)
            {
                Traces.Fail(span, failure);
            }

            if (isAnswered)
                await frames.SendAsync(failure, ending.Token).ConfigureAwait(false);
            else
                (problem, refusal) = (problem ?? failure, call == BranchCall.Join ? failure : refusal);
        }
    }

    private async ValueTask<bool> EndAsync(Task end)
    {
        await end.WaitAsync(ending.Token).ConfigureAwait(false);
        return true;
    }

    private async ValueTask<BranchReply> DoAsync(BranchCall call, ReadOnlyMemory<byte> body)
    {
        if (branch?.WriteCount > Branch.LargeWrites && TakesWritesBack(call, body.Span))
            await PoolThread.Anew; // heartbeats must go on meanwhile
        switch (call)
        {
            case BranchCall.Begin:
                await LeaveAsync().ConfigureAwait(false);
                Begin(new MsgPackReader(body.Span));
                return default;
            case BranchCall.Trace:
                caller = ActivityContext.TryParse(new MsgPackReader(body.Span).ReadString(), null, isRemote: true, out ActivityContext parent) ? parent : null;
                return default;
            case BranchCall.Stop:
                return default; // what it was meant for has ended
            case BranchCall.Fence or BranchCall.HoldDirect or BranchCall.ReleaseDirect or BranchCall.KeepLocks or BranchCall.ConfirmDirect:
                return new BranchReply(1, 0, 0, default);
            case BranchCall.Rollback or BranchCall.RollbackPrepared:
                problem = null;
                await Running.RollbackAsync().ConfigureAwait(false);
                return default;
            case BranchCall.Hold or BranchCall.Open or BranchCall.Image or BranchCall.ConfirmCut or BranchCall.MakePart or BranchCall.Progress:
                return await DoInCutAsync(call, body).ConfigureAwait(false);
            case BranchCall.Certify:
                await Running.CertifyAsync().ConfigureAwait(false);
                return default;
            case BranchCall.Commit:
                checkTerm(term);
                commit = await Running.CommitAsync().ConfigureAwait(false);
                return default;
            case BranchCall.Prepare:
                checkTerm(term);
                await Prepare(new MsgPackReader(body.Span)).ConfigureAwait(false);
                return default;
            case BranchCall.CommitPrepared:
                commit = await Running.CommitPreparedAsync().ConfigureAwait(false);
                return default;
            case BranchCall.Join:
                await Join(new MsgPackReader(body.Span)).ConfigureAwait(false);
                return default;
            case BranchCall.Keep:
                return new BranchReply(await Keep(new MsgPackReader(body.Span)).ConfigureAwait(false) ? 1 : 0, 0, 0, default);
            case BranchCall.ExportView:
                await Running.ExportViewAsync(new MsgPackReader(body.Span).ReadInt64()).ConfigureAwait(false);
                return default;
            case BranchCall.TakeBack:
                await Running.TakeBackAsync().ConfigureAwait(false);
                return default;
            default:
                traffic.Count(call, body.Length, reign.Database.WorkMemory);
                BranchReply reply = await DoInStatementAsync(call, body).ConfigureAwait(false);
                traffic.Count(call, reply.Bytes.Length, reign.Database.WorkMemory);
                return reply with { Savepoint = Running.WriteCount };
        }
    }

    private static bool TakesWritesBack(BranchCall call, ReadOnlySpan<byte> body) =>
        call is BranchCall.Rollback or BranchCall.RollbackPrepared or BranchCall.RollbackTo or BranchCall.TakeBack
        || (call == BranchCall.EndStatement && new MsgPackReader(body).ReadBoolean());

    /// <summary>A fragment only reads, so its failure need not end the stream, and with it the branches of all sessions.</summary>
    private async ValueTask<BranchRows> ReadRowsAsync(BranchCall call, ReadOnlyMemory<byte> body)
    {
        try
        {
            return await Scan(call, body).ConfigureAwait(false);
        }
        catch (Exception failure) when (call is BranchCall.Run or BranchCall.Continue
            && failure is not (DbException or OperationCanceledException or InvalidDataException))
        {
            Log.LogError(failure, "a fragment has failed");
            throw ResourceErrors.From(failure)
                ?? new DbException(SqlStates.InternalError, "internal error", hint: "see the log of the instance that holds the rows");
        }
    }

    private async ValueTask<BranchReply> DoInCutAsync(BranchCall call, ReadOnlyMemory<byte> body)
    {
        switch (call)
        {
            case BranchCall.Hold:
                await waitDefinitions(new MsgPackReader(body.Span).ReadInt64(), ending.Token).ConfigureAwait(false);
                return new BranchReply(0, 0, 0, (await Hold(new MsgPackReader(body.Span)).ConfigureAwait(false)).Encode());
            case BranchCall.Open:
                OpenAnswer opened = await Running.OpenCutAsync(OpenOrder.Decode(body.Span), ending.Token).ConfigureAwait(false);
                return new BranchReply(opened.IsOpen ? 1 : 0, (opened.HasDelayed ? 1 : 0) | (opened.HasClosed ? 2 : 0), 0, default);
            case BranchCall.Image:
                long? activity = await Running.OpenImageAsync(new MsgPackReader(body.Span).ReadInt64(), ending.Token).ConfigureAwait(false);
                return new BranchReply(activity is null ? 0 : 1, activity ?? 0, 0, default);
            case BranchCall.ConfirmCut:
                return new BranchReply(0, 0, 0, (await Running.ConfirmCutAsync().ConfigureAwait(false)).Encode());
            case BranchCall.MakePart:
                return new BranchReply(0, 0, 0, await Running.MakePartAsync(body, NextStop()).ConfigureAwait(false));
            default:
                LogProgress progress = await Running.ProgressAsync().ConfigureAwait(false);
                return new BranchReply(progress.Activity, progress.ArchivedLsn ?? -1, 0, default);
        }
    }

    private async ValueTask<BranchReply> DoInStatementAsync(BranchCall call, ReadOnlyMemory<byte> body)
    {
        switch (call)
        {
            case BranchCall.Statement or BranchCall.View or BranchCall.TryView:
                // whatever happens to the wait, it has begun: who takes it back must not take back the one before
                await Running.BeginStatementAsync(opensView: false, ending.Token).ConfigureAwait(false);
                await waitDefinitions(new MsgPackReader(body.Span).ReadInt64(), ending.Token).ConfigureAwait(false);
                (ReadScope scope, long cut) = ViewOf(new MsgPackReader(body.Span));
                if (call == BranchCall.View)
                    await Running.BeginStatementAsync(opensView: true, ending.Token, scope).ConfigureAwait(false);
                return new BranchReply(call == BranchCall.TryView && await Running.TryBeginStatementAsync(cut, scope, ending.Token).ConfigureAwait(false) ? 1 : 0, 0, 0, default);
            case BranchCall.EndStatement:
                await Running.EndStatementAsync(new MsgPackReader(body.Span).ReadBoolean()).ConfigureAwait(false);
                return default;
            case BranchCall.Suspend or BranchCall.Resume:
                await (call == BranchCall.Suspend ? Running.SuspendAsync() : Running.ResumeAsync()).ConfigureAwait(false);
                return default;
            case BranchCall.EndScan:
                await Running.EndScanAsync((int)new MsgPackReader(body.Span).ReadInt64()).ConfigureAwait(false);
                return default;
            case BranchCall.Savepoint:
                return await Running.SavepointAsync().ConfigureAwait(false) == new MsgPackReader(body.Span).ReadInt64()
                    ? default
                    : throw new InvalidDataException("the coordinator has counted other savepoints than the branch");
            case BranchCall.RollbackTo or BranchCall.Ticket or BranchCall.StopWaiting or BranchCall.TrimBatch:
                await ChangeLocks(call, new MsgPackReader(body.Span)).ConfigureAwait(false);
                return default;
            case BranchCall.AwaitLock:
                return BranchReply.Of(await AwaitLock(new MsgPackReader(body.Span)).ConfigureAwait(false));
            case BranchCall.Sample:
                BranchSample sample = await Sample(new MsgPackReader(body.Span)).ConfigureAwait(false);
                return new BranchReply(sample.Rows, sample.Writes, 0, sample.Tuples);
            case BranchCall.Get:
                return new BranchReply(0, 0, 0, await Get(body).ConfigureAwait(false));
            case BranchCall.Scan or BranchCall.Find or BranchCall.Take or BranchCall.Continue or BranchCall.Run or BranchCall.Writes:
            case BranchCall.RowLocks:
                BranchRows rows = await ReadRowsAsync(call, body).ConfigureAwait(false);
                return new BranchReply(rows.Scan, 0, 0, rows.Rows);
            case BranchCall.Lock or BranchCall.LockAll or BranchCall.Write or BranchCall.WriteAll or BranchCall.UpsertAll:
                return BranchReply.Of(await Write(call, body).ConfigureAwait(false));
            case BranchCall.TryDefinition:
                await Running.TryDefinitionAsync(body).ConfigureAwait(false);
                return default;
            case BranchCall.DraftIndex:
                await Running.DraftIndexAsync(body).ConfigureAwait(false);
                return default;
            case BranchCall.FindMissing:
                return new BranchReply(await WithKeys(body, Running.FindMissingAsync).ConfigureAwait(false), 0, 0, default);
            case BranchCall.LookUp:
                return new BranchReply(0, 0, 0, await WithKeys(body, Running.LookUpAsync).ConfigureAwait(false));
            case BranchCall.Adopt:
                return AdoptedStage.Encode(await Adopt(new MsgPackReader(body.Span)).ConfigureAwait(false));
            case BranchCall.ConfirmAdoption:
                await Running.ConfirmAdoptionAsync().ConfigureAwait(false);
                return default;
            default:
                throw new InvalidDataException($"unexpected frame {call}");
        }
    }

    private void Begin(MsgPackReader reader)
    {
        branch = new Branch(reign, (IsolationLevel)reader.ReadInt64()) { Fragments = Fragments, Parts = Parts, Direct = Direct };
        term = reader.ReadInt64();
        traffic = default;
    }

    private ValueTask ChangeLocks(BranchCall call, MsgPackReader reader) => call switch
    {
        BranchCall.RollbackTo => Running.RollbackToAsync((int)reader.ReadInt64(), reader.AtEnd ? 0 : reader.ReadInt64()),
        BranchCall.Ticket => Running.UseTicketAsync(reader.ReadInt64(), reader.ReadBoolean()),
        BranchCall.TrimBatch => Running.TrimBatchAsync((int)reader.ReadInt64()),
        _ => Running.StopWaitingAsync(),
    };

    private ValueTask<BranchAnswer> AwaitLock(MsgPackReader reader) =>
        Running.AwaitLockAsync(LockWire.ReadRequest(ref reader), TimeSpan.FromMicroseconds(reader.ReadInt64()), NextStop());

    /// <summary>The token that the next STOP cancels.</summary>
    private CancellationToken NextStop() => (making = making.IsCancellationRequested ? new CancellationTokenSource() : making).Token;

    private ValueTask Prepare(MsgPackReader reader) => Running.PrepareAsync(
        new PartPromise(new Guid(reader.ReadBinary()), !reader.AtEnd && reader.ReadBoolean())
        {
            Tables = reader.AtEnd ? [] : reader.ReadList(BranchWire.ReadTable),
            ChangesMap = !reader.AtEnd && reader.ReadBoolean(),
        });

    private ValueTask<HoldAnswer> Hold(MsgPackReader reader)
    {
        reader.Skip();
        return Running.HoldAsync(reader.ReadInt64(), TimeSpan.FromMicroseconds(reader.ReadInt64()), ending.Token);
    }

    private static ValueTask<T> WithKeys<T>(ReadOnlyMemory<byte> body, Func<uint, uint, ReadOnlyMemory<byte>, ValueTask<T>> call)
    {
        var reader = new MsgPackReader(body.Span);
        return call(reader.ReadUInt32(), reader.ReadUInt32(), body[reader.Position..]);
    }

    private ValueTask<IReadOnlyList<AdoptedStage>> Adopt(MsgPackReader reader) => Running.AdoptAsync(
        new Guid(reader.ReadBinary()), (int)reader.ReadInt64(), reader.ReadRest(static (ref from) => (int)from.ReadInt64()));

    private ValueTask Join(MsgPackReader reader) => Running.JoinAsync(new Guid(reader.ReadBinary()), (int)reader.ReadInt64());

    private ValueTask<bool> Keep(MsgPackReader reader) => Running.KeepAsync(reader.ReadList(BranchWire.ReadTable));

    private ValueTask<BranchSample> Sample(MsgPackReader reader) => Running.SampleAsync(reader.ReadUInt32(), (int)reader.ReadInt64());

    private ValueTask<ReadOnlyMemory<byte>> Get(ReadOnlyMemory<byte> body)
    {
        var reader = new MsgPackReader(body.Span);
        return Running.GetAsync(reader.ReadUInt32(), reader.ReadUInt32(), isLatest: reader.ReadBoolean(), key: body[reader.Position..]);
    }

    private ValueTask<BranchRows> Scan(BranchCall call, ReadOnlyMemory<byte> body)
    {
        var reader = new MsgPackReader(body.Span);
        if (call == BranchCall.Continue)
            return Running.ContinueAsync((int)reader.ReadInt64(), NextStop());
        if (call == BranchCall.Run)
            return Running.RunAsync(body, NextStop());
        if (call == BranchCall.Writes)
            return Running.WritesAsync();
        if (call == BranchCall.RowLocks)
            return Running.RowLocksAsync();
        if (call == BranchCall.Find)
            return Running.FindAsync(BranchWire.ReadTable(ref reader), reader.ReadNumbers());
        uint space = reader.ReadUInt32();
        if (call == BranchCall.Take)
            return Running.TakeAsync(space, body[reader.Position..]);
        uint index = reader.ReadUInt32();
        bool descending = reader.ReadBoolean();
        var range = new KeyRange(reader.ReadBinary().ToArray(), reader.ReadBoolean(), reader.ReadBinary().ToArray(), reader.ReadBoolean());
        return Running.ScanAsync(space, index, range, descending);
    }

    private ValueTask<BranchAnswer> Write(BranchCall call, ReadOnlyMemory<byte> body)
    {
        var reader = new MsgPackReader(body.Span);
        if (call == BranchCall.Lock)
            return Running.LockAsync(
                reader.ReadUInt32(), asFound: reader.ReadBoolean(), mode: LockWire.ReadMode(ref reader), primaryKey: body[reader.Position..]);
        if (call == BranchCall.LockAll)
            return Running.LockAllAsync(
                reader.ReadUInt32(), mode: LockWire.ReadMode(ref reader), purpose: LockWire.ReadPurpose(ref reader),
                primaryKeys: body[reader.Position..]);
        if (call == BranchCall.UpsertAll)
            return Running.UpsertAllAsync(reader.ReadUInt32(), rule: LockWire.ReadRule(ref reader), tuples: body[reader.Position..]);
        var write = (BranchWrite)reader.ReadInt64();
        uint space = reader.ReadUInt32();
        if (call == BranchCall.WriteAll)
            return Running.WriteAllAsync(write, space, body[reader.Position..]);
        int keyLength = reader.ReadBinary().Length;
        ReadOnlyMemory<byte> key = body.Slice(reader.Position - keyLength, keyLength);
        int length = reader.ReadBinary().Length;
        return Running.WriteAsync(write, space, key, body.Slice(reader.Position - length, length));
    }

    private static (ReadScope Scope, long Cut) ViewOf(MsgPackReader view)
    {
        view.Skip();
        return (view.AtEnd ? default : new ReadScope(view.ReadUInt32(), (int)view.ReadInt64()), view.AtEnd ? NoCut.Gated : view.ReadInt64());
    }

    private async ValueTask LeaveAsync()
    {
        (problem, refusal) = (null, null);
        if (branch is { } over)
            await over.DisposeAsync().ConfigureAwait(false);
        branch = null;
    }
}
