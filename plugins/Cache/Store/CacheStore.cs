using System.Data;
using Microsoft.Extensions.Logging;
using Picodata.Plugins;

namespace Picodata.Cache;

/// <summary>
/// Runs requests against the tables. The plugin keeps no data of its own, so all instances give the same answers. Thread-safe.
///
/// 1. A batch is one transaction, and its replies are sent after the commit.
/// 2. A batch is repeated only when it is known that nothing was committed.
/// 3. Readers have their own batchers, so they never wait for a writer's sync.
/// 4. A batch that meets a lasting lock or an absent replicaset is repeated apart, so that requests for other keys go on.
/// </summary>
internal sealed class CacheStore
{
    private const string OutcomeUnknown = "40003", OutOfMemory = "53200", LockTimeout = "55P03";

    /// <summary>Longer than a failover.</summary>
    private static readonly TimeSpan RetryLimit = TimeSpan.FromSeconds(15);

    private readonly IDatabase database;
    private readonly TimeProvider time;
    private readonly ILogger log;
    private readonly Batcher keyReads, memberReads, writes, stalled;
    private long commands, batches;

    public CacheStore(IDatabase database, TimeProvider time, ILogger<CacheStore> log)
    {
        (this.database, this.time, this.log) = (database, time, log);
        (keyReads, memberReads, writes) = (new Batcher(CompleteAsync), new Batcher(CompleteAsync), new Batcher(CompleteAsync));
        stalled = new Batcher(CompleteAsync);
    }

    public long Commands => Interlocked.Read(ref commands);

    public long Batches => Interlocked.Read(ref batches);

    /// <inheritdoc cref="Request.Done"/>
    public Task<Reply[]?> RunAsync(Request request)
    {
        (AccessOf(request) switch { Access.ReadKeys => keyReads, Access.ReadMembers => memberReads, _ => writes }).Add(request);
        return request.Done.Task;
    }

    private static Access AccessOf(Request request)
    {
        Access access = request.Watched is null && request.Calls is [var first, ..] ? first.Access : Access.ReadMembers;
        for (int i = 0; i < request.Calls.Count; i++)
        {
            access = Combine(access, request.Calls[i].Access);
        }

        return access;
    }

    private static Access Combine(Access left, Access right) =>
        left == right ? left : left <= Access.ReadMembers && right <= Access.ReadMembers ? Access.ReadMembers : Access.Write;

    private static async ValueTask<Reply[]?> RunCallsAsync(Request request, Keyspace space)
    {
        if (request.Watched?.Any(watched => space[watched.Key].Version != watched.Value) == true)
        {
            return null;
        }

        var replies = new Reply[request.Calls.Count];
        for (int i = 0; i < replies.Length; i++)
        {
            try
            {
                replies[i] = await request.Calls[i].RunAsync(space);
            }
            catch (CommandException refused)
            {
                replies[i] = Reply.Error(refused.Message);
            }
        }

        return replies;
    }

    private static bool IsStall(DatabaseException failed) => failed.SqlState is LockTimeout or "57P03" or ['0', '8', not 'P', ..];

    private static bool IsRefusal(DatabaseException failed) => !failed.IsTransient && failed.SqlState != OutcomeUnknown;

    /// <summary>A command that cannot run, such as one with too large a value, must not fail the others of its batch.</summary>
    private async Task CompleteAsync(List<Request> batch)
    {
        batch.RemoveAll(TryGiveUp);
        Reply[]?[] replies = [];
        try
        {
            replies = batch.Count == 0 ? [] : await RetryAsync(batch);
        }
        catch (DatabaseException failed) when (IsStall(failed) && batch is [_] or [{ Stall: null }, ..])
        {
            batch.ForEach(request => _ = PostponeAsync(request, failed, isAlone: batch.Count == 1));
        }
        catch (DatabaseException failed) when ((IsStall(failed) || IsRefusal(failed)) && batch.Count > 1)
        {
            await CompleteAsync(batch[..(batch.Count / 2)]);
            await CompleteAsync(batch[(batch.Count / 2)..]);
        }
        catch (DatabaseException failed) when (IsRefusal(failed) && batch is [{ Watched: null, Calls.Count: > 1 } pipeline])
        {
            _ = CompleteInHalvesAsync(pipeline);
        }
        catch (Exception failed)
        {
            Reply error = Reply.Error(Describe(failed));
            batch.ForEach(request => request.Fail(error));
        }

        for (int i = 0; i < replies.Length; i++)
        {
            batch[i].Done.SetResult(replies[i]);
        }
    }

