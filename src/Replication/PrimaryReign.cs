namespace Picodata.Replication;

/// <summary>A change of the in-sync set that the primary wants.</summary>
internal sealed record InSyncChange(string Member, bool Adds, string Reason);

/// <summary>One stream to a replica, as the reign sees it. Its calls wait for nothing.</summary>
internal interface IReplicaFeed
{
    /// <summary>Name of the replica.</summary>
    string Member { get; }

    /// <summary>There is something to ship, or to tell.</summary>
    void Nudge();

    /// <summary>A batch has been written. The caller holds no lock, and may be made to send a small one.</summary>
    void Ship() => Nudge();

    /// <summary>The commit index has moved.</summary>
    void TellCommit();

    /// <summary>Ends the stream.</summary>
    void End();
}

/// <summary>
/// One term of a primary: what each member has acknowledged, and what is committed therefore. Specification:
///
/// P1 Commit LSN = lowest of the own synced LSN and of what the other members of the in-sync set, and those proposed for it, have acknowledged; in async mode the
///    own alone. It never goes back. It does not move while acknowledgements are frozen (fenced, deposed), while the lease is gone, and while the
///    in-sync set is smaller than <c>min_in_sync</c>.
/// P2 The in-sync set is the catalog's (<see cref="Take"/>). A member that has nearly caught up is waited for, and is proposed only when it has everything that is
///    committed (<see cref="NextChange"/>): from the moment at which the catalog may have it in the set, it can be promoted. In async mode
///    it needs what was synced when it began to count, because another replicaset may rely on those rows.
///    One that was told to stop is not proposed: taking it out again would need the catalog, whose leader may be that very member.
/// P3 An acknowledgement counts only from a stream of this term; a member of the set that comes back with less than it had acknowledged has lost rows and
///    is proposed for removal. So is one that owes an acknowledgement for longer than the replication timeout, however often it has opened a new stream meanwhile.
///
/// Thread-safe. Lock order: here, then the database's log.
/// </summary>
internal sealed class PrimaryReign : IDisposable
{
    private readonly Lock sync = new();
    private readonly Action<long> release;
    private readonly ReplicationOptions options;
    private readonly TimeProvider time;
    private readonly Dictionary<string, ReplicaState> replicas = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource ended = new();
    private readonly List<Waiter> waiters = [];
    private readonly List<Signal> watchers = [];
    private volatile Reign reign;
    private long written;
    private long ownSynced;
    private long commit;
    private long held;
    private bool frozen;
    private bool hasStranger;
    private volatile AnswerRule answers = AnswerRule.WithLease;

    /// <param name="release">Lets go what waits for commits up to an LSN.</param>
    /// <param name="lsn">Where the own log ends, synced, before the reign's row.</param>
    /// <param name="commit">What is known to be committed.</param>
    public PrimaryReign(Reign reign, Action<long> release, ReplicationOptions options, TimeProvider time, long lsn, long commit)
    {
        this.reign = reign;
        Term = reign.Term;
        this.release = release;
        this.options = options;
        this.time = time;
        this.commit = commit;
        written = ownSynced = lsn;
        Ring = new BatchRing(options.RingBytes);
        Adopt();
        Judge();
    }

    /// <summary>Under which condition answers may go out; cheap.</summary>
    public AnswerRule Answers => answers;

    public long Term { get; }

    public Reign Reign => reign;

    public BatchRing Ring { get; }

    /// <summary>Cancelled when the term ends here.</summary>
    public CancellationToken Ended => ended.Token;

    public long CommitLsn => Volatile.Read(ref commit);

    /// <summary>The whole in-sync set has synced everything up to here, whether or not that may be acknowledged.</summary>
    public long HeldLsn => Volatile.Read(ref held);

    /// <summary>LSN of the newest row that is written to the own log.</summary>
    public long Written => Volatile.Read(ref written);

    /// <summary>True when the in-sync set is large enough for writes.</summary>
    public bool HasEnoughInSync => Reign.InSync.Count >= Reign.MinInSync;

