using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>The state of a <see cref="Place"/> at a savepoint.</summary>
/// <param name="Savepoint">The branch's number for it.</param>
internal sealed record PlaceMark(Task<int> Savepoint, int Writes, bool KeepsLocks)
{
    public static PlaceMark Start { get; } = new(Task.FromResult(0), 0, false);
}

/// <summary>
/// One transaction's branch at one owner. Calls are made in the order in which they are asked for, each behind the end of the one before, whoever waits for it. Used by one thread.
/// </summary>
internal sealed class Place(Owner owner, IBranch branch, long epoch)
{
    /// <summary>Stands for the tables that an adopted part has written, which are not known.</summary>
    private const uint AnySpace = 0;

    private readonly long epoch = epoch;
    private readonly HashSet<uint> written = [];
    private readonly Stack<(int Statement, bool HasView, int WritesBefore)> suspended = [];
    private Task last = Task.CompletedTask;
    private DbException? failure;
    private int writesBefore;
    private bool isPrepared;

    /// <summary>The last calls, if they take more writes. A statement never deletes a row that it updates, so their order is free.</summary>
    private (WriteQueue? Updates, WriteQueue? Others) queued;

    /// <summary>The savepoint at which the branch stands; null when it may have changed since.</summary>
    private PlaceMark? marked = PlaceMark.Start;

    public Owner Owner => owner;

    public long Epoch => epoch;

    /// <summary>The branch is gone, or may be: nothing of it will be committed unless it was prepared.</summary>
    public bool IsLost => Volatile.Read(ref failure) is not null || owner.Epoch != epoch;

    /// <summary>The statement that runs here; 0 for none.</summary>
    public int Statement { get; private set; }

    /// <summary>The running statement may read here. It is set for a part of a direct block, which may keep its view.</summary>
    public bool HasView { get; set; }

    /// <summary>A statement has read, locked or written here.</summary>
    public bool IsUsed { get; set; }

    /// <summary>See <see cref="LockHolders"/>; 0 for none.</summary>
    public long Ticket { get; set; }

    /// <summary>The transaction relies on a row lock that only this branch holds.</summary>
    public bool KeepsLocks { get; private set; }

    /// <summary>The transaction cannot commit without this branch.</summary>
    public bool IsNeeded => Writes > 0 || KeepsLocks;

    /// <summary>Writes that were not taken back.</summary>
    public int Writes { get; private set; }

    /// <summary>Makes a call; what it gives must be copied within it (B3).</summary>
    public Task<T> AskAsync<T>(Func<IBranch, ValueTask<T>> call)
    {
        queued = default;
        Task<T> task = NextAsync(last, call);
        last = task;
        return task;
    }

    /// <summary>As the other, for a call that gives nothing.</summary>
    public Task<bool> AskAsync(Func<IBranch, ValueTask> call) => AskAsync(async branch =>
    {
        await call(branch).ConfigureAwait(false);
        return true;
    });

    /// <summary>Sends an update or a delete, with earlier ones if these are still waiting. Returns the call if it is a new one.</summary>
    /// <param name="keepsOrder">An update may take a unique key that a delete frees, so neither may overtake the other.</param>
    public Task<BranchAnswer>? Queue(BranchWrite write, uint spaceId, ReadOnlySpan<byte> key, ReadOnlySpan<byte> tuple, bool keepsOrder)
    {
        (WriteQueue? updates, WriteQueue? others) = queued;
        if ((write == BranchWrite.Update ? updates : others)?.TryAdd(write, spaceId, key, tuple) == true)
            return null;
        var next = new WriteQueue(write, spaceId);
        next.TryAdd(write, spaceId, key, tuple);
        Task<BranchAnswer> call = AskAsync(next.SendAsync);
        queued = write == BranchWrite.Update ? (next, keepsOrder ? null : others) : (keepsOrder ? null : updates, next);
        return call;
    }

    /// <summary>As <see cref="AskAsync"/>, and copies the answer's rows.</summary>
    public Task<BranchAnswer> AnswerAsync(Func<IBranch, ValueTask<BranchAnswer>> call) => AskAsync(async branch =>
    {
        BranchAnswer answer = await call(branch).ConfigureAwait(false);
        return answer with { Tuple = answer.Tuple.ToArray() };
    });

    /// <summary>Makes a call whose end nobody waits for; if it fails, so does what follows.</summary>
    public void Send(Func<IBranch, ValueTask> call) => _ = AskAsync(async branch =>
    {
        try
        {
            await call(branch).ConfigureAwait(false);
            return true;
        }
        catch (DbException failed)
        {
            Volatile.Write(ref failure, failed);
            throw;
        }
    });

    /// <summary>Begins a statement with a view. After false, the caller tries again before it reads.</summary>
    /// <param name="cut">The number of a cut, or one of <see cref="NoCut"/>.</param>
    public Task<bool> OpenViewAsync(int statement, long cut, ReadScope scope, CancellationToken cancel)
    {
        Begin(statement, hasView: true);
        return cut == NoCut.Gated ? AskAsync(branch => branch.BeginStatementAsync(opensView: true, cancel, scope)) : AskAsync(branch => branch.TryBeginStatementAsync(cut, scope, cancel));
    }

