using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Replication;

/// <summary>
/// The data path of one instance (<see cref="IReplicationNode"/>; invariants R1-R9 stand in docs/internals/replication.md).
///
/// M1 Transitions (reigns, fences, hand-overs, the end) happen one after another.
/// M2 Shared rows are written by sessions only while this is primary, and applied from a stream only while it follows: the database refuses sessions
///    (40001) at all other times, and <see cref="Apply"/> refuses terms below the promise.
/// M3 The database's gate is set as long as the node lives; only <see cref="PrimaryReign"/> and <see cref="TakeCommit"/> advance it.
/// M4 A term begins with its row. When that row could not be written, writes are refused until it can.
/// M5 When <see cref="DisposeAsync"/> has ended, nothing here touches the database any more: the host frees its memory next.
/// </summary>
public sealed partial class ReplicationNode : IReplicationNode, ILogListener
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>The paces of an idle node: one that sends heartbeats to followers, and one that only watches its disk.</summary>
    private static readonly TimeSpan FeedingPace = TimeSpan.FromMilliseconds(250), WatchingPace = TimeSpan.FromSeconds(1);

    private readonly Lock sync = new();
    private readonly SemaphoreSlim transition = new(1);
    private readonly Lock applying = new();
    private readonly Database database;
    private readonly PromiseFile promise;
    private readonly ReplicationOptions options;
    private readonly IPeerNetwork network;
    private readonly IReignAuthority authority;
    private readonly ReplicationEnvironment environment;
    private readonly TaskCompletionSource<CopyNeed> copyNeeded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource disposing = new();
    private readonly Signal negotiation = new();
    private readonly Ticker ticker;
    private readonly Task negotiating;

    private volatile PrimaryReign? primary;
    private volatile PrimaryFollower? follower;
    private volatile Reign? reign;
    private volatile string? problem;
    private volatile Reign? pending;
    private long pendingAt;
    private ReplicationRole role = ReplicationRole.Waiting;
    private long barred;
    private long knownCommit;
    private long reignLsn;
    private bool reignIsLost;
    private int handOvers;
    private long handedOverAt;
    private bool isDisposed;
    private readonly CallsInProgress uses = new();
    private StrongBox<ReplicaPosition> lastPosition = new();
    private long seenTerm;
    private int isLooking;
    private (ReplicationRole Role, bool IsCutOff, long CatalogChanges) announced;

    /// <param name="database">Open; stays the host's. From here on it takes no shared writes until a reign makes this instance primary.</param>
    /// <param name="promise">The promise kept in the database's directory.</param>
    public ReplicationNode(Database database, PromiseFile promise, ReplicationOptions options, IPeerNetwork network, IReignAuthority authority, ReplicationEnvironment environment)
    {
        this.database = database;
        this.promise = promise;
        this.options = options;
        this.network = network;
        this.authority = authority;
        this.environment = environment;
        Questions = new Questions(environment.Time);
        Disk = new DiskWatch(TryDisk, new SyncWatch(AwaitedSync, environment.Time), environment.Time);
        ticker = new Ticker(Disk.Tick, Tick, environment.Time);
        barred = promise.Term;
        seenTerm = ReadPosition().Term;
        database.RefuseSharedWrites(NotPrimary);
        database.SetCommitGate(database.LogLsn);
        database.SetLogListener(this);
        database.PinLog(() => primary?.NeededAfter);
        database.SetReplicaWait(options.IsAsync ? WaitForReplicasAsync : null);
        ticker.Start();
        negotiating = Task.Run(NegotiateAsync);
    }

    public ReplicationRole Role
    {
        get
        {
            lock (sync)
                return role;
        }
    }

    /// <remarks>Without the row of its reign nothing tells which rows of before are committed: whoever reads waits for that row.</remarks>
    public AnswerRule Answers => primary is { } present && !Volatile.Read(ref reignIsLost) ? present.Answers : AnswerRule.Never;

    public long PrimaryTerm => primary?.Term ?? 0;

    public Reign? Reign => primary?.Reign ?? reign;

    public ReplicaPosition Position
    {
        get
        {
            if (!uses.TryEnter())
                return lastPosition.Value;
            try
            {
                return ReadPosition();
            }
            finally
            {
                uses.Exit();
            }
        }
    }

    /// <remarks>Terms only rise with reigns: once the log has reached that of the present one, nothing needs to be read.</remarks>
    public ReplicaPosition LastPosition
    {
        get
        {
            long term = Volatile.Read(ref seenTerm);
            if (term != (Reign?.Term ?? 0) && Interlocked.Exchange(ref isLooking, 1) == 0)
                _ = Task.Run(LookAtTerm);
            return uses.TryEnter() ? new ReplicaPosition(term, SyncedAndLeave()) : lastPosition.Value;
        }
    }

    public long CommitLsn => primary?.CommitLsn ?? Volatile.Read(ref knownCommit);

    public IReadOnlyList<ReplicaProgress> Progress => primary?.Progress ?? [];

    public string? Problem => problem ?? Disk.Problem ?? catalogProblem ?? follower?.Problem;

    public Task<CopyNeed> CopyNeeded => copyNeeded.Task;

    /// <summary>On a replica: completes when everything that was acknowledged before the call is here. 08006 when the primary does not say in time.</summary>
    public ValueTask WaitCurrentAsync(CancellationToken cancel) => Questions.WaitAsync(cancel);

    internal Questions Questions { get; }

    /// <summary>A hand-over waits for the replicas, or has ended and waits for the next term. Several may overlap.</summary>
    public bool HandsOver => Volatile.Read(ref handOvers) > 0 || Volatile.Read(ref handedOverAt) != 0;

    /// <inheritdoc/>
    public long PromisedTerm => promise.Term;

    public Task ApplyReignAsync(Reign newer, CancellationToken cancel) => ApplyReignAsync(newer, isAnswer: false, cancel);

    private async Task ApplyReignAsync(Reign newer, bool isAnswer, CancellationToken cancel)
    {
        await transition.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            pending = null;
            if (Role is ReplicationRole.Stopped or ReplicationRole.NeedsCopy || !newer.IsNews(Reign, isAnswer))
                return;
            if (newer.Term < promise.Term)
                Strand(newer);
            else if (newer.Primary != options.Name)
                await FollowAsync(newer).ConfigureAwait(false);
            else if (primary is { } present && present.Term == newer.Term && Role == ReplicationRole.Primary)
                Continue(present, newer);
            else
                await LeadAsync(newer, cancel).ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            // the promise could not be kept: the tick tries again, as long as nothing newer has come
            Disk.Refused();
            pending = newer;
            pendingAt = environment.Time.GetTimestamp();
            problem = $"cannot follow primary {newer.Primary}: {failure.Message}";
            throw;
        }
        finally
        {
            ticker.Stir();
            transition.Release();
        }
    }

    public async Task<ReplicaPosition> FenceAsync(long term, CancellationToken cancel)
    {
        await transition.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            if (Role is ReplicationRole.Stopped or ReplicationRole.NeedsCopy)
                throw new PeerException(PeerFailure.Refused, $"{options.Name} cannot be promoted: it is {Role}");
            if (term < promise.Term)
                throw new PeerException(PeerFailure.Refused, $"{options.Name} has promised term {promise.Term}, and refuses the lower term {term}");
            if (reign?.Term == term && Role is ReplicationRole.Primary or ReplicationRole.Following)
                return Position; // a late repetition: that election is over
            // first: when it cannot be kept (a full disk), nothing has happened; when what follows is broken off, the governor sees a promise that nobody has met
#if PLANTED_BUGS
            if (!PlantedBugs.ForgetsPromise)
#endif
            promise.Raise(term);
            Bar(term);
            primary?.Freeze();
            database.RefuseSharedWrites(NotPrimary);
            SetRole(ReplicationRole.Fenced);
            await StopFollowingAsync().ConfigureAwait(false);
            await SettleAsync(cancel).ConfigureAwait(false);
            return Position;
        }
        finally
        {
            transition.Release();
        }
    }

    public async Task<ReplicaPosition> HandOverAsync(CancellationToken cancel)
    {
        if (primary is not { } present || Role != ReplicationRole.Primary || !uses.TryEnter())
            throw new PeerException(PeerFailure.Refused, $"{options.Name} is not primary");
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancel, disposing.Token);
        Interlocked.Increment(ref handOvers);
        ticker.Stir();
        try
        {
            database.RefuseSharedWrites(HandingOver);
            // whoever goes on has it then; that it may be acknowledged is not needed: a set that is too small for that may be so because members wait for the next term
            await present.WaitHeldAsync(database.LogLsn, end.Token).ConfigureAwait(false);
            Volatile.Write(ref handedOverAt, environment.Time.GetTimestamp());
            return ReadPosition();
        }
        finally
        {
            Interlocked.Decrement(ref handOvers);
            if (!HandsOver && primary is { } latest)
                SetWritable(latest);
            uses.Exit();
        }
    }

    /// <summary>Gives up the rows of a replica, so that they are copied again. False unless it follows the primary of that term.</summary>
    /// <param name="distrust">Records the decision on disk, so that a restart does not use these rows either.</param>
    public async Task<bool> DiscardRowsAsync(long term, string reason, Action distrust, CancellationToken cancel)
    {
        await transition.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            if (Role != ReplicationRole.Following || reign?.Term != term)
            {
                return false;
            }

            distrust();
            NeedCopy(new CopyNeed(CopyReason.Diverged, reason));
            return true;
        }
        finally
        {
            transition.Release();
        }
    }

    public void LeaseBegan() => primary?.Tick();

    public async ValueTask DisposeAsync()
    {
        await disposing.CancelAsync().ConfigureAwait(false);
        await transition.WaitAsync().ConfigureAwait(false);
        try
        {
            if (isDisposed)
                return;
            isDisposed = true;
            SetRole(ReplicationRole.Stopped);
            await ticker.DisposeAsync().ConfigureAwait(false);
            await negotiating.ConfigureAwait(false);
            await StopFollowingAsync().ConfigureAwait(false);
            database.RefuseSharedWrites(NotPrimary);
            database.SetLogListener(null);
            database.PinLog(static () => null);
            primary?.Dispose();
            lastPosition = new StrongBox<ReplicaPosition>(ReadPosition());
            await uses.CloseAsync().ConfigureAwait(false);
            database.FailUnacknowledged("the instance is being stopped");
        }
        finally
        {
            transition.Release();
        }
    }

    private async Task WaitForReplicasAsync(CancellationToken cancel)
    {
        Task held = primary?.WaitReliedOnAsync(database.SyncedLogLsn, cancel) ?? Task.FromCanceled(new CancellationToken(canceled: true));
        await held.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        if (!held.IsCompletedSuccessfully)
            throw new DbException(SqlStates.StatementCompletionUnknown, "it is not known whether the replicas have the commit: this instance has lost its term or its lease");
    }

    /// <summary>A number about 1, so that members do not come back all at once.</summary>
    internal double Jitter()
    {
        lock (environment.Random)
            return 0.75 + (environment.Random.NextDouble() / 2);
    }

    /// <summary>The position cannot be continued.</summary>
    internal void NeedCopy(CopyNeed need)
    {
        environment.Log.LogWarning("{Name} needs a new copy of the rows: {Reason}", options.Name, need.Text);
        problem = need.Text;
        SetRole(ReplicationRole.NeedsCopy);

        // Nothing will confirm these rows any more, and the host waits for their readers before it takes the copy.
        database.FailUnacknowledged("the rows of this instance are being copied again");
        copyNeeded.TrySetResult(need);
    }

    /// <summary>Waits until all that is applied is synced, or was taken back.</summary>
    internal async Task SettleAsync(CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                await database.WaitSyncedAsync(database.AppliedLsn, cancel).ConfigureAwait(false);
                return;
            }
            catch (DbException takenBack) when (takenBack.SqlState is SqlStates.DiskFull or SqlStates.IoError)
            {
                // what was taken back is not applied any more: the next round waits for what is left
                await environment.Time.WaitAsync(Ticker.Quick, cancel).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Applies shipped rows of a term (M2).</summary>
    internal void Apply(long term, ReadOnlyMemory<byte> rows, long afterLsn, long lastLsn)
    {
        lock (applying)
        {
#if PLANTED_BUGS
            if (!PlantedBugs.SkipsTermCheck)
#endif
            if (term < Volatile.Read(ref barred))
                throw new InvalidDataException($"received rows of term {term} after promising term {barred}");
            database.ApplyShipped(rows, afterLsn);
            if (database.LogLsn != lastLsn)
                throw new InvalidDataException($"rows up to LSN {lastLsn} were announced, but the log reached LSN {database.LogLsn}");
        }
    }

    /// <summary>The primary of a term says what is committed: in async mode also what is nowhere else, and may be lost with it.</summary>
    internal void TakeCommit(long term, long lsn)
    {
        lock (applying)
        {
            if (options.IsAsync)
                lsn = Math.Min(lsn, database.LogLsn);
            if (term < Volatile.Read(ref barred) || lsn <= knownCommit)
                return;
            Volatile.Write(ref knownCommit, lsn);
            database.ReleaseCommitsUpTo(lsn);
        }
    }

    /// <summary>After <c>picodata recover</c>, a new term can lack committed rows, and gives their LSNs to others.</summary>
    private void ForgetCommitsBeyondLog()
    {
        lock (applying)
        {
            if (knownCommit <= database.LogLsn)
                return;
            Volatile.Write(ref knownCommit, database.LogLsn);
            database.SetCommitGate(knownCommit);
        }
    }

    private static DbException NotPrimary() =>
        new(SqlStates.SerializationFailure, "this instance is not the primary of its replicaset", hint: "connect to the primary, or try again: a failover may be in progress");

    private static DbException HandingOver() =>
        new(SqlStates.SerializationFailure, "this instance is handing the primary role over to another instance", hint: "run the transaction again");

    private long SyncedAndLeave()
    {
        long lsn = database.SyncedLogLsn;
        uses.Exit();
        return lsn;
    }

    private void LookAtTerm()
    {
        try
        {
            Volatile.Write(ref seenTerm, Position.Term);
        }
        finally
        {
            Volatile.Write(ref isLooking, 0);
        }
    }

    private ReplicaPosition ReadPosition()
    {
        IReadOnlyList<ReignRow> reigns = database.Reigns();
        return new ReplicaPosition(reigns.Count > 0 ? reigns[^1].Term : 0, database.SyncedLogLsn);
    }

    private void SetRole(ReplicationRole newRole)
    {
        lock (sync)
        {
            if (role != ReplicationRole.Stopped)
                role = newRole;
        }
        ticker.Stir();
    }

    /// <summary>A promise from before a restart is above all terms there are: only a new election frees this member of it.</summary>
    private void Strand(Reign lower)
    {
        if (Role != ReplicationRole.Waiting)
            return;
        SetRole(ReplicationRole.Fenced);
        problem = $"has promised term {promise.Term}, but the current term is {lower.Term}";
    }

    /// <summary>From here on no row of a lower term is applied.</summary>
    private void Bar(long term)
    {
        lock (applying)
            Volatile.Write(ref barred, Math.Max(barred, term));
    }

    private async Task StopFollowingAsync()
    {
        if (follower is not { } present)
            return;
        await present.StopAsync().ConfigureAwait(false);
        follower = null;
        present.Dispose();
    }
}