    public IReadOnlyList<ReplicaProgress> Progress
    {
        get
        {
            lock (sync)
            {
                return [.. replicas.Values.Select(replica => new ReplicaProgress(
                    replica.Name, Math.Max(replica.Acknowledged, 0), replica.Feed is not null, replica.OwesSince == 0 ? TimeSpan.Zero : time.GetElapsedTime(replica.OwesSince)))];
            }
        }
    }

    /// <summary>What the replicas have at least, of those that are known; null when there are none. Logs behind it are kept for them.</summary>
    public long? NeededAfter
    {
        get
        {
            lock (sync)
            {
                long needed = replicas.Values.Where(replica => replica.Acknowledged >= 0).Select(replica => replica.Acknowledged).DefaultIfEmpty(long.MaxValue).Min();
                return needed == long.MaxValue ? null : needed;
            }
        }
    }

    /// <summary>A newer word of the catalog about the same term, maybe with other members only.</summary>
    public void Take(Reign newer)
    {
        lock (sync)
        {
            if (newer.Epoch < reign.Epoch)
                return;
            reign = newer;
            Adopt();
            Judge();
            MoveCommit();
        }
    }

    /// <summary>Nothing is acknowledged any more, and all streams end; what waits goes on waiting.</summary>
    public void Freeze()
    {
        lock (sync)
        {
            frozen = true;
            Judge();
            foreach (Waiter waiter in waiters)
                waiter.Done.TrySetCanceled();
            waiters.Clear();
        }
        ended.Cancel();
    }

    /// <summary>From the log thread: a batch is written, not yet synced.</summary>
    public void TakeWritten(long afterLsn, long lastLsn, ReadOnlySpan<byte> rows) => TakeWritten(afterLsn, lastLsn, rows, owned: default);

    /// <summary>The same for a large commit. When the ring does not get it, whoever needs it reads it from the files.</summary>
    public void TakeWrittenLarge(long afterLsn, long lastLsn, Func<ReadOnlyMemory<byte>> copy)
    {
        bool isWanted;
        lock (sync)
            isWanted = HasReaders;
        ReadOnlyMemory<byte> owned = default;
        try
        {
            owned = isWanted ? copy() : default;
        }
        catch (OutOfMemoryException)
        {
            // the commit is in the file already, and the log must go on
        }
        TakeWritten(afterLsn, lastLsn, rows: default, owned);
    }

    /// <summary>Under the lock.</summary>
    private bool HasReaders => (replicas.Count > 0 || watchers.Count > 0) && !frozen;

    private void TakeWritten(long afterLsn, long lastLsn, ReadOnlySpan<byte> rows, ReadOnlyMemory<byte> owned)
    {
        List<IReplicaFeed> feeds;
        lock (sync)
        {
            Volatile.Write(ref written, lastLsn);
            if (!HasReaders)
                return;
            if (!rows.IsEmpty)
                Ring.Add(afterLsn, lastLsn, rows);
            else if (!owned.IsEmpty)
                Ring.Add(new BatchRing.Batch(afterLsn, lastLsn, owned, rented: null));
            long now = time.GetTimestamp();
            feeds = [];
            foreach (ReplicaState replica in replicas.Values)
            {
                if (replica.OwesSince == 0)
                    replica.OwesSince = now;
                if (replica.Feed is { } feed)
                    feeds.Add(feed);
            }
        }
        feeds.ForEach(static feed => feed.Ship());
    }

    /// <summary>From the log thread: the own log is synced up to here.</summary>
    public void TakeSynced(long lsn)
    {
        lock (sync)
        {
            ownSynced = Math.Max(ownSynced, lsn);
            MoveCommit();
        }
    }

    /// <summary>A replica has synced everything up to here.</summary>
    public void TakeAcknowledged(IReplicaFeed feed, long lsn)
    {
        lock (sync)
        {
            if (!replicas.TryGetValue(feed.Member, out ReplicaState? replica) || replica.Feed != feed)
                return;
            if (lsn > replica.Acknowledged)
            {
                replica.Acknowledged = lsn;
                replica.OwesSince = time.GetTimestamp();
            }
            if (replica.Acknowledged >= written)
                replica.OwesSince = 0;
            MoveCommit();
        }
    }