    private async Task CompleteInHalvesAsync(Request pipeline)
    {
        int half = pipeline.Calls.Count / 2;
        Reply[]? first = await RunAsync(new Request([.. pipeline.Calls.Take(half)]));
        Reply[]? second = await RunAsync(new Request([.. pipeline.Calls.Skip(half)]));
        pipeline.Done.SetResult([.. first!, .. second!]);
    }

    private async Task PostponeAsync(Request request, DatabaseException cause, bool isAlone)
    {
        TimeSpan pause = TimeSpan.FromMilliseconds(request.Stall is null ? 0 : Random.Shared.Next(128));

        // The lock may be that of another request's key.
        long? now = isAlone || cause.SqlState != LockTimeout ? time.GetTimestamp() : null;
        request.Stall = (request.Stall?.Since ?? now, Reply.Error($"TRYAGAIN {cause.Message}"));
        await Task.Delay(pause, time);
        stalled.Add(request);
    }

    private bool TryGiveUp(Request request)
    {
        Reply? error = request.Abandoned.IsCancellationRequested ? Reply.Error("ERR the client has gone")
            : request.Stall is ({ } since, var last) && time.GetElapsedTime(since) >= RetryLimit ? last
            : null;
        if (error is not null)
        {
            request.Fail(error);
        }

        return error is not null;
    }

    private string Describe(Exception failure)
    {
        if (failure is not DatabaseException refused)
        {
            log.LogError(failure, "a batch of commands failed");
            return "ERR internal error: see the instance's log";
        }

        return refused.SqlState == OutOfMemory ? $"OOM command not allowed when used memory > 'maxmemory': {refused.Message}"
            : refused.SqlState == OutcomeUnknown ? $"ERR the command may or may not have been executed: {refused.Message}"
            : refused.IsTransient ? $"TRYAGAIN {refused.Message}"
            : $"ERR {refused.Message} (SQLSTATE {refused.SqlState})";
    }

    private async Task<Reply[]?[]> RetryAsync(List<Request> batch)
    {
        Access access = batch.Select(AccessOf).Aggregate(Combine);
        for ((long begun, int attempt) = (time.GetTimestamp(), 0); ; attempt++)
        {
            try
            {
                return await RunOnceAsync(batch, access);
            }
            catch (DatabaseException failed) when (access == Access.Overwrite && failed.SqlState == KeyRows.NotAString)
            {
                access = Access.Write;
            }
            catch (DatabaseException failed) when (time.GetElapsedTime(begun) < RetryLimit && !IsStall(failed) && (failed.IsTransient
                || failed.SqlState == KeyRows.CreatedMeanwhile || (failed.SqlState == OutcomeUnknown && access <= Access.ReadMembers)))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(Random.Shared.Next(1 << Math.Min(attempt, 7))), time);
            }
        }
    }

    private async Task<Reply[]?[]> RunOnceAsync(List<Request> batch, Access access)
    {
        await using ISqlTransaction? transaction = access switch
        {
            Access.ReadMembers => database.BeginTransaction(IsolationLevel.RepeatableRead, readOnly: true),
            Access.Write => database.BeginTransaction(),
            _ => null,
        };
        var space = new Keyspace((ISql?)transaction ?? database, access, time.GetUtcNow().ToUnixTimeMilliseconds());
        ILookup<bool, Call> isSweep = batch.SelectMany(request => request.Calls).ToLookup(call => call.Name == Expiry.Sweep.Name);
        await space.LoadAsync(
            isSweep[false].SelectMany(call => call.Keys).Concat(batch.SelectMany(request => request.Watched?.Keys ?? [])),
            isSweep[true].SelectMany(call => call.Keys));
        var replies = new Reply[]?[batch.Count];
        for (int i = 0; i < replies.Length; i++)
        {
            replies[i] = await RunCallsAsync(batch[i], space);
        }

        await space.SaveAsync();
        await (transaction?.CommitAsync() ?? Task.CompletedTask);
        Interlocked.Add(ref commands, batch.Sum(request => request.Calls.Count));
        Interlocked.Increment(ref batches);
        return replies;
    }
}
