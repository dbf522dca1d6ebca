using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// One other replicaset as the coordinator deals with it. Thread-safe.
///
/// O1 When the end of a commit, or of a prepared branch, was not heard, the owner is in doubt: nobody gets a branch there, and no branch of before is used any more, until a handshake has settled what is there. So what was
/// acknowledged is seen by every later statement, though the owner had not answered.
/// O2 Who needs a new branch at an owner that was lost a moment ago waits: mostly another member takes over in less time than a client needs to try again. Of one that stays away statements learn at once.
/// </summary>
internal sealed class Owner(string name, IOwners owners, Decisions decisions, CoordinatorEnvironment environment, CancellationToken life)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500), LookPause = TimeSpan.FromMilliseconds(20);

    private readonly TimeProvider time = environment.Time;
    private readonly Lock gate = new();
    private readonly List<Task> applying = [];
    private readonly TaskCompletionSource shaken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long epoch = 1;
    private long definitions = -1;
    private long awaySince;
    private bool isInDoubt = true;
    private bool isRestoring;
    private bool isSilent;
    private Task settling = Task.CompletedTask;

    public string Name => name;

    /// <summary>Completes behind the first handshake of this reign.</summary>
    public Task Shaken => shaken.Task;

    /// <summary>Grows whenever the owner falls in doubt: branches of earlier epochs are over.</summary>
    public long Epoch => Volatile.Read(ref epoch);

    /// <summary>The error of a statement that needs an owner that is away.</summary>
    public static DbException Away(string name, Exception? cause) => new(
        SqlStates.ConnectionFailure, $"replicaset {name} cannot be reached{(cause is null ? "" : ": " + cause.Message)}", hint: "run the transaction again when the replicaset has a primary", cause: cause);

    /// <summary>Begins a branch, behind the handshake that is due. Never called in the gate.</summary>
    public async ValueTask<Place> BeginAsync(IsolationLevel isolation, CancellationToken cancel)
    {
        while (true)
        {
            if (environment.FateOf(name) == ReplicasetFate.Lost)
            {
                throw new DbException(
                    SqlStates.ConnectionFailure, $"replicaset {name} is lost, and its buckets are not filled yet",
                    hint: $"`picodata settle {name}` fills them from a backup, or gives them up");
            }

            try
            {
                Place place = await TryBeginAsync(isolation, cancel).ConfigureAwait(false);
                Volatile.Write(ref awaySince, 0);
                return place;
            }
            catch (DbException away) when (away.SqlState == SqlStates.ConnectionFailure && IsExpectedBack())
            {
                using var pause = new PeriodicTimer(LookPause, time);
                await pause.WaitForNextTickAsync(cancel).ConfigureAwait(false);
            }
        }
    }

    private bool IsExpectedBack()
    {
        long now = time.GetTimestamp(), since = Interlocked.CompareExchange(ref awaySince, now, 0);
        return time.GetElapsedTime(since == 0 ? now : since, now) < environment.OwnerPatience;
    }

    private async ValueTask<Place> TryBeginAsync(IsolationLevel isolation, CancellationToken cancel)
    {
        await TrustAsync(cancel).ConfigureAwait(false);
        long at = Epoch;
        try
        {
            return new Place(this, await owners.BeginAsync(name, isolation, cancel).ConfigureAwait(false), at);
        }
        catch (PeerException lost)
        {
            throw Away(name, lost);
        }
    }

    /// <summary>Waits for what nobody shall wait for in the gate: that the owner answers, and has the home's definitions up to an LSN (S6).</summary>
    public async ValueTask CatchUpAsync(long lsn, ReadScope scope, CancellationToken cancel)
    {
        if (Volatile.Read(ref definitions) >= lsn && !Volatile.Read(ref isSilent))
            return;
        Place look = await BeginAsync(IsolationLevel.ReadCommitted, cancel).ConfigureAwait(false);
        try
        {
            await look.OpenViewAsync(statement: 1, cancel, scope).ConfigureAwait(false);
        }
        finally
        {
            _ = look.RollbackAsync();
        }
        Volatile.Write(ref isSilent, false);
        lock (gate)
            Volatile.Write(ref definitions, Math.Max(definitions, lsn));
    }

    /// <summary>It did not answer in the gate: who needs it next makes sure, outside, that it does.</summary>
    public void FallSilent() => Volatile.Write(ref isSilent, true);

    /// <summary>A branch was lost whose end matters (O1). Goes on settling it until that is done.</summary>
    /// <param name="of">The branch's epoch: of an older one this is known already.</param>
    public void Doubt(long of)
    {
        lock (gate)
        {
            if (epoch != of)
                return;
            Volatile.Write(ref epoch, of + 1);
            isInDoubt = true;
        }
        Restore();
    }

    /// <summary>Settles what is there, in the background, until it is done: nobody else may need this owner for long.</summary>
    public void Restore()
    {
        lock (gate)
        {
            if (isRestoring)
                return;
            isRestoring = true;
        }
        _ = RestoreAsync();
    }

    /// <summary>A commit is about to be applied here of which others may see a part elsewhere, or that has left the gate.</summary>
    /// <param name="end">Ends when it is applied, or the owner is in doubt.</param>
    public void Applying(Task end)
    {
        lock (gate)
        {
            applying.RemoveAll(task => task.IsCompleted);
            applying.Add(end);
        }
    }

    /// <summary>Something that <see cref="Applying"/> has told of is not applied yet. While views are opened that is so only when the owner takes long.</summary>
    public bool IsApplying
    {
        get
        {
            lock (gate)
                return applying.Exists(task => !task.IsCompleted);
        }
    }

    /// <summary>Completes when all that <see cref="Applying"/> has told of is applied.</summary>
    public Task AppliedAsync()
    {
        lock (gate)
        {
            applying.RemoveAll(task => task.IsCompleted);
            return applying.Count == 0 ? Task.CompletedTask : Task.WhenAll(applying.Select(EndOf));
        }
    }

    private static async Task EndOf(Task end) => await end.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async ValueTask TrustAsync(CancellationToken cancel)
    {
        while (true)
        {
            Task attempt;
            lock (gate)
            {
                if (!isInDoubt)
                    return;
                attempt = settling = settling.IsCompleted ? SettleAsync(epoch) : settling;
            }
            await attempt.WaitAsync(cancel).ConfigureAwait(false);
        }
    }

    private async Task SettleAsync(long at)
    {
        await PoolThread.Anew;
        try
        {
            await owners.SettleAsync(name, life).ConfigureAwait(false);
        }
        catch (Exception lost) when (lost is PeerException or OperationCanceledException)
        {
            throw Away(name, lost);
        }
        decisions.Settled(name, at);
        shaken.TrySetResult();
        lock (gate)
            isInDoubt = epoch != at;
    }

    private async Task RestoreAsync()
    {
        using var pause = new PeriodicTimer(RetryPause, time);
        try
        {
            while (true)
            {
                try
                {
                    await TrustAsync(life).ConfigureAwait(false);
                    lock (gate)
                    {
                        if (isInDoubt)
                            continue;
                        isRestoring = false;
                        return;
                    }
                }
                catch (DbException) when (environment.FateOf(name) == ReplicasetFate.Settled)
                {
                    // it will never ask; a new replicaset of this name begins with a handshake
                    decisions.Settled(name, long.MaxValue);
                    lock (gate)
                        isRestoring = false;
                    return;
                }
                catch (DbException)
                {
                    await pause.WaitForNextTickAsync(life).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // the reign is over: the next coordinator settles
        }
    }
}