    /// <summary>A replica has opened a stream at a position; an older stream of it ends. False when the catalog does not know it as a member.</summary>
    public bool Attach(IReplicaFeed feed, Guid instance, long lsn)
    {
        lock (sync)
        {
            if (!replicas.TryGetValue(feed.Member, out ReplicaState? replica) || replica.Uuid != instance || frozen)
                return false;
            replica.Feed?.End();
            replica.Feed = feed;
            if (lsn < replica.Acknowledged)
                replica.LostRows = reign.InSync.Contains(replica.Name);
            // a stream alone is no acknowledgement: whoever comes back again and again and syncs nothing (a full disk) owes on
            if (lsn >= written)
                replica.OwesSince = 0;
            else if (lsn > replica.Acknowledged || replica.OwesSince == 0)
                replica.OwesSince = time.GetTimestamp();
            replica.Acknowledged = lsn;
            replica.RoundTarget = -1;
            MoveCommit();
            return true;
        }
    }

    public void Detach(IReplicaFeed feed)
    {
        lock (sync)
        {
            if (replicas.TryGetValue(feed.Member, out ReplicaState? replica) && replica.Feed == feed)
            {
                replica.Feed = null;
                replica.DetachedAt = time.GetTimestamp();
            }
        }
    }

    /// <summary>Several times a second: heartbeats, and commits that waited for the lease.</summary>
    public void Tick()
    {
        lock (sync)
        {
            MoveCommit();
            foreach (ReplicaState replica in replicas.Values)
                replica.Feed?.Nudge();
            watchers.ForEach(static watcher => watcher.Set());
        }
    }

    /// <summary>No commit waits, and the in-sync set needs no change: a tick only sends heartbeats.</summary>
    public bool IsIdle
    {
        get
        {
            lock (sync)
                return commit >= written && replicas.Values.All(IsAtRest);
        }
    }

    /// <summary>It has replicas, or others read its log.</summary>
    public bool IsFollowed
    {
        get
        {
            lock (sync)
                return HasReaders;
        }
    }

    /// <summary>From here on the ring keeps batches for somebody who is no replica; woken by <see cref="Tick"/>.</summary>
    public void Watch(Signal watcher)
    {
        lock (sync)
            watchers.Add(watcher);
    }

    public void Unwatch(Signal watcher)
    {
        lock (sync)
            watchers.Remove(watcher);
    }

    /// <summary>
    /// The change of the in-sync set that is due, or null. A member that is about to be added counts from here on (P2), until the catalog has said
    /// that it is not in the set.
    /// </summary>
    public InSyncChange? NextChange()
    {
        lock (sync)
        {
            if (frozen)
                return null;
            foreach (ReplicaState replica in replicas.Values.Where(Counts))
            {
                if (ReasonToRemove(replica) is { } reason)
                {
#if PLANTED_BUGS
                    replica.IsLeaving |= PlantedBugs.RemovesWithoutCatalog;
#endif
                    return new InSyncChange(replica.Name, false, reason);
                }
            }
            foreach (ReplicaState replica in replicas.Values.Where(replica => !reign.InSync.Contains(replica.Name) && (replica.IsProposed || (!IsStopping(replica) && HasCaughtUp(replica)))))
            {
                if (!replica.IsProposed)
                {
                    (replica.IsProposed, replica.CountsAfter) = (true, ownSynced);
                    Judge();
                    MoveCommit();
                }
                if (replica.Acknowledged >= (options.IsAsync ? replica.CountsAfter : commit))
                    return new InSyncChange(replica.Name, true, "caught up");
#if PLANTED_BUGS
                if (PlantedBugs.AddsTooEarly)
                    return new InSyncChange(replica.Name, true, "caught up");
#endif
            }
            return null;
        }
    }

    /// <summary>The catalog has answered a proposal about a member: what holds is in the reign.</summary>
    public void Settle(string member)
    {
        lock (sync)
        {
            if (replicas.TryGetValue(member, out ReplicaState? replica))
                replica.IsProposed = replica.LostRows = false;
            Judge();
            MoveCommit();
        }
    }