    /// <summary>Gives a new branch the view of a confirmed cut for its life. The branch is lost if it gets none.</summary>
    public void OpenSnapshot(long cut)
    {
        HasView = true;
        Send(async branch =>
        {
            if (!await branch.TryBeginStatementAsync(cut, default, CancellationToken.None).ConfigureAwait(false))
                throw Owner.Away(owner.Name, null);
        });
    }

    /// <summary>Begins a statement.</summary>
    /// <param name="keepsView">The transaction has one for its life.</param>
    public void BeginStatement(int statement, bool keepsView, CancellationToken cancel)
    {
        Begin(statement, keepsView && HasView);
        Send(branch => branch.BeginStatementAsync(opensView: false, cancel));
    }

    public void EndStatement(bool takesBack)
    {
        if (takesBack && Writes != writesBefore)
            (Writes, marked) = (writesBefore, null);
        Statement = 0;
        Send(branch => branch.EndStatementAsync(takesBack));
    }

    public void Suspend()
    {
        suspended.Push((Statement, HasView, writesBefore));
        Statement = 0;
        Send(branch => branch.SuspendAsync());
    }

    public void Resume()
    {
        (Statement, HasView, writesBefore) = suspended.Pop();
        Send(branch => branch.ResumeAsync());
    }

    public void CountWrites(uint spaceId, int count)
    {
        (Writes, marked) = (Writes + count, null);
        written.Add(spaceId);
    }

    /// <summary>False when the branch certainly has no write of a table.</summary>
    public bool MayHaveWritten(uint spaceId) => Writes > 0 && (written.Contains(spaceId) || written.Contains(AnySpace));

    /// <summary>Takes the state that an adopted branch has had at one of its savepoints, or has now for null.</summary>
    public void Assume(int writes, int? savepoint)
    {
        (Writes, marked) = (writes, savepoint is { } number ? new PlaceMark(Task.FromResult(number), writes, KeepsLocks: false) : null);
        written.Add(AnySpace);
    }

    /// <summary>Call this before a request that may take a lock.</summary>
    public void ExpectLocks() => marked = null;

    /// <summary>A row was locked here. Without a ticket the home holds that lock too.</summary>
    public void NoteLocked()
    {
#if PLANTED_BUGS
        if (!PlantedBugs.CommitsWithLostLocks)
#endif
        KeepsLocks = Ticket != 0;
    }

    /// <summary>Returns the same mark as long as nothing changes.</summary>
    public PlaceMark Savepoint() => marked ??= new PlaceMark(AskAsync(branch => branch.SavepointAsync()), Writes, KeepsLocks);

    public bool StandsAt(PlaceMark mark) => ReferenceEquals(marked, mark);

    /// <summary>Also tells the branch its present <see cref="Ticket"/>.</summary>
    public void RollbackTo(PlaceMark mark)
    {
        (Writes, KeepsLocks, writesBefore) = (mark.Writes, mark.KeepsLocks, Math.Min(writesBefore, mark.Writes));
        marked = suspended.Count == 0 ? mark : null; // the locks stay while a statement is suspended
        long ticket = Ticket;
        Send(async branch => await branch.RollbackToAsync(await mark.Savepoint.ConfigureAwait(false), ticket).ConfigureAwait(false));
    }

    /// <summary>From the beginning of this call on the branch may be prepared, and is no longer ended by <see cref="RollbackAsync"/>.</summary>
    public Task PrepareAsync(PartPromise promise)
    {
        isPrepared = true;
        return AskAsync(branch => branch.PrepareAsync(Writes > 0 ? promise : new PartPromise(promise.Id)));
    }

    /// <summary>Ends a prepared branch without a trace. If the owner does not hear of it, the part asks the home.</summary>
    public async Task RollbackPreparedAsync()
    {
        try
        {
            await AskAsync(static branch => branch.RollbackAsync()).ConfigureAwait(false);
        }
        catch (DbException)
        {
            owner.Doubt(epoch);
        }
    }

    /// <summary>Ends the branch without a trace, unless it is over or prepared, and lets it go, behind the end of what was asked for.</summary>
    public async Task RollbackAsync()
    {
        if (!isPrepared)
            _ = AskAsync(static branch => branch.RollbackAsync());
        await last.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await branch.DisposeAsync().ConfigureAwait(false);
        }
        catch (Exception lost) when (lost is PeerException or DbException)
        {
            // it is gone already
        }
    }

    private void Begin(int statement, bool hasView)
    {
        Statement = statement;
        HasView = hasView;
        writesBefore = Writes;
    }

    private async Task<T> NextAsync<T>(Task before, Func<IBranch, ValueTask<T>> call)
    {
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Volatile.Read(ref failure) is { } failed)
            throw failed;
        if (owner.Epoch != epoch)
            throw Owner.Away(owner.Name, null);
        try
        {
            return await call(branch).ConfigureAwait(false);
        }
        catch (PeerException lost)
        {
            DbException away = Owner.Away(owner.Name, lost);
            Volatile.Write(ref failure, away);
            throw away;
        }
    }
}
