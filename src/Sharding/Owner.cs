using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// One other replicaset as the coordinator deals with it. Thread-safe.
///
/// O1 When the end of a commit, or of a prepared branch, was not heard, the owner is in doubt: nobody gets a branch there, and no branch of before is used any more, until a fence has ended those. So no
/// call that was given up takes effect behind a later statement.
/// O2 Who needs a new branch at an owner that was lost a moment ago waits: mostly another member takes over in less time than a client needs to try again. Of one that stays away statements learn at once.
/// </summary>
internal sealed class Owner(string name, IOwners owners, CoordinatorEnvironment environment, CancellationToken life)
{
    /// <summary>Other readers do not wait longer for an owner.</summary>
    public static readonly TimeSpan AnswerTime = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500), LookPause = TimeSpan.FromMilliseconds(20);

    private readonly TimeProvider time = environment.Time;
    private readonly Lock gate = new();
    private long epoch = 1;
    private long awaySince;
    private bool isInDoubt = true;
    private bool isRestoring;
    private volatile Task answering = Task.CompletedTask;
    private Task fencing = Task.CompletedTask, probing = Task.CompletedTask;

    /// <summary>When an attempt to reach it last failed slowly, as when its machine has lost its power; 0 after any other end.</summary>
    private long vanishedAt;

    public string Name => name;

    private bool HasVanished => Volatile.Read(ref vanishedAt) is not 0 and var at && time.GetElapsedTime(at) < BranchWire.Silence * 2;

    /// <summary>Completes when no call that <see cref="FallSilent"/> was told of is on its way. It never fails.</summary>
    public Task Answering => answering;

    /// <summary>Grows whenever the owner falls in doubt: branches of earlier epochs are over.</summary>
    public long Epoch => Volatile.Read(ref epoch);

    /// <summary>The error of a statement that needs an owner that is away.</summary>
    public static DbException Away(string name, Exception? cause) => new(
        SqlStates.ConnectionFailure, $"replicaset {name} cannot be reached{(cause is null ? "" : ": " + cause.Message)}",
        hint: "run the transaction again; the replicaset may have a new primary, or be waiting for one", cause: cause);

    /// <summary>Begins a branch, behind the fence that is due.</summary>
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

            await (HasVanished ? RequireBackAsync(cancel) : default).ConfigureAwait(false);
            long began = time.GetTimestamp();
            try
            {
                Place place = await TryBeginAsync(isolation, cancel).ConfigureAwait(false);
                Volatile.Write(ref awaySince, 0);
                return place;
            }
            catch (DbException away) when (away.SqlState == SqlStates.ConnectionFailure)
            {
                if (!IsExpectedBack())
                {
                    NoteFailure(began);
                    throw;
                }

                using var pause = new PeriodicTimer(LookPause, time);
                await pause.WaitForNextTickAsync(cancel).ConfigureAwait(false);
            }
        }
    }

    /// <summary>O2. The callers share one attempt to reach the owner, and wait for it briefly. They may hold locks.</summary>
    private async ValueTask RequireBackAsync(CancellationToken cancel)
    {
        Task attempt;
        lock (gate)
            attempt = probing = probing.IsCompleted ? Timing.QuietAsync(ProbeAsync()) : probing;
        await attempt.WaitAsync(AnswerTime, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        if (HasVanished)
            throw Away(name, null);
    }

    private async Task ProbeAsync()
    {
        await PoolThread.Anew;
        long began = time.GetTimestamp();
        try
        {
            Place place = await TryBeginAsync(IsolationLevel.ReadCommitted, life).ConfigureAwait(false);
            Volatile.Write(ref vanishedAt, 0);
            await place.RollbackAsync().ConfigureAwait(false);
        }
        catch (DbException)
        {
            NoteFailure(began);
        }
    }

    private void NoteFailure(long began) =>
        Volatile.Write(ref vanishedAt, time.GetElapsedTime(began) > RetryPause ? time.GetTimestamp() : 0);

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

    /// <summary>A call has taken too long for others to wait. Readers that need this owner wait for its end before they ask for a moment.</summary>
    public void FallSilent(Task call)
    {
        lock (gate)
            answering = Timing.QuietAsync(Task.WhenAll(answering, call));
    }

    /// <summary>A branch was lost whose end matters (O1). Goes on fencing it until that is done.</summary>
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

    /// <summary>Fences what is there, in the background, until it is done: nobody else may need this owner for long.</summary>
    public void Restore()
    {
        lock (gate)
        {
            if (isRestoring)
                return;
            isRestoring = true;
        }
        _ = Supervision.RunAsync($"reaching replicaset {name}", RestoreAsync, time, environment.Log, life);
    }

    /// <summary>Completes when the owner is not in doubt. 08006 when the fence that is due fails.</summary>
    public async ValueTask TrustAsync(CancellationToken cancel)
    {
        while (true)
        {
            Task attempt;
            lock (gate)
            {
                if (!isInDoubt)
                    return;
                attempt = fencing = fencing.IsCompleted ? FenceAsync(epoch) : fencing;
            }
            await attempt.WaitAsync(cancel).ConfigureAwait(false);
        }
    }

    private async Task FenceAsync(long at)
    {
        await PoolThread.Anew;
        try
        {
            await owners.FenceAsync(name, life).ConfigureAwait(false);
        }
        catch (Exception lost) when (lost is PeerException or OperationCanceledException)
        {
            throw Away(name, lost);
        }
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
                    // a new replicaset of this name begins with a fence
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