    /// <summary>Completes when everything up to an LSN is committed; cancelled when the term ends first.</summary>
    public Task WaitCommittedAsync(long lsn, CancellationToken cancel) => WaitAsync(lsn, isCommit: true, cancel);

    /// <summary>Completes when the whole in-sync set holds everything up to an LSN, also when it is too small for commits, or the lease is over; cancelled when the term ends first.</summary>
    public Task WaitHeldAsync(long lsn, CancellationToken cancel) => WaitAsync(lsn, isCommit: false, cancel);

    /// <summary>As <see cref="WaitHeldAsync"/>, for a commit that holds locks meanwhile. A replica that is too slow for it leaves the set.</summary>
    public Task WaitReliedOnAsync(long lsn, CancellationToken cancel) => WaitAsync(lsn, isCommit: false, cancel, time.GetTimestamp());

    /// <summary>Cancels the calls of <see cref="WaitReliedOnAsync"/> that wait now.</summary>
    public void CancelReliedOn()
    {
        lock (sync)
        {
            foreach (Waiter waiter in waiters.Where(waiter => waiter.ReliedOnSince is not null))
                waiter.Done.TrySetCanceled();
            waiters.RemoveAll(waiter => waiter.ReliedOnSince is not null);
        }
    }

    private async Task WaitAsync(long lsn, bool isCommit, CancellationToken cancel, long? reliedOnSince = null)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (sync)
        {
            if ((isCommit ? commit : held) >= lsn)
                return;
            if (frozen)
                throw new OperationCanceledException("the term has ended");
            waiters.Add(new Waiter(lsn, isCommit, done, reliedOnSince));
        }
        await done.Task.WaitAsync(cancel).ConfigureAwait(false);
    }

    public void Dispose()
    {
        Freeze();
        Ring.Clear();
    }

    /// <summary>Members of the reign get a state, those that are gone lose it.</summary>
    private void Adopt()
    {
        foreach (ReplicaMember member in reign.Members.Where(member => member.Name != options.Name))
        {
            if (replicas.TryGetValue(member.Name, out ReplicaState? known) && known.Uuid == member.Uuid)
                continue;
            known?.Feed?.End();
            replicas[member.Name] = new ReplicaState(member.Name, member.Uuid) { DetachedAt = time.GetTimestamp(), OwesSince = time.GetTimestamp() };
        }
        foreach (ReplicaState gone in replicas.Values.Where(replica => !reign.Members.Any(member => member.Name == replica.Name)).ToList())
        {
            gone.Feed?.End();
            replicas.Remove(gone.Name);
        }
        hasStranger = reign.InSync.Any(name => name != options.Name && !replicas.ContainsKey(name));
    }

    /// <summary>
    /// Only members of the in-sync set are ever promoted, and only this primary's own proposals let others in: while it is alone in the set and has proposed
    /// nobody, nobody can take its place behind its back.
    /// </summary>
    private void Judge() => answers = frozen ? AnswerRule.Never
        : reign.InSync.Count == 1 && reign.InSync.Contains(options.Name) && !replicas.Values.Any(replica => replica.IsProposed) ? AnswerRule.Always
        : AnswerRule.WithLease;

    /// <summary>It is in sync and has all rows, or it is neither in sync nor about to be.</summary>
    private bool IsAtRest(ReplicaState replica) => reign.InSync.Contains(replica.Name)
        ? replica.Acknowledged >= written && !replica.LostRows
        : replica.Feed is null && !replica.IsProposed;

    private bool Counts(ReplicaState replica) => (reign.InSync.Contains(replica.Name) || replica.IsProposed) && !replica.IsLeaving;

    private void MoveCommit()
    {
        if (frozen)
            return;
        long everywhere = Lowest(), lowest = options.IsAsync ? ownSynced : everywhere;
        Volatile.Write(ref held, everywhere);
        bool moves = lowest > commit && HasEnoughInSync && options.MayAcknowledge();
        if (moves)
        {
            Volatile.Write(ref commit, lowest);
            release(lowest);
        }
        for (int i = waiters.Count - 1; i >= 0; i--)
        {
            if (waiters[i].Lsn <= (waiters[i].IsCommit ? commit : everywhere))
            {
                waiters[i].Done.TrySetResult();
                waiters.RemoveAt(i);
            }
        }
        if (!moves)
            return;
        foreach (ReplicaState replica in replicas.Values)
            replica.Feed?.TellCommit();
    }

    /// <summary>What the whole in-sync set has synced.</summary>
    private long Lowest()
    {
        long lowest = ownSynced;
#if PLANTED_BUGS
        if (PlantedBugs.ForgetsOwnSync)
            lowest = written;
#endif
        // a member of the set that is no member of the replicaset any more acknowledges nothing: the catalog takes it out with the expulsion
        if (hasStranger)
            return commit;
#if PLANTED_BUGS
        if (PlantedBugs.WaitsForOneReplica && replicas.Values.Any(Counts))
            return Math.Min(lowest, replicas.Values.Where(Counts).Max(replica => replica.Acknowledged));
#endif
        foreach (ReplicaState replica in replicas.Values)
            lowest = Counts(replica) ? Math.Min(lowest, replica.Acknowledged) : lowest;
        return lowest;
    }

    private bool IsStopping(ReplicaState replica) => reign.Members.Any(member => member.Name == replica.Name && member.IsStopping);

    private string? ReasonToRemove(ReplicaState replica)
    {
        if (replica.LostRows)
            return "it came back with fewer rows than it had acknowledged";
        if (replica.OwesSince == 0 || replica.Acknowledged >= written)
            return null;
        TimeSpan owes = time.GetElapsedTime(replica.OwesSince);
        if (owes > options.ReplicationTimeout)
            return $"it has acknowledged nothing for {owes.TotalSeconds:F1} s";
        if (waiters.Exists(waiter => waiter.Lsn > replica.Acknowledged && waiter.ReliedOnSince is { } since && time.GetElapsedTime(since) > options.ReplicationTimeout))
            return "it is too far behind for a commit on several replicasets";
        if (replica.Feed is not null)
            return null;
        // who has not come yet in this term may not have heard of it yet
        TimeSpan grace = IsStopping(replica) ? TimeSpan.Zero
            : replica.Acknowledged < 0 ? options.ReplicationTimeout : options.DisconnectGrace;
        return owes > grace && time.GetElapsedTime(replica.DetachedAt) > grace ? "its connection is closed" : null;
    }

    /// <summary>One round: what was written when it began has been acknowledged within half of the replication timeout.</summary>
    private bool HasCaughtUp(ReplicaState replica)
    {
        if (replica.Feed is null || replica.Acknowledged < 0)
            return false;
        if (replica.Acknowledged >= written)
            return true;
        if (replica.RoundTarget >= 0 && replica.Acknowledged >= replica.RoundTarget && time.GetElapsedTime(replica.RoundBegan) <= options.ReplicationTimeout / 2)
            return true;
        if (replica.RoundTarget < 0 || replica.Acknowledged >= replica.RoundTarget)
        {
            replica.RoundTarget = written;
            replica.RoundBegan = time.GetTimestamp();
        }
        return false;
    }

    /// <param name="IsCommit">It waits for the commit index, else for what the set holds.</param>
    private readonly record struct Waiter(long Lsn, bool IsCommit, TaskCompletionSource Done, long? ReliedOnSince);

    private sealed class ReplicaState(string name, Guid uuid)
    {
        public string Name => name;

        public Guid Uuid => uuid;

        /// <summary>-1: nothing is known of it in this term.</summary>
        public long Acknowledged { get; set; } = -1;

        /// <summary>When it began to owe, or last acknowledged while owing; 0 when it owes nothing.</summary>
        public long OwesSince { get; set; }

        public long DetachedAt { get; set; }

        public IReplicaFeed? Feed { get; set; }

        public bool IsProposed { get; set; }

        /// <summary>While it is proposed: waits for later LSNs have included it.</summary>
        public long CountsAfter { get; set; }

        public bool IsLeaving { get; set; }

        public bool LostRows { get; set; }

        public long RoundTarget { get; set; } = -1;

        public long RoundBegan { get; set; }
    }
}
