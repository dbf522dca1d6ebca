using Picodata.Cluster;
using Picodata.Core;
using Picodata.Harness.Cluster;
using Picodata.Replication;

namespace Picodata.ClusterUnit.Simulation;

/// <summary>What a <see cref="ModelNode"/> lives in.</summary>
internal sealed record ModelSurroundings
{
    public required SimulatedProcess Process { get; init; }

    public required ModelDisk Disk { get; init; }

    /// <summary>Opens a line to the data path at an address.</summary>
    public required Func<string, Action<ModelNode?, SimulatedLine>, SimulatedLine> Connect { get; init; }

    public required IReignAuthority Authority { get; init; }

    /// <summary>Whether answers may go out (the server's gate).</summary>
    public required Func<bool> IsOpen { get; init; }

    /// <summary>Told of each reign that was taken over.</summary>
    public required Action<Reign> ReignTaken { get; init; }

    /// <summary>Told of the term in which rows are about to be acknowledged to a primary.</summary>
    public required Action<long> Acknowledging { get; init; }

    /// <summary>Told of a member that is sent this primary's rows behind an LSN.</summary>
    public required Action<string, int> Feeding { get; init; }

    public required ReplicationOptions Options { get; init; }

    public TimeSpan SyncMax { get; init; } = TimeSpan.FromMilliseconds(3);

    public PlantedBug Planted { get; init; }
}

/// <summary>
/// The data path of one process over a modelled disk. The product's own rules decide when a commit counts and who is in sync (<see cref="PrimaryReign"/>) and whether a log can be
/// continued (<see cref="LogComparison"/>); roles, promises, streams and the log thread are modelled after <see cref="ReplicationNode"/>, step by step, without its threads.
/// </summary>
internal sealed partial class ModelNode : IReplicationNode
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    private readonly ModelSurroundings around;
    private readonly SimulatedProcess process;
    private readonly ModelDisk disk;
    private readonly PlantedBug planted;
    private readonly string name;
    private readonly Queue<(int Lsn, Action Acknowledge)> writers = new();
    private readonly List<(int Seen, Action<int> Answer)> readers = [];
    private readonly TaskCompletionSource<CopyNeed> copyNeeded = new();
    private readonly List<(int Upto, Action Then)> untilSynced = [];
    private Task turn = Task.CompletedTask;
    private PrimaryReign? primary;
    private Reign? reign;
    private long barred;
    private long knownCommit;
    private int durable;
    private bool isSyncing, handsOver, isNegotiating;
    private long handedOverAt;

    public ModelNode(ModelSurroundings around)
    {
        this.around = around;
        process = around.Process;
        disk = around.Disk;
        planted = around.Planted;
        name = around.Options.Name;
        barred = disk.Promise;
        durable = disk.Written;
        if (planted != PlantedBug.RecoversWithoutSync)
        {
            disk.Sync(disk.Written);
        }
    }

    public ModelDisk Disk => disk;

    public AnswerRule Answers => primary is { } present && Role != ReplicationRole.Stopped && (HasBegun || planted == PlantedBug.AnswersWithoutItsReign)
        ? planted == PlantedBug.AnswersWhenFenced && present.Answers == AnswerRule.Never ? AnswerRule.WithLease : present.Answers
        : AnswerRule.Never;

    public long PrimaryTerm => primary?.Term ?? 0;

    public ReplicationRole Role { get; private set; }

    public Reign? Reign => primary?.Reign ?? reign;

    public ReplicaPosition Position => new(disk.Reigns.Count > 0 ? disk.Reigns[^1].Term : 0, durable);

    public ReplicaPosition LastPosition => Position;

    public long PromisedTerm => disk.Promise;

    public long CommitLsn => primary?.CommitLsn ?? knownCommit;

    public IReadOnlyList<ReplicaProgress> Progress => primary?.Progress ?? [];

    public string? Problem => disk.Room == DiskRoom.All ? null : "the disk is full";

    public TimeSpan UnwritableFor => disk.Room == DiskRoom.All ? TimeSpan.Zero : TimeSpan.FromTicks(process.World.Now - disk.FullSince + 1);

    public Task<CopyNeed> CopyNeeded => copyNeeded.Task;

    public Task ServeAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel) => throw new NotSupportedException();

    public void LeaseBegan()
    {
        primary?.Tick();
        AnswerReaders();
    }

    /// <summary>When it has ended, nothing here touches the disk any more.</summary>
    public async ValueTask DisposeAsync() => await InTurnAsync(() =>
    {
        Role = ReplicationRole.Stopped;
        StopFollowing();
        Depose();
        return Task.FromResult(true);
    });

    public override string ToString() => following is { } one ? $"{Role} (line {one.Line?.IsClosed}, accepted {one.IsAccepted}, pause {one.Pause}, syncing {isSyncing}, log {disk.Log.Count}, barred {barred})" : $"{Role}";

    /// <summary>A client's row; the callback is its acknowledgement. 0: this is no primary that may take it.</summary>
    public int Write(long value, Action acknowledge)
    {
        if (Role != ReplicationRole.Primary || handsOver || !primary!.HasEnoughInSync || !HasBegun || IsCutOff)
        {
            return 0;
        }

        disk.Append(new ModelRow(primary.Term, value));
        writers.Enqueue((disk.Log.Count, acknowledge));
        Flush();
        return disk.Log.Count;
    }

    /// <summary>A client reads all there is; it is answered when that is committed and answers may go out. False: no sessions run here.</summary>
    public bool Read(Action<int> answer)
    {
        if (Role != ReplicationRole.Primary)
        {
            return false;
        }

        if (planted == PlantedBug.AnswersWithoutItsReign && !HasBegun && around.IsOpen())
        {
            // what recovery has found waits for nothing but the reign's row
            answer(disk.Log.Count);
            return true;
        }

        bool isOfBefore = planted == PlantedBug.TakesItsLogForCommitted && CommitLsn < disk.Reigns[^1].StartLsn;
        readers.Add((isOfBefore ? (int)disk.Reigns[^1].StartLsn - 1 : disk.Log.Count, answer));
        AnswerReaders();
        return true;
    }

    public Task ApplyReignAsync(Reign newer, CancellationToken cancel) => ApplyReignAsync(newer, isAnswer: false);

    private async Task ApplyReignAsync(Reign newer, bool isAnswer)
    {
        try
        {
            await TakeOverAsync(newer, isAnswer);
        }
        catch (DiskFullException)
        {
            // its promise could not be kept: once more, when nothing newer has come
            pending = newer;
            process.World.Schedule(RetryAfter, process, () => _ = pending == newer ? ApplyReignAsync(newer, isAnswer: false) : Task.CompletedTask);
        }
    }

    private Task TakeOverAsync(Reign newer, bool isAnswer) => InTurnAsync(async () =>
    {
        pending = null;
        if (Role is ReplicationRole.Stopped or ReplicationRole.NeedsCopy || !newer.IsNews(Reign, isAnswer && planted != PlantedBug.TakesMembersFromAnswers))
        {
            return true;
        }

        if (newer.Term < disk.Promise && planted != PlantedBug.FollowsBelowPromise)
        {
            Role = Role == ReplicationRole.Waiting ? ReplicationRole.Fenced : Role;
        }
        else if (newer.Primary != name)
        {
            await FollowAsync(newer);
        }
        else if (primary is { } present && present.Term == newer.Term && Role == ReplicationRole.Primary)
        {
            present.Take(newer);
            reign = newer;
        }
        else
        {
            await LeadAsync(newer);
        }

        if (Reign is { } taken)
        {
            around.ReignTaken(taken);
        }

        return true;
    });

    public Task<ReplicaPosition> FenceAsync(long term, CancellationToken cancel) => InTurnAsync(async () =>
    {
        if (Role is ReplicationRole.Stopped or ReplicationRole.NeedsCopy || (term < disk.Promise && planted != PlantedBug.FencesBelowPromise))
        {
            throw new PeerException(PeerFailure.Refused, $"{name} is {Role} and has promised term {disk.Promise}");
        }

        disk.RequireRoomForPromises();
        if ((reign?.Term == term && Role is ReplicationRole.Primary or ReplicationRole.Following) || planted == PlantedBug.AnswersWithoutPromise)
        {
            return Position;
        }

        // As in ReplicationNode, the promise comes first. A bar without one would keep the member out of sync, unseen by the governor.
        if (planted != PlantedBug.ForgetsPromise)
        {
            await PromiseAsync(term);
        }

        if (planted != PlantedBug.TakesRowsWhenFenced)
        {
            barred = Math.Max(barred, term);
            StopFollowing();
        }

        if (planted != PlantedBug.AcknowledgesWhenFenced)
        {
            primary?.Freeze();
        }

        Role = ReplicationRole.Fenced;
        await SettleAsync();
        return Position;
    });

    public async Task<ReplicaPosition> HandOverAsync(CancellationToken cancel)
    {
        if (primary is not { } present || Role != ReplicationRole.Primary)
        {
            throw new PeerException(PeerFailure.Refused, $"{name} is not primary");
        }

        handsOver = true;
        int last = disk.Log.Count;
        while (present.HeldLsn < last)
        {
            if (cancel.IsCancellationRequested || present.Ended.IsCancellationRequested)
            {
                handsOver = false;
                throw new OperationCanceledException();
            }

            await PauseAsync(TimeSpan.FromMilliseconds(2));
        }

        handedOverAt = process.World.Now;
        return Position;
    }

    private async Task LeadAsync(Reign newer)
    {
        StopFollowing();
        if (newer.Term <= Position.Term && planted != PlantedBug.GoesOnAfterRestart)
        {
            reign = newer;
            Role = ReplicationRole.Waiting;
            return;
        }

        barred = Math.Max(barred, newer.Term);
        await SettleAsync();
        await PromiseAsync(newer.Term);
        long known = planted == PlantedBug.TakesItsLogForCommitted ? durable : CommitLsn;
        if (known > durable)
        {
            reign = newer;
            Role = ReplicationRole.Fenced;
            return;
        }

        primary?.Dispose();
        handsOver = false;
        handedOverAt = 0;
        reign = newer;
        primary = new PrimaryReign(newer, Release, around.Options, process.Time, durable, known);
        Role = ReplicationRole.Primary;
        Touch();
        Begin();
        Tick(primary);
    }

    private async Task FollowAsync(Reign newer)
    {
        if (following is { } present && present.Reign.Term == newer.Term && present.Reign.Primary == newer.Primary)
        {
            reign = newer;
            return;
        }

        barred = planted == PlantedBug.FollowsBelowPromise ? newer.Term : Math.Max(barred, newer.Term);
        StopFollowing();
        Depose();
        await PromiseAsync(newer.Term);
        reign = newer;
        Role = ReplicationRole.Following;
        Follow(newer);
    }

    /// <summary>R9: this is no primary any more; who waits is told that the outcome is not known.</summary>
    private void Depose()
    {
        if (primary is { } present)
        {
            Role = Role == ReplicationRole.Primary ? ReplicationRole.Fenced : Role;
            present.Freeze();
            knownCommit = Math.Max(knownCommit, present.CommitLsn);
            primary = null;
            present.Dispose();
        }

        while (writers.TryDequeue(out (int Lsn, Action Acknowledge) writer))
        {
            if (planted == PlantedBug.AcknowledgesWhenDeposed)
            {
                writer.Acknowledge();
            }
        }

        readers.Clear();
    }

    /// <summary>The reign says that everything up to an LSN is committed.</summary>
    private void Release(long lsn)
    {
        while (writers.TryPeek(out (int Lsn, Action Acknowledge) writer) && writer.Lsn <= lsn)
        {
            writers.Dequeue();
            writer.Acknowledge();
        }
    }

    private void AnswerReaders()
    {
        if (readers.Count == 0 || !around.IsOpen())
        {
            return;
        }

        foreach ((int seen, Action<int> answer) in readers.ToArray())
        {
            if (seen <= CommitLsn || planted == PlantedBug.ShowsUncommitted)
            {
                answer(seen);
            }
        }

        readers.RemoveAll(reader => reader.Seen <= CommitLsn || planted == PlantedBug.ShowsUncommitted);
    }

    private void Tick(PrimaryReign present)
    {
        if (present != primary)
        {
            return;
        }

        process.World.Schedule(Interval, process, () => Tick(present));
        if (Role != ReplicationRole.Primary)
        {
            return;
        }

        if (handedOverAt > 0 && process.World.Now - handedOverAt > around.Options.ReplicationTimeout.Ticks)
        {
            handedOverAt = 0;
            handsOver = false;
        }

        if (!HasBegun)
        {
            Begin();
        }

        WatchTouch();
        present.Tick();
        AnswerReaders();
        if (HasBegun)
        {
            Negotiate();
        }
    }

    /// <summary>Tells the catalog who is in sync and who is not; one proposal at a time.</summary>
    private void Negotiate()
    {
        if (!isNegotiating && primary is { } present && Role == ReplicationRole.Primary && present.NextChange() is { } change)
        {
            isNegotiating = true;
            _ = ProposeAsync(present, change);
        }
    }

    private async Task ProposeAsync(PrimaryReign present, InSyncChange change)
    {
        try
        {
            Reign known = present.Reign;
            Reign answer = change.Adds
                ? await around.Authority.AddToInSyncAsync(known, change.Member, present.Ended)
                : await around.Authority.RemoveFromInSyncAsync(known, change.Member, change.Reason, present.Ended);
            // meanwhile the catalog may have told of a later reign
            await PauseAsync(process.World.Draw(TimeSpan.FromMilliseconds(2)));
            await ApplyReignAsync(answer, isAnswer: true);
            if (answer.Term == present.Term)
            {
                present.Settle(change.Member);
            }
        }
        catch (Exception problem) when (problem is OperationCanceledException or CatalogUnavailableException)
        {
            if (planted == PlantedBug.TakesUnknownForNo)
            {
                present.Settle(change.Member);
            }
        }

        isNegotiating = false;
    }

    private async Task PromiseAsync(long term)
    {
        if (term <= disk.Promise)
        {
            return;
        }

        disk.RequireRoomForPromises();
        disk.PromiseOnItsWay = term;
        if (planted != PlantedBug.PromisesBeforeSync)
        {
            await PauseAsync(SyncTime());
            disk.SyncPromise();
        }
    }

    private Task PauseAsync(TimeSpan span)
    {
        var over = new TaskCompletionSource();
        process.World.Schedule(span, process, over.SetResult);
        return over.Task;
    }

    /// <summary>Transitions happen one after another.</summary>
    private async Task<T> InTurnAsync<T>(Func<Task<T>> act)
    {
        Task before = turn;
        var mine = new TaskCompletionSource();
        turn = mine.Task;
        await before;
        try
        {
            return await act();
        }
        finally
        {
            mine.SetResult();
        }
    }

    private Task SettleAsync()
    {
        if (durable == disk.Log.Count)
        {
            return Task.CompletedTask;
        }

        var settled = new TaskCompletionSource();
        WhenSynced(disk.Log.Count, settled.SetResult);
        return settled.Task;
    }

    private void WhenSynced(int upto, Action then)
    {
        if (upto <= durable)
        {
            then();
        }
        else
        {
            untilSynced.Add((upto, then));
        }
    }

    private TimeSpan SyncTime() => TimeSpan.FromMicroseconds(200) + process.World.Draw(around.SyncMax);

    /// <summary>The log thread: all that waits is written as one block, shipped, synced.</summary>
    private void Flush()
    {
        if (isSyncing || disk.Written == disk.Log.Count)
        {
            return;
        }

        if (disk.Room != DiskRoom.All)
        {
            TakeBack();
            return;
        }

        isSyncing = true;
        int after = disk.Written;
        disk.Write();
        int upto = disk.Written;
        primary?.TakeWritten(after, upto, []);
        process.World.Schedule(SyncTime(), process, () =>
        {
            if (Role == ReplicationRole.Stopped)
            {
                // the files were given up for a copy
                return;
            }

            isSyncing = false;
            disk.Sync(planted == PlantedBug.SyncsBeforeItWrites ? after : upto);
            durable = planted == PlantedBug.CountsLaterWritesAsSynced ? disk.Log.Count : upto;
            primary?.TakeSynced(durable);
            Acknowledge();
            AnswerReaders();
            Flush();
            if (untilSynced.Count > 0)
            {
                Action[] reached = [.. untilSynced.Where(waiter => waiter.Upto <= durable).Select(waiter => waiter.Then)];
                untilSynced.RemoveAll(waiter => waiter.Upto <= durable);
                Array.ForEach(reached, then => then());
            }
        });
    }
}
